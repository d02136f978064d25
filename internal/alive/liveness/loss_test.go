package liveness

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// network returns the delay of the reply to a ping that is sent at a time, or Never.
type network func(at time.Duration) time.Duration

// passOver runs the fixture with a network between this node and b. It returns how often the lossy
// paths have changed. Node c refutes each suspicion.
func (f *fixture) passOver(n network, d time.Duration) (changes int) {
	b := Target{Addr: ip("10.0.0.2")}
	f.silent = append(f.silent[:0], b.Addr)
	var arrivals []Time
	var events []Event
	for began := f.now; f.now < began+d; {
		for len(arrivals) > 0 && arrivals[0] <= f.now {
			f.replies = append(f.replies, b)
			arrivals = arrivals[1:]
		}
		before, pings := f.Status().LossyPaths, f.pinged[b]
		f.sent = nil
		f.step(events...)
		if !slices.Equal(before, f.Status().LossyPaths) && f.out.StatusChanged {
			changes++
		}
		if f.pinged[b] > pings {
			if delay := n(f.now - began); delay != Never {
				arrivals = append(arrivals, f.now+delay)
			}
		}
		events = nil
		if slices.ContainsFunc(f.sent, func(n Notice) bool { return n.Suspect == b.Addr }) {
			events = []Event{Notice{Refuted: b.Addr}}
		}
		f.now = max(f.now, f.out.Next)
	}
	return changes
}

func losing(percent int) network {
	random := rand.New(rand.NewPCG(1, 2))
	return func(time.Duration) time.Duration {
		if random.IntN(100) < percent {
			return Never
		}
		return 0
	}
}

// during returns a network that has a delay for the first part of each period.
func during(part, period, delay time.Duration) network {
	return func(at time.Duration) time.Duration {
		if at%period < part {
			return delay
		}
		return 0
	}
}

func TestSteadyLossIsReportedOnceAndMovesNothing(t *testing.T) {
	for _, percent := range []int{10, 19, 40} {
		f := threeNodes()
		lossy := losing(percent)
		changes := f.passOver(lossy, 30*time.Second)
		if got := fmt.Sprint(f.Status().LossyPaths); got != "[{b eth0}]" {
			t.Errorf("%d %% loss: lossy paths %s after 30 s, want b on eth0", percent, got)
		}
		changes += f.passOver(lossy, 10*time.Minute)
		if changes != 1 || f.Status().Failed.Count != 0 {
			t.Errorf("%d %% loss: %d changes and %+v, want 1 and no failure", percent, changes, f.Status().Stats)
		}
	}
}

func TestALossAtTheThresholdCausesFewWrites(t *testing.T) {
	for _, percent := range []int{1, 2, 3} {
		if changes := threeNodes().passOver(losing(percent), time.Hour); changes > 10 {
			t.Errorf("%d %% loss: %d changes in an hour", percent, changes)
		}
	}
}

func TestWhatIsNoLoss(t *testing.T) {
	const queue = 200 * time.Millisecond
	random := rand.New(rand.NewPCG(1, 2))
	var nextToken time.Duration
	for name, n := range map[string]network{
		"a full queue":              during(1, 1, queue),
		"a queue that comes, goes":  during(3*time.Second, 7*time.Second, queue),
		"a queue that fills slowly": func(at time.Duration) time.Duration { return at % time.Minute / 300 },
		"a queue of any length":     func(time.Duration) time.Duration { return time.Duration(random.Int64N(int64(queue))) },
		"pauses":                    during(time.Second, 15*time.Second, time.Second),
		"short gaps":                during(300*time.Millisecond, 15*time.Second, Never),
		"longer gaps":               during(5*time.Second, 20*time.Second, Never),
		"all pings are dropped":     losing(100),
		"five pings a second pass": func(at time.Duration) time.Duration {
			if at < nextToken {
				return Never
			}
			nextToken = at + time.Second/5
			return 0
		},
	} {
		if changes := threeNodes().passOver(n, 5*time.Minute); changes != 0 {
			t.Errorf("%s: the lossy paths changed %d times", name, changes)
		}
	}
}

func TestLateRepliesMakeUpForMissingOnes(t *testing.T) {
	const pings = 100
	for name, tc := range map[string]struct {
		// replies has the number of each sample.
		replies []int
		want    bool
	}{
		"a queue fills fast, drains, and fills slowly": {[]int{70, 130, 95, 95, 95, 95, 95, 95}, false},
		"the same without late replies":                {[]int{70, 100, 95, 95, 95, 95, 95, 95}, true},
		"duplicates, and then loss":                    {[]int{1000, 50, 50, 50, 50, 50, 50, 50}, true},
	} {
		var s lossState
		for _, replies := range tc.replies {
			s.pings = pings
			s.replies = replies
			s.record(s.takeSample())
		}
		if s.steady != tc.want {
			t.Errorf("%s: loss is reported: %t", name, s.steady)
		}
	}
}

func TestAReportOfLossEndsByItself(t *testing.T) {
	for name, tc := range map[string]struct {
		then network
		idle bool
	}{
		"the link is repaired":     {then: losing(0)},
		"the node dies":            {then: losing(100)},
		"the last Service is gone": {then: losing(19), idle: true},
	} {
		f := threeNodes()
		began := f.passOver(losing(19), time.Minute)
		f.need.Pings = !tc.idle
		ended := f.passOver(tc.then, time.Minute)
		if began != 1 || ended != 1 || f.Status().LossyPaths != nil {
			t.Errorf("%s: %d and %d changes, then %v", name, began, ended, f.Status().LossyPaths)
		}
	}
}
