package main

import (
	"context"
	_ "embed"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

//go:embed configuration.yaml
var configuration string

// networkChanges adapt the network of the lab to the specs.
var networkChanges = []struct {
	host   lab.Host
	script string
}{
	// The specs take each source address in the /16 of the nodes for the result of source NAT. So
	// the client gets another address.
	{lab.Far, "ip address add 203.0.113.2/32 dev eth0 && ip route replace default via 192.168.20.1 src 203.0.113.2"},
	{lab.Router, "ip route add 203.0.113.2/32 via 192.168.20.2"},
	// This router hashes only addresses, so that all connections of a client go to one node. The
	// other one also hashes ports.
	{lab.Router2, "echo 0 >/proc/sys/net/ipv4/fib_multipath_hash_policy"},
}

// setUp prepares the network, starts the routers, and installs Herald.
func setUp(ctx context.Context, l *lab.Lab, image string) error {
	for _, change := range networkChanges {
		if _, err := l.Exec(ctx, change.host, "sh", "-c", change.script); err != nil {
			return err
		}
	}
	config := router.Config{ASN: 64513, Neighbours: router.NodeNeighbours(l, router.Neighbour{ASN: 64512})}
	for _, host := range []lab.Host{lab.Router, lab.Router2} {
		if err := router.NewFRR(l, host).Start(ctx, config); err != nil {
			return err
		}
	}
	if err := l.LoadImage(ctx, image); err != nil {
		return err
	}
	if err := herald.Install(ctx, l, root); err != nil {
		return err
	}
	return l.Apply(ctx, configuration)
}
