package holders

import (
	"net/netip"
	"testing"
	"time"
)

// Node b drains, and node c has owned the address while the speaker of node a restarted.
func TestANewSpeakerTakesOverFromTheLastOwner(t *testing.T) {
	says := func(w Word) *Statement {
		return &Statement{Seq: 1, Words: []Words{{w, []netip.Addr{theAddress}}}}
	}
	table := New("a", 0)
	table.Hear(time.Hour, "c", says(Word{Hold: Certain, Gives: "c"}))
	table.Hear(time.Hour, "b", says(Word{Hold: Certain}))
	table.Start(time.Hour)
	s := &Situation{Exists: true, Owner: "a", Server: "a", Announces: true, DrainTime: drain}
	for _, name := range names {
		s.Nodes = append(s.Nodes, Node{Name: name, Speaks: true, Reachable: true, Serves: true})
	}
	table.Due(time.Hour)
	if r := table.Settle(time.Hour, theAddress, s); r.GainedFrom != "c" || r.Burst {
		t.Errorf("got %+v, want a takeover from c without a burst", r)
	}
}
