package ownership

import (
	"net/netip"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// watching returns a fixture that watches one address.
func watching() (*fixture, netip.Addr) {
	f, _ := manyServices(10)
	f.pass(time.Second)
	return f, f.conflicts.watched[0]
}

func TestTheMACAddressesOfABondAreNoStrangers(t *testing.T) {
	port := MAC{2, 5: 77}
	for mac, want := range map[MAC]int{port: 0, {2, 5: 78}: 1} {
		f, a := watching()
		f.peers[0].details.Ports = []MAC{port}
		f.step(Sighting{Address: a, Link: "eth0", MAC: mac, Source: mac, Broadcast: true})
		if f.pass(time.Second); len(f.Status().Conflicts) != want {
			t.Errorf("%s: got the conflicts %v, want %d", mac, f.Status().Conflicts, want)
		}
	}
}

func TestAFloodOfMACAddressesIsOneConflict(t *testing.T) {
	f, a := watching()
	reported := map[lb.Conflict]bool{}
	for i := range 1000 {
		mac := MAC{6, 4: byte(i >> 8), 5: byte(i)}
		f.step(Sighting{Address: a, Link: "eth0", MAC: mac, Source: mac, Broadcast: true})
		f.pass(10 * time.Millisecond)
		for _, c := range f.Status().Conflicts {
			reported[c] = true
		}
	}
	if f.pass(conflictTime); len(reported) != 1 || f.Status().Conflicts != nil || f.addresses.all[a].answer.Role != lb.Owner {
		t.Errorf("reported %v, and now %v", reported, f.Status().Conflicts)
	}
}

func TestALateAnswerIsAddedToTheResult(t *testing.T) {
	f, _ := watching()
	free, mac := ip("10.0.2.1"), MAC{6}
	f.step(Probe{ID: 7, Addresses: []netip.Addr{free}})
	if f.pass(time.Second); f.Status().Probed.String() != "request 7" {
		t.Errorf("before the answer: %s", f.Status().Probed)
	}
	f.step(Sighting{Address: free, Link: "eth0", MAC: mac, Source: mac})
	if f.pass(time.Second); len(f.Status().Probed.Used) != 1 {
		t.Errorf("after the answer: %s", f.Status().Probed)
	}
}
