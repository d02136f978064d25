//go:build e2e

package surroundings

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/patient"
	"github.com/herald-lb/herald/e2e/lab"
)

// group says which open connections a test wants, and what the power cut must do to them.
type group struct {
	name      string
	from      lab.Host
	addresses []netip.Addr
	kinds     []patient.Kind
	keep      func(patient.Connection) bool
	// check waits for what must happen after the power cut.
	check func(context.Context, *patient.Clients) error
}

// groups returns the open connections for the death of the story's node.
func (s *story) groups() []group {
	toDeadPod := func(c patient.Connection) bool { return c.Node == s.node && !c.Through(s.node) }
	toLivingPod := func(c patient.Connection) bool { return c.Node != s.node }
	elsewhere := func(c patient.Connection) bool { return c.Node != s.node && !c.Through(s.node) }
	throughDeadNode := func(c patient.Connection) bool { return c.Through(s.node) }
	// Only the dead node knew the clients that came through it. They must send by themselves.
	sending := []patient.Kind{patient.Busy, patient.Idle}
	routed := s.routed[:2] // with the traffic policy Cluster

	groups := []group{
		{"layer 2, through the dead node", lab.Client, s.onLAN, sending, nil, awaitResets},
		{"BGP, through the dead node", lab.Far, routed, sending, throughDeadNode, awaitResets},
		{"layer 2, to a living pod", lab.Client, s.elsewhere, patient.Kinds, toLivingPod, awaitWorking},
	}
	if !s.hasFilter() {
		return groups
	}
	// Plain ECMP moves these between living nodes, so they need the second chance.
	groups = append(groups, group{"BGP, to a living pod", lab.Far, routed, patient.Kinds, elsewhere, awaitWorking})
	// Only the filter ends these: kube-proxy leaves TCP connections to a removed pod alone. They
	// come first, so that the living pods are checked after the resets.
	return append([]group{
		{"layer 2, to the dead pod", lab.Client, s.elsewhere, patient.Kinds, toDeadPod, awaitResets},
		{"BGP, to the dead pod", lab.Far, routed, patient.Kinds, toDeadPod, awaitResets},
	}, groups...)
}

// hasFilter is false for IPVS, which does not use the NAT of netfilter.
func (s *story) hasFilter() bool { return s.kind.options.ProxyMode != lab.IPVS }

// killWithPatientClients cuts the power. No open connection may hang, none may break that does not
// need the node, and with the filter no new one may fail.
func (s *story) killWithPatientClients(ctx context.Context) error {
	if s.hasFilter() {
		if err := herald.AwaitRing(ctx, s.lab, s.lab.NodeNames()...); err != nil {
			return err
		}
	}
	groups := s.groups()
	var open []*patient.Clients
	for _, g := range groups {
		clients, err := patient.Open(ctx, patient.Options{
			Dial: s.lab.DialFrom(g.from), Addresses: patient.Port80(g.addresses...),
			Kinds: g.kinds, Count: 2, Keep: g.keep,
		})
		if err != nil {
			return fmt.Errorf("%s: %w", g.name, err)
		}
		defer clients.Close()
		open = append(open, clients)
	}

	if err := s.lab.Kill(ctx, s.node); err != nil {
		return err
	}
	var fresh patient.New
	if s.hasFilter() {
		addresses := patient.Port80(slices.Concat(s.onLAN, s.elsewhere)...)
		fresh = patient.StartNewToAll(s.lab.DialFrom(lab.Client), addresses, 200*time.Millisecond)
	}

	var errs []error
	for i, g := range groups {
		if err := g.check(ctx, open[i]); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", g.name, err))
		}
	}
	fresh.Stop()
	if tally := fresh.Since(time.Time{}); len(tally.Failures) > 0 {
		errs = append(errs, fmt.Errorf("%d of %d new connections failed, the first with: %w",
			len(tally.Failures), tally.Tried, tally.Failures[0]))
	}
	return errors.Join(errs...)
}

// awaitResets lets the idle clients send only when all others have their reset.
func awaitResets(ctx context.Context, clients *patient.Clients) error {
	awaitAllBut := func(excused patient.Kind) error {
		return await(ctx, "resets", func(context.Context) error {
			left := clients.Connections().Where(func(c patient.Connection) bool {
				return !c.Reset() && c.Kind != excused
			})
			if len(left) > 0 {
				return fmt.Errorf("these have none: %s", left)
			}
			return nil
		})
	}
	if err := awaitAllBut(patient.Idle); err != nil {
		return err
	}
	clients.Wake()
	return awaitAllBut("")
}

// awaitWorking waits until each connection has worked once more.
func awaitWorking(ctx context.Context, clients *patient.Clients) error {
	now := time.Now()
	clients.Wake()
	err := await(ctx, "answers", func(context.Context) error {
		if hanging := clients.Connections().Hanging(now); len(hanging) > 0 {
			return fmt.Errorf("these hang: %s", hanging)
		}
		return nil
	})
	if broken := clients.Connections().Ended(); len(broken) > 0 {
		return errors.Join(err, fmt.Errorf("these broke: %s", broken))
	}
	return err
}
