package apiaddress

import (
	"bytes"
	"maps"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/lb"
)

// An outsider is a machine that answers ARP or NDP for the address, and that this member does not
// hear as a member. Mostly, it is the rightful owner, behind a firewall or with another key. It may
// also be keepalived, or a printer. Anybody can send such frames. So a member with a running API
// server gives up the address only after it has reached an API server at the outsider.

// Permit says whether a member may take or keep the address.
type Permit uint8

const (
	// Barred means that the member has not asked the network yet, or leaves the address to an outsider.
	Barred Permit = iota
	// Inherits means that the member follows an owner, and may replace it.
	Inherits
	// Free means that the member has asked, and that no outsider has a better claim.
	Free
)

// Unknown is the Health of an outsider that neither answers nor refuses a connection to the port of
// the API server.
const Unknown = Leaving

const (
	// Before a claim, firstQueries queries must go unanswered, each for firstPause. Together,
	// they outlast the queue of a busy link.
	firstQueries, firstPause = 4, 60 * time.Millisecond
	// restPause is the time between later queries, and outsiderPause the same while there is an
	// outsider.
	restPause, outsiderPause = time.Second, 500 * time.Millisecond
	// An outsider is gone after missedQueries.
	missedQueries = 4
	// decoyQueries is how often a new outsider gets the chance to show that it is a proxy.
	decoyQueries = 4
	// An owner gives way to an outsider that has answered for shortPatience. By then, the frames of
	// a previous owner have ended, and a rival has noticed that it has to fetch the clients. Of two
	// lone owners that are equally healthy, the one with the higher MAC address waits for
	// longPatience.
	shortPatience, longPatience = 1500 * time.Millisecond, 5 * time.Second
	// maxMachines limits the outsiders, and the proxies.
	maxMachines = 16
)

// Watch asks the network who answers for the address, and decides about the [Permit] of one member.
// The zero value knows nothing.
type Watch struct {
	permit Permit
	// queries counts the queries since the member began to ask. "due" is the time of the next.
	queries int
	due     ownership.Time

	outsiders map[lb.MAC]*outsider
	proxies   []lb.MAC
	// theirs is the health of the API server behind the outsiders since the time theirsSince. That
	// time is 0 before the first check.
	theirs      Health
	theirsSince ownership.Time
}

type outsider struct {
	since, seen ownership.Time
	// queries counts all queries since the first sighting, and "missed" those since the last.
	queries, missed int
}

// Situation is what a member knows from gossip.
type Situation struct {
	Self   Member
	Others []Member
	// MAC belongs to the link of this node.
	MAC lb.MAC
	// Elected means that the last election of this member had a winner.
	Elected bool
}

// Orders is what a member has to do.
type Orders struct {
	Permit Permit
	// Query asks for a query for the address, and then for a call of [Watch.Asked]. Decoy adds one
	// for the node's own address, which only a proxy answers.
	Query, Decoy bool
	// Check asks for a call of [Watch.Checked].
	Check bool
	// Announce asks for gratuitous frames, because an outsider has left its clients behind.
	Announce bool
	// Next is the time of the next step, if nothing happens before.
	Next ownership.Time
}

// Heard records that a machine answers for the address, and reports whether that is news.
func (w *Watch) Heard(now ownership.Time, mac lb.MAC) bool {
	if o := w.outsiders[mac]; o != nil {
		o.seen = now
		o.missed = 0
		return false
	}
	if slices.Contains(w.proxies, mac) || len(w.outsiders) == maxMachines {
		return false
	}
	if len(w.outsiders) == 0 {
		w.outsiders = map[lb.MAC]*outsider{}
		w.theirsSince = 0
	}
	w.outsiders[mac] = &outsider{since: now, seen: now}
	return true
}

// HeardDecoy records that a machine answers for the node's own address.
func (w *Watch) HeardDecoy(mac lb.MAC) {
	if w.outsiders[mac] != nil && len(w.proxies) < maxMachines {
		w.proxies = append(w.proxies, mac)
		delete(w.outsiders, mac)
	}
}

