package passing

import (
	"context"
	"errors"
	"net/netip"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"

	"github.com/herald-lb/herald/internal/alive/liveness"
	"github.com/herald-lb/herald/internal/filter/passing"
	"github.com/herald-lb/herald/internal/filter/vxlan"
	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
	"github.com/herald-lb/herald/internal/secondchance"
)

// world imitates the failure detector and the filter of node a, beside node b.
type world struct {
	t       *testing.T
	loop    *Loop
	zero    time.Time
	changed wake.Signal
	// readyAfter is how long the first routes have waited.
	readyAfter time.Duration

	mu         sync.Mutex
	view       liveness.View
	otherProxy string
	silent     bool
	grades     ownership.Grades
	failure    error
	refusal    string
	// answers are those to the probes of the last request.
	answers  []netip.Addr
	requests []passing.State
	reports  []lb.SecondChance
}

func node(name lb.NodeName, address string) *liveness.Node {
	return &liveness.Node{
		Contact:  liveness.Contact{Name: name},
		Networks: []lb.Network{{Link: "eth0", Addr: netip.MustParsePrefix(address)}},
	}
}

// selecting returns a configuration with a pool that these nodes advertise.
func selecting(nodes ...lb.NodeName) secondchance.Config {
	address := netip.MustParseAddr("10.0.0.200")
	return secondchance.Config{Self: "a", Config: lb.Config{
		Pools:            []lb.Pool{{Name: "lan", Ranges: []lb.Range{{First: address, Last: address}}}},
		L2Advertisements: []lb.L2Advertisement{{Pools: []lb.PoolName{"lan"}, Nodes: nodes}},
	}}
}

func inWorld(t *testing.T, prepare func(*world, *Settings), test func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		w := &world{t: t, zero: time.Now().Add(-time.Hour), changed: wake.New()}
		w.view = liveness.View{Self: node("a", "10.0.0.1/24"), Others: []*liveness.Node{node("b", "10.0.0.2/24")}, Gossips: true, Started: true}
		w.view.Links = []liveness.OwnLink{{Link: lb.Link{Index: 2}, Networks: w.view.Self.Networks}}
		s := Settings{Node: "a", Enabled: true, Socket: filepath.Join(t.TempDir(), "s"), Wait: 5 * time.Second, RestartTime: 30 * time.Second}
		if prepare != nil {
			prepare(w, &s)
		}
		w.loop = New(log.NewNopLogger(), s, Dependencies{
			Liveness: w, Filter: w,
			OtherProxy: func() (name string) {
				w.with(func() { name = w.otherProxy })
				return name
			},
			Report: func(s lb.SecondChance) { w.with(func() { w.reports = append(w.reports, s) }) },
		})
		w.loop.SetConfig(selecting("a", "b"), false)
		go func() { _ = w.loop.Start(t.Context()) }()
		began := time.Now()
		<-w.loop.Ready()
		w.readyAfter = time.Since(began)
		w.pass(10 * time.Second)
		test(w)
	})
}

func (w *world) with(do func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	do()
}

func (w *world) pass(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func (w *world) InspectNodes(read func(*liveness.View)) { w.with(func() { read(&w.view) }) }
func (w *world) PresenceChanged() <-chan struct{}       { return w.changed }
func (w *world) Now() liveness.Time                     { return time.Since(w.zero) }

func (w *world) Grades() (g ownership.Grades) {
	w.with(func() { g = w.grades })
	return g
}

func (w *world) Close() {}

func (w *world) Apply(_ context.Context, s passing.State) (passing.Result, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.failure != nil {
		return passing.Result{}, w.failure
	}
	result := passing.Result{Answered: w.answers, Error: w.refusal, Counts: passing.Counts{Passed: 1}}
	w.requests = append(w.requests, s)
	w.answers = nil
	if len(s.Rings) > 0 && !w.silent {
		w.answers = s.Rings[0].Others
	}
	return result, nil
}

func (w *world) expect(when string, hold bool, carriers int) {
	w.t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	last := w.requests[len(w.requests)-1]
	if last.Hold != hold || len(last.Rings[0].Carriers) != carriers || last.Lifetime != time.Minute {
		w.t.Errorf("%s: the filter has %+v", when, last)
	}
}

func TestTheFilterHasRoomForAllThatThePlannerDecides(t *testing.T) {
	if secondchance.MaxRings > passing.MaxRings || secondchance.MaxRanges > passing.MaxRanges || lb.MaxRingNodes > passing.MaxRingNodes {
		t.Error("the filter would refuse the largest decision")
	}
}

func TestAFailureReachesTheFilterAtOnce(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.expect("at rest", false, 1)
		w.with(func() {
			if len(w.reports) != 1 || len(w.reports[0].Hops[0].Nodes) != 1 {
				t.Errorf("want one report with the hop, got %+v", w.reports)
			}
			w.silent = true
			w.view.Others[0].FailedSince = w.Now()
			w.view.Others[0].PathFailed = true
		})
		w.changed.Notify()
		w.pass(0)
		w.expect("at the failure", true, 0)
		w.pass(5500 * time.Millisecond)
		w.expect("after the wait", false, 0)
		w.with(func() { w.silent = false })
		w.changed.Notify()
		w.pass(soon)
		w.expect("after the return", false, 1)
		if m := w.loop.Metrics(); m.Proven != 1 || m.Passed == 0 {
			t.Errorf("metrics: %+v", m)
		}
	})
}

