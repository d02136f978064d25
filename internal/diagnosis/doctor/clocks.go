package doctor

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"

	"github.com/herald-lb/herald/internal/diagnosis"
)

// maxSkew is the largest accepted difference between the clocks of a node and the API server. The
// API server records only whole seconds.
const maxSkew = 5 * time.Second

// checkClocks compares the clock of each kubelet with the clock of the API server. A kubelet's
// Lease (its heartbeat) has timestamps from both clocks.
func checkClocks(heartbeats []coordinationv1.Lease) Check {
	out := Check{Name: "The clocks of the nodes agree"}
	out.Skipped = "could not read the heartbeats of the nodes"
	for _, l := range heartbeats {
		changed := lastChange(l)
		if l.Spec.RenewTime == nil || changed.IsZero() {
			continue
		}
		out.Skipped = ""
		if skew := l.Spec.RenewTime.Sub(changed).Round(time.Second).Abs(); skew > maxSkew {
			out.Problems = append(out.Problems, diagnosis.Problem{
				Message: fmt.Sprintf("the clock of %s differs by %s from the clock of the API server", l.Name, skew),
				Remedy:  "Run a time service such as chrony on all nodes.",
			})
		}
	}
	slices.SortFunc(out.Problems, func(a, b diagnosis.Problem) int { return cmp.Compare(a.Message, b.Message) })
	return out
}

// lastChange returns when the API server last stored a change of a Lease. That change is almost
// always a heartbeat.
func lastChange(l coordinationv1.Lease) time.Time {
	var last time.Time
	for _, f := range l.ManagedFields {
		if f.Time != nil && f.Time.After(last) {
			last = f.Time.Time
		}
	}
	return last
}
