package neighbors

import (
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
)

var (
	lan     = netip.MustParsePrefix("192.168.20.0/24")
	b, c, d = netip.MustParseAddr("192.168.20.2"), netip.MustParseAddr("192.168.20.3"), netip.MustParseAddr("192.168.20.4")
)

const interval = 50 * time.Millisecond

// world is an in-memory network with a running Watcher. It runs in a synctest bubble.
type world struct {
	*Watcher
	random *rand.Rand

	mu sync.Mutex
	// down holds the nodes that do not answer.
	down map[netip.Addr]bool
	// heard is true if this node hears other nodes by gossip.
	heard bool
	// loss is the probability that a packet gets lost, and jitter is the longest delay of an answer.
	loss        float64
	jitter      time.Duration
	duplicate   bool
	returned    []Node
	reconnected bool
}

func inWorld(t *testing.T, interval time.Duration, test func(t *testing.T, w *world)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		w := &world{random: rand.New(rand.NewPCG(5, 6)), down: map[netip.Addr]bool{}, heard: true, jitter: time.Millisecond}
		w.Watcher = New(log.NewNopLogger(), Config{
			Interval: interval,
			Heard: func() time.Time {
				w.mu.Lock()
				defer w.mu.Unlock()
				if w.heard {
					return time.Now()
				}
				return time.Time{}
			},
			Suspect: func(netip.Addr) {},
			Refute:  func(netip.Addr) {},
			Returned: func(n Node) {
				w.mu.Lock()
				defer w.mu.Unlock()
				w.returned = append(w.returned, n)
			},
			Reconnected: func(netip.Prefix) {
				w.mu.Lock()
				defer w.mu.Unlock()
				w.reconnected = true
			},
		})
		timer := time.AfterFunc(time.Hour, w.tick)
		w.startRounds(func(d time.Duration) { timer.Reset(d) }, w.request)
		test(t, w)
		w.Set(nil)
		time.Sleep(time.Second) // until the last answers have arrived
	})
}

// request simulates the answer of a node, after a random delay.
func (w *world) request(a netip.Addr) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.down[a] || w.random.Float64() < w.loss || w.random.Float64() < w.loss {
		return
	}
	answers := 1
	if w.duplicate {
		answers = 2
	}
	for range answers {
		time.AfterFunc(time.Duration(w.random.Int64N(int64(w.jitter))), func() { w.answered(a) })
	}
}

// set changes the network, and then sleeps for the given time.
func (w *world) set(after time.Duration, change func()) {
	w.mu.Lock()
	change()
	w.mu.Unlock()
	time.Sleep(after)
}

func watched(nodes ...netip.Addr) []Node {
	var out []Node
	for i, a := range nodes {
		out = append(out, Node{Network: lan, Addr: a, Watched: i == 0})
	}
	return out
}

func TestAFailedNodeIsNoticedWithinAFewIntervals(t *testing.T) {
	for name, change := range map[string]func(*world){
		"no packet loss":          func(*world) {},
		"every tenth packet lost": func(w *world) { w.loss = .1 },
		"slow answers":            func(w *world) { w.jitter = 10 * time.Millisecond },
		"duplicate packets":       func(w *world) { w.duplicate = true },
		"another speaker suspects": func(w *world) {
			w.Set(watched(b, c, d))
		},
	} {
		t.Run(name, func(t *testing.T) {
			for offset := range 20 {
				inWorld(t, interval, func(t *testing.T, w *world) {
					w.Set(watched(c, b, d))
					w.set(0, func() { change(w) })
					time.Sleep(time.Second + time.Duration(offset)*interval/20)
					for len(w.changed) > 0 {
						<-w.changed
					}
					cut := time.Now()
					w.set(0, func() { w.down[c] = true })
					if name == "another speaker suspects" {
						w.Check(c, func() {})
					}
					<-w.Changed()
					took := time.Since(cut)
					limit := 5*interval/2 + 30*w.jitter
					if w.loss > 0 {
						limit = 5 * interval
					}
					if _, failed := w.Failed(c); !failed || took > limit {
						t.Errorf("failed: %t after %v", failed, took)
					}
					if _, failed := w.Failed(b); failed {
						t.Error("a node that answers counts as failed, too")
					}
				})
			}
		})
	}
}

func TestANodeDoesNotFailWhileItsBondChangesThePort(t *testing.T) {
	for _, bonded := range []bool{false, true} {
		inWorld(t, interval, func(t *testing.T, w *world) {
			nodes := watched(c, b, d)
			nodes[0].Bonded = bonded
			w.Set(nodes)
			time.Sleep(time.Second)
			w.set(200*time.Millisecond, func() { w.down[c] = true })
			if _, failed := w.Failed(c); failed == bonded {
				t.Errorf("with a bond: %t; failed after 200 ms: %t", bonded, failed)
			}
			time.Sleep(150 * time.Millisecond)
			if _, failed := w.Failed(c); !failed {
				t.Errorf("with a bond: %t; the node has not failed after 350 ms", bonded)
			}
		})
	}
}

