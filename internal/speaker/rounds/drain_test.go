package rounds

import (
	"testing"
	"time"
)

func TestANodeDrainsWhenItGetsTheExcludeLabel(t *testing.T) {
	start := time.Unix(0, 0)
	d := drain{time: 5 * time.Second}
	for i, step := range []struct {
		excluded        bool
		at              time.Duration
		draining, begun bool
	}{
		{false, 0, false, false},
		{true, 1 * time.Second, true, true},
		{true, 4 * time.Second, true, false},
		{true, 6 * time.Second, false, false},
		{false, 7 * time.Second, false, false},
		{true, 8 * time.Second, true, true},
		{false, 9 * time.Second, false, false},
	} {
		if draining, begun := d.update(step.excluded, start.Add(step.at)); draining != step.draining || begun != step.begun {
			t.Errorf("step %d: draining %t, begun %t", i, draining, begun)
		}
	}
	excludedFromTheStart := drain{time: 5 * time.Second}
	if draining, begun := excludedFromTheStart.update(true, start); draining || begun {
		t.Error("a node that was excluded from the start drains")
	}
	var never drain
	never.update(false, start)
	if draining, begun := never.update(true, start); draining || begun {
		t.Error("a node without a drain time drains")
	}
}
