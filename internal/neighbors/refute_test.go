package neighbors

import (
	"net/netip"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
)

// cluster has a Watcher on each node of an in-memory network. It runs in a synctest bubble. Each packet takes a millisecond.
type cluster struct {
	nodes    []netip.Addr
	watchers map[netip.Addr]*Watcher

	mu sync.Mutex
	// silent maps a node to the nodes that get no answers from it.
	silent map[netip.Addr][]netip.Addr
}

func inCluster(t *testing.T, nodes []netip.Addr, test func(t *testing.T, c *cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{nodes: nodes, watchers: map[netip.Addr]*Watcher{}, silent: map[netip.Addr][]netip.Addr{}}
		for _, a := range nodes {
			c.watchers[a] = c.watcher(a)
		}
		for i, a := range nodes {
			c.watchers[a].Set(watched(slices.Concat(nodes[i+1:], nodes[:i])...))
		}
		time.Sleep(10 * time.Second)
		test(t, c)
		for _, w := range c.watchers {
			w.Set(nil)
		}
		time.Sleep(time.Second)
	})
}

const latency = time.Millisecond

func (c *cluster) watcher(own netip.Addr) *Watcher {
	tell := func(f func(*Watcher)) {
		for a, w := range c.watchers {
			if a != own {
				time.AfterFunc(latency, func() { f(w) })
			}
		}
	}
	var w *Watcher
	w = New(log.NewNopLogger(), Config{
		Interval: interval, Heard: time.Now, Returned: func(Node) {}, Reconnected: func(netip.Prefix) {},
		Suspect: func(a netip.Addr) {
			tell(func(o *Watcher) { o.Check(a, func() { time.AfterFunc(latency, func() { w.Refute(a) }) }) })
		},
		Refute: func(a netip.Addr) { tell(func(o *Watcher) { o.Refute(a) }) },
	})
	timer := time.AfterFunc(time.Hour, w.tick)
	w.startRounds(func(d time.Duration) { timer.Reset(d) }, func(to netip.Addr) {
		c.mu.Lock()
		defer c.mu.Unlock()
		if !slices.Contains(c.silent[to], own) {
			time.AfterFunc(latency, func() { w.answered(to) })
		}
	})
	return w
}

// A failing cable may lose some packets, work again, and then break. The speaker must ask the other speakers to check the node both times.
func TestEachSuspicionIsCheckedByOtherSpeakers(t *testing.T) {
	inCluster(t, []netip.Addr{b, c, d}, func(t *testing.T, cluster *cluster) {
		cluster.silence(c, []netip.Addr{b}, interval)
		cluster.silence(c, nil, 2*interval)
		cluster.silence(c, []netip.Addr{b}, time.Second)
		if got := cluster.failed(c); len(got) > 0 {
			t.Errorf("%v count the node as failed", got)
		}
	})
}

// silence sets which nodes get no answers from a node, and lets time pass.
func (c *cluster) silence(a netip.Addr, to []netip.Addr, after time.Duration) {
	c.mu.Lock()
	c.silent[a] = to
	c.mu.Unlock()
	time.Sleep(after)
}

// failed returns the nodes that count the given node as failed.
func (c *cluster) failed(a netip.Addr) []netip.Addr {
	return slices.DeleteFunc(slices.Clone(c.nodes), func(n netip.Addr) bool {
		_, failed := c.watchers[n].Failed(a)
		return !failed
	})
}

// If a working node counted as failed, the next node in the ranking would take over its addresses. That would break open connections.
func TestANodeThatAnswersAnySpeakerHasNotFailed(t *testing.T) {
	e, f := netip.MustParseAddr("192.168.20.5"), netip.MustParseAddr("192.168.20.6")
	for name, silentFor := range map[string][]netip.Addr{
		"the watching speaker gets no answer":          {b},
		"a speaker that does not watch gets no answer": {f},
		"only one speaker gets answers":                {b, d, e},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, []netip.Addr{b, c, d, e, f}, func(t *testing.T, cluster *cluster) {
				others := []netip.Addr{b, d, e, f}
				cluster.silence(c, silentFor, 0)
				for range 600 {
					if time.Sleep(100 * time.Millisecond); len(cluster.failed(c)) > 0 {
						t.Fatalf("%v count the node as failed", cluster.failed(c))
					}
				}
				cluster.silence(c, nil, 10*time.Second)
				cluster.silence(c, others, 5*interval/2)
				if got := cluster.failed(c); !slices.Equal(got, others) {
					t.Errorf("when the node really fails later, only %v notice it", got)
				}
			})
		})
	}
}

// An earlier refutation must not hide a real failure. Otherwise, only gossip would notice the failure, seconds later.
func TestANodeFailsWhileAPathToItIsBroken(t *testing.T) {
	e := netip.MustParseAddr("192.168.20.5")
	inCluster(t, []netip.Addr{b, c, d, e}, func(t *testing.T, cluster *cluster) {
		others := []netip.Addr{b, d, e}
		cluster.silence(c, []netip.Addr{b}, time.Minute)
		cluster.silence(c, others, time.Second/2)
		if got := cluster.failed(c); !slices.Equal(got, others) {
			t.Errorf("only %v notice the failure", got)
		}
	})
}

// Speaker b misses an answer from node c, and asks the other speakers to check c. When c answers b again, b must refute the suspicion.
// Otherwise speaker e, which still gets no answers, would count c as failed.
func TestASpeakerRefutesItsOwnSuspicion(t *testing.T) {
	e := netip.MustParseAddr("192.168.20.5")
	for lost := time.Millisecond; lost <= 2*interval; lost += 3 * time.Millisecond {
		inCluster(t, []netip.Addr{b, c, d, e}, func(t *testing.T, cluster *cluster) {
			cluster.silence(c, []netip.Addr{b, e}, lost)
			for range 50 {
				if cluster.silence(c, []netip.Addr{e}, 100*time.Millisecond); len(cluster.failed(c)) > 0 {
					t.Fatalf("packets lost for %s: %v count the node as failed", lost, cluster.failed(c))
				}
			}
		})
	}
}
