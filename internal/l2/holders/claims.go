package holders

import (
	"errors"
	"maps"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// Hold says whether clients have the MAC address of a node. A higher value includes the lower ones.
type Hold uint8

// Speakers send these numbers to each other.
const (
	None Hold = iota
	// Maybe means that nobody knows whether the MAC address was ever given out.
	Maybe
	Certain
	// FormerMAC means that clients may have a MAC address that the node no longer has.
	FormerMAC
)

// Claim is a speaker's own account of its role for one address. The zero value is not sent.
type Claim struct {
	// Hold says whether clients have the MAC address of the sender's node.
	Hold Hold `json:"hold,omitempty"`
	// CannotServe means that the sender is a holder, but that its clients have no service.
	CannotServe bool `json:"fails,omitempty"`
	// Terms counts how often a holder has been the owner. It reveals a term that began and ended
	// between two ClaimSets.
	Terms uint32 `json:"terms,omitempty"`
	// NextHop is the node whose MAC address the sender gives out. Only an owner sets it. It has
	// nothing to do with the next hop of BGP.
	NextHop lb.NodeName `json:"gives,omitempty"`
	// Holders lists the nodes that may have clients, sorted. Only an owner sets it.
	Holders []lb.NodeName `json:"holders,omitempty"`
}

func (w Claim) equal(o Claim) bool {
	sameHold := w.Hold == o.Hold && w.CannotServe == o.CannotServe && w.Terms == o.Terms
	return sameHold && w.NextHop == o.NextHop && slices.Equal(w.Holders, o.Holders)
}

func (w Claim) isZero() bool { return w.equal(Claim{}) }

// ClaimSet holds all claims of a speaker. ClaimSets may be repeated or reordered.
type ClaimSet struct {
	// Seq counts the changes of the claims in one incarnation of the sender.
	Seq uint32 `json:"seq"`
	// Ack is the last Seq that the sender has got from the receiver.
	Ack uint32 `json:"read,omitempty"`
	// Groups holds all claims. An address that is missing here has none any more.
	Groups []ClaimGroup `json:"words,omitempty"`
	// Snapshot is only for a speaker that starts.
	Snapshot *Snapshot `json:"memory,omitempty"`
}

// ClaimGroup lists the addresses with the same Claim.
type ClaimGroup struct {
	// Claim applies to each of the addresses.
	Claim
	// Addresses is sorted.
	Addresses []netip.Addr `json:"addresses"`
}

// Snapshot lists the holds of other nodes, as the sender knows them.
type Snapshot struct {
	// Groups has an element for each node and kind of hold, except for the sender's node.
	Groups []HoldGroup `json:"holds,omitempty"`
}

// HoldGroup lists the addresses for which a node has the same hold.
type HoldGroup struct {
	// Node is the holder.
	Node lb.NodeName `json:"node"`
	// Hold is how certain it is that clients use that node. It is never None.
	Hold Hold `json:"hold"`
	// Addresses is sorted.
	Addresses []netip.Addr `json:"addresses"`
}

// Validate rejects values that no speaker sends. The transport limits the size.
func (s *ClaimSet) Validate() error {
	valid := !slices.ContainsFunc(s.Groups, func(w ClaimGroup) bool { return w.Hold > FormerMAC })
	if s.Snapshot != nil {
		valid = valid && !slices.ContainsFunc(s.Snapshot.Groups, func(h HoldGroup) bool { return h.Hold > FormerMAC })
	}
	if !valid {
		return errors.New("claim set has an unknown kind of hold")
	}
	return nil
}

// speaker is what the current speaker of another node has sent.
type speaker struct {
	// seq is the highest ClaimSet.Seq received. A ClaimSet with a lower one is dropped.
	seq uint32
	// ack is the highest ClaimSet.Ack received. It shows which of this node's claims the speaker
	// knows.
	ack uint32
	// groups are the claims of the last ClaimSet. They show which claims the next one withdraws.
	groups []ClaimGroup
	// snapshot is the last Snapshot received. It is nil once this node's speaker has started.
	snapshot *Snapshot
}

// ClaimsFor returns the ClaimSet for another speaker. The caller must not change its lists.
func (t *Table) ClaimsFor(to lb.NodeName) *ClaimSet {
	if t.groupsSeq != t.seq {
		t.groupsSeq = t.seq
		t.groups = t.groupClaims()
	}
	s := &ClaimSet{Seq: t.seq, Groups: t.groups}
	if other := t.speakers[to]; other != nil {
		s.Ack = other.seq
	}
	return s
}

func (t *Table) groupClaims() (out []ClaimGroup) {
	for _, addr := range slices.SortedFunc(maps.Keys(t.ownClaims), netip.Addr.Compare) {
		claim := t.ownClaims[addr]
		i := slices.IndexFunc(out, func(w ClaimGroup) bool { return w.equal(claim) })
		if i < 0 {
			i = len(out)
			out = append(out, ClaimGroup{Claim: claim})
		}
		out[i].Addresses = append(out[i].Addresses, addr)
	}
	return out
}

// Snapshot returns the holds of all other nodes, because any speaker may have just stopped.
func (t *Table) Snapshot() *Snapshot {
	type kind struct {
		node lb.NodeName
		hold Hold
	}
	m := &Snapshot{}
	positions := map[kind]int{}
	for _, addr := range slices.SortedFunc(maps.Keys(t.all), netip.Addr.Compare) {
		for _, e := range t.all[addr].entries {
			if e.hold == None || e.node == t.self {
				continue
			}
			i, known := positions[kind{e.node, e.hold}]
			if !known {
				i = len(m.Groups)
				positions[kind{e.node, e.hold}] = i
				m.Groups = append(m.Groups, HoldGroup{Node: e.node, Hold: e.hold})
			}
			m.Groups[i].Addresses = append(m.Groups[i].Addresses, addr)
		}
	}
	return m
}

// Receive stores a ClaimSet, unless a later one has arrived. The Table keeps its lists.
func (t *Table) Receive(now Time, from lb.NodeName, s *ClaimSet) {
	other := t.speakers[from]
	if other == nil {
		other = &speaker{}
		t.speakers[from] = other
	}
	if s.Seq < other.seq {
		return
	}
	if !t.started && s.Snapshot != nil {
		other.snapshot = s.Snapshot
	}
	claimed := map[netip.Addr]bool{}
	for _, group := range s.Groups {
		for _, addr := range group.Addresses {
			claimed[addr] = true
			t.receiveClaim(now, t.address(addr), from, group.Claim)
		}
	}
	for _, a := range t.claimedBy(other) {
		if !claimed[a.addr] {
			t.receiveClaim(now, a, from, Claim{})
		}
	}
	other.seq = s.Seq
	other.ack = max(other.ack, s.Ack)
	other.groups = s.Groups
}

func (t *Table) receiveClaim(now Time, a *address, from lb.NodeName, claim Claim) {
	changed := a.setClaim(now, from, claim)
	awaitsAck := a.inTransition || t.ownClaims[a.addr].NextHop != "" // rules 4 and 6
	if changed || claim.NextHop != "" && awaitsAck {
		t.enqueue(a)
	}
}

func (t *Table) claimedBy(other *speaker) (out []*address) {
	for _, group := range other.groups {
		for _, addr := range group.Addresses {
			if a := t.all[addr]; a != nil {
				out = append(out, a)
			}
		}
	}
	return out
}

// Forget forgets the claims of a speaker that has ended for good. Its node keeps its holds.
func (t *Table) Forget(node lb.NodeName) {
	other := t.speakers[node]
	if other == nil {
		return
	}
	delete(t.speakers, node)
	for _, a := range t.claimedBy(other) {
		if e := a.find(node); e != nil {
			e.claim = Claim{}
			t.enqueue(a)
		}
	}
}

// HasClaimsOf reports whether the current speaker of a node has sent a ClaimSet.
func (t *Table) HasClaimsOf(node lb.NodeName) bool { return t.speakers[node] != nil }

// Start applies the received snapshots to the nodes that have sent no ClaimSet (rule 7).
func (t *Table) Start(now Time) (hadSnapshot bool) {
	t.started = true
	for _, name := range slices.Sorted(maps.Keys(t.speakers)) {
		other := t.speakers[name]
		if other.snapshot == nil {
			continue
		}
		hadSnapshot = true
		for _, h := range other.snapshot.Groups {
			if t.HasClaimsOf(h.Node) {
				continue
			}
			for _, addr := range h.Addresses {
				t.Assume(now, addr, h.Node, h.Hold)
			}
		}
		other.snapshot = nil
	}
	return hadSnapshot
}
