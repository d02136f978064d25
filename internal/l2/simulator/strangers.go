package simulator

import (
	"math/rand/v2"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/lb"
)

// strangers are the machines outside the cluster that answer ARP. The clients ignore them: no load
// balancer can serve an address that two machines use.
type strangers struct {
	// chance is separate, so that these machines change no other delay or loss.
	chance *rand.Rand
	// intruded means that the stranger has the address of the first Service.
	intruded bool
	// missed holds the addresses for which its last answer was lost. The next one is not: no
	// protocol could help if all were.
	missed map[netip.Addr]bool
	// requests counts the controller's requests for probes, and is the ID of the last.
	requests uint64
}

// lookout does what responder.Lookout does.
type lookout struct {
	// listening holds the addresses whose frames reach the Machine, from the last action Listen.
	listening []netip.Addr
	// defendedAt holds the time of the last defense of each address, for invariant 8.
	defendedAt [maxAddresses]time.Duration
	// toldMACs holds the last MAC address that each node has told this speaker for the link of the
	// clients.
	toldMACs [maxNodes]lb.MAC
	// toldAt is when one of those last changed.
	toldAt time.Duration
	// askedAt is the time of the last request of the controller.
	askedAt time.Duration
	// checked is the ID of the last result of a probe that was checked, so each is checked once.
	checked uint64
}

var strangerMAC, proxyMAC = lb.MAC{6, 0, 0, 0, 0, 1}, lb.MAC{6, 0, 0, 0, 0, 2}

// taken is the address of the stranger, and nobody has the address "unused".
func (w *world) taken() netip.Addr  { return w.address(w.clientLink(), strangerHost) }
func (w *world) unused() netip.Addr { return w.taken().Next() }

func (w *world) addStrangers() {
	w.chance = rand.New(rand.NewPCG(w.Seed, 2))
	if !w.Stranger && !w.Proxy {
		return
	}
	w.missed = map[netip.Addr]bool{}
	w.after(ready-boot, w.requestProbe)
	w.after(ready-boot+between(w.chance, 0, 30*time.Second), func() {
		w.intruded = w.Stranger
		if !w.intruded {
			return
		}
		announces := w.chance.IntN(2) == 0
		if announces {
			w.claim()
		}
	})
}

// claim sends the gratuitous frames of the stranger.
func (w *world) claim() {
	w.tell("** another machine announces %s", w.services[0].address)
	for i := range 3 {
		w.after(time.Duration(i)*2*time.Second, func() {
			for _, n := range w.nodes {
				if w.reachesHosts(n, w.clientLink()) {
					w.show(n.speaker, ownership.Sighting{Address: w.services[0].address, MAC: strangerMAC, Source: strangerMAC, Broadcast: true})
				}
			}
		})
	}
}

// requestProbe asks some speaker for a probe, again and again.
func (w *world) requestProbe() {
	s := w.nodes[w.chance.IntN(len(w.nodes))].speaker
	if s.runs() && !s.old {
		w.requests++
		s.askedAt = w.now
		w.deliver(s, ownership.Probe{ID: w.requests, Addresses: []netip.Addr{w.taken(), w.unused()}})
	}
	w.after(between(w.chance, 7*time.Second, 20*time.Second), w.requestProbe)
}

// show passes a frame on the link of the clients to a speaker.
func (w *world) show(s *speaker, frame ownership.Sighting) {
	link := w.clientLink()
	frame.Link = linkNames[link]
	if s.answers() && slices.Contains(s.listening, frame.Address) && frame.MAC != s.node.ports[link].mac {
		w.deliver(s, frame)
	}
}

func (w *world) lookOut(s *speaker, a *ownership.Actions) {
	if a.Listen != nil {
		s.listening = a.Listen.Addresses
	}
	for _, address := range a.Defend {
		last := &s.defendedAt[w.serviceAt(address).index]
		if w.now < *last+10*time.Second {
			w.violate(8, "%s defends an address twice within %s", s.node.name, w.now-*last)
		}
		*last = w.now
	}
	queries := a.Queries
	if a.Round != nil {
		queries = slices.Concat(a.Round.Queries, queries)
		w.deliver(s, ownership.Asked(a.Round.ID))
	}
	for _, q := range queries {
		if q.Link == linkNames[w.clientLink()] {
			w.query(s, q.Address)
		}
	}
}

// query lets every machine answer that has an address.
func (w *world) query(s *speaker, a netip.Addr) {
	link := w.clientLink()
	answer := func(mac, source lb.MAC) { w.show(s, ownership.Sighting{Address: a, MAC: mac, Source: source}) }
	if w.reachesHosts(s.node, link) && w.Proxy {
		answer(proxyMAC, proxyMAC)
	}
	strangerHasIt := w.Stranger && a == w.taken() || w.intruded && a == w.services[0].address
	if w.reachesHosts(s.node, link) && strangerHasIt {
		w.missed[a] = w.Lossy && !w.missed[a] && w.chance.IntN(10) == 0
		if !w.missed[a] {
			answer(strangerMAC, strangerMAC)
		}
	}
	for _, n := range w.nodes {
		if n == s.node || n.paused || !w.connected(s.node, n, link) {
			continue
		}
		onThisLink := link == 0 || !w.IPv6 // Linux answers ARP for the addresses of all links
		if own := n.ports[link].mac; onThisLink && a == w.addressOf(n, 0) {
			answer(own, own)
		}
		for _, svc := range w.services {
			if svc.address != a || !n.speaker.answers() {
				continue
			}
			if mac, known := w.macFor(n.speaker, svc); known && answersAll(n.speaker.table[svc.index]) {
				answer(mac, n.ports[link].mac)
			}
		}
	}
}

// checkAlarms checks invariant 8, and the first half of invariant 9.
func (w *world) checkAlarms(s *speaker) {
	status := s.machine.Status()
	for _, c := range status.Conflicts {
		if c.Node == "" && c.MAC != strangerMAC.String() && !s.old {
			w.report(finding{kind: wrongConflict, invariant: 8, node: s.node}, "%s reports that %s", s.node.name, c)
		}
	}
	if status.Probed.ID == s.checked {
		return
	}
	s.checked = status.Probed.ID
	var want []lb.Conflict
	if w.Stranger {
		want = []lb.Conflict{{Address: w.taken(), MAC: strangerMAC.String()}}
	}
	switch got := status.Probed.Used; {
	case slices.Equal(got, want):
	case len(got) > 0:
		w.report(finding{kind: wrongProbe, invariant: 8, node: s.node}, "the probe of %s finds that %s", s.node.name, got)
	default:
		w.report(finding{kind: wrongProbe, invariant: 9, node: s.node}, "the probe of %s does not find %s", s.node.name, w.taken())
	}
}

// checkConflictIsReported checks the second half of invariant 9. The owner may need two of its
// periodic queries.
func (w *world) checkConflictIsReported() {
	if !w.Stranger || w.violation != nil {
		return
	}
	owner := w.firstRanked(w.services[0]).speaker
	limit := w.now + 5*time.Minute
	missing := func() bool {
		return !slices.Contains(owner.machine.Status().Conflicts, lb.Conflict{Address: w.services[0].address, MAC: strangerMAC.String()})
	}
	w.runWhile(func() bool { return w.now < limit && missing() })
	if missing() {
		w.report(finding{kind: wrongConflict, invariant: 9, node: owner.node}, "%s does not report the machine that uses %s", owner.node.name, w.services[0].address)
	}
}
