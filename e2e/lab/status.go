package lab

import (
	"context"
	"fmt"
	"net"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// HostStatus describes a host.
type HostStatus struct {
	Host      Host
	Addresses []string // of eth0
	On        bool     // running
	Cables    []bool   // for each network of the host: whether its cable is connected
	Ready     bool     // condition Ready of a node
}

// Status describes all hosts.
func (l *Lab) Status(ctx context.Context) ([]HostStatus, error) {
	notReady, err := l.notReady(ctx)
	if err != nil {
		return nil, err
	}
	var all []HostStatus
	for _, host := range l.Hosts() {
		s := HostStatus{Host: host, Addresses: l.families.addresses(AddressesOf(host)), On: true}
		for _, n := range l.networksOf(host) {
			connected, err := l.portIsUp(n, host)
			if err != nil {
				return nil, err
			}
			s.Cables = append(s.Cables, connected)
		}
		if host.IsLeaf() {
			s.On = l.leafRuns(host)
		}
		if host.IsNode() {
			_, s.On = l.firstProcess(host)
			s.Ready = !slices.Contains(notReady, string(host))
		}
		all = append(all, s)
	}
	return all, nil
}

func (l *Lab) notReady(ctx context.Context) ([]string, error) {
	if l.client == nil { // no cluster
		return nodeStrings(l.NodeNames()), nil
	}
	nodes, err := l.client.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, fmt.Errorf("list nodes: %w", err)
	}
	return notReady(l.NodeNames(), nodes.Items, time.Time{}), nil
}

// portIsUp reports whether the port of a host has a connected cable.
func (l *Lab) portIsUp(n Network, host Host) (up bool, err error) {
	err = inNamespace(namespace(l.Name, n.portOwner(host)), func() error {
		links, err := net.Interfaces()
		up = slices.ContainsFunc(links, func(link net.Interface) bool {
			return link.Name == n.port(host) && link.Flags&net.FlagUp != 0
		})
		return err
	})
	return up, err
}
