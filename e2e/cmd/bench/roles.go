package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// The roles that only one control-plane node has at a time.
const (
	etcdLeader    = "leader of etcd"
	managerLeader = "leading controller manager"
	heraldLeader  = "leading controller of Herald"
	apiOwner      = "owner of the API server's address"
)

var allRoles = []string{etcdLeader, managerLeader, heraldLeader, apiOwner}

// roleHolders has the node for each role.
type roleHolders map[string]lab.Host

func (h roleHolders) rolesOf(node lab.Host) []string {
	return slices.DeleteFunc(slices.Clone(allRoles), func(role string) bool { return h[role] != node })
}

// findRoles returns an error unless each role has a holder. A Lease counts only if it was renewed
// after the given time.
func findRoles(ctx context.Context, l *lab.Lab, since time.Time) (roleHolders, error) {
	manager, managerErr := leaseHolder(ctx, l, metav1.NamespaceSystem, lab.ControllerManager, since)
	controller, controllerErr := leaseHolder(ctx, l, herald.Namespace, "metallb-controller", since)
	if err := errors.Join(managerErr, controllerErr); err != nil {
		return nil, err
	}
	pod, podErr := l.Client().CoreV1().Pods(herald.Namespace).Get(ctx, controller, metav1.GetOptions{})
	owner, ownerErr := herald.AwaitOwner(ctx, l, apiAddress, herald.AnyHost)
	etcd, etcdErr := findEtcdLeader(ctx, l)
	managerNode, nodeErr := findManager(l, manager)
	if err := errors.Join(podErr, ownerErr, etcdErr, nodeErr); err != nil {
		return nil, err
	}
	return roleHolders{etcdLeader: etcd, managerLeader: managerNode, heraldLeader: lab.Host(pod.Spec.NodeName), apiOwner: owner}, nil
}

func leaseHolder(ctx context.Context, l *lab.Lab, namespace, name string, since time.Time) (string, error) {
	lease, err := l.Client().CoordinationV1().Leases(namespace).Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return "", err
	}
	renewed := lease.Spec.RenewTime != nil && lease.Spec.RenewTime.After(since)
	if !renewed || lease.Spec.HolderIdentity == nil {
		return "", fmt.Errorf("nobody has renewed the Lease %s", name)
	}
	return *lease.Spec.HolderIdentity, nil
}

// findManager reads the logs, because the identities of all controller managers have the name of
// this machine.
func findManager(l *lab.Lab, identity string) (lab.Host, error) {
	for _, node := range l.NodeNames() {
		log, err := os.ReadFile(l.LogFile(node, lab.ControllerManager))
		if err != nil {
			return "", err
		}
		if strings.Contains(string(log), identity+" became leader") {
			return node, nil
		}
	}
	return "", fmt.Errorf("no controller manager has logged that it leads as %s", identity)
}

func findEtcdLeader(ctx context.Context, l *lab.Lab) (lab.Host, error) {
	for _, node := range l.NodeNames() {
		metrics, err := l.NetnsOnly().Exec(ctx, node, "curl", "--silent", "--show-error", "--noproxy", "*", "--max-time", "3", "http://127.0.0.1:2379/metrics")
		if err != nil {
			return "", err
		}
		if strings.Contains(metrics, "\netcd_server_is_leader 1\n") {
			return node, nil
		}
	}
	return "", errors.New("etcd has no leader")
}
