package chaos

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/forwarder"
)

// networkLoss is a way in which a node loses a network.
type networkLoss struct {
	name         string
	lost         []lab.Network // the networks on which the node cannot announce
	cut, restore func(*lab.Lab, context.Context, lab.Host) error
}

// networkLosses are the ways in which a node can lose one of its networks. A node without the first
// network cannot reach the other speakers, so those speakers take over all of the node's addresses.
var networkLosses = []networkLoss{
	{"the first cable is out", []lab.Network{lab.LAN, lab.LAN2}, (*lab.Lab).CableOut, (*lab.Lab).CableIn},
	{
		"the first port is isolated",
		[]lab.Network{lab.LAN, lab.LAN2},
		func(l *lab.Lab, ctx context.Context, node lab.Host) error { return l.Isolate(ctx, lab.LAN, node) },
		func(l *lab.Lab, ctx context.Context, node lab.Host) error { return l.Unisolate(ctx, lab.LAN, node) },
	},
	{
		"the second cable is out",
		[]lab.Network{lab.LAN2},
		func(l *lab.Lab, ctx context.Context, node lab.Host) error { return l.Unplug(ctx, lab.LAN2, node) },
		func(l *lab.Lab, ctx context.Context, node lab.Host) error { return l.PlugIn(ctx, lab.LAN2, node) },
	},
	{
		"the second port is isolated",
		[]lab.Network{lab.LAN2},
		func(l *lab.Lab, ctx context.Context, node lab.Host) error { return l.Isolate(ctx, lab.LAN2, node) },
		func(l *lab.Lab, ctx context.Context, node lab.Host) error { return l.Unisolate(ctx, lab.LAN2, node) },
	},
	{"the second link does not exist", []lab.Network{lab.LAN2}, (*lab.Lab).DeleteInterface, (*lab.Lab).AddInterface},
}

// loseNetwork disconnects a node from a network, and reconnects it when the checks pass. For each
// address, exactly one node must answer: the winner of the election among the nodes that are
// connected to the network of the address.
func loseNetwork(ctx context.Context, c *cluster, f fault) error {
	loss := choose(f.rand(), networkLosses...)
	c.log.debugf("%s: %s", f.node, loss.name)
	if err := loss.cut(c.lab, ctx, f.node); err != nil {
		return err
	}
	return errors.Join(c.awaitRespondersWithout(ctx, f.node, loss), loss.restore(c.lab, ctx, f.node))
}

// awaitRespondersWithout pauses the users and waits until other nodes have taken over the given
// node's addresses on the lost networks.
func (c *cluster) awaitRespondersWithout(ctx context.Context, node lab.Host, loss networkLoss) error {
	c.userAccess.Lock()
	defer c.userAccess.Unlock()
	ctx, cancel := context.WithTimeout(ctx, stableTimeout/2)
	defer cancel()
	return herald.Await(ctx, fmt.Sprintf("the expected responders (%s: %s)", node, loss.name), func(ctx context.Context) error {
		s, err := c.takeSnapshot(ctx)
		if err != nil {
			return err
		}
		s.disconnected = map[lab.Network]lab.Host{}
		for _, network := range loss.lost {
			s.disconnected[network] = node
		}
		violations, err := c.checkResponders(s)
		if err == nil && len(violations) > 0 {
			err = errors.New(violations[0])
		}
		return err
	})
}

// Ways in which a link disturbs packets.
var (
	// slow delays the replies to pings by several rounds, but by less than the pause tolerance.
	slow        = forwarder.Delivery{{Fixed: 35 * time.Millisecond}}
	duplicating = forwarder.Delivery{{}, {Jitter: 10 * time.Millisecond}}
	reordering  = forwarder.Delivery{{Jitter: 10 * time.Millisecond}}
)

// disturbLink disturbs the link of a node to a random network. Other nodes may take over the node's
// addresses, but each address must have exactly one responder while the link is disturbed.
func disturbLink(deliver forwarder.Delivery) func(context.Context, *cluster, fault) error {
	return func(ctx context.Context, c *cluster, f fault) error {
		network := choose(f.rand(), lab.LAN, lab.LAN2)
		c.log.debugf("disturbing the packets of %s on %s", f.node, network.Link())
		return c.lab.DisturbPackets(ctx, network, f.node, deliver, func() error {
			sleep(ctx, f.duration)
			return c.awaitSingleResponders(ctx)
		})
	}
}
