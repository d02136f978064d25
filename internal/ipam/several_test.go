package ipam_test

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/lb"
)

func count(n int) serviceOption { return func(s *lb.Service) { s.Request.Count = n } }

func upTo(n int, p lb.Pool) lb.Pool {
	p.MaxAddressesPerService = n
	return p
}

const (
	a1, a2, a3, a4, a5 = "192.0.2.1", "192.0.2.2", "192.0.2.3", "192.0.2.4", "192.0.2.5"
	public1, public2   = "198.51.100.1", "198.51.100.2"
)

func from(pool string, all ...string) string { return strings.Join(all, ",") + " " + pool }

func lanAndPublic() []lb.Pool {
	return []lb.Pool{upTo(3, pool("lan", a1+"-"+a5, "2001:db8::1-2001:db8::5")), with(pool("public", public1+"-"+public2), onRequestOnly)}
}

// change is a new request of the Service "web", with the status and a part of the message that follow.
type change struct {
	options         []serviceOption
	status, message string
}

func then(status, message string, options ...serviceOption) change {
	return change{options, status, message}
}

func TestChangesOfAServiceWithSeveralAddresses(t *testing.T) {
	for name, changes := range map[string][]change{
		"a count grows and shrinks at the end": {
			then(from("lan", a1), ""),
			then(from("lan", a1, a2, a3), "Assigned additional IP", count(3)),
			then(from("lan", a1, a2), "released 192.0.2.3", count(2)),
			then(from("lan", a1), "released 192.0.2.2"),
		},
		"a list keeps the order of the status": {
			then(from("lan", a3, a1), "", requests(a3, a1)),
			then(from("lan", a3, a1, a2), "", requests(a2, a1, a3)),
			then(from("lan", a1, a2), "released 192.0.2.3", requests(a2, a1)),
			then(from("lan", a2), "released 192.0.2.1", requests(a2)),
		},
		"the first address names the pool": {
			then(from("public", public1, a1), "", requests(public1, a1)),
			then(from("lan", a1, a2), "", requests(a1, a2)),
		},
		"each pool has its own limit": {
			then(from("lan", a1, public1), "", requests(a1, public1, public2)),
			then(from("lan", a1, public1), `pool "public" lets a Service have only 1 of its IPv4`, requests(a1, public1, public2)),
			then(from("lan", a1, public1, a2, a3), "", count(5)),
			then(from("lan", a1, public1, a2, a3), `pool "lan" lets a Service have only 3 of its IPv4`, count(5)),
		},
		"a count includes the list": {
			then(from("lan", a4, a1, a2), "", requests(a4), count(3)),
			then(from("lan", a1, a2, a5), "released 192.0.2.4", requests(a5), count(3)),
			then(from("lan", a1, a2, a5), "", count(3)),
		},
		"a count is for each family": {
			then(from("lan", a1, "2001:db8::1", a2, "2001:db8::2"), "", dual(lb.RequireDualStack), count(2)),
			then(from("lan", a1, a2), "needs one", count(2)),
			then(from("lan", a1, a2, "2001:db8::1", "2001:db8::2"), "", dual(lb.PreferDualStack), count(2)),
		},
		"an address stands in for one that cannot be had": {
			then(from("lan", a1, a2), "", requests(a1, a2)),
			then(from("lan", a1, a2), `"203.0.113.1" is not allowed`, requests(a1, "203.0.113.1")),
			then(from("lan", a1, a3), "", requests(a1, a3)),
		},
		"stand-ins do not get around the limit": {
			then(from("public", public1), "", requests(public1)),
			then(from("public", public2), "", requests(public2, "203.0.113.1")),
		},
		"a bad request loses nothing": {
			then(from("lan", a1, a2, a3), "", count(3)),
			then(from("lan", a1, a2, a3), "the request is invalid", invalidRequest()),
			then(from("lan", a1, a2, a3), "do not match the IP families", requests("2001:db8::1", "2001:db8::2")),
			then(from("lan", a1, a2, a3), "unknown pool", count(3), requestsPool("none")),
		},
		"all addresses follow a request for another pool": {
			then(from("lan", a1, a2), "", count(2)),
			then(from("public", public1), "", count(2), requestsPool("public")),
		},
		"a request for one of its pools keeps the addresses of that pool": {
			then(from("public", public1, a1), "", requests(public1, a1)),
			then(from("lan", a1, a2), "", count(2), requestsPool("lan")),
		},
		"the other address leaves although the first is in the requested pool": {
			then(from("lan", a1, public1), "", requests(a1, public1)),
			then(from("lan", a1, a2), "", count(2), requestsPool("lan")),
		},
	} {
		for _, crashes := range []bool{false, true} {
			t.Run(name, func(t *testing.T) {
				c := newController(lanAndPublic()...)
				for _, step := range changes {
					if crashes {
						c.crash()
					}
					c.apply(service("web", step.options...))
					c.want(t, "web", step.status, step.message)
					c.allocator.SetShown(key("web"), c.services[key("web")].Addresses)
				}
			})
		}
	}
}

