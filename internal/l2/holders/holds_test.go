package holders

import (
	"net/netip"
	"testing"
	"time"
)

// Node b drains, and node c has owned the address while the speaker of node a restarted.
func TestANewSpeakerTakesOverFromTheLastOwner(t *testing.T) {
	says := func(w Claim) *ClaimSet {
		return &ClaimSet{Seq: 1, Groups: []ClaimGroup{{w, []netip.Addr{theAddress}}}}
	}
	table := New("a", 0)
	table.Receive(time.Hour, "c", says(Claim{Hold: Certain, NextHop: "c"}))
	table.Receive(time.Hour, "b", says(Claim{Hold: Certain}))
	table.Start(time.Hour)
	s := &Situation{Exists: true, Owner: "a", ServingNode: "a", Announces: true, DrainTime: drain}
	for _, name := range names {
		s.Nodes = append(s.Nodes, Node{Name: name, SpeakerUp: true, Reachable: true, Serves: true})
	}
	table.Due(time.Hour)
	if r := table.Reconcile(time.Hour, theAddress, s); r.GainedFrom != "c" || r.Burst {
		t.Errorf("got %+v, want a takeover from c without a burst", r)
	}
}
