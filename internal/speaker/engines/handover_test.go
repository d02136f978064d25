package engines

import (
	"context"
	"errors"
	"maps"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
	gocmp "github.com/google/go-cmp/cmp"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/herald-lb/herald/internal/process/wake"
)

// The times count from the moment at which the speaker is told to stop, or at which a part fails.
// The clock is simulated.
func TestTheOrderOfTheShutdown(t *testing.T) {
	const ms = time.Millisecond
	type times = map[string]time.Duration
	for name, tc := range map[string]struct {
		// leaves is the time at which the speaker begins to leave the ring. It is 0 if gossip is off.
		leaves time.Duration
		// needs is the time that a part needs to stop.
		needs times
		fails string
		want  times
	}{
		"layer 2 and BFD outlast the manager": {
			needs: times{"manager": 2000 * ms},
			want:  times{"bgp": 0, "manager": 2000 * ms, "layer2": 2500 * ms, "bfd": 2500 * ms},
		},
		"the speaker leaves the ring quickly": {
			leaves: 10 * ms, needs: times{"manager": 100 * ms},
			want: times{"bgp": 0, "manager": 100 * ms, "layer2": 600 * ms, "bfd": 600 * ms},
		},
		"layer 2 does not wait for a slow leave": {
			leaves: 10 * ms, needs: times{"manager": 1000 * ms},
			want: times{"bgp": 0, "manager": 1000 * ms, "layer2": 760 * ms, "bfd": 1500 * ms},
		},
		"BFD outlasts the last BGP message": {
			needs: times{"bgp": 1000 * ms},
			want:  times{"bgp": 1000 * ms, "manager": 0, "layer2": 1500 * ms, "bfd": 1500 * ms},
		},
		"the manager fails": {fails: "manager", want: times{"bgp": 0, "manager": 0, "layer2": 0, "bfd": 0}},
		"BGP fails":         {fails: "bgp", want: times{"bgp": 0, "manager": 0, "layer2": 0, "bfd": 0}},
		"layer 2 fails":     {fails: "layer2", want: times{"bgp": 0, "manager": 0, "layer2": 0, "bfd": 500 * ms}},
		"BFD fails":         {fails: "bfd", want: times{"bgp": 0, "manager": 0, "layer2": 500 * ms, "bfd": 0}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				const running = time.Minute
				zero := time.Now().Add(running)
				var mu sync.Mutex
				got := times{}
				record := func(what string) {
					mu.Lock()
					defer mu.Unlock()
					got[what] = time.Since(zero)
				}
				var failure error
				ctx, stop := context.WithCancel(t.Context())
				defer stop()
				if tc.fails == "" {
					time.AfterFunc(running, stop)
				} else {
					failure = errors.New("broken")
				}
				part := func(name string) manager.RunnableFunc {
					return func(ctx context.Context) error {
						defer record(name)
						if name == tc.fails {
							time.Sleep(running)
							return failure
						}
						<-ctx.Done()
						time.Sleep(tc.needs[name])
						return nil
					}
				}
				leaving := wake.New()
				if tc.leaves > 0 {
					time.AfterFunc(running+tc.leaves, leaving.Notify)
				}
				h := handover{layer2: part("layer2"), bgp: part("bgp"), bfd: part("bfd"), quiet: func() { record("quiet") }, leaving: leaving}

				if err := h.run(ctx, log.NewNopLogger(), part("manager")); !errors.Is(err, failure) {
					t.Errorf("error %v, want %v", err, failure)
				}
				synctest.Wait()
				want := maps.Clone(tc.want)
				want["quiet"] = 0 // a speaker that stops must not draw clients back
				if diff := gocmp.Diff(want, got); diff != "" {
					t.Errorf("ends (-want +got):\n%s", diff)
				}
			})
		})
	}
}