func TestAListedAddressComesWhenItIsFree(t *testing.T) {
	c := newController(lanAndPublic()...)
	c.apply(service("other", requests(a2)))
	c.apply(service("web", requests(a1, a2, a3)))
	c.apply(service("web", requests(a1, a2, a3)))
	c.want(t, "web", from("lan", a1, a3), `can't share "192.0.2.2" with default/other`)
	want(t, "cause", c.allocator.CauseFor(c.services[key("web")]), c.last[key("web")].Cause)
	c.remove("other")
	c.want(t, "web", from("lan", a1, a3, a2), "")
}

func TestFirstAddressesComeBeforeFurtherOnes(t *testing.T) {
	small := upTo(9, pool("lan", a1+"-"+a3))
	for name, free := range map[string]func(*controller){
		"a Service is deleted": func(c *controller) { c.remove("gone") },
		"the pool grows":       func(c *controller) { c.load(upTo(9, pool("lan", a1+"-"+a5))) },
	} {
		t.Run(name, func(t *testing.T) {
			c := newController(small)
			c.apply(service("gone", created(1), count(2)))
			c.apply(service("greedy", created(2), count(9)))
			c.apply(service("also-greedy", created(3), count(9)))
			c.apply(service("modest", created(4)))
			free(c)
			for _, name := range []string{"greedy", "also-greedy", "modest"} {
				want(t, "addresses of "+name, len(c.services[key(name)].Addresses), 1)
			}
		})
	}
}

func TestAFurtherAddressRespectsAReservation(t *testing.T) {
	n := newNetwork(upTo(3, pool("lan", a1+"-"+a3)))
	n.apply(service("small"))
	n.pass(0, "small")
	n.apply(service("web", count(3)))
	want(t, "at first", n.pass(0, "web"), a2+","+a3)
	for _, recreated := range []bool{true, false} {
		delete(n.services, key("small"))
		n.allocator.Release(key("small"))
		want(t, "a minute later", n.pass(time.Minute, "web"), a2+","+a3)
		if recreated {
			n.apply(service("small", uid("new")))
			want(t, "the recreated Service", n.pass(0, "small"), a1)
		}
	}
	want(t, "after the reservation", n.pass(ipam.DefaultReuseDelay, "web"), a2+","+a3+","+a1)
}

func TestARestoredServiceGetsAllItsAddresses(t *testing.T) {
	c := newController()
	c.apply(service("new", created(1), count(3)))
	c.apply(service("web", created(2), count(3), remembers(a4, a1, a3)))
	c.load(lanAndPublic()...)
	c.want(t, "web", from("lan", a4, a1, a3), "")
	c.want(t, "new", from("lan", a2, a5), "")
}

func TestProbesForSeveralAddresses(t *testing.T) {
	n := newNetwork(lanAndPublic()[0], a2)
	n.apply(service("counted", count(2)))
	want(t, "a count", n.pass(0, "counted"), a1+","+a3)
	n.apply(service("listed", requests(a2, a4)))
	want(t, "a list", n.pass(0, "listed"), a4)
	clear(n.taken)
	want(t, "after the other machine has left", n.pass(time.Minute, "listed"), a4+","+a2)

	n.taken[addrs(a5)[0]] = true
	n.apply(service("listed", requests(a4, a5)))
	want(t, "after a refused change", n.pass(0, "listed"), a4+","+a2)
}

func TestAnUnansweredProbeHoldsUpOneAddress(t *testing.T) {
	n := newNetwork(lanAndPublic()[0])
	n.load(lanAndPublic()...)
	n.apply(service("web", requests(public1, a1)))
	n.reconcile()
	n.allocator.Probed(addrs(a1), nil)
	n.allocator.Unanswered(addrs(public1))
	n.reconcile()
	web := n.services[key("web")]
	want(t, "status", from(string(web.Pool), lb.JoinAddresses(web.Addresses)), from("lan", a1))
	want(t, "says why", strings.Contains(n.why[web.Key], lb.NoProbeAnswer), true)
	want(t, "after the answer", n.pass(0, "web"), a1+","+public1)
}

