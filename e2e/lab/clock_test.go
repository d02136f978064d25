package lab

import (
	"errors"
	"os"
	"testing"
	"time"
)

func TestShiftClockMovesOnlyTheWallClock(t *testing.T) {
	start := time.Now()
	for _, offset := range []time.Duration{time.Hour, -3 * time.Hour, 0} {
		if err := ShiftClock(os.Getpid(), offset); errors.Is(err, errors.ErrUnsupported) {
			t.Skip(err)
		} else if err != nil {
			t.Fatal(err)
		}
		now := time.Now()
		wall, monotonic := now.Round(0).Sub(start).Round(time.Hour), now.Sub(start).Round(time.Hour)
		if wall != offset || monotonic != 0 {
			t.Errorf("offset %v: the wall clock has moved by %v, the monotonic clock by %v", offset, wall, monotonic)
		}
	}
}
