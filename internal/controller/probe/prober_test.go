package probe

import (
	"errors"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/controller/allocator"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report"
)

// A speaker whose frames wait for its budget must not count as silent: the controller would ask
// other nodes, and then report a failure.
func TestTheControllerWaitsForASpeakerThatReportsProgress(t *testing.T) {
	for name, tc := range map[string]struct {
		reports  uint64
		answers  bool
		want     error
		requests uint64
	}{
		"it answers in the end": {30, true, nil, 1},
		"it gives up":           {30, false, errPostponed, probeAttempts},
		"it says nothing":       {0, false, errSilent, probeAttempts},
	} {
		synctest.Test(t, func(t *testing.T) {
			api := fake.NewClientBuilder().WithScheme(kube.Scheme()).Build()
			p := NewProber(Options{Logger: log.NewNopLogger(), Client: api, Survey: &Survey{}, Allocator: allocator.New(allocator.Options{})})
			id := p.lastID + 1
			answer := func(r lb.ProbeResult) {
				p.StateChanged(&v1beta1.ConfigurationState{Status: v1beta1.ConfigurationStateStatus{Node: report.Encode(report.Node{Probe: &r}, "")}})
			}
			go func() {
				time.Sleep(500 * time.Millisecond)
				for count := range tc.reports {
					answer(lb.ProbeResult{Progress: lb.ProbeProgress{ID: id, Count: count + 1}})
					time.Sleep(2 * time.Second)
				}
				if tc.answers {
					answer(lb.ProbeResult{ID: id})
				}
			}()
			request := lb.ProbeRequest{Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.1")}}
			_, err := p.ask(t.Context(), []lb.NodeName{"a", "b", "c"}, request)
			if requests := p.lastID - id + 1; !errors.Is(err, tc.want) || requests != tc.requests {
				t.Errorf("%s: error %v after %d requests, want %v after %d", name, err, requests, tc.want, tc.requests)
			}
		})
	}
}
