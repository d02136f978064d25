package wake_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/herald-lb/herald/internal/process/wake"
)

func TestNotificationsAreMergedUntilReceived(t *testing.T) {
	s := wake.New()
	received := func() bool {
		select {
		case <-s:
			return true
		default:
			return false
		}
	}
	if received() {
		t.Error("a new signal wakes its receiver")
	}
	s.Notify()
	s.Notify()
	if !received() {
		t.Error("the notification was lost")
	}
	if received() {
		t.Error("two notifications before the first receive wake the receiver twice")
	}
	s.Notify()
	if !received() {
		t.Error("the notification after a receive was lost")
	}
}

func TestAPauseEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		start := time.Now()
		if !wake.Pause(ctx, time.Second) || time.Since(start) != time.Second {
			t.Errorf("the first pause took %s, want 1s and true", time.Since(start))
		}
		if wake.Pause(ctx, time.Hour) || time.Since(start) != time.Minute {
			t.Errorf("the second pause ended after %s, want false when the context ends", time.Since(start))
		}
	})
}
