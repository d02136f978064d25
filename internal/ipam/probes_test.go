package ipam_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/lb"
)

const printerMAC = "02:00:00:00:00:01"

// network runs an Allocator as the controller does, with other machines that answer probes.
type network struct {
	statusWriter
	now    time.Time
	taken  map[netip.Addr]bool
	probed []netip.Addr
	why    map[lb.ServiceKey]string
}

func newNetwork(p lb.Pool, taken ...string) *network {
	n := &network{now: time.Unix(1e9, 0), taken: map[netip.Addr]bool{}, why: map[lb.ServiceKey]string{}}
	n.statusWriter = statusWriter{allocator: ipam.NewAllocator(), services: map[lb.ServiceKey]lb.Service{}, queue: map[lb.ServiceKey]bool{}}
	for _, a := range addrs(taken...) {
		n.taken[a] = true
	}
	n.allocator.SetReuseDelay(ipam.DefaultReuseDelay)
	n.allocator.SetTime(n.now)
	n.allocator.SetProbing(func(netip.Addr) bool { return true })
	n.allocator.SetPools([]lb.Pool{p}, false)
	return n
}

func (n *network) apply(svc lb.Service) {
	if old, exists := n.services[svc.Key]; exists {
		svc.Addresses, svc.Pool, svc.OnNodes = old.Addresses, old.Pool, old.OnNodes
	}
	n.services[svc.Key], n.queue[svc.Key] = svc, true
}

func (n *network) reconcile() {
	for n.enqueueNewlyAssigned(); len(n.queue) > 0; n.enqueueNewlyAssigned() {
		first := slices.MinFunc(slices.Collect(maps.Keys(n.queue)), lb.ServiceKey.Compare)
		svc, exists := n.services[first]
		if delete(n.queue, first); !exists {
			continue
		}
		if d := n.allocator.Showable(svc, n.allocator.Assign(svc)); !d.Probing {
			svc.Addresses, svc.Pool, svc.OnNodes = d.Addresses, d.Pool, d.OnNodes
			n.services[svc.Key], n.why[svc.Key] = svc, d.Message
			n.allocator.SetShown(svc.Key, d.Addresses)
		}
	}
}

// probe answers one request, and reports whether there was one.
func (n *network) probe() bool {
	batch, _ := n.allocator.Recheck()
	var used []lb.Conflict
	for _, a := range append(n.allocator.Awaited(), batch...) {
		if batch, n.probed = append(batch, a), append(n.probed, a); n.taken[a] {
			used = append(used, lb.Conflict{Address: a, MAC: printerMAC})
		}
	}
	n.allocator.Probed(batch, used)
	return len(batch) > 0
}

// pass lets time pass, and returns the addresses of a Service.
func (n *network) pass(d time.Duration, name string) string {
	for end := n.now.Add(d); !n.now.After(end); n.now = n.now.Add(time.Second) {
		n.allocator.SetTime(n.now)
		for n.reconcile(); n.probe(); n.reconcile() {
		}
	}
	return lb.JoinAddresses(n.services[key(name)].Addresses)
}