// Forget forgets the machines that are members. It has to precede each step.
func (w *Watch) Forget(isMember func(lb.MAC) bool) {
	maps.DeleteFunc(w.outsiders, func(mac lb.MAC, _ *outsider) bool { return isMember(mac) })
}

// Checked records the health of the API server that a connection to the address reaches on another
// machine.
func (w *Watch) Checked(now ownership.Time, h Health) {
	if h != w.theirs || w.theirsSince == 0 {
		w.theirs = h
		w.theirsSince = now
	}
}

// Asked records that a query has left the node. Only the silence after such a query counts.
func (w *Watch) Asked(now ownership.Time) {
	w.queries++
	for _, o := range w.outsiders {
		o.queries++
		o.missed++
	}
	switch {
	case len(w.outsiders) > 0:
		w.due = now + outsiderPause
	case w.queries <= firstQueries:
		w.due = now + firstPause
	default:
		w.due = now + restPause
	}
}

// Outsiders returns the MAC addresses of the outsiders, sorted.
func (w *Watch) Outsiders() []lb.MAC {
	return slices.SortedFunc(maps.Keys(w.outsiders), compareMACs)
}

func compareMACs(a, b lb.MAC) int { return bytes.Compare(a[:], b[:]) }

// Step has to be called after each change, and at the time Orders.Next.
func (w *Watch) Step(now ownership.Time, s Situation) Orders {
	follows := !s.Self.Owns && (hasOwner(s.Others) || s.Elected && w.permit == Inherits)
	switch {
	case !s.Self.SpeakerUp: // the link does not work, so nothing that this member has heard still holds
		*w = Watch{proxies: w.proxies}
		return Orders{Next: ownership.Never}
	case follows:
		w.queries = 0
	case s.Self.Owns:
		w.queries = max(w.queries, firstQueries+1)
	}
	out := Orders{Next: ownership.Never}
	healthyOwner := s.Self.Owns && s.Self.Health == Ready && !isAlone(s.Others)
	secure := follows || healthyOwner
	if len(w.outsiders) > 0 || !secure {
		out = w.ask(now, s)
	} else {
		w.due = 0
	}
	switch {
	case (follows || s.Self.Owns) && w.givesWay(s):
		w.permit = Barred
	case follows:
		w.permit = Inherits
	case s.Self.Owns || w.mayTake(now, s):
		w.permit = Free
	default:
		w.permit = Barred
	}
	out.Permit = w.permit
	return out
}

// ask orders the query that is due, and forgets the outsiders that are gone.
func (w *Watch) ask(now ownership.Time, s Situation) (out Orders) {
	if now >= w.due {
		for mac, o := range w.outsiders {
			if o.queries < decoyQueries {
				out.Decoy = true
			}
			if s.Self.Owns && o.missed == 2 {
				out.Announce = true
			}
			if o.missed >= missedQueries {
				delete(w.outsiders, mac)
			}
		}
		out.Query = true
		w.due = now + restPause // in case that the query cannot be sent
	}
	out.Next = w.due
	out.Check = len(w.outsiders) > 0 && (out.Query || w.theirsSince == 0)
	return out
}

// mayTake reports whether a member may take an address that no member owns.
func (w *Watch) mayTake(now ownership.Time, s Situation) bool {
	if len(w.outsiders) == 0 {
		return w.queries > firstQueries
	}
	steady := w.theirsSince != 0 && now >= w.theirsSince+SteadyTime
	if w.theirs == Unknown { // a member that is alone has to assume that its own firewall is at fault
		return steady && s.Self.Health > Down && !isAlone(s.Others)
	}
	return steady && s.Self.Health > w.theirs
}

// givesWay reports whether an owner has to leave the address to an outsider.
func (w *Watch) givesWay(s Situation) bool {
	worse := w.theirs > s.Self.Health || w.theirs == Unknown && s.Self.Health <= Down
	tied := w.theirs == s.Self.Health && s.Self.Owns && isAlone(s.Others)
	if w.theirsSince == 0 || !worse && !tied {
		return false
	}
	for mac, o := range w.outsiders {
		patience := shortPatience
		if !worse && compareMACs(s.MAC, mac) > 0 {
			patience = longPatience
		}
		if o.seen >= o.since+patience {
			return true
		}
	}
	return false
}