// The test uses no goroutines or timers, so a simulated hour takes a fraction of a second.
func TestNoNodeFailsInAnHourOfLostPackets(t *testing.T) {
	const loss, pace = .1, interval / roundsPerInterval
	random := rand.New(rand.NewPCG(7, 8))
	arrives := func() bool { return random.Float64() >= loss }
	n := &network{detects: true}
	n.set(watched(b, c))
	suspicions := 0
	for now, end := time.Unix(0, 0), time.Unix(3600, 0); now.Before(end); {
		began := now
		for _, a := range n.next(began) {
			requested := arrives()
			if answered := arrives(); requested && answered {
				n.nodes[a].answer(began.Add(time.Millisecond))
			}
		}
		now = now.Add(pace)
		events, urgent := n.evaluate(began, now, false, func() time.Time { return now })
		for _, e := range events {
			if suspicions++; e.kind != suspected {
				t.Fatalf("%s counts as failed after %s", e.addr, now.Sub(time.Unix(0, 0)))
			}
		}
		if !urgent {
			now = now.Add(interval - pace)
		}
	}
	if suspicions == 0 {
		t.Error("no node was ever suspected: no packet was lost")
	}
}

// This speaker pings the failing node only from time to time. Another speaker notices the failure first.
func TestAFailureBeginsWhenTheNodeStopsAnswering(t *testing.T) {
	inWorld(t, interval, func(t *testing.T, w *world) {
		w.Set(watched(b, c, d))
		time.Sleep(10*time.Second + spotCheck*interval/2)
		cut := time.Now()
		w.set(interval, func() { w.down[c] = true })
		w.Check(c, func() {})
		time.Sleep(time.Second)
		since, failed := w.Failed(c)
		if early := cut.Sub(since); !failed || early < 0 || early > interval {
			t.Errorf("failed: %t; the reported time is %v before the real failure, want at most one interval", failed, early)
		}
	})
}

func TestSlowAndDuplicateAnswersAreNoFailure(t *testing.T) {
	inWorld(t, interval, func(t *testing.T, w *world) {
		w.Set(watched(b, c))
		w.set(time.Minute, func() { w.jitter, w.duplicate = 15*time.Millisecond, true })
		if s := w.Stats(); s.Failures > 0 {
			t.Errorf("found %+v, want no failure", s)
		}
	})
}

func TestWithoutEvidenceNoNodeCountsAsFailed(t *testing.T) {
	for name, tc := range map[string]struct {
		interval time.Duration
		nodes    []netip.Addr
		change   func(*world)
	}{
		"this node is cut off": {interval, []netip.Addr{b, c}, func(w *world) { w.down[b], w.down[c] = true, true }},
		"a short interruption of the only other node": {interval, []netip.Addr{b}, func(w *world) {
			w.down[b] = true
			time.AfterFunc(200*time.Millisecond, func() { w.set(0, func() { w.down[b] = false }) })
		}},
		"only gossip detects failures":  {0, []netip.Addr{b, c}, func(w *world) { w.down[b] = true }},
		"the node is behind a firewall": {interval, []netip.Addr{b, c, d}, func(*world) {}},
		"a short interruption of one node": {interval, []netip.Addr{b, c}, func(w *world) {
			w.down[b] = true
			time.AfterFunc(20*time.Millisecond, func() { w.set(0, func() { w.down[b] = false }) })
		}},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, tc.interval, func(t *testing.T, w *world) {
				w.down[d] = true
				w.Set(watched(tc.nodes...))
				time.Sleep(time.Second)
				w.set(time.Minute, func() { tc.change(w) })
				if s := w.Stats(); s.Failures > 0 {
					t.Errorf("found %+v, want no failure", s)
				}
			})
		})
	}
}

// Each of the two nodes may consider the other dead. When they reach each other again, both have to give back the addresses that they took.
func TestTheFailureOfTheOnlyOtherNodeIsNoticed(t *testing.T) {
	inWorld(t, interval, func(t *testing.T, w *world) {
		w.Set(watched(b, c))
		time.Sleep(time.Second)
		w.set(time.Second, func() { w.down[c] = true })
		w.Set([]Node{{Network: lan, Addr: b, Watched: true}, {Network: lan, Addr: c, Watched: true, SpeakerGone: true}})
		w.set(10*interval, func() { w.down[b] = true })
		if _, failed := w.Failed(b); !failed {
			t.Error("the failure is not noticed")
		}
		w.set(5*interval, func() { w.down[b] = false })
		if _, failed := w.Failed(b); failed || len(w.returned) > 0 {
			t.Errorf("after the node's return: failed %t, Returned was called %t", failed, len(w.returned) > 0)
		}
	})
}

