package ipam_test

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// load replaces the pools.
func (n *network) load(pools ...lb.Pool) {
	var all []lb.Service
	for k, svc := range n.services {
		all, n.queue[k] = append(all, svc), true
	}
	n.allocator.Load(pools, false, all)
}

func TestARefusedMoveCostsNoAddress(t *testing.T) {
	home, other := pool("home", "192.0.2.1"), with(pool("other", "198.51.100.1", "2001:db8::1"), reservedForLabel("tier=a"))
	for name, change := range map[string]serviceOption{
		"another address": requests("198.51.100.1"),
		"another pool":    requestsPool("other"),
		"another family":  dual(lb.RequireDualStack),
	} {
		for _, rival := range []lb.Service{service("b"), service("b", requests("192.0.2.1"))} {
			for _, refused := range []bool{true, false} {
				t.Run(fmt.Sprint(name, rival.Request.Addresses, refused), func(t *testing.T) {
					n := newNetwork(home)
					n.taken[addrs("198.51.100.1")[0]] = refused
					n.load(home, other)
					n.apply(service("a"))
					want(t, "at first", n.pass(0, "a"), "192.0.2.1")
					n.apply(rival)
					n.apply(service("a", tier("a"), change))
					n.reconcile()
					n.load(home, other)
					want(t, "a has its old address", n.pass(0, "a") == "192.0.2.1", refused)
					want(t, "b has it", n.pass(0, "b") == "192.0.2.1", !refused)
				})
			}
		}
	}
}

func TestARefusedMoveCostsNoPort(t *testing.T) {
	for _, refused := range []bool{true, false} {
		lan := with(pool("lan", "198.51.100.1"), onRequestOnly)
		n := newNetwork(lan)
		n.taken[addrs("198.51.100.1")[0]] = refused
		n.load(lan, nodes("nodes", 1))
		n.apply(service("a"))
		n.apply(service("b"))
		n.pass(0, "a")
		n.apply(service("a", requestsPool("lan")))
		n.pass(0, "a")
		want(t, "a is on the nodes", n.services[key("a")].OnNodes, refused)
		want(t, "b is on the nodes", n.services[key("b")].OnNodes, !refused)
	}
}

func TestThePoolOfAMoveIsDeletedDuringTheProbe(t *testing.T) {
	home := pool("home", "192.0.2.1")
	n := newNetwork(home)
	n.load(home, pool("other", "198.51.100.1"))
	n.apply(service("a"))
	n.pass(0, "a")
	n.apply(service("a", requestsPool("other")))
	n.reconcile()
	n.load(home)
	want(t, "address", n.pass(0, "a"), "192.0.2.1")
}

func TestARepeatedDecisionProbesTheSameAddress(t *testing.T) {
	home := pool("home", "192.0.2.1")
	n := newNetwork(home)
	n.load(home, pool("other", "198.51.100.1-198.51.100.9"))
	n.apply(service("a"))
	n.pass(0, "a")
	for range 3 {
		n.apply(service("a", requestsPool("other")))
		n.reconcile()
	}
	want(t, "address", n.pass(0, "a"), "198.51.100.1")
	reserved, _ := n.allocator.Reservations()
	want(t, "reserved in the old pool and in the new one", fmt.Sprint(len(reserved["home"]), len(reserved["other"])), "1 0")
}

// The new network has no address for the Service, so it tries a pool with both families.
func TestARefusedRenumberingCostsNoOtherAddress(t *testing.T) {
	spare := with(pool("spare", "198.51.100.1", "2001:db8:9::1"), reservedForLabel("tier=a"))
	n := newNetwork(following("2001:db8:1::/64"), "2001:db8:2::200", "2001:db8:2::201", "2001:db8:2::202", "198.51.100.1")
	n.apply(service("a", tier("a"), dual(lb.RequireDualStack)))
	want(t, "at first", n.pass(0, "a"), "192.0.2.1,2001:db8:1::200")
	n.apply(service("b", requests("192.0.2.1")))
	n.load(spare, following("2001:db8:2::/64"))
	want(t, "afterwards", n.pass(0, "a"), "192.0.2.1")
}

func TestServicesSwapAddressesOverAThirdOne(t *testing.T) {
	n := newNetwork(pool("p", "192.0.2.1-192.0.2.3"))
	n.apply(service("a"))
	n.apply(service("b"))
	n.pass(0, "a")
	n.apply(service("a", requests("192.0.2.3")))
	n.apply(service("b", requests("192.0.2.1")))
	n.pass(0, "a")
	n.apply(service("a", requests("192.0.2.2")))
	want(t, "addresses", n.pass(0, "a")+" "+n.pass(0, "b"), "192.0.2.2 192.0.2.1")
}

