package ipam_test

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/lb"
)

func remembers(texts ...string) serviceOption {
	return func(s *lb.Service) { s.Remembered = addrs(texts...) }
}

func TestRequestsAreServedFirst(t *testing.T) {
	lan := pool("lan", "192.0.2.1-192.0.2.2")
	services := []lb.Service{service("any", created(1)), service("other", created(2)), service("dns", created(3), requests("192.0.2.1"))}
	got := map[string]string{}
	for i, d := range ipam.NewAllocator().Load([]lb.Pool{lan}, false, services) {
		got[services[i].Key.Name] = lb.JoinAddresses(d.Addresses)
	}
	want(t, "when the pool appears", fmt.Sprint(got), "map[any:192.0.2.2 dns:192.0.2.1 other:]")

	stuck := service("stuck", dual(lb.RequireDualStack), requests("192.0.2.1", "2001:db8::1"))
	run(t, []scenario{
		{"a freed address goes to its request, and not to an older Service", []step{
			pools(pool("lan", "192.0.2.1")),
			assign(service("first"), "gets 192.0.2.1 from lan"),
			assign(service("any", created(1)), `pending: no available IPs in pool "lan" for IPv4`),
			assign(service("dns", created(2), requests("192.0.2.1")), `pending: can't share "192.0.2.1" with default/first: the address is in use and not shared`),
			release("first"),
			nowServed("dns"),
		}},
		{"the address of a request that cannot be served yet is the last choice of all pools", []step{
			pools(lan, pool("more", "192.0.2.9")),
			assign(stuck, `pending: "2001:db8::1" is not allowed in config: it is in no pool`),
			assign(service("a", remembers("192.0.2.1")), "gets 192.0.2.2 from lan"),
			assign(service("b"), "gets 192.0.2.9 from more"),
			assign(service("c"), "gets 192.0.2.1 from lan"),
		}},
		{"a wish ends with its Service", []step{
			pools(pool("lan", "192.0.2.1-192.0.2.3")),
			assign(stuck, `pending: "2001:db8::1" is not allowed in config: it is in no pool`),
			assign(service("a"), "gets 192.0.2.2 from lan"),
			release("stuck"),
			assign(service("b"), "gets 192.0.2.1 from lan"),
		}},
	})
}

func TestARememberedAddressIsOnlyAPreference(t *testing.T) {
	const old, first = "192.0.2.5", "192.0.2.1"
	lan := pool("lan", "192.0.2.1-192.0.2.4")
	rest := pool("rest", old)
	withheld := rest
	withheld.ClusterAddresses = map[netip.Addr]lb.AddressUse{addrs(old)[0]: {Kind: lb.UsedByNode, Of: "n"}}
	paused := rest
	paused.Paused = true
	holder := func(n *network) {
		n.apply(service("holder", requests(old)))
		n.pass(0, "holder")
	}
	for name, c := range map[string]struct {
		pool    lb.Pool
		prepare func(*network)
		request serviceOption
		want    string
	}{
		"it is free":               {pool: rest, want: old},
		"another Service has it":   {pool: rest, prepare: holder, want: first},
		"another machine has it":   {pool: rest, prepare: func(n *network) { n.taken[addrs(old)[0]] = true }, want: first},
		"a node has it":            {pool: withheld, want: first},
		"the pool is paused":       {pool: paused, request: clusterIPs(lb.PreferDualStack, "10.96.0.1"), want: first},
		"no autoAssign":            {pool: with(rest, onRequestOnly), want: first},
		"another namespace's pool": {pool: with(rest, reservedFor("prod")), want: first},
		"another pool requested":   {pool: rest, request: requestsPool("lan"), want: first},
		"another one requested":    {pool: rest, request: requests(first), want: first},
		"it is reserved": {pool: rest, want: first, prepare: func(n *network) {
			holder(n)
			n.allocator.Release(key("holder"))
			delete(n.services, key("holder"))
		}},
	} {
		n := newNetwork(lan)
		n.allocator.SetPools([]lb.Pool{lan, c.pool}, false)
		if c.prepare != nil {
			c.prepare(n)
		}
		svc := service("web", remembers(old))
		if c.request != nil {
			c.request(&svc)
		}
		n.apply(svc)
		want(t, name, n.pass(0, "web"), c.want)
	}
}