// If a node stops answering and its speaker is gone too, there are two signs that the node has failed.
func TestANodeWithoutASpeakerFailsEvenIfNoOtherNodeAnswers(t *testing.T) {
	inWorld(t, interval, func(t *testing.T, w *world) {
		w.Set([]Node{{Network: lan, Addr: b, Watched: true, SpeakerGone: true}})
		if time.Sleep(time.Second); !w.Answers(b) || w.Answers(c) || w.Stopped(b) || w.Stopped(c) {
			t.Errorf("answers: %t, stopped: %t; a node that is not watched: %t, %t", w.Answers(b), w.Stopped(b), w.Answers(c), w.Stopped(c))
		}
		w.set(5*interval, func() { w.down[b] = true })
		if _, failed := w.Failed(b); !failed || w.Answers(b) || !w.Stopped(b) {
			t.Errorf("failed: %t, answers: %t, stopped: %t", failed, w.Answers(b), w.Stopped(b))
		}
	})
}

// Gossip has noticed that the node's speaker is gone, and pings show whether the node still forwards packets.
func TestANodeWithoutASpeakerFailsEvenWithIntervalZero(t *testing.T) {
	inWorld(t, 0, func(t *testing.T, w *world) {
		w.Set([]Node{{Network: lan, Addr: b, Watched: true, SpeakerGone: true}, {Network: lan, Addr: c, Watched: true}})
		time.Sleep(time.Second)
		w.set(time.Second, func() { w.down[b], w.down[c] = true, true })
		_, withoutSpeaker := w.Failed(b)
		if _, withSpeaker := w.Failed(c); !withoutSpeaker || withSpeaker {
			t.Errorf("failed: %t without a speaker, %t with a speaker", withoutSpeaker, withSpeaker)
		}
	})
}

// Before a returning node takes its addresses back, its speaker has to learn that other nodes have taken them.
func TestAReturningNodeIsNotifiedWhileItStillCountsAsFailed(t *testing.T) {
	inWorld(t, interval, func(t *testing.T, w *world) {
		w.Set(watched(b, c))
		time.Sleep(time.Second)
		w.set(time.Second, func() { w.down[c] = true })
		w.Set([]Node{{Network: lan, Addr: b, Watched: true}, {Network: lan, Addr: c, Watched: true, SpeakerGone: true}}) // gossip has noticed, too
		w.set(time.Second, func() { w.down[c] = false })
		var told []Node
		w.set(0, func() { told = w.returned })
		if _, failed := w.Failed(c); !failed || !slices.Equal(told, []Node{{Network: lan, Addr: c}}) {
			t.Errorf("a second after the node is back: failed %t, Returned was called for %v", failed, told)
		}
		w.Set(watched(b, c))
		time.Sleep(returnTime)
		if _, failed := w.Failed(c); failed {
			t.Error("the node still counts as failed")
		}
		w.set(time.Second, func() { w.down[c] = true })
		if _, failed := w.Failed(c); !failed {
			t.Error("the next failure is not noticed")
		}
		w.Set(watched(b)) // the speaker on c has stopped announcing
		w.Set(watched(b, c))
		if _, failed := w.Failed(c); failed {
			t.Error("a node that joins again counts as failed")
		}
	})
}

// A new firewall rule can stop all answers from a working node, and a virtual machine can pause for a moment at each snapshot.
func TestGossipCorrectsAFalseFailure(t *testing.T) {
	inWorld(t, interval, func(t *testing.T, w *world) {
		w.Set(watched(c, b))
		time.Sleep(time.Second)
		w.set(time.Second, func() { w.down[c] = true })
		if _, failed := w.Failed(c); !failed {
			t.Error("the failure is not noticed")
		}
		if s := w.Stats(); s.Failures != 1 || s.FalseFailures != 0 || s.Detection <= 0 || s.Detection > 3*interval {
			t.Errorf("found %+v, want one failure that was noticed soon", s)
		}
		if time.Sleep(confirmTime); w.Stats().Failures != 1 || w.Stats().FalseFailures != 1 {
			t.Errorf("found %+v, want one false failure", w.Stats())
		}
		if _, failed := w.Failed(c); failed {
			t.Error("the node still counts as failed, although gossip still lists it")
		}
		w.set(time.Second, func() { w.down[c] = false })
		for range 10 {
			w.set(800*time.Millisecond, func() { w.down[c] = true })
			w.set(time.Second, func() { w.down[c] = false })
		}
		if w.Stats().Failures != 1 {
			t.Errorf("found %+v, want short interruptions to be ignored for a minute", w.Stats())
		}
		w.set(3*time.Second, func() { w.down[c] = true }) // the failure counts after a second, and lasts too long to be a false failure
		if _, failed := w.Failed(c); !failed {
			t.Error("a long failure within that minute is not noticed")
		}
		w.set(2*time.Second, func() { w.down[c] = false })
		time.Sleep(firstDoubt)
		w.set(200*time.Millisecond, func() { w.down[c] = true })
		if _, failed := w.Failed(c); !failed {
			t.Error("a minute later, a failure is not noticed")
		}
	})
}

