package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/herald-lb/herald/internal/apiaddress"
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/diagnosis/clusterreader"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

// The limits for the status of one member.
const statusTimeout, maxStatus = 3 * time.Second, 64 << 10

// withAPIMembers asks the pods that provide the address of the API server. Static pods have no
// credentials, so they cannot write a status.
func (a *app) withAPIMembers(ctx context.Context, r *clusterreader.Reader) error {
	if len(r.Cluster.Objects.APIAddresses) == 0 {
		return nil
	}
	byAddress, err := kube.APIAddressPods(ctx, r.WithWatch)
	var mu sync.Mutex
	var asking sync.WaitGroup
	for address, pods := range byAddress {
		for _, pod := range pods {
			asking.Go(func() {
				m := diagnosis.APIMember{Address: address, Node: lb.NodeName(pod.Spec.NodeName), Pod: pod.Name}
				var err error
				if m.Status, err = a.askMember(ctx, &pod); err != nil && !apierrors.IsForbidden(err) {
					m.Failure = printable(err.Error())
				}
				mu.Lock()
				defer mu.Unlock()
				r.Cluster.APIMembers = append(r.Cluster.APIMembers, m)
			})
		}
	}
	asking.Wait()
	return err
}

func (a *app) askMember(ctx context.Context, pod *corev1.Pod) (*apiaddress.Status, error) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	text, err := a.readStatus(ctx, pod)
	if ctx.Err() != nil {
		return nil, fmt.Errorf("timeout after %s", statusTimeout)
	}
	if err != nil {
		return nil, err
	}
	var s apiaddress.Status
	if err := json.Unmarshal(text, &s); err != nil {
		return nil, fmt.Errorf("invalid status: %w", err)
	}
	s.APIServer, s.Why = printable(s.APIServer), printable(s.Why)
	for _, macs := range [][]string{s.Conflicts, s.Outsiders} {
		for i, mac := range macs {
			macs[i] = printable(mac)
		}
	}
	return &s, nil
}

// printable shortens a text from the network, and removes the characters that could control a terminal.
func printable(text string) string { return diagnosis.Printable(text, 300) }

// status reads the status of a member through the API server.
func (r podReader) status(ctx context.Context, pod *corev1.Pod) ([]byte, error) {
	port, err := namedPort(pod, statusPort)
	if err != nil {
		return nil, err
	}
	_, clients, err := r.clients()
	if err != nil {
		return nil, err
	}
	body, err := clients.CoreV1().Pods(pod.Namespace).ProxyGet("http", pod.Name, fmt.Sprint(port), apiaddress.StatusPath, nil).Stream(ctx)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	return io.ReadAll(io.LimitReader(body, maxStatus))
}

func (p printer) apiAddresses(all []diagnosis.APIAddress) {
	for _, a := range all {
		fmt.Fprintf(p.out, "API server:    %s\n", a)
	}
}
