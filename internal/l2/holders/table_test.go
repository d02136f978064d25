package holders

import "testing"

func TestANewAddressCostsNoMessage(t *testing.T) {
	w := newWorld(&bounds{size: 3, inFlight: 1})
	if steps := w.reactions(); len(steps) > 0 {
		t.Errorf("the speakers have work left: %q", steps)
	}
	if w.given(0) != 0 {
		t.Error("node a does not answer")
	}
}

// Each of two speakers takes the other node for unfit, so both elect themselves.
func TestOneGratuitousFrameLetsTwoFirstOwnersAgree(t *testing.T) {
	for receiver := range 2 {
		w := newWorld(&bounds{size: 2, inFlight: 1})
		for i := range 2 {
			n := &w.nodes[i]
			n.sees[1-i].health = unfit
			n.table.Reconcile(n.now, theAddress, &Situation{})
			n.table.MustSend(Never - 1)
			w.settle(i)
		}
		if w.given(0) != 0 || w.given(1) != 1 {
			t.Fatal("the test needs two owners")
		}
		w.nodes[receiver].table.ReceiveGratuitous(theAddress, names[1-receiver])
		for turn := range 10 {
			from := turn % 2
			w.advance(from, tick)
			if len(w.underWay[from][1-from]) > 0 {
				w.deliver(from, 1-from, 0)
			}
		}
		if (w.given(0) >= 0) == (w.given(1) >= 0) {
			t.Errorf("after a frame to %s, a answers %v and b %v; want one owner",
				names[receiver], w.answer(0), w.answer(1))
		}
	}
}
