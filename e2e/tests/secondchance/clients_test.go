//go:build e2e

package secondchance

import (
	"context"
	"fmt"
	"net/netip"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/patient"
	"github.com/herald-lb/herald/e2e/lab"
)

// clients have open connections to the addresses of one Service.
type clients struct {
	*patient.Clients
	s         scene
	addresses []netip.Addr
}

// connect opens connections of each kind that the function "keep" accepts. It may be nil.
func (s scene) connect(from lab.Host, addresses []netip.Addr, keep func(patient.Connection) bool) clients {
	s.Helper()
	return s.connectKinds(from, addresses, keep, patient.Kinds)
}

func (s scene) connectKinds(from lab.Host, addresses []netip.Addr, keep func(patient.Connection) bool, kinds []patient.Kind) clients {
	s.Helper()
	var open *patient.Clients
	s.await("the Service to answer", func() (err error) {
		open, err = patient.Open(s.ctx, patient.Options{
			Dial: cluster.DialFrom(from), Addresses: patient.Port80(addresses...),
			Kinds: kinds, Count: 6, Keep: keep,
		})
		return err
	})
	s.Cleanup(open.Close)
	return clients{open, s, addresses}
}

func through(node lab.Host) func(patient.Connection) bool {
	return func(c patient.Connection) bool { return c.Through(node) }
}

func avoiding(node lab.Host) func(patient.Connection) bool {
	return func(c patient.Connection) bool { return c.Node != node && !c.Through(node) }
}

// awaitMoveTo waits until the clients on the LAN send to a node.
func (c clients) awaitMoveTo(node lab.Host) {
	c.s.Helper()
	c.s.must(herald.AwaitNeighbour(c.s.ctx, cluster, lab.Client, c.addresses, node))
}

// wantAlive waits until each connection has worked three more times. A single answer can overtake
// a reset, and a client that only receives gets some lines even if its ACKs are lost.
func (c clients) wantAlive() {
	c.s.Helper()
	for range 3 {
		since := time.Now()
		c.Wake()
		c.s.await("answers", func() error {
			getsData := func(c patient.Connection) bool { return c.Kind != patient.Silent }
			if hanging := c.Connections().Where(getsData).Hanging(since); len(hanging) > 0 {
				return fmt.Errorf("these hang: %s", hanging)
			}
			return nil
		})
	}
	if ended := c.Connections().Ended(); len(ended) > 0 {
		c.s.Fatalf("%d of %d connections broke: %s", len(ended), len(c.Connections()), ended)
	}
}

// resetLimit lets TCP repeat a segment once more after the 6 s that a reset may take.
const resetLimit = 20 * time.Second

// wantResets waits until each connection of these kinds has got a reset.
func (c clients) wantResets(kinds ...patient.Kind) {
	c.s.Helper()
	ctx, cancel := context.WithTimeout(c.s.ctx, resetLimit)
	defer cancel()
	limited := scene{c.s.T, ctx}
	lacksReset := func(c patient.Connection) bool { return !c.Reset() }
	for _, kind := range kinds {
		limited.await("resets", func() error {
			c.Wake()
			if left := c.Connections().OfKind(kind).Where(lacksReset); len(left) > 0 {
				return fmt.Errorf("these have none: %s", left)
			}
			return nil
		})
	}
}

// wantResetsWhenLost makes the first node forget the connections. Clients that only receive notice
// nothing, with or without Herald, because they send nothing.
func (c clients) wantResetsWhenLost() {
	c.s.Helper()
	for _, address := range c.addresses {
		c.s.shell(first, "conntrack --delete --orig-dst "+address.String())
	}
	c.wantResets(patient.Busy, patient.Idle)
}
