package ipam_test

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// request answers the next request for awaited addresses, and returns it.
func (n *network) request() lb.ProbeRequest {
	n.reconcile()
	r := n.allocator.Request(n.allocator.Awaited())
	var used []lb.Conflict
	for _, a := range r.Addresses {
		if n.taken[a] {
			used = append(used, lb.Conflict{Address: a, MAC: printerMAC})
		}
	}
	n.allocator.Probed(r.Addresses, used)
	n.reconcile()
	return r
}

// crowded returns a network in which other machines use the first addresses of the pool.
func crowded(used int) *network {
	n := newNetwork(pool("p", "10.0.0.0-10.0.15.255"))
	for a := netip.MustParseAddr("10.0.0.0"); len(n.taken) < used; a = a.Next() {
		n.taken[a] = true
	}
	return n
}

func TestTheSearchSlowsDownAfterAConflict(t *testing.T) {
	n := crowded(100)
	n.apply(service("a"))
	var got []string
	names := map[lb.Pace]string{lb.Prompt: "prompt", lb.Measured: "measured"}
	for range 8 {
		r := n.request()
		got = append(got, fmt.Sprint(len(r.Addresses), " ", names[r.Pace]))
	}
	want(t, "requests", strings.Join(got, ", "), "1 prompt, 1 measured, 2 measured, 4 measured, 8 measured, 8 measured, 8 measured, 8 measured")
	want(t, "the Service names the machine", strings.Contains(n.why[key("a")], "such as "+printerMAC), true)
	for len(n.allocator.Awaited()) > 0 {
		n.request()
	}
	want(t, "address", lb.JoinAddresses(n.services[key("a")].Addresses), "10.0.0.100")
}

func TestManyServicesAreSlowOnlyAmongManyConflicts(t *testing.T) {
	for used, wantSlow := range map[int]bool{0: false, 50: false, 200: true} {
		n := crowded(used)
		for i := range 300 {
			n.apply(service(fmt.Sprint("s", i)))
		}
		paces := map[lb.Pace]int{}
		for n.reconcile(); len(n.allocator.Awaited()) > 0; {
			paces[n.request().Pace]++
		}
		if paces[lb.Prompt] > 4 || paces[lb.Measured] > 11 || paces[lb.Measured] > 0 != wantSlow {
			t.Errorf("%d used addresses: the requests are %v", used, paces)
		}
	}
}

func TestARequestedAddressMayBeOnANode(t *testing.T) {
	onNode := []lb.Conflict{{Address: netip.MustParseAddr("192.0.2.1"), MAC: printerMAC, Node: "n"}}
	for name, services := range map[string][]lb.Service{
		"at once":               {service("a", requests("192.0.2.1"))},
		"out of the quarantine": {service("any"), service("a", requests("192.0.2.1"))},
	} {
		n := newNetwork(pool("p", "192.0.2.1-192.0.2.9"))
		for _, svc := range services {
			n.apply(svc)
			n.reconcile()
			n.allocator.Probed(addrs("192.0.2.1"), onNode)
			n.reconcile()
		}
		want(t, name, lb.JoinAddresses(n.services[key("a")].Addresses), "192.0.2.1")
		want(t, name+": the node to warn about", n.allocator.NodeWith(onNode[0].Address), "n")
		want(t, name+": quarantined addresses", len(n.allocator.Quarantine()), 0)
	}
}

func TestTheQuarantineOutlastsMissingProbes(t *testing.T) {
	n := newNetwork(pool("p", "192.0.2.1-192.0.2.1"), "192.0.2.1")
	n.apply(service("a"))
	n.pass(0, "a")
	n.allocator.SetTime(n.now.Add(time.Hour))
	due, _ := n.allocator.Recheck()
	n.allocator.Unprobed(due)
	n.reconcile()
	again, _ := n.allocator.Recheck()
	want(t, "due before, due after, addresses", fmt.Sprint(len(due), len(again), len(n.services[key("a")].Addresses)), "1 0 0")
}

func TestSilentSpeakersConfirmNoAddress(t *testing.T) {
	n := newNetwork(pool("p", "192.0.2.1-192.0.2.9"), "192.0.2.1")
	n.apply(service("a"))
	n.reconcile()
	want(t, "the first silence is new", n.allocator.Unanswered(n.allocator.Awaited()), true)
	n.reconcile()
	want(t, "the second silence is new", n.allocator.Unanswered(n.allocator.Awaited()), false)
	want(t, "addresses without a probe", len(n.services[key("a")].Addresses), 0)
	want(t, "the Service says why", strings.Contains(n.why[key("a")], lb.NoProbeAnswer), true)

	n.apply(service("b"))
	n.reconcile()
	want(t, "order of the next probes", lb.JoinAddresses(n.allocator.Awaited()), "192.0.2.2,192.0.2.1")
	for len(n.allocator.Awaited()) > 0 {
		n.request()
	}
	want(t, "address after an answer", lb.JoinAddresses(n.services[key("a")].Addresses), "192.0.2.3")
}