func TestAStartingSpeakerLeavesTheRulesOfItsPredecessor(t *testing.T) {
	inWorld(t, func(w *world, _ *Settings) { w.view.Started = false }, func(w *world) {
		w.with(func() {
			if len(w.requests)+len(w.reports) > 0 {
				t.Errorf("requests %+v, reports %+v", w.requests, w.reports)
			}
		})
	})
}

func TestTheFirstRoutesWaitForTheRulesButNotForLong(t *testing.T) {
	for want, prepare := range map[time.Duration]func(*world, *Settings){
		0:            func(*world, *Settings) {},
		maxStartTime: func(w *world, _ *Settings) { w.failure = errors.New("refused") },
		time.Second: func(w *world, _ *Settings) {
			w.failure = errors.New("refused")
			time.AfterFunc(time.Second-time.Millisecond, func() { w.with(func() { w.failure = nil }) })
		},
	} {
		inWorld(t, prepare, func(w *world) {
			if w.readyAfter != want {
				t.Errorf("ready after %s, want %s", w.readyAfter, want)
			}
		})
	}
}

// A table without carriers and without a hold would reset all moved connections.
func TestARestartOfTheFilterSkipsNobody(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.with(func() { w.failure = errors.New("refused") })
		w.pass(time.Minute)
		w.with(func() { w.failure, w.requests, w.answers = nil, nil, nil })
		w.pass(10 * time.Second)
		w.expect("afterwards", false, 1)
		w.with(func() {
			for _, s := range w.requests {
				if !s.Hold && len(s.Rings[0].Carriers) == 0 {
					t.Errorf("the filter has got %+v", s)
				}
			}
			if len(w.reports) != 3 || w.reports[1].State != lb.FilterNotRunning || w.reports[2].State != lb.FilterWorking {
				t.Errorf("reports: %+v", w.reports)
			}
		})
	})
}

func TestTheReportSaysWhyANodeTakesNoPart(t *testing.T) {
	for want, prepare := range map[lb.FilterState]func(*world, *Settings){
		lb.SecondChanceOff:      func(_ *world, s *Settings) { s.Enabled = false },
		lb.SecondChanceNoGossip: func(w *world, _ *Settings) { w.view.Gossips = false },
		lb.FilterNoEffect:       func(w *world, _ *Settings) { w.otherProxy = "Cilium" },
		lb.FilterRefused:        func(w *world, _ *Settings) { w.refusal = "no dup" },
		lb.FilterLeftOut:        func(w *world, s *Settings) { w.failure, s.Socket = errors.New("no socket"), "/missing/s" },
	} {
		inWorld(t, prepare, func(w *world) {
			w.mu.Lock()
			defer w.mu.Unlock()
			if len(w.reports) != 1 || w.reports[0].State != want || w.reports[0].Hops != nil {
				t.Errorf("want %s, got %+v", want, w.reports)
			}
			removesRules := len(w.requests) > 0 && w.requests[0].Rings == nil
			if wantsRemoval := want != lb.FilterRefused && want != lb.FilterLeftOut; removesRules != wantsRemoval {
				t.Errorf("%s: the filter has got %+v", want, w.requests)
			}
		})
	}
}

func TestTheRoutesOfANewlySelectedNodeWaitForItsRules(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.loop.SetConfig(selecting("b"), false)
		w.pass(time.Minute)
		w.with(func() { // the filter cannot answer meanwhile
			w.loop.SetConfig(selecting("a", "b"), false)
			select {
			case <-w.loop.Applied():
				t.Error("the routes may leave before the rules apply")
			default:
			}
		})
		began := time.Now()
		<-w.loop.Applied()
		w.expect("when the routes leave", true, 0)
		if waited := time.Since(began); waited > 0 {
			t.Errorf("the routes have waited for %s", waited)
		}
	})
}

func TestADrainReachesTheFilterAtOnce(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		w.loop.SetConfig(selecting("a", "b"), true)
		w.pass(0)
		w.with(func() {
			if last := w.requests[len(w.requests)-1]; !last.Drained {
				t.Errorf("the filter has %+v", last)
			}
		})
	})
}

func TestTheFilterTakesTheTunnelThatThePlannerDecides(t *testing.T) {
	if lb.TunnelLink != vxlan.Name || lb.TunnelPort != vxlan.Port {
		t.Error("the speaker and the filter mean different tunnels")
	}
	inWorld(t, func(w *world, s *Settings) {
		s.Tunnel = true
		w.view.Self.Addr = netip.MustParseAddrPort("10.1.0.1:7946")
		w.view.Others[0].Addr = netip.MustParseAddrPort("10.2.0.1:7946")
	}, func(w *world) {
		w.expect("at rest", false, 1)
		w.with(func() {
			last := w.requests[len(w.requests)-1]
			hasPeer := last.Tunnel != nil && last.Tunnel.Peers[0].Outer == w.view.Others[0].Addr.Addr()
			if !hasPeer || !last.Rings[0].InTunnel || len(last.Rings[0].Entries) != 1 || !w.reports[0].Tunnel {
				t.Errorf("the filter has %+v, and the report is %+v", last, w.reports)
			}
		})
	})
}

func TestOnlyANodeThatIsCutOffFromThePodsIsMute(t *testing.T) {
	inWorld(t, nil, func(w *world) {
		for _, fromPods := range []bool{false, true, false} {
			w.with(func() { w.grades.CutOff, w.grades.CutOffFromPods = true, fromPods })
			w.pass(secondchance.RestPause)
			w.with(func() {
				if last := w.requests[len(w.requests)-1]; last.Mute != fromPods {
					t.Errorf("cut off from the pods: %t; the filter has %+v", fromPods, last)
				}
			})
		}
	})
}
