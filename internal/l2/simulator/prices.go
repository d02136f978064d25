package simulator

import (
	"fmt"
	"strings"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// Price is what the clients have paid. No promise and no exemption changes it, so it can compare
// two versions of the code.
type Price struct {
	// Broken counts the connections that have broken through a working node, before the end of the
	// drain time.
	Broken int
	// Dark sums up the time for which a client had no service at an address that some node could
	// have served.
	Dark time.Duration
}

// Prices has a Price for planned changes, for one fault, and for several. In a sum, the last one
// would hide the others.
type Prices [severalFaults + 1]Price

// String returns one line for each situation.
func (p Prices) String() string {
	var out strings.Builder
	for i, price := range p {
		fmt.Fprintf(&out, "%s: %d broken connections, %.1fs of dark clients\n",
			situation(i), price.Broken, price.Dark.Seconds())
	}
	return out.String()
}

// darkness says how many clients have been without service since a time. A client counts once for
// each address.
type darkness struct {
	// clients counts those without service at an address that has a candidate.
	clients int
	// since is the time of the last measurement.
	since time.Duration
	// situation is the one that applied then. Its price gets the dark time.
	situation situation
}

// measureDarkness has to be called after each change of the world, and of the cache of a client.
func (w *world) measureDarkness() {
	w.tally.Prices[w.dark.situation].Dark += time.Duration(w.dark.clients) * (w.now - w.dark.since)
	w.dark = darkness{since: w.now, situation: w.situation()}
	for _, s := range w.services {
		for _, c := range w.clients {
			if !w.leadsToPod(c.cache[s.index].mac, s) && w.hasCandidate(s) {
				w.dark.clients++
			}
		}
	}
}

// leadsToPod reports whether the packets for an address arrive if a client sends them to a MAC address.
func (w *world) leadsToPod(mac lb.MAC, s *service) bool {
	n := w.nodeWith(mac)
	return n != nil && w.forwards(n, s)
}

// drains records for one address how long each node has had to finish its connections.
type drains struct {
	// since holds the time for each node at which it began to give out its MAC address, or was last
	// the only one to do so.
	since [maxNodes]time.Duration
	// endedAt holds the last time for each node at which its drain time was over. Other speakers
	// learn of a new move a moment later.
	endedAt [maxNodes]time.Duration
	// givers has a bit for each node that gives out its own MAC address now.
	givers uint
}

// recordDrains has to be called before and after a speaker changes its answers.
func (w *world) recordDrains(s *service) {
	d := &w.drains[s.index]
	givers := w.giversOf(s)
	for i := range w.nodes {
		bit := uint(1) << i
		if d.givers != bit && w.now >= d.since[i]+w.drainTime-2*time.Second {
			d.endedAt[i] = w.now
		}
		onlyGiver := givers == bit || d.givers == bit
		begins := givers&bit != 0 && d.givers&bit == 0
		if onlyGiver || begins {
			d.since[i] = w.now
		}
	}
	d.givers = givers
}

func (w *world) giversOf(s *service) (givers uint) {
	for _, n := range w.nodes {
		if !n.speaker.answers() {
			continue
		}
		an := n.speaker.table[s.index]
		hasOldAnswers := w.now <= n.speaker.hungUntil+time.Second
		if answersAll(an) && an.StandInFor == "" && !hasOldAnswers {
			givers |= 1 << n.index
		}
	}
	return givers
}

// recordBreak has to be called when a client with an open connection gets the MAC address of
// another node. "from" is nil if no node has the old one.
func (w *world) recordBreak(c *client, s *service, from, to *node) {
	w.recordFacts()
	w.tally.Breaks++
	if from == nil || !w.forwards(from, s) || w.hasFailed(from, s) { // the connection would not have survived
		return
	}
	if drained := w.now < w.drains[s.index].endedAt[from.index]+200*ms; drained {
		return
	}
	w.tally.Prices[w.situation()].Broken++
	broken := finding{kind: brokenConnection, invariant: 3, service: s, node: from, to: to}
	switch w.situation() {
	case severalFaults:
		return
	case oneFault:
		broken.invariant = 4
	case planned:
	}
	w.report(broken, "the connection of %s to %s through %s breaks", c.name, s.address, from.name)
}
