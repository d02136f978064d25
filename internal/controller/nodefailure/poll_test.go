package nodefailure

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/herald-lb/herald/internal/process/wake"
)

// There is no informer in this test.
func TestReportsAreReadAfterAChangeOfTheAPIServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newThreeNodes(t, "", "ReplicaSet")
		c.options.ServerLeft = wake.New()
		go c.pollAfterChanges(t.Context())
		wantWoken := func(after time.Duration, want bool, situation string) {
			t.Helper()
			time.Sleep(after)
			synctest.Wait()
			woken := len(c.wanted) > 0
			if woken != want {
				t.Errorf("%s: the loop was woken: %t", situation, woken)
			}
			if woken {
				<-c.wanted
			}
		}

		c.options.ServerLeft.Notify()
		wantWoken(time.Second, false, "a false alarm")
		c.store(cIsSilent, "a")
		wantWoken(pollPause, true, "the first report")
		wantWoken(time.Second, false, "the same report")
		c.store(cIsSilent, "b")
		wantWoken(pollPause, true, "the second report")

		time.Sleep(pollTime)
		c.store(nil, "a")
		wantWoken(time.Second, false, "long after the change")
		c.options.ServerLeft.Notify()
		wantWoken(0, true, "a report from before the next change")
	})
}
