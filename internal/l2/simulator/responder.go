package simulator

import (
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/lb"
)

// responder does what package responder does on the link of the clients. The periodic refresh would
// hide a missing burst, so it comes only at the last promised time.
type responder struct {
	// table has an entry for each Service. The address is invalid if the speaker does not answer.
	table [maxAddresses]lb.Announcement
	// bursts numbers the bursts of each Service. A new burst ends the previous one.
	bursts [maxAddresses]int
	// macs holds the MAC addresses of the other nodes, from the last action that had any.
	macs []lb.Neighbor
}

// burstPauses are the pauses before the frames of a burst.
var burstPauses = [...]time.Duration{0, 100 * ms, 1000 * ms, 1100 * ms, 1300 * ms, 1500 * ms}

func (w *world) serviceAt(a netip.Addr) *service {
	return w.known[slices.IndexFunc(w.known, func(s *service) bool { return s.address == a })]
}

// draws reports whether a speaker sends gratuitous frames for an address.
func draws(an lb.Announcement) bool { return an.Address.IsValid() && an.Role == lb.Owner }

// answersAll reports whether a speaker answers broadcast requests for an address.
func answersAll(an lb.Announcement) bool { return an.Address.IsValid() && an.Role != lb.PreviousOwner }

func (w *world) setAnswers(s *speaker, a *ownership.Actions) {
	if a.MACs != nil {
		s.macs = a.MACs
	}
	for _, an := range a.Answer {
		svc := w.serviceAt(an.Address)
		before := s.table[svc.index]
		w.setAnswer(s, svc, an)
		if draws(an) && (!draws(before) || before.StandInFor != an.StandInFor || before.Bursts != an.Bursts) {
			w.burst(s, svc)
		}
	}
	for _, address := range a.Withdraw {
		w.setAnswer(s, w.serviceAt(address), lb.Announcement{})
	}
	if a.Refresh && slices.ContainsFunc(s.table[:], func(an lb.Announcement) bool { return an.Address.IsValid() }) {
		for _, delay := range ownership.RefreshTimes {
			w.whenAwake(s, delay, func() {
				for _, svc := range w.services {
					w.sendGratuitous(s, svc)
				}
			})
		}
	}
}

func (w *world) setAnswer(s *speaker, svc *service, an lb.Announcement) {
	w.recordDrains(svc)
	s.table[svc.index] = an
	w.recordDrains(svc)
}

// reopenSockets starts the bursts that a new socket sends.
func (w *world) reopenSockets(s *speaker) {
	link := w.clientLink()
	if s.links != nil && w.hasCarrier(s.node, link) && (!s.links[link].ARP || s.hasOldMAC(link)) {
		w.whenAwake(s, ms/10, func() {
			for _, svc := range w.services {
				w.burst(s, svc)
			}
		})
	}
}

// whenAwake runs a function after a delay, or when the process continues after that.
func (w *world) whenAwake(s *speaker, delay time.Duration, do func()) {
	w.after(delay, func() {
		if s.answers() {
			do()
		} else if s.node.speaker == s {
			w.whenAwake(s, 100*ms, do)
		}
	})
}

func (w *world) burst(s *speaker, svc *service) {
	s.bursts[svc.index]++
	number := s.bursts[svc.index]
	frame := 0
	var next func()
	next = func() {
		if s.bursts[svc.index] != number || !draws(s.table[svc.index]) {
			return
		}
		w.sendGratuitous(s, svc)
		frame++
		if frame < len(burstPauses) {
			w.whenAwake(s, burstPauses[frame], next)
		}
	}
	w.whenAwake(s, 0, next)
}

// macFor returns the MAC address that a speaker gives out for a Service. The result "known" is
// false if that is the unknown address of another node.
func (w *world) macFor(s *speaker, svc *service) (mac lb.MAC, known bool) {
	link := w.clientLink()
	absent := s.table[svc.index].StandInFor
	if absent == "" {
		return s.node.ports[link].mac, true
	}
	for _, n := range s.macs {
		if n.Node == absent && n.Link == link+1 {
			return lb.MACOf(n.MAC), true
		}
	}
	return mac, false
}

func (w *world) sendGratuitous(s *speaker, svc *service) {
	link := w.clientLink()
	mac, known := w.macFor(s, svc)
	if !known || !draws(s.table[svc.index]) || s.leaving {
		return
	}
	for _, n := range w.nodes {
		other := n.speaker
		if other == nil || other == s || mac == n.ports[link].mac || !w.connected(s.node, n, link) {
			continue
		}
		if answersAll(other.table[svc.index]) {
			lost := w.drawLoss()
			if !lost {
				w.deliver(other, ownership.GratuitousFrame{Address: svc.address, MAC: mac})
			}
		}
		w.show(other, ownership.Sighting{Address: svc.address, MAC: mac, Source: s.node.ports[link].mac, Broadcast: true})
	}
	if !w.reachesHosts(s.node, link) {
		return
	}
	for _, c := range w.clients {
		w.hearGratuitous(c, svc, mac, s.node)
	}
}

// refresh sends the periodic gratuitous frames. It sends two, because a client may miss one.
func (w *world) refresh() {
	for _, n := range slices.Concat(w.nodes, w.nodes) {
		for _, svc := range w.services {
			if n.speaker.answers() {
				w.sendGratuitous(n.speaker, svc)
			}
		}
	}
}

// askAll returns the answers to a broadcast request.
func (w *world) askAll(svc *service) (answers []lb.MAC) {
	for _, n := range w.nodes {
		s := n.speaker
		if !s.answers() || !w.reachesHosts(n, w.clientLink()) || !answersAll(s.table[svc.index]) {
			continue
		}
		if mac, known := w.macFor(s, svc); known {
			answers = append(answers, mac)
		}
	}
	return answers
}

// askOne reports whether a unicast request gets an answer.
func (w *world) askOne(svc *service, mac lb.MAC) bool {
	n := w.nodeWith(mac)
	return n != nil && n.speaker.answers() && w.reachesHosts(n, w.clientLink()) && n.speaker.table[svc.index].Address.IsValid()
}

// nodeWith returns the node that has a MAC address now, or nil.
func (w *world) nodeWith(mac lb.MAC) *node {
	if n := w.nodes[mac[5]]; n.ports[w.clientLink()].mac == mac {
		return n
	}
	return nil
}