func TestServicesThatRequestEachOthersAddresses(t *testing.T) {
	for _, tc := range []struct {
		name      string
		requested []string // by a, b and c, which have the hosts 1, 2 and 3
		want      string
	}{
		{"a swap", []string{"2 2", "1 1", "3 3"}, "2 2, 1 1, 3 3"},
		{"a ring", []string{"2 2", "3 3", "1 1"}, "2 2, 3 3, 1 1"},
		{"a swap of one family", []string{"2 1", "1 2", "3 3"}, "2 1, 1 2, 3 3"},
		{"a third Service requests one of them", []string{"3 3", "1 1", "1 1"}, "3 3, 2 2, 1 1"},
		{"one also requests a used address", []string{"2 9", "1 2", "3 3"}, "1 1, 2 2, 3 3"},
		{"one still requests what the other wants", []string{"2 1", "1 1", "3 3"}, "1 1, 2 2, 3 3"},
	} {
		for _, restart := range []bool{false, true} {
			p := pool("p", "192.0.2.1-192.0.2.9", "2001:db8::1-2001:db8::9")
			n := newNetwork(p, "2001:db8::9")
			names := []string{"a", "b", "c"}
			for _, name := range names {
				n.apply(service(name, dual(lb.RequireDualStack)))
			}
			n.pass(0, "")
			for i, hosts := range tc.requested {
				v4, v6, _ := strings.Cut(hosts, " ")
				n.apply(service(names[i], dual(lb.RequireDualStack), requests("192.0.2."+v4, "2001:db8::"+v6)))
			}
			if restart {
				n.allocator.Reset()
				n.load(p)
			}
			var got []string
			for _, name := range names {
				got = append(got, strings.NewReplacer("192.0.2.", "", ",2001:db8::", " ").Replace(n.pass(0, name)))
			}
			want(t, tc.name, strings.Join(got, ", "), tc.want)
		}
	}
}

// Whatever Services request, and whenever probes end: a Service that has an address is never
// without one, and in the end none waits for a free address.
func TestNoRequestCostsAServiceItsAddress(t *testing.T) {
	pools := []lb.Pool{pool("p", "192.0.2.0-192.0.2.3"), pool("q", "192.0.2.4-192.0.2.7", "2001:db8::-2001:db8::2")}
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 0))
		anyAddress := func() string { return fmt.Sprint("192.0.2.", r.IntN(8)) }
		n := newNetwork(pools[0], anyAddress(), anyAddress(), fmt.Sprint("2001:db8::", r.IntN(3)))
		n.allocator.SetReuseDelay(time.Duration(seed%2) * time.Minute)
		n.allocator.SetTime(n.now)
		n.load(pools...)
		for step := range 80 {
			var served []lb.ServiceKey
			for k, svc := range n.services {
				if len(svc.Addresses) > 0 {
					served = append(served, k)
				}
			}
			options := []serviceOption{requests(anyAddress()), requests(anyAddress()), requestsPool("p"), requestsPool("q"), dual(lb.RequireDualStack), dual(lb.PreferDualStack), tier("")}
			switch name := fmt.Sprint("s", r.IntN(6)); r.IntN(10) {
			case 0:
				n.allocator.Release(key(name))
				delete(n.services, key(name))
			case 1:
				n.load(pools...)
			case 2, 3, 4:
				n.probe()
			default:
				svc := service(name, options[r.IntN(len(options))])
				if old := n.services[svc.Key].Addresses; len(old) > 0 && !slices.ContainsFunc(old, netip.Addr.Is4) {
					continue // it would give up its only family
				}
				n.apply(svc)
			}
			n.reconcile()
			for _, k := range served {
				if svc, exists := n.services[k]; exists && len(svc.Addresses) == 0 {
					t.Fatalf("seed %d, step %d: %s has lost its address: %s", seed, step, k, n.why[k])
				}
			}
			if err := n.check(); err != nil {
				t.Fatalf("seed %d, step %d: %v", seed, step, err)
			}
		}
		n.pass(0, "")
		shown := 0
		for k, svc := range n.services {
			shown += len(svc.Addresses)
			if wanted := svc.Request.Addresses; len(wanted) > 0 && !n.taken[wanted[0]] && len(n.allocator.Users(wanted[0])) == 0 {
				t.Fatalf("seed %d: %s waits for the free address %s", seed, k, wanted)
			}
		}
		usage := n.allocator.Usage()
		want(t, fmt.Sprint("assigned addresses with seed ", seed), int(usage[0].AssignedIPv4+usage[1].AssignedIPv4+usage[1].AssignedIPv6), shown)
	}
}
