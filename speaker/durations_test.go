package main

import (
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

var (
	here     = lb.Layer2Verdict{Reason: lb.Announced, Owners: ownedBy("node-a"), Announcements: []lb.Announcement{on()}}
	there    = lb.Layer2Verdict{Reason: lb.NotOwner, Owners: ownedBy("node-b")}
	unowned  = lb.Layer2Verdict{Reason: lb.NotOwner}
	offering = lb.BGPVerdict{Reason: lb.Announced, Routes: []lb.AdvertisedRoute{{}}}
)

func ownedBy(node lb.NodeName) []lb.AddressOwner {
	return []lb.AddressOwner{{Address: on().Address, Node: node}}
}

// Each step is one of three events: a Service gets new verdicts, an owner is lost, or a frame is sent. The steps are one second apart.
// The expected durations are in seconds.
func TestMeasuredDurations(t *testing.T) {
	const frame = "frame"
	died := loss{lb.MemberDead, time.Time{}}
	for name, tc := range map[string]struct {
		existed bool // the Service already had an address when the speaker started
		steps   []any
		want    map[string]float64
	}{
		"a new service that this node announces": {
			false,
			[]any{verdicts{layer2: lb.Layer2Verdict{Reason: lb.NoAddress}}, verdicts{layer2: here}, frame, frame},
			map[string]float64{"metallb_speaker_first_announcement_duration_seconds layer2": 3},
		},
		"a new service that waits for endpoints": {
			false,
			[]any{verdicts{layer2: unowned}, verdicts{layer2: unowned}, verdicts{layer2: here}, frame},
			map[string]float64{"metallb_speaker_first_announcement_duration_seconds layer2": 4},
		},
		"a new service that another node announces first": {false, []any{verdicts{layer2: there}, verdicts{layer2: here}, frame}, nil},
		"a new service over BGP": {
			false,
			[]any{verdicts{bgp: lb.BGPVerdict{Reason: lb.NoEndpoints}}, verdicts{bgp: offering}, verdicts{}, verdicts{bgp: offering}},
			map[string]float64{"metallb_speaker_first_announcement_duration_seconds bgp": 2},
		},
		"a service that is deleted before it is announced": {
			false, []any{verdicts{layer2: deleted, bgp: deletedFromBGP}, verdicts{layer2: here}, frame}, nil,
		},
		"a service that is older than the speaker": {true, []any{verdicts{layer2: here}, frame}, nil},
		"the address of a node that died": {
			true,
			[]any{verdicts{layer2: there}, died, verdicts{layer2: here}, frame, frame},
			map[string]float64{"metallb_layer2_failover_duration_seconds memberDead": 2},
		},
		"an address whose routes change before its first frame": {
			true,
			[]any{verdicts{layer2: there}, died, verdicts{layer2: here}, verdicts{layer2: here, bgp: offering}, frame},
			map[string]float64{"metallb_layer2_failover_duration_seconds memberDead": 3},
		},
		"an address that moves again before its first frame": {
			true, []any{verdicts{layer2: there}, died, verdicts{layer2: here}, verdicts{layer2: there}, frame}, nil,
		},
		"an address whose previous owner is still alive": {true, []any{verdicts{layer2: there}, verdicts{layer2: here}, frame}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := prometheus.NewRegistry()
				d := newDurations(r, func(takeover) {})
				svc := service("web")
				if tc.existed {
					svc = service("web", "192.0.2.1")
				}
				svc.CreationTimestamp = metav1.Now()
				d.serviceAdded(svc, time.Now())
				var before verdicts
				var lost loss
				for _, step := range tc.steps {
					time.Sleep(time.Second)
					switch step := step.(type) {
					case loss:
						lost = loss{step.reason, time.Now()}
					case verdicts:
						d.verdictsChanged(change{key: key("web"), before: before, now: step}, func(netip.Addr) loss { return lost })
						before, lost = step, loss{}
					default:
						d.frameSent(netip.MustParseAddr("192.0.2.1"))
					}
				}
				if diff := gocmp.Diff(tc.want, sums(t, r)); diff != "" {
					t.Errorf("measured (-want +got):\n%s", diff)
				}
			})
		})
	}
}

// sums returns the sum of each histogram that has samples. The key is the histogram's name and label value.
func sums(t *testing.T, r *prometheus.Registry) map[string]float64 {
	t.Helper()
	families, err := r.Gather()
	if err != nil {
		t.Fatal(err)
	}
	var out map[string]float64
	for _, f := range families {
		for _, m := range f.GetMetric() {
			if h := m.GetHistogram(); h.GetSampleCount() > 0 {
				if out == nil {
					out = map[string]float64{}
				}
				out[f.GetName()+" "+m.GetLabel()[0].GetValue()] = h.GetSampleSum()
			}
		}
	}
	return out
}

