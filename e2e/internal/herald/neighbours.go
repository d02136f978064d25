package herald

import (
	"context"
	"fmt"
	"net/netip"

	"github.com/herald-lb/herald/e2e/lab"
)

// Neighbour returns the node to which the neighbour cache of a host leads for an address. Open
// connections do not show that, because they survive a move.
func Neighbour(ctx context.Context, l *lab.Lab, host lab.Host, address netip.Addr) (lab.Host, error) {
	entry, err := l.Exec(ctx, host, "ip", "neighbour", "show", address.String())
	if err != nil {
		return "", err
	}
	nodes := respondersIn(entry, l.Hosts())
	if len(nodes) != 1 {
		return "", fmt.Errorf("%s has the entry %q for %s", host, entry, address)
	}
	return nodes[0], nil
}

// CheckNeighbour checks that a host reaches each address through a node.
func CheckNeighbour(ctx context.Context, l *lab.Lab, host lab.Host, addresses []netip.Addr, node lab.Host) error {
	for _, address := range addresses {
		used, err := Neighbour(ctx, l, host, address)
		if err != nil {
			return err
		}
		if used != node {
			return fmt.Errorf("%s reaches %s through %s, want %s", host, address, used, node)
		}
	}
	return nil
}

// AwaitNeighbour waits until CheckNeighbour succeeds.
func AwaitNeighbour(ctx context.Context, l *lab.Lab, host lab.Host, addresses []netip.Addr, node lab.Host) error {
	return Await(ctx, fmt.Sprintf("%s to use %s", host, node), func(ctx context.Context) error {
		return CheckNeighbour(ctx, l, host, addresses, node)
	})
}
