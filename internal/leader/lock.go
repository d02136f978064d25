package leader

import (
	"context"
	"errors"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
	"k8s.io/client-go/util/retry"
)

// errNewTerm means that a renewal failed because another replica has been the leader since the last renewal.
var errNewTerm = errors.New("another replica took the Lease after this replica last renewed it")

// lock wraps the Lease that client-go's elector takes and renews. Each successful write opens the fence. A lock is used for
// one attempt to lead.
type lock struct {
	*resourcelock.LeaseLock
	elector *Elector
	// held is true after this lock has taken the lease. transitions is the Lease's count of leader changes at that time.
	held        bool
	transitions int
}

// Get reads the Lease.
func (l *lock) Get(ctx context.Context) (*resourcelock.LeaderElectionRecord, []byte, error) {
	ctx, cancel := context.WithTimeout(ctx, l.elector.options.Terms.RenewDeadline)
	defer cancel()
	return l.LeaseLock.Get(ctx)
}

// Create creates the Lease.
func (l *lock) Create(ctx context.Context, r resourcelock.LeaderElectionRecord) error {
	return l.store(ctx, r, l.LeaseLock.Create)
}

// Update takes or renews the lease. It fails if another replica has taken the lease first.
func (l *lock) Update(ctx context.Context, r resourcelock.LeaderElectionRecord) error {
	if l.held && r.LeaderTransitions != l.transitions {
		return errNewTerm // the state of this lock is out of date
	}
	return l.store(ctx, r, l.update)
}

// update writes the Lease, and counts the writes that succeed or end in a conflict.
func (l *lock) update(ctx context.Context, r resourcelock.LeaderElectionRecord) error {
	err := l.LeaseLock.Update(ctx, r)
	if err == nil || apierrors.IsConflict(err) {
		l.elector.writes.Inc()
	}
	return err
}

// store writes the election record, which tells the other replicas how long to wait before a takeover. If the API server is slow,
// a renewal may be late by twice the duration of a write. The leader therefore extends the lease by that time.
func (l *lock) store(ctx context.Context, r resourcelock.LeaderElectionRecord, write func(context.Context, resourcelock.LeaderElectionRecord) error) error {
	deadline := l.elector.options.Terms.RenewDeadline
	extension := (2 * l.elector.latency).Truncate(time.Second)
	r.LeaseDurationSeconds += int(extension.Seconds())
	ctx, cancel := context.WithTimeout(ctx, deadline)
	defer cancel()
	begin := time.Now()
	// The other replicas count the lease duration from the moment they see the record. This replica counts from before the write, so its lease ends first.
	end := begin.Add(deadline + extension)
	// The new lease may end earlier than the previous lease, and the API server may store the new record even if the response is lost.
	// So move the fence's deadline to that earlier end before the write.
	l.elector.fence.closeBy(end)
	err := write(ctx, r)
	l.elector.latency = time.Since(begin)
	if err == nil {
		l.held, l.transitions = true, r.LeaderTransitions
		l.elector.fence.openUntil(end)
	}
	return err
}

// release releases the lease, so that another replica can take it immediately. The API server may still store a cancelled renewal a
// moment later, so release retries after a conflict.
// This method does not use client-go's release function, which would end the lease even if another replica has taken it in the meantime.
func (l *lock) release(ctx context.Context) error {
	l.elector.fence.close()
	return retry.RetryOnConflict(retry.DefaultRetry, func() error {
		stored, _, err := l.Get(ctx)
		if err != nil || stored.HolderIdentity != l.Identity() {
			return err
		}
		stored.HolderIdentity = ""
		return l.update(ctx, *stored)
	})
}
