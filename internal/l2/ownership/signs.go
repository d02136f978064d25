package ownership

import (
	"slices"
	"strings"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
)

// firstResultTime is how long a new speaker keeps a bad sign of its predecessor without a result of its own. The check may have been turned off.
const firstResultTime = 30 * time.Second

// SignsText holds [fitness.Signs] with one letter for each check, because gossip metadata has little room. Older speakers have none.
type SignsText string

// evidenceLetters has the letter for each element of allEvidence.
const evidenceLetters = "-w?frs"

var allEvidence = [...]fitness.Evidence{fitness.Unchecked, fitness.Works, fitness.Faltering, fitness.Failed, fitness.Recovered, fitness.Silent}

// The positions of the letters. Speakers of 68cd8a84 send and read only the first three.
const (
	proxyLetter = iota
	apiLetter
	anyPodNetworkLetter
	ipv4PodsLetter
	ipv6PodsLetter
	stalledLetter
	letters
)

// stalledLetters has the letter for each element of allStalled.
const stalledLetters = "-46b"

var allStalled = [...]fitness.ByFamily[bool]{{}, {IPv4: true}, {IPv6: true}, {IPv4: true, IPv6: true}}

// TextOf returns the text for signs.
func TextOf(s fitness.Signs) SignsText {
	letterOf := func(e fitness.Evidence) byte { return evidenceLetters[max(0, slices.Index(allEvidence[:], e))] }
	return SignsText([]byte{
		proxyLetter:         letterOf(s.Proxy),
		apiLetter:           letterOf(s.API),
		anyPodNetworkLetter: letterOf(s.AnyPodNetwork()),
		ipv4PodsLetter:      letterOf(s.PodNetwork.IPv4),
		ipv6PodsLetter:      letterOf(s.PodNetwork.IPv6),
		stalledLetter:       stalledLetters[slices.Index(allStalled[:], s.ProxyStalled)],
	})
}

// signs ignores letters and checks that this release does not know.
func (t SignsText) signs() fitness.Signs {
	s := fitness.Signs{Proxy: t.evidence(proxyLetter), API: t.evidence(apiLetter), PodNetwork: fitness.Both(t.evidence(anyPodNetworkLetter))}
	if t.hasFamilies() {
		s.PodNetwork.IPv4 = t.evidence(ipv4PodsLetter)
		s.PodNetwork.IPv6 = t.evidence(ipv6PodsLetter)
		s.ProxyStalled = allStalled[max(0, strings.IndexByte(stalledLetters, t[stalledLetter]))]
	}
	return s
}

func (t SignsText) hasFamilies() bool { return len(t) >= letters }

func (t SignsText) evidence(position int) fitness.Evidence {
	if position >= len(t) {
		return fitness.Unchecked
	}
	return allEvidence[max(0, strings.IndexByte(evidenceLetters, t[position]))]
}

// FirstReport returns the gossip metadata of a speaker before its first step.
func FirstReport(run uint32) Report {
	return Report{Unusable: true, Run: run, Signs: TextOf(fitness.Signs{})}
}

// ownSigns holds the signs of this node.
type ownSigns struct {
	// checked is the last event Signs. "told" is what this speaker says about its node.
	checked, told fitness.Signs
	// inherited is what the previous speaker of this node said last, as far as that still counts.
	inherited   fitness.Signs
	inheritedAt Time
}

func (s Signs) apply(m *Machine) {
	m.signs.checked = fitness.Signs(s)
	m.changed = true
}

// recordSigns takes the signs from the report of another node. Those of the previous speaker stay while a new one starts.
func (n *node) recordSigns() {
	if n.report.Unusable && n.succeeds {
		return
	}
	n.succeeds = false
	n.signs = n.report.Signs.signs()
}

// formerSigns returns what a new speaker has to learn about its predecessor, or "".
func (n *node) formerSigns() SignsText {
	if !n.succeeds || !(fitness.Node{Signs: n.signs}).IsSuspect() {
		return ""
	}
	return TextOf(n.signs)
}

// inheritSigns takes the signs of the previous speaker of this node, so that a restart does not improve the node's grade.
func (m *Machine) inheritSigns(former SignsText) {
	if former == "" || m.start.done {
		return
	}
	told := former.signs()
	for _, check := range heritable {
		inherited := check(&m.signs.inherited)
		*inherited = worse(*inherited, *check(&told))
	}
	m.signs.inheritedAt = m.now
}

// heritable has the checks whose evidence a speaker inherits.
var heritable = [...]func(*fitness.Signs) *fitness.Evidence{
	func(s *fitness.Signs) *fitness.Evidence { return &s.Proxy },
	func(s *fitness.Signs) *fitness.Evidence { return &s.PodNetwork.IPv4 },
	func(s *fitness.Signs) *fitness.Evidence { return &s.PodNetwork.IPv6 },
}

// worse returns the evidence that counts more against a node. Speakers may remember different signs. If the last word counted, each of their
// States would change this speaker's report, which asks for further States.
func worse(a, b fitness.Evidence) fitness.Evidence {
	if a == fitness.Failed || !b.IsBad() {
		return a
	}
	return b
}

// updateSigns decides what this speaker says about its node.
func (m *Machine) updateSigns() {
	own := &m.signs
	before := own.told
	own.told = own.checked
	for _, check := range heritable {
		inherited := check(&own.inherited)
		if !m.stillCounts(check) {
			*inherited = fitness.Unchecked
		}
		if inherited.IsBad() {
			*check(&own.told) = *inherited
		}
	}
	if own.inheritedAt != 0 {
		m.recheckAt(own.inheritedAt + firstResultTime)
	}
	if m.advice.catchingUp {
		own.told.API = before.API
	}
	if own.told != before {
		m.out.StatusChanged = true
	}
}

// stillCounts reports whether the inherited evidence of a check is the best that there is. If the check works nowhere, the cluster may have changed
// so that it cannot work.
func (m *Machine) stillCounts(check func(*fitness.Signs) *fitness.Evidence) bool {
	own := *check(&m.signs.checked)
	awaitsResult := own == fitness.Unchecked && m.now < m.signs.inheritedAt+firstResultTime
	worksElsewhere := slices.ContainsFunc(m.peers, func(n *node) bool { return check(&n.signs).IsGood() })
	return awaitsResult || own == fitness.Silent && worksElsewhere
}

// viewMayBeStale reports whether the speaker of a node may have missed changes, or is still catching up.
func (n *node) viewMayBeStale() bool { return n.lacksAPI() || n.signs.API == fitness.Recovered }

func (n *node) lacksAPI() bool { return n.signs.API == fitness.Faltering || n.signs.API.IsBad() }