func want[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

func TestQuarantineEndsAfterTenSilentMinutes(t *testing.T) {
	n := newNetwork(pool("p", "192.0.2.1-192.0.2.2"), "192.0.2.1")
	n.apply(service("a"))
	n.apply(service("b"))
	n.pass(time.Hour, "a")
	waiting := "a"
	if len(n.services[key("a")].Addresses) > 0 {
		waiting = "b"
	}
	want(t, "the cause is named", strings.HasSuffix(n.why[key(waiting)], "other machines use 1 of the addresses, and "+printerMAC+" uses 1 of these"), true)
	want(t, "usage", n.allocator.Usage()[0], ipam.Usage{Pool: "p", AssignedIPv4: 1, Quarantined: 1})
	clear(n.taken)
	lastSeen := n.allocator.Quarantine()["p"][0].LastSeen
	want(t, "just before the end", n.pass(10*time.Minute-n.now.Sub(lastSeen)-time.Second, waiting), "")
	want(t, "at the end", n.pass(time.Second, waiting), "192.0.2.1")
	want(t, "quarantined addresses", len(n.allocator.Quarantine()), 0)
}

func TestARequestedAddressIsServedSoonAfterTheMachineIsGone(t *testing.T) {
	n := newNetwork(pool("p", "192.0.2.1-192.0.2.9"), "192.0.2.5")
	n.apply(service("a"))
	n.pass(0, "a")
	n.apply(service("a", requests("192.0.2.5")))
	want(t, "while the address is taken", n.pass(time.Hour, "a"), "192.0.2.1")
	reason, message := n.allocator.ConflictOf(n.services[key("a")])
	want(t, "conflict", fmt.Sprint(reason, ": ", message), "addressInUse: 192.0.2.5 is used by another machine, with the MAC address "+printerMAC)
	clear(n.taken)
	want(t, "after a lost probe", n.pass(time.Second, "a"), "192.0.2.1")
	n.taken[addrs("192.0.2.5")[0]] = true
	want(t, "while the machine answers again", n.pass(time.Minute, "a"), "192.0.2.1")
	clear(n.taken)
	want(t, "after 5 s", n.pass(5*time.Second, "a"), "192.0.2.5")
}

func TestShownAddressesNeedNoProbe(t *testing.T) {
	n := newNetwork(pool("p", "192.0.2.1-192.0.2.9"), "192.0.2.1")
	n.apply(service("migrated", has("192.0.2.1"), shares("key", "TCP/80")))
	n.apply(service("next", shares("key", "TCP/81")))
	want(t, "the migrated Service", n.pass(time.Minute, "migrated"), "192.0.2.1")
	want(t, "the sharing Service", n.pass(0, "next"), "192.0.2.1")
	n.allocator.Probed(nil, []lb.Conflict{{Address: addrs("192.0.2.1")[0], MAC: printerMAC}})
	want(t, "after a late answer", n.pass(0, "migrated"), "192.0.2.1")
	want(t, "probes and quarantined addresses", len(n.probed)+len(n.allocator.Quarantine()), 0)
}

func TestAddressesOfTheCluster(t *testing.T) {
	p := pool("p", "192.0.2.1-192.0.2.3")
	p.ClusterAddresses = map[netip.Addr]lb.AddressUse{addrs("192.0.2.1")[0]: {Kind: lb.UsedByGateway}, addrs("192.0.2.2")[0]: {Kind: lb.UsedByNode, Of: "n"}}
	n := newNetwork(p, "192.0.2.1", "192.0.2.2")
	n.apply(service("a", has("192.0.2.2")))
	n.apply(service("b"))
	n.apply(service("c", requests("192.0.2.1")))
	want(t, "a Service that has one", n.pass(0, "a"), "192.0.2.2")
	want(t, "a new Service", n.pass(0, "b"), "192.0.2.3")
	want(t, "a request", n.why[key("c")], `Failed to allocate IP for "default/c": 192.0.2.1 is the default gateway of a node, and pool "p" does not have allowClusterAddresses`)
	want(t, "usage", n.allocator.Usage()[0], ipam.Usage{Pool: "p", AssignedIPv4: 2})
	reason, _ := n.allocator.ConflictOf(n.services[key("a")])
	want(t, "the warning", reason, lb.ClusterAddress)

	n.allocator.Release(key("a"))
	n.apply(service("d"))
	want(t, "after its release", n.pass(0, "d"), "")
	p.AllowClusterAddresses = true
	n.allocator.SetPools([]lb.Pool{p}, false)
	n.apply(service("c", requests("192.0.2.1")))
	want(t, "with the permission", n.pass(0, "c"), "192.0.2.1")
	p.ClusterAddresses[addrs("192.0.2.2")[0]] = lb.AddressUse{Kind: lb.ProvidedForAPIServer}
	n.allocator.SetPools([]lb.Pool{p}, false)
	n.apply(service("e", requests("192.0.2.2")))
	n.pass(0, "e")
	want(t, "the address of the API server", n.why[key("e")], `Failed to allocate IP for "default/e": 192.0.2.2 is `+lb.APIAddressUse)
}

func TestNoNewServiceGetsAnAddressThatTheProxyRulesOut(t *testing.T) {
	const node = "192.0.2.2"
	for _, allowed := range []bool{false, true} {
		for _, request := range []serviceOption{requests(), requests(node)} {
			p := pool("p", node)
			p.AllowClusterAddresses = allowed
			use := lb.AddressUse{Kind: lb.UsedByNode, Of: "n", Refusal: "IPVS"}
			p.ClusterAddresses = map[netip.Addr]lb.AddressUse{addrs(node)[0]: use}
			n := newNetwork(p, node)
			n.apply(service("web", has(node), request, shares("key", "TCP/80")))
			want(t, "a Service that has it", n.pass(0, "web"), node)
			_, warning := n.allocator.ConflictOf(n.services[key("web")])
			want(t, "its warning", warning, node+" is the address of node n, and IPVS")
			n.apply(service("mail", request, shares("key", "TCP/25")))
			want(t, "a Service that would share it", n.pass(0, "mail"), "")

			n.allocator.Release(key("web"))
			delete(n.services, key("web"))
			n.apply(service("web", uid("new"), request))
			want(t, "the recreated Service", n.pass(0, "web"), "")
			cause := n.allocator.CauseFor(n.services[key("web")])
			want(t, "the remedy", ipam.Remedy(cause), lb.UseOtherProxyMode)
		}
	}
}

// MetalLB assigns such an address like any other.
func TestAMigratedPoolWithTheAddressOfANode(t *testing.T) {
	const node, gateway = "192.0.2.2", "192.0.2.1"
	for _, request := range []serviceOption{requests(), requests(node)} {
		p := pool("p", gateway, node)
		p.ClusterAddresses = map[netip.Addr]lb.AddressUse{addrs(gateway)[0]: {Kind: lb.UsedByGateway}, addrs(node)[0]: {Kind: lb.UsedByNode, Of: "n"}}
		n := newNetwork(p, gateway, node)
		n.apply(service("web", has(node), request, shares("key", "TCP/80")))
		n.apply(service("mistake", has(gateway)))
		n.pass(0, "web")
		n.allocator.Release(key("web"))
		delete(n.services, key("web"))
		n.apply(service("web", uid("new"), request, shares("key", "TCP/80")))
		want(t, "the recreated Service", n.pass(0, "web"), node)
		n.apply(service("mail", request, shares("key", "TCP/25")))
		want(t, "a Service that shares the address", n.pass(0, "mail"), node)
		n.apply(service("git", request, shares("key", "TCP/22")))
		want(t, "a Service with the port of SSH", n.pass(0, "git"), "")
		want(t, "its message names the way out", strings.Contains(n.why[key("git")], "allowClusterAddresses"), true)

		n.allocator.Release(key("mistake"))
		delete(n.services, key("mistake"))
		n.apply(service("mistake", uid("new")))
		want(t, "a recreated Service that had the gateway's address", n.pass(0, "mistake"), "")
	}
}

func TestNoServiceEverShowsATakenAddress(t *testing.T) {
	for seed := range uint64(300) {
		r := rand.New(rand.NewPCG(seed, 0))
		n := newNetwork(pool("p", "192.0.2.0-192.0.2.9", "2001:db8::-2001:db8::9"))
		for range 4 {
			n.taken[addrs(fmt.Sprint("192.0.2.", r.IntN(10)))[0]], n.taken[addrs(fmt.Sprint("2001:db8::", r.IntN(10)))[0]] = true, true
		}
		for range 100 {
			switch name := fmt.Sprint("s", r.IntN(5)); r.IntN(7) {
			case 0:
				n.apply(service(name, requests(fmt.Sprint("192.0.2.", r.IntN(10)))))
			case 1:
				n.apply(service(name, dual(lb.RequireDualStack)))
			case 2:
				n.apply(service(name))
			case 3:
				n.allocator.Release(key(name))
				delete(n.services, key(name))
			default:
				n.probe()
			}
			n.reconcile()
			for _, svc := range n.services {
				if err := n.check(); err != nil || slices.ContainsFunc(svc.Addresses, func(a netip.Addr) bool { return n.taken[a] }) {
					t.Fatalf("seed %d: %s shows %s; error: %v", seed, svc.Key, svc.Addresses, err)
				}
			}
		}
		for k, svc := range n.services {
			if n.pass(0, k.Name) == "" && len(svc.Request.Addresses) == 0 {
				t.Fatalf("seed %d: %s gets no address: %s", seed, k, n.why[k])
			}
		}
	}
}

// The webhook warns of the losers of each change of the pools.
func TestAServiceThatWaitsToMoveIsNoLoser(t *testing.T) {
	for name, request := range map[string]lb.Request{"an address": {Addresses: addrs("198.51.100.1")}, "a pool": {Pool: "other"}} {
		svc := service("a")
		svc.Addresses, svc.Pool, svc.Request = addrs("192.0.2.1"), "p", request
		other := pool("other", "198.51.100.1-198.51.100.9")
		want(t, name+": losers of a new pool", len(ipam.Losers([]lb.Pool{pool("p", "192.0.2.1"), other}, false, []lb.Service{svc})), 0)
		want(t, name+": losers without its pool", len(ipam.Losers([]lb.Pool{other}, false, []lb.Service{svc})), 1)
	}
}
