//go:build e2e

package allocation

import (
	"fmt"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
)

const (
	// contestTime is how long the adversaries keep changing fields.
	contestTime = 5 * time.Second
	// maxWrites is how often the controller may write an object during contestTime.
	maxWrites = 20
)

func TestFieldsThatSomebodyKeepsChanging(t *testing.T) {
	checkContests(t, contestTime, maxWrites, func(*fixture) {})
}

// The new controller does not know what the previous controller has written.
func TestControllerRestartsWhileSomebodyChangesFields(t *testing.T) {
	checkContests(t, 2*contestTime, 2*maxWrites, func(f *fixture) {
		time.Sleep(contestTime)
		restartController(f.ctx, f.T, (*Controller).Stop, func() {})
	})
}

// checkContests lets other programs keep changing fields that Herald writes. Services must keep
// their addresses, and Herald must write each object at most "limit" times.
func checkContests(t *testing.T, duration time.Duration, limit int, meanwhile func(*fixture)) {
	f := newFixture(t)
	f.setPool("counted", ranges("10.21.0.0/24"))
	f.setPool("judged", ranges("10.21.1.0/24"))
	var contested []*corev1.Service
	names := [4]string{"replaced", "cleared", "unannotated", "unconditional"}
	for i, name := range names {
		contested = append(contested, f.createService(name, fromPool("counted")))
		f.awaitAddresses(contested[i], "counted", fmt.Sprintf("10.21.0.%d", i))
	}
	f.awaitPoolStatus("counted", 4, 252, 0, 0)
	var running sync.WaitGroup
	for _, a := range env.Adversaries(names, [2]string{"counted", "judged"}) {
		running.Go(func() {
			writes, err := a.Contest(f.ctx, duration)
			f.Logf("somebody %s for %v: %d writes", a.What, duration, writes)
			if writes > limit || err != nil {
				f.Errorf("somebody %s: %d writes, want at most %d; error %v", a.What, writes, limit, err)
			}
		})
	}
	meanwhile(f)
	running.Wait()
	for i, svc := range contested {
		f.awaitAddresses(svc, "counted", fmt.Sprintf("10.21.0.%d", i))
	}
}
