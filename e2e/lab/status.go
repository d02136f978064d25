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
	ports, err := l.portsUp()
	if err != nil {
		return nil, err
	}
	notReady, err := l.notReady(ctx)
	if err != nil {
		return nil, err
	}
	var all []HostStatus
	for _, host := range l.Hosts() {
		s := HostStatus{Host: host, Addresses: l.families.addresses(AddressesOf(host)), On: true}
		for _, n := range l.networksOf(host) {
			s.Cables = append(s.Cables, ports[n.port(host)])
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

// portsUp reports which ports of the switches have a connected cable.
func (l *Lab) portsUp() (map[string]bool, error) {
	up := map[string]bool{}
	err := inNamespace(lanNamespace(l.Name), func() error {
		links, err := net.Interfaces()
		for _, link := range links {
			up[link.Name] = link.Flags&net.FlagUp != 0
		}
		return err
	})
	return up, err
}