// A node may recover before gossip notices its failure. Pings must still detect the next failure.
func TestEachFailureIsNoticed(t *testing.T) {
	for name, nodes := range map[string][]Node{"two other nodes": watched(c, b), "one other node": watched(c)} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, interval, func(t *testing.T, w *world) {
				w.Set(nodes)
				time.Sleep(time.Second)
				for i := range 5 {
					w.set(2*time.Second, func() { w.down[c] = true })
					if _, failed := w.Failed(c); !failed {
						t.Errorf("failure %d is not noticed", i+1)
					}
					w.set(2*returnTime, func() { w.down[c] = false })
				}
			})
		})
	}
}

func TestInterruptedIsTrueOnlyAfterAllNodesWereSilent(t *testing.T) {
	inWorld(t, interval, func(t *testing.T, w *world) {
		w.Set(watched(b, c))
		time.Sleep(memory)
		for range 20 { // the rounds follow each other immediately until the node has failed
			w.set(interval/2, func() { w.down[c] = true })
			if w.Interrupted(lan) {
				t.Fatal("interrupted although a node always answered")
			}
		}
		w.set(100*time.Millisecond, func() { w.down[b] = true })
		w.set(time.Second, func() { w.down[b] = false })
		if !w.Interrupted(lan) {
			t.Error("not interrupted although no node answered")
		}
		if time.Sleep(memory); w.Interrupted(lan) {
			t.Error("still interrupted after a long time")
		}
	})
}

// A process that got no CPU time could not read the answers, so missing answers say nothing about the other nodes.
func TestLateRoundsDoNotCount(t *testing.T) {
	now := time.Unix(1000, 0)
	w := New(log.NewNopLogger(), Config{Interval: interval, Heard: func() time.Time { return now }})
	w.Set(watched(b, c))
	w.answered(b)
	w.answered(c)
	for range 20 {
		began := now
		w.networks[lan].next(began)
		now = now.Add(time.Second)
		w.evaluate(began, now, true)
	}
	if _, failed := w.Failed(b); w.CutOff(lan) || failed || w.Stats().Late != 20 {
		t.Errorf("cut off: %t, other node failed: %t, %+v", w.CutOff(lan), failed, w.Stats())
	}
}

// A virtual machine may be paused between two rounds. Other nodes take its addresses during the pause.
func TestAPausedProcessCountsAsInterrupted(t *testing.T) {
	for name, late := range map[string]time.Duration{"on time": -time.Millisecond, "stopped": time.Second} {
		t.Run(name, func(t *testing.T) {
			w := New(log.NewNopLogger(), Config{Interval: interval, Heard: time.Now})
			w.Set(watched(b, c))
			w.due = time.Now()
			w.checkPause(w.due.Add(late))
			if got := w.Interrupted(lan); got != (late > 0) {
				t.Errorf("interrupted: %t", got)
			}
		})
	}
}

// In this test, gossip notices each failure, too. A lost answer soon after the node's return must not hide the next failure.
func TestANodeThatFailsAgainAndAgainIsNoticedEachTime(t *testing.T) {
	inWorld(t, interval, func(t *testing.T, w *world) {
		w.set(0, func() { w.loss = .05 })
		w.Set(watched(c, b, d))
		time.Sleep(time.Second)
		for n := range 100 {
			w.set(5*interval, func() { w.down[c] = true })
			if _, failed := w.Failed(c); !failed {
				t.Fatalf("failure %d is not noticed", n+1)
			}
			gone := watched(b, d, c)
			gone[2].Watched, gone[2].SpeakerGone = true, true
			w.Set(gone)
			time.Sleep(1500 * time.Millisecond)
			w.set(time.Second, func() { w.down[c] = false })
			w.Set(watched(c, b, d))
			time.Sleep(8 * time.Second)
		}
	})
}
