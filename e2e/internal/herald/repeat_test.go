package herald

import (
	"errors"
	"testing"
	"time"
)

func TestOnlyALongEnoughStallExcusesAFailure(t *testing.T) {
	const explains = time.Second
	type attempt struct {
		fails   bool
		stalled time.Duration
	}
	excused := attempt{true, explains}
	for name, c := range map[string]struct {
		attempts []attempt
		fails    bool
	}{
		"success":                   {[]attempt{{false, time.Minute}}, false},
		"a race":                    {[]attempt{{true, 0}}, true},
		"a short stall":             {[]attempt{{true, explains / 2}}, true},
		"a stall":                   {[]attempt{excused, {false, 0}}, false},
		"a stall, and then a race":  {[]attempt{excused, {true, 0}}, true},
		"a machine that never runs": {[]attempt{excused, excused, excused}, true},
	} {
		t.Run(name, func(t *testing.T) {
			made, logged := 0, 0
			watch := func() func() time.Duration {
				return func() time.Duration { return c.attempts[made-1].stalled }
			}
			err := repeat(func(string, ...any) { logged++ }, explains, watch, func() error {
				made++
				if c.attempts[made-1].fails {
					return errors.New("a request was lost")
				}
				return nil
			})
			if (err != nil) != c.fails || made != len(c.attempts) || logged != made-1 {
				t.Errorf("got %v after %d attempts and %d logged repeats", err, made, logged)
			}
		})
	}
}
