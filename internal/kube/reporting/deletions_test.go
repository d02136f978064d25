package reporting_test

import (
	"context"
	"fmt"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/kube/reporting"
	"github.com/herald-lb/herald/internal/lb"
)

// statusReporters has an entry for each kind. start() starts a writer and returns report(), which
// sets a different status for each n.
var statusReporters = map[string]struct {
	object client.Object
	start  func(*statusCluster, func(func(context.Context) error)) (report func(n int))
}{
	"BGPSessionState": {&v1beta1.BGPSessionState{}, func(c *statusCluster, start func(func(context.Context) error)) func(int) {
		s := reporting.NewBGPSessionStates(log.NewNopLogger(), c.manager("node-a"), c.newGuard("node-a"), "metallb-system", "speaker-x", "node-a")
		start(s.Start)
		return func(n int) {
			s.Report([]lb.SessionState{{Peer: "tor", Remote: lb.Remote{Address: netip.MustParseAddr("192.0.2.1")}, Status: lb.Established, Advertised: n}})
		}
	}},
	"ServiceL2Status": {&v1beta1.ServiceL2Status{}, func(c *statusCluster, start func(func(context.Context) error)) func(int) {
		s := c.decided(start, "node-a")
		return func(n int) {
			s.Announced(lb.ServiceKey{Namespace: "shop", Name: "web"}, []string{fmt.Sprint("eth", n)}, nil)
		}
	}},
	"ConfigurationState": {&v1beta1.ConfigurationState{}, func(c *statusCluster, start func(func(context.Context) error)) func(int) {
		s := c.controllerState(start)
		return func(n int) { s.Report([]lb.Problem{{Message: fmt.Sprint("problem ", n)}}) }
	}},
}

func TestAStatusThatAProgramKeepsDeletingIsCreatedWithPauses(t *testing.T) {
	for kind, reporter := range statusReporters {
		for _, period := range []int{1, 10} {
			t.Run(fmt.Sprintf("%s that changes after %d deletions", kind, period), func(t *testing.T) {
				running(t, func(t *testing.T, c *statusCluster, start func(func(context.Context) error)) {
					report := reporter.start(c, start)
					for i := range 600 {
						report(i / period) // also simulates the watch event
						time.Sleep(time.Second / 10)
						synctest.Wait() // the writer's pause can end at the same instant as this sleep
						if err := c.api.DeleteAllOf(t.Context(), reporter.object, client.InNamespace("metallb-system")); err != nil {
							t.Fatal(err)
						}
					}
					if n := c.writes.Swap(0); n < 4+2 || n > 4+3 {
						t.Errorf("created %d times in a minute, want 4 times without a pause, and then after 10, 20 and 30 s", n)
					}
					time.Sleep(time.Minute)
					if n := c.writes.Load(); n != 1 {
						t.Errorf("created %d times after the last deletion, want once", n)
					}
					wantImmediateWrites(t, c, report)
				})
			})
		}
	}
}

// A writer may wake up before its cache shows its own write. That must not count as a change by
// another program.
func TestOwnWritesDoNotStartThePauses(t *testing.T) {
	for kind, reporter := range statusReporters {
		t.Run(kind, func(t *testing.T) {
			running(t, func(t *testing.T, c *statusCluster, start func(func(context.Context) error)) {
				report := reporter.start(c, start)
				c.lags.Store(true)
				for deletions := range 4 {
					for range 5 {
						report(0) // also simulates the watch event
						time.Sleep(time.Second)
						synctest.Wait()
					}
					// The third deletion starts the pauses, but only after the object is back.
					if n := c.writes.Swap(0); n != 1 {
						t.Fatalf("%d writes after %d deletions, want 1", n, deletions)
					}
					if err := c.api.DeleteAllOf(t.Context(), reporter.object, client.InNamespace("metallb-system")); err != nil {
						t.Fatal(err)
					}
				}
			})
		})
	}
}

func TestAStatusThatChangesOftenIsWrittenImmediately(t *testing.T) {
	for kind, reporter := range statusReporters {
		t.Run(kind, func(t *testing.T) {
			running(t, func(t *testing.T, c *statusCluster, start func(func(context.Context) error)) {
				wantImmediateWrites(t, c, reporter.start(c, start))
			})
		})
	}
}

func wantImmediateWrites(t *testing.T, c *statusCluster, report func(n int)) {
	t.Helper()
	c.writes.Store(0)
	for i := range 20 {
		report(i)
		synctest.Wait()
	}
	if n := c.writes.Load(); n != 20 {
		t.Errorf("%d of 20 changes were written immediately", n)
	}
}

// Another program keeps deleting the ConfigurationState before the controller can write its status.
func TestAConfigurationStateWithoutAStatusIsRecreatedWithPauses(t *testing.T) {
	running(t, func(t *testing.T, c *statusCluster, start func(func(context.Context) error)) {
		s := c.controllerState(start)
		c.refuses.Store(true) // status writes fail, as if the object were gone
		created := 0          // c.writes would also count the retries of a failed status write
		for range 40 {
			s.Report(nil) // simulates the watch event
			time.Sleep(time.Second / 10)
			synctest.Wait() // a retry of the writer can start at the same instant as this sleep ends
			var all v1beta1.ConfigurationStateList
			if err := c.api.List(t.Context(), &all); err != nil {
				t.Fatal(err)
			}
			created += len(all.Items)
			if err := c.api.DeleteAllOf(t.Context(), &v1beta1.ConfigurationState{}, client.InNamespace("metallb-system")); err != nil {
				t.Fatal(err)
			}
		}
		if created != 4 {
			t.Errorf("created %d times in 4 s, want 4", created)
		}
	})
}
