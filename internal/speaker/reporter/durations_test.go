package reporter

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

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/l2/driver"
	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/speaker/speakertest"
)

var (
	announced = lb.Announcement{Address: netip.MustParseAddr("192.0.2.1")}
	here      = lb.Layer2Verdict{Reason: lb.Announced, Owners: ownedBy("node-a"), Announcements: []lb.Announcement{announced}}
	there     = lb.Layer2Verdict{Reason: lb.NotOwner, Owners: ownedBy("node-b")}
	unowned   = lb.Layer2Verdict{Reason: lb.NotOwner}
	offering  = lb.BGPVerdict{Reason: lb.Announced, Routes: []lb.AdvertisedRoute{{}}}
)

func ownedBy(node lb.NodeName) []lb.AddressOwner {
	return []lb.AddressOwner{{Address: announced.Address, Node: node}}
}

// died is a step in which the owner of the address fails.
type died struct{}

// Each step is one of these events: a Service gets a new verdict or is deleted, its owner fails, or
// a frame is sent. The steps are one second apart. The expected durations are in seconds.
func TestMeasuredDurations(t *testing.T) {
	const frame, first, failover = "frame", "metallb_speaker_first_announcement_duration_seconds ", "metallb_layer2_failover_duration_seconds "
	for name, tc := range map[string]struct {
		existed bool // the Service already had an address when the speaker started
		steps   []any
		want    map[string]float64
	}{
		"a new service that this node announces":                {false, []any{lb.Layer2Verdict{Reason: lb.NoAddress}, here, frame, frame}, map[string]float64{first + "layer2": 3}},
		"a new service that waits for endpoints":                {false, []any{unowned, unowned, here, frame}, map[string]float64{first + "layer2": 4}},
		"a new service that another node announces first":       {false, []any{there, here, frame}, nil},
		"a new service over BGP":                                {false, []any{lb.BGPVerdict{}, offering, lb.BGPVerdict{}, offering}, map[string]float64{first + "bgp": 2}},
		"a service that gets its route long after layer 2":      {false, []any{there, frame, offering}, nil},
		"a service that is deleted before it is announced":      {false, []any{nil, here, frame}, nil},
		"a service that is older than the speaker":              {true, []any{here, frame}, nil},
		"the address of a node that died":                       {true, []any{there, died{}, here, frame, frame}, map[string]float64{failover + "memberDead": 2}},
		"an address whose routes change before its first frame": {true, []any{there, died{}, here, offering, frame}, map[string]float64{failover + "memberDead": 3}},
		"an address that moves again before its first frame":    {true, []any{there, died{}, here, there, frame}, nil},
		"an address whose previous owner is still alive":        {true, []any{there, here, frame}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := prometheus.NewRegistry()
				d := newDurations(r, func(takeover) {})
				svc := speakertest.Service("web")
				if tc.existed {
					svc = speakertest.Service("web", "192.0.2.1")
				}
				svc.CreationTimestamp = metav1.Now()
				d.serviceAdded(svc, time.Now())
				var layer2 lb.Layer2Verdict
				var bgp lb.BGPVerdict
				var result driver.Result
				for _, step := range tc.steps {
					time.Sleep(time.Second)
					switch step := step.(type) {
					case died:
						result = driver.Result{Takeovers: []ownership.Takeover{failedOver}, Zero: time.Now()}
					case lb.Layer2Verdict:
						result.Verdicts = []ownership.Verdict{{Key: speakertest.Key("web"), Service: failedOver.Service, Before: layer2, Now: step}}
						d.layer2Changed(result)
						layer2, result = step, driver.Result{}
					case lb.BGPVerdict:
						d.bgpChanged([]BGPChange{{Key: speakertest.Key("web"), Before: bgp, Now: step}})
						bgp = step
					case nil:
						d.layer2Changed(driver.Result{Verdicts: []ownership.Verdict{{Key: speakertest.Key("web")}}})
					default:
						d.frameSent(announced.Address)
					}
				}
				if diff := gocmp.Diff(tc.want, sums(t, r)); diff != "" {
					t.Errorf("measured (-want +got):\n%s", diff)
				}
			})
		})
	}
}

var failedOver = ownership.Takeover{Service: &lb.Service{Key: speakertest.Key("web")}, Address: announced.Address, From: "node-b", Reason: lb.MemberDead, Gained: true, Burst: true}

// sums returns the sum of each histogram that has samples. The key is the histogram's name and
// label value.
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

// "kubectl herald failovers" shows what a speaker records after a failover.
func TestAFailoverIsReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		events := speakertest.Events{}
		d := newDurations(prometheus.NewRegistry(), func(t takeover) { t.report(events, "node-a") })
		died := time.Now()
		time.Sleep(70 * time.Millisecond)
		d.layer2Changed(driver.Result{Takeovers: []ownership.Takeover{failedOver}, Zero: died})
		time.Sleep(14 * time.Millisecond)
		d.frameSent(announced.Address)

		want := []diagnosis.Move{{Service: "default/web", From: "node-b", To: "node-a", Reason: "memberDead", Outage: &metav1.Duration{Duration: 84 * time.Millisecond}}}
		if diff := gocmp.Diff(want, movesIn(events)); diff != "" {
			t.Errorf("moves (-want +got):\n%s", diff)
		}
	})
}

func TestAMoveOfBothAddressesIsOneEvent(t *testing.T) {
	events := speakertest.Events{}
	r := newTestReporter(events)
	drained := failedOver
	drained.Reason, drained.Burst = lb.NodeLabeledExcludeBalancers, false
	second := drained
	second.Address = netip.MustParseAddr("2001:db8::1")
	r.AddLayer2(driver.Result{Takeovers: []ownership.Takeover{drained, second}})
	r.ReportPending(t.Context())
	want := []diagnosis.Move{{Service: "default/web", From: "node-b", To: "node-a", Reason: "nodeLabeledExcludeBalancers"}}
	if diff := gocmp.Diff(want, movesIn(events)); diff != "" {
		t.Errorf("moves (-want +got):\n%s", diff)
	}
}

// movesIn returns the moves that "kubectl herald failovers" finds in the events about Service web.
func movesIn(events speakertest.Events) []diagnosis.Move {
	var cluster diagnosis.Cluster
	for _, text := range events.Take("web") {
		message := strings.TrimPrefix(text, "Normal tookOver ")
		cluster.Events = append(cluster.Events, corev1.Event{Reason: "tookOver", Message: message, InvolvedObject: corev1.ObjectReference{Namespace: "default", Name: "web"}})
	}
	return diagnosis.New(cluster).Moves().Moves
}