func TestServicesShareSeveralAddresses(t *testing.T) {
	c := newController(lanAndPublic()...)
	c.apply(service("tcp", count(2), shares("dns", "TCP/53")))
	c.apply(service("udp", count(3), shares("dns", "UDP/53")))
	c.want(t, "udp", from("lan", a1, a2, a3), "")
	c.apply(service("tcp", count(2), shares("dns", "TCP/853")))
	c.want(t, "tcp", from("lan", a1, a2), "")
}

func TestADisputeHidesOneAddress(t *testing.T) {
	n := newNetwork(lanAndPublic()[0])
	n.allocator.SetPatience(ipam.DefaultPatience)
	n.apply(service("other", requests(a2), shares("key", "TCP/80")))
	n.apply(service("web", requests(a1, a2), shares("key", "TCP/81")))
	n.pass(0, "web")
	n.apply(service("web", requests(a1, a2), shares("key", "TCP/80")))
	want(t, "with the port of the other Service", n.pass(0, "web"), a1)
}

func TestListsSwapAddresses(t *testing.T) {
	c := newController(lanAndPublic()...)
	c.apply(service("a", requests(a1, a2)))
	c.apply(service("b", requests(a3, a4)))
	c.apply(service("a", requests(a1, a4)))
	c.want(t, "a", from("lan", a1, a2), "can't share")
	c.apply(service("b", requests(a3, a2)))
	c.want(t, "a", from("lan", a1, a4), "")
	c.want(t, "b", from("lan", a3, a2), "")
}

func TestEachAddressFollowsItsOwnPool(t *testing.T) {
	c := newController(lanAndPublic()...)
	c.apply(service("web", requests(a1, a2, public1)))
	lan, public := lanAndPublic()[0], lanAndPublic()[1]
	want(t, "Services of the second pool", c.allocator.ServiceCounts()["public"], 1)
	want(t, "losers of a lower limit", len(ipam.Losers([]lb.Pool{upTo(1, lan), public}, false, c.inOrder())), 0)
	want(t, "losers without the second pool", len(ipam.Losers([]lb.Pool{lan}, false, c.inOrder())), 1)
	c.load(upTo(1, lan), public)
	c.want(t, "web", from("lan", a1, a2, public1), "")

	c.grace = true
	c.load(lan)
	c.want(t, "web", from("lan", a1, a2, public1), "loses the address when the grace period")
	want(t, "recorded pool", c.services[key("web")].RecordedPool(netip.MustParseAddr(public1)), "public")

	c.grace = false
	c.load(lan, with(public, reservedFor("prod")))
	c.want(t, "web", from("lan", a1, a2), "does not select the service")
}

func TestSeveralAddressesKeepTheirHostParts(t *testing.T) {
	const fixed = "fd00:1::1"
	for _, restarted := range []bool{false, true} {
		c := newController(pool("fixed", fixed), upTo(2, following("2001:db8:1::/64")))
		c.apply(service("listed", ipv6(), requests(fixed, "::202")))
		c.apply(service("counted", ipv6(), count(2)))
		if restarted {
			c.allocator = ipam.NewAllocator()
		}
		c.load(pool("fixed", fixed), upTo(2, following("2001:db8:2::/64")))
		c.want(t, "listed", from("fixed", fixed, "2001:db8:2::202"), "because the network has changed")
		c.want(t, "counted", from("home", "2001:db8:2::200", "2001:db8:2::201"), "")
	}
}

func TestSeveralAddressesAndThePoolOfNodes(t *testing.T) {
	c := newController(nodes("nodes", 1, 2, 3), with(upTo(2, pool("public", public1+"-"+public2)), onRequestOnly))
	for _, step := range []change{
		then(from("nodes", a1, a2, a3), "", count(2)),
		then(from("nodes", a1, a3), "", requests(a1, a3)),
		then(from("public", public2, public1), "released the addresses of the nodes", requests(public2, public1)),
		then(from("nodes", a1, a2, a3), "", count(2), requestsPool("nodes")),
		then(from("public", public1, public2), "", count(2), requestsPool("public")),
	} {
		c.apply(service("web", step.options...))
		c.want(t, "web", step.status, step.message)
	}
}
