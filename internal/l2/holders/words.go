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

// Word is what a speaker says about one address. The zero value is not sent.
type Word struct {
	// Hold is the hold of the speaker's own node. Fails means that it cannot serve these clients.
	Hold  Hold `json:"hold,omitempty"`
	Fails bool `json:"fails,omitempty"`
	// Terms counts how often a holder has been the owner. A term that falls between two statements changes nothing else.
	Terms uint32 `json:"terms,omitempty"`
	// Gives is the node whose MAC address the speaker gives out as the owner. Only the owner lists the Holders that it counts, sorted.
	Gives   lb.NodeName   `json:"gives,omitempty"`
	Holders []lb.NodeName `json:"holders,omitempty"`
}

func (w Word) equal(o Word) bool {
	sameHold := w.Hold == o.Hold && w.Fails == o.Fails && w.Terms == o.Terms
	return sameHold && w.Gives == o.Gives && slices.Equal(w.Holders, o.Holders)
}

func (w Word) isZero() bool { return w.equal(Word{}) }

// Statement holds all words of a speaker. Statements may be repeated, and may overtake each other.
type Statement struct {
	// Seq counts the changes of the words in one run of the speaker. Read is the Seq of the receiver's last statement that the speaker has read.
	Seq   uint32  `json:"seq"`
	Read  uint32  `json:"read,omitempty"`
	Words []Words `json:"words,omitempty"`
	// Memory is only for a speaker that starts.
	Memory *Memory `json:"memory,omitempty"`
}

// Words lists the addresses about which a speaker says the same.
type Words struct {
	Word
	Addresses []netip.Addr `json:"addresses"`
}

// Memory holds the holds that a speaker counts for other nodes.
type Memory struct {
	Holds []Holds `json:"holds,omitempty"`
}

// Holds lists the addresses for which a node has the same hold.
type Holds struct {
	Node      lb.NodeName  `json:"node"`
	Hold      Hold         `json:"hold"`
	Addresses []netip.Addr `json:"addresses"`
}

// Check returns an error for a statement that no speaker makes. The transport limits its size.
func (s *Statement) Check() error {
	valid := !slices.ContainsFunc(s.Words, func(w Words) bool { return w.Hold > FormerMAC })
	if s.Memory != nil {
		valid = valid && !slices.ContainsFunc(s.Memory.Holds, func(h Holds) bool { return h.Hold > FormerMAC })
	}
	if !valid {
		return errors.New("statement has an unknown kind of hold")
	}
	return nil
}

// speaker is what this speaker has heard from the present speaker of another node.
type speaker struct {
	// seq and "read" are the highest values of the fields of its statements.
	seq, read uint32
	words     []Words
	// memory is nil once this speaker has started.
	memory *Memory
}

// StatementFor returns what this speaker has to tell another one. The caller must not change its lists.
func (t *Table) StatementFor(to lb.NodeName) *Statement {
	if t.wordsIn != t.seq {
		t.wordsIn = t.seq
		t.words = t.collectWords()
	}
	s := &Statement{Seq: t.seq, Words: t.words}
	if other := t.speakers[to]; other != nil {
		s.Read = other.seq
	}
	return s
}

func (t *Table) collectWords() (out []Words) {
	for _, addr := range slices.SortedFunc(maps.Keys(t.said), netip.Addr.Compare) {
		word := t.said[addr]
		i := slices.IndexFunc(out, func(w Words) bool { return w.equal(word) })
		if i < 0 {
			i = len(out)
			out = append(out, Words{Word: word})
		}
		out[i].Addresses = append(out[i].Addresses, addr)
	}
	return out
}

// Memory returns the holds of all other nodes. Even one whose speaker seems to run may have stopped a moment ago.
func (t *Table) Memory() *Memory {
	type kind struct {
		node lb.NodeName
		hold Hold
	}
	m := &Memory{}
	positions := map[kind]int{}
	for _, addr := range slices.SortedFunc(maps.Keys(t.all), netip.Addr.Compare) {
		for _, e := range t.all[addr].entries {
			if e.hold == None || e.node == t.self {
				continue
			}
			i, known := positions[kind{e.node, e.hold}]
			if !known {
				i = len(m.Holds)
				positions[kind{e.node, e.hold}] = i
				m.Holds = append(m.Holds, Holds{Node: e.node, Hold: e.hold})
			}
			m.Holds[i].Addresses = append(m.Holds[i].Addresses, addr)
		}
	}
	return m
}

// Hear reads a statement of another speaker, unless a later one has been read. The Table keeps its lists.
func (t *Table) Hear(now Time, from lb.NodeName, s *Statement) {
	other := t.speakers[from]
	if other == nil {
		other = &speaker{}
		t.speakers[from] = other
	}
	if s.Seq < other.seq {
		return
	}
	if !t.started && s.Memory != nil {
		other.memory = s.Memory
	}
	said := map[netip.Addr]bool{}
	for _, group := range s.Words {
		for _, addr := range group.Addresses {
			said[addr] = true
			t.hearWord(now, t.address(addr), from, group.Word)
		}
	}
	for _, a := range t.concernedBy(other) {
		if !said[a.addr] {
			t.hearWord(now, a, from, Word{})
		}
	}
	other.seq = s.Seq
	other.read = max(other.read, s.Read)
	other.words = s.Words
}

func (t *Table) hearWord(now Time, a *address, from lb.NodeName, word Word) {
	changed := a.hear(now, from, word)
	awaitsReading := a.unsettled || t.said[a.addr].Gives != "" // what an owner has read can end a hold, or this node's ownership
	if changed || word.Gives != "" && awaitsReading {
		t.enqueue(a)
	}
}

// concernedBy returns the addresses of the last statement of a speaker.
func (t *Table) concernedBy(other *speaker) (out []*address) {
	for _, group := range other.words {
		for _, addr := range group.Addresses {
			if a := t.all[addr]; a != nil {
				out = append(out, a)
			}
		}
	}
	return out
}

// Forget forgets the words of a speaker that has ended for good. Its node keeps its holds.
func (t *Table) Forget(node lb.NodeName) {
	other := t.speakers[node]
	if other == nil {
		return
	}
	delete(t.speakers, node)
	for _, a := range t.concernedBy(other) {
		if e := a.find(node); e != nil {
			e.word = Word{}
			t.enqueue(a)
		}
	}
}

// HasHeard reports whether the present speaker of a node has made a statement.
func (t *Table) HasHeard(node lb.NodeName) bool { return t.speakers[node] != nil }

// Start takes the holds of the nodes that have not spoken from the memories of the others. It reports whether there was any memory.
func (t *Table) Start(now Time) (remembered bool) {
	t.started = true
	for _, name := range slices.Sorted(maps.Keys(t.speakers)) {
		other := t.speakers[name]
		if other.memory == nil {
			continue
		}
		remembered = true
		for _, h := range other.memory.Holds {
			if t.HasHeard(h.Node) {
				continue
			}
			for _, addr := range h.Addresses {
				t.Assume(now, addr, h.Node, h.Hold)
			}
		}
		other.memory = nil
	}
	return remembered
}
