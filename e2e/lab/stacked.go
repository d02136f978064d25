package lab

import (
	"context"
	"fmt"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// With Options.Stacked, each node runs the control plane, as in most homelabs with three nodes.
// Each program of a node talks to the API server of that node, and each API server to the etcd of
// that node. Pods reach any API server through the Service "kubernetes".

var components = []string{Etcd, APIServer, ControllerManager, Scheduler}

// controlPlaneHosts returns the hosts that run the control plane.
func (l *Lab) controlPlaneHosts() []Host {
	if !l.stacked {
		return []Host{Control}
	}
	return l.NodeNames()
}

// apiServer returns the address and the port of the API server for clients outside the nodes. With
// a stacked control plane, that is the first one that runs.
func (l *Lab) apiServer() string {
	hosts := l.controlPlaneHosts()
	i := slices.IndexFunc(hosts, func(h Host) bool {
		process, _ := l.program(h, APIServer)
		return process.Alive()
	})
	return net.JoinHostPort(l.addressOf(hosts[max(0, i)]), "6443")
}

func (l *Lab) addressOf(host Host) string { return l.families.addresses(AddressesOf(host))[0] }

// serverFor returns the URL of the API server for the programs of a host.
func (l *Lab) serverFor(host Host) string {
	if l.stacked && host.IsNode() {
		return "https://localhost:6443"
	}
	return "https://" + l.apiServer()
}

// etcdArgs returns the arguments that differ between a single etcd and the member of a cluster.
func (l *Lab) etcdArgs(host Host) []string {
	if !l.stacked {
		return []string{"--data-dir=" + l.etcdData(), "--listen-peer-urls=http://127.0.0.1:2380", "--log-level=warn"}
	}
	url := func(h Host) string { return "http://" + net.JoinHostPort(l.addressOf(h), "2380") }
	var members []string
	for _, h := range l.controlPlaneHosts() {
		members = append(members, fmt.Sprintf("%s=%s", h, url(h)))
	}
	return []string{
		"--name=" + string(host), "--data-dir=" + filepath.Join(l.dir(), "etcd-"+string(host)), "--listen-peer-urls=" + url(host),
		"--initial-advertise-peer-urls=" + url(host), "--initial-cluster=" + strings.Join(members, ","),
	}
}

// stopStacked kills the control plane of a node, if it has one.
func (l *Lab) stopStacked(node Host) error {
	if !slices.Contains(l.controlPlaneHosts(), node) {
		return nil
	}
	for _, component := range components {
		if err := l.Stop(node, component, syscall.SIGKILL); err != nil {
			return err
		}
	}
	l.connections.CloseAll() // they may lead to this node
	return nil
}

// startStacked starts the control plane of a node, if it has one.
func (l *Lab) startStacked(ctx context.Context, node Host) error {
	if !slices.Contains(l.controlPlaneHosts(), node) {
		return nil
	}
	return l.startControlPlane(ctx, node)
}

// Stacked reports whether the nodes run the control plane.
func (l *Lab) Stacked() bool { return l.stacked }
