package gossip

import (
	"sync/atomic"
	"testing"
)

func TestOnlyTheNamedMemberAnswersALightProbe(t *testing.T) {
	t.Parallel()
	l := &lan{net: 71, nodes: 2}
	m1, _ := l.start(t, l.config(1))
	l.start(t, l.config(2))
	wait(t, m1, "node-1", "node-2")
	second := m1.Alive()[1]
	var wrong, right atomic.Bool
	m1.ProbeLightly(Member{Name: "node-3", Addr: second.Addr}, func() { wrong.Store(true) })
	await(t, "an ordinary probe is answered", func() bool { return m1.Probe(second) })
	await(t, "the light probe is answered", func() bool {
		m1.ProbeLightly(second, func() { right.Store(true) })
		return right.Load()
	})
	if wrong.Load() {
		t.Error("a probe for another member has got an answer")
	}
}
