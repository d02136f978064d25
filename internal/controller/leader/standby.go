package leader

import (
	"context"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

type record = resourcelock.LeaderElectionRecord

// awaitTurn waits while another replica renews the lease. It returns the last record if that has
// expired, and otherwise nil: the lease has another holder, or none. The result may be out of date,
// so the caller has to compare it with the stored record.
func (e *Elector) awaitTurn(ctx context.Context, last *record) (expired *record) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	seen := time.Now()
	var events <-chan watch.Event
	// The request has no resource version, so the first event shows the current state. Without a
	// watch, only the timer is left.
	opening := time.AfterFunc(lengthOf(last), cancel)
	if w, err := e.leases.Leases(e.options.Namespace).Watch(ctx, metav1.ListOptions{FieldSelector: "metadata.name=" + LeaseName}); err == nil {
		defer w.Stop()
		events = w.ResultChan()
	}
	opening.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(time.Until(seen.Add(lengthOf(last)))):
			return last
		case event := <-events:
			lease, ok := event.Object.(*coordinationv1.Lease)
			if !ok {
				events = nil
				continue
			}
			now := resourcelock.LeaseSpecToLeaderElectionRecord(&lease.Spec)
			if event.Type == watch.Deleted || now.HolderIdentity != last.HolderIdentity {
				return nil
			}
			if !isSame(now, last) {
				last = now
				seen = time.Now()
			}
		}
	}
}

func lengthOf(r *record) time.Duration { return time.Duration(r.LeaseDurationSeconds) * time.Second }

func isSame(a, b *record) bool {
	return b != nil && a.HolderIdentity == b.HolderIdentity && a.RenewTime.Equal(&b.RenewTime)
}