func TestARestoredServiceWaitsForItsPoolButNotForever(t *testing.T) {
	n := newNetwork(pool("lan", "192.0.2.1-192.0.2.9"))
	svc := service("web", remembers("198.51.100.7"), created(int(n.now.Unix())))
	d := n.allocator.Assign(svc)
	want(t, "at first", fmt.Sprintf("%v %s %s", d.Addresses, d.Cause, d.ValidFor), "[] rememberedOutside 2m0s")
	renumbered := svc
	renumbered.Key, renumbered.Pool = key("renumbered"), "lan"
	want(t, "if its pool has other addresses now", describe(n.allocator.Assign(renumbered)), "gets 192.0.2.1 from lan")
	n.allocator.SetTime(n.now.Add(d.ValidFor))
	want(t, "later", describe(n.allocator.Assign(svc)), "gets 192.0.2.2 from lan")
}

// Services and pools arrive in any order. New Services arrive among them, as soon as all old ones
// exist.
func TestARestoreGivesEachServiceItsAddresses(t *testing.T) {
	all := []lb.Pool{
		pool("a", "192.0.2.1-192.0.2.6", "2001:db8::1-2001:db8::6"),
		pool("b", "198.51.100.1-198.51.100.40", "2001:db8:1::1-2001:db8:1::40"),
	}
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 0))
		backup := randomBackup(r, all)
		n := newNetwork(all[0])
		var present []lb.Pool
		n.allocator.SetPools(nil, false)
		var steps []func()
		for _, p := range all {
			steps = append(steps, func() {
				present = append(present, p)
				n.allocator.SetGrace(len(present) < len(all))
				n.loadAndQueue(present)
			})
		}
		restored := 0
		for _, svc := range backup {
			steps = append(steps, func() {
				svc.Created, svc.UID = n.now, "restored"
				svc.Remembered, svc.Addresses = svc.Addresses, nil
				n.apply(svc)
				restored++
			})
		}
		shuffled := steps
		if poolsComeLast := seed%3 == 0; poolsComeLast {
			slices.Reverse(steps)
			shuffled = steps[:len(backup)]
		}
		r.Shuffle(len(shuffled), func(i, j int) { shuffled[i], shuffled[j] = shuffled[j], shuffled[i] })
		for i, step := range steps {
			step()
			n.pass(time.Duration(r.IntN(3))*time.Second, "")
			if restored == len(backup) {
				n.apply(service(fmt.Sprint("new", i)))
			}
		}
		for _, svc := range backup {
			want(t, fmt.Sprint("seed ", seed, ": ", svc.Key), n.pass(0, svc.Key.Name), lb.JoinAddresses(svc.Addresses))
		}
	}
}

// loadAndQueue replaces the pools, as the controller does.
func (n *network) loadAndQueue(pools []lb.Pool) {
	var all []lb.Service
	for k, svc := range n.services {
		all = append(all, svc)
		n.queue[k] = true
	}
	n.allocator.Load(pools, false, all)
}

// randomBackup returns Services with the addresses that they have after some changes.
func randomBackup(r *rand.Rand, pools []lb.Pool) []lb.Service {
	c := newCluster()
	c.setPools(false, pools...)
	for i := range 14 {
		kinds := []serviceOption{on("TCP/80"), ipv6(), dual(lb.RequireDualStack), dual(lb.PreferDualStack), requestsPool("b")}
		svc := service(fmt.Sprint("s", i), kinds[r.IntN(len(kinds))])
		if r.IntN(3) == 0 {
			shares("key", fmt.Sprint("TCP/", 1+r.IntN(3)))(&svc)
		}
		c.assign(svc)
		if r.IntN(4) == 0 {
			c.release(key(fmt.Sprint("s", r.IntN(i+1))))
		}
	}
	backup := c.inOrder()
	for i := range backup {
		if r.IntN(5) == 0 {
			backup[i].Request.Addresses = backup[i].Addresses
		}
	}
	return backup
}
