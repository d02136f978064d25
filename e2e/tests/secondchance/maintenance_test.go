//go:build e2e

package secondchance

import (
	"fmt"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/patient"
	"github.com/herald-lb/herald/e2e/lab"
)

// maintained has the clients of a test of maintenance. All their pods are on other nodes than the
// first, so only the second chance can tell them of their end.
type maintained struct {
	// lost have entered at the first node, and kept at the others.
	lost, kept []clients
	overLAN    clients
	overBGP    clients
}

// connectBeforeMaintenance opens connections of all kinds over layer 2 and BGP. The far clients are
// behind a router that masquerades them, and drops what its connection tracking calls invalid.
func (s scene) connectBeforeMaintenance() (m maintained) {
	const nat = `table inet home {
		chain leaving { type nat hook postrouting priority 100; iifname far0 tcp dport 80 masquerade; }
		chain guard { type filter hook forward priority 0; ct state invalid drop; }
	}`
	s.shell(lab.Router, "nft '"+nat+"'")
	s.afterwards(func(s scene) { s.shell(lab.Router, "nft delete table inet home") })

	isLost := func(c patient.Connection) bool { return c.Node != first && c.Through(first) }
	kinds := append([]patient.Kind{patient.Silent}, patient.Kinds...)
	onLAN, routed := s.serveOnLAN(allNodes), s.serveOverBGP()
	m.overLAN = s.connectKinds(lab.Client, onLAN, isLost, kinds)
	m.overBGP = s.connectKinds(lab.Far, routed, isLost, kinds)
	m.lost = []clients{m.overLAN, m.overBGP, s.connectKinds(lab.Far, onLAN, isLost, kinds)}
	m.kept = []clients{s.connectKinds(lab.Far, routed, avoiding(first), kinds)}
	return m
}

// wantEnd requires the resets within 15 s after the first node has gone. No client helps: the idle
// ones stay idle, and are not looked at.
func (m maintained) wantEnd(gone time.Time) {
	const limit = 15 * time.Second
	for _, c := range m.lost {
		c.s.await("resets", func() error {
			left := c.Connections().Where(func(c patient.Connection) bool { return c.Kind != patient.Idle && !c.Reset() })
			if len(left) > 0 && time.Since(gone) < 2*limit {
				return fmt.Errorf("these have none: %s", left)
			}
			return nil
		})
		late := c.Connections().Where(func(c patient.Connection) bool {
			return c.Kind != patient.Idle && (!c.Reset() || c.Ended.Sub(gone) > limit)
		})
		if len(late) > 0 {
			c.s.Errorf("these had no reset within %v: %s", limit, late)
		}
	}
	for _, c := range m.kept {
		c.wantAlive()
	}
}

func (m maintained) drain() {
	s := m.overLAN.s
	s.exclude(first)
	m.overLAN.awaitMoveTo(second)
	s.awaitNextHops(m.overBGP.addresses, second, third)
	for _, c := range m.lost {
		c.wantAlive()
	}
}

func TestNoClientWaitsAfterADrainAndAPowerCycle(t *testing.T) {
	s := begin(t)
	m := s.connectBeforeMaintenance()
	m.drain()
	gone := time.Now()
	s.cutPower(first)
	s.must(cluster.PowerOn(s.ctx, first)) // it may be back within the wait
	m.wantEnd(gone)
}

func TestNoClientWaitsAfterAShutdownWithoutADrain(t *testing.T) {
	s := begin(t)
	m := s.connectBeforeMaintenance()
	s.must(cluster.PowerOff(s.ctx, first))
	gone := time.Now()
	s.cutPower(first)
	m.wantEnd(gone)
}

// After the gap, all noted clients get nudges.
func TestAFalseAlarmAfterADrainBreaksNoConnection(t *testing.T) {
	s := begin(t)
	m := s.connectBeforeMaintenance()
	m.drain()
	s.afterwards(scene.replaceSpeakers)
	const countNudges = `table inet seen { chain c { type filter hook input priority 0
		tcp flags & (syn | ack) == syn | ack counter; }; }`
	s.shell(lab.Client, "nft '"+countNudges+"'")
	s.afterwards(func(s scene) { s.shell(lab.Client, "nft delete table inet seen") })

	_, err := cluster.IsolateFor(first, 3*time.Second)
	s.must(err)
	s.await("nudges", func() error {
		_, err := cluster.Exec(s.ctx, lab.Client, "sh", "-c", "nft list table inet seen | grep -q 'packets [1-9][0-9][0-9]'")
		return err
	})
	for _, c := range append(m.lost, m.kept...) {
		c.wantAlive()
	}
}

func TestMovedConnectionsSurviveWhileTheirPoolIsRenamed(t *testing.T) {
	s := begin(t)
	c := s.moveClients()
	s.afterwards(func(s scene) { s.must(cluster.Apply(s.ctx, layer2)) })
	s.kubectl("delete", "ipaddresspool", "lan", "--namespace", herald.Namespace)
	time.Sleep(5 * time.Second) // the operator looks for the new file
	c.wantAlive()
	s.must(cluster.Apply(s.ctx, layer2))
	c.wantAlive()
}
