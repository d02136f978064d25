package uml

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestAFrozenGuestIsNoticedWithinTwoMinutes(t *testing.T) {
	for name, c := range map[string]struct {
		silence time.Duration
		want    error
	}{
		"busy":   {time.Minute, nil},
		"frozen": {time.Hour, ErrFrozen},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
				defer cancel()
				from := time.Now().Add(10 * time.Minute)
				err := Watch(ctx, func(probe context.Context) bool {
					if time.Now().Before(from) {
						return true
					}
					select {
					case <-probe.Done():
						return false
					case <-time.After(time.Until(from.Add(c.silence))):
						return true
					}
				})
				if !errors.Is(err, c.want) || err != nil && time.Since(from) > 2*time.Minute {
					t.Errorf("got %v after %v of silence, want %v", err, time.Since(from), c.want)
				}
			})
		})
	}
}
