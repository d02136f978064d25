package gossip

import (
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// sleepers counts the goroutines in a method of rest.
func sleepers(method string) int {
	time.Sleep(100 * time.Millisecond) // runtime.Stack stops all goroutines
	stacks := make([]byte, 1<<22)
	stacks = stacks[:runtime.Stack(stacks, true)]
	return strings.Count(string(stacks), "gossip.(*rest)."+method+"(")
}

// The members never compare their lists, so only gossip can bring the news. The test also shows whether memberlist still works as rest.go assumes.
func TestGossipSleepsAtRestAndWakesForNews(t *testing.T) {
	t.Parallel()
	l := &lan{net: 70, nodes: 3}
	var members []*Members
	var stops []func()
	for node := 1; node <= l.nodes; node++ {
		c := l.config(node)
		c.Overrides = []byte(strings.Replace(slowGossip, `"PushPullInterval": "5s"`, `"PushPullInterval": "1h"`, 1))
		m, stop := l.start(t, c)
		m.SetResting(true)
		members = append(members, m)
		stops = append(stops, stop)
	}
	awaitRest := func() {
		await(t, "gossip sleeps", func() bool { return sleepers("awaitNews") == l.nodes && sleepers("delayProbe") == l.nodes })
	}
	for _, m := range members {
		wait(t, m, "node-1", "node-2", "node-3")
	}
	awaitRest()
	members[0].Publish([]byte("news"))
	awaitEvent(t, members[1], "found node-1: news")
	awaitEvent(t, members[2], "found node-1: news")

	awaitRest()
	if err := members[2].transport.udp.Close(); err != nil {
		t.Fatal(err)
	}
	members[2].transport.close()
	wait(t, members[0], "node-1", "node-2")
	stops[1]()
	wait(t, members[0], "node-1")
	stops[0]()
	stops[2]()
	await(t, "no goroutine is left asleep", func() bool { return sleepers("awaitNews")+sleepers("delayProbe") == 0 })
}

func TestWhichPacketsEndTheRest(t *testing.T) {
	const suspectType, compoundType = 3, 7
	for name, tc := range map[string]struct {
		packet []byte
		wakes  bool
	}{
		"a probe":                 {[]byte{pingType, 1}, false},
		"an answer with checksum": {[]byte{checksumType, 9, 9, 9, 9, ackType}, false},
		"a suspicion":             {[]byte{checksumType, 0, 0, 0, 0, suspectType}, true},
		"a probe with news":       {[]byte{compoundType, pingType}, true},
		"a truncated packet":      {[]byte{checksumType}, true},
		"an empty packet":         {nil, true},
	} {
		r := new(rest)
		r.permit(true)
		alarm := r.news.nextAlarm()
		r.notePacket(tc.packet)
		woke := false
		select {
		case <-alarm:
			woke = true
		default:
		}
		if woke != tc.wakes {
			t.Errorf("%s: wakes gossip: %t, want %t", name, woke, tc.wakes)
		}
	}
}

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