func TestReasonAndStartTimeOfALoss(t *testing.T) {
	s := newTestSpeaker(t, interceptor.Funcs{}, ordinary()...)
	s.decisions.setView(plan.View{Nodes: []lb.Node{{Name: "node-b", Excluded: true}}})
	since := time.Now().Add(-time.Minute)
	for owner, want := range map[lb.NodeName]loss{
		"":       {},
		"node-a": {}, // this node
		"node-b": {lb.NodeLabeledExcludeBalancers, since},
		"node-c": {lb.MemberDead, since},
	} {
		c := change{service: observed{exists: true}, before: verdicts{layer2: lb.Layer2Verdict{Owners: ownedBy(owner)}}}
		if got := s.lossOf(c, on().Address, since); got != want {
			t.Errorf("loss of %q: %v, want %v", owner, got, want)
		}
	}
}

// "kubectl herald failovers" shows what a speaker records after a failover.
func TestAFailoverIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		events := recorder{}
		d := newDurations(prometheus.NewRegistry(), func(t takeover) { t.report(events, "node-a") })
		web := observed{exists: true, ServiceEndpoints: plan.ServiceEndpoints{Service: lb.Service{Key: key("web")}}}
		c := change{key: key("web"), service: web, before: verdicts{layer2: there}, now: verdicts{layer2: here}}
		died := time.Now()
		time.Sleep(70 * time.Millisecond)
		d.verdictsChanged(c, func(netip.Addr) loss { return loss{lb.MemberDead, died} })
		time.Sleep(14 * time.Millisecond)
		d.frameSent(on().Address)

		want := []diagnosis.Move{{Service: "default/web", From: "node-b", To: "node-a", Reason: "memberDead", Outage: &metav1.Duration{Duration: 84 * time.Millisecond}}}
		if diff := gocmp.Diff(want, movesIn(events)); diff != "" {
			t.Errorf("moves (-want +got):\n%s", diff)
		}
	})
}

// node-a takes over the addresses of Service web from node-b, which still works.
func TestAMoveIsReportedOnce(t *testing.T) {
	second := lb.Announcement{Address: netip.MustParseAddr("2001:db8::1")}
	there := lb.Layer2Verdict{Reason: lb.NotOwner, Owners: append(ownedBy("node-b"), lb.AddressOwner{Address: second.Address, Node: "node-b"})}
	for name, tc := range map[string]struct {
		before   lb.Layer2Verdict
		excluded bool
		drain    time.Duration
		want     []diagnosis.Move
	}{
		"node-a is preferred":                      {there, false, time.Minute, []diagnosis.Move{{Service: "default/web", From: "node-b", To: "node-a"}}},
		"node-a is preferred, the drain time is 0": {there, false, 0, []diagnosis.Move{{Service: "default/web", From: "node-b", To: "node-a"}}},
		"node-a is back":                           {lb.Layer2Verdict{}, false, time.Minute, []diagnosis.Move{{Service: "default/web", From: "node-b", To: "node-a"}}},
		"node-b is drained":                        {there, true, time.Minute, []diagnosis.Move{{Service: "default/web", From: "node-b", To: "node-a", Reason: "nodeLabeledExcludeBalancers"}}},
		"node-b is excluded, the drain time is 0: reported as a failover instead": {there, true, 0, []diagnosis.Move{}},
	} {
		t.Run(name, func(t *testing.T) {
			s := newTestSpeaker(t, interceptor.Funcs{}, ordinary()...)
			s.mustRound(t)
			view := s.decisions.view
			view.Nodes = []lb.Node{{Name: "node-a"}, {Name: "node-b", Excluded: tc.excluded}}
			view.Speakers, view.DrainTime = []lb.NodeName{"node-a", "node-b"}, tc.drain
			s.decisions.setView(view)
			s.events.take("web")

			web := observed{exists: true}
			web.Service = kube.Service(service("web", "192.0.2.1"))
			owned, owner := map[netip.Addr]plan.Ownership{}, map[netip.Addr]lb.NodeName{}
			now := here
			now.Announcements = append(now.Announcements, second)
			for _, a := range addressesOf(now) {
				owned[a], owner[a] = plan.Ownership{Node: "node-a", Services: []plan.ServiceEndpoints{web.ServiceEndpoints}}, "node-b"
			}
			s.decisions.moves = plan.NewMoves("node-a", owner)
			for range 2 { // the second round changes no owner
				s.decisions.moves.Update(s.decisions.planner, owned, time.Now())
				c := &change{key: key("web"), service: web, before: verdicts{layer2: tc.before}, now: verdicts{layer2: now}}
				s.reporter.add(roundResult{moves: s.moves([]*change{c}, time.Now())})
			}
			s.reporter.reportPending(t.Context())
			if diff := gocmp.Diff(tc.want, movesIn(s.events)); diff != "" {
				t.Errorf("moves (-want +got):\n%s", diff)
			}
		})
	}
}

// movesIn returns the moves that "kubectl herald failovers" finds in the events about Service web.
func movesIn(events recorder) []diagnosis.Move {
	var cluster diagnosis.Cluster
	for _, text := range events.take("web") {
		message := strings.TrimPrefix(text, "Normal tookOver ")
		cluster.Events = append(cluster.Events, corev1.Event{Reason: "tookOver", Message: message, InvolvedObject: corev1.ObjectReference{Namespace: "default", Name: "web"}})
	}
	return diagnosis.New(cluster).Moves().Moves
}
