package leader

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

func held(by string, transitions int) resourcelock.LeaderElectionRecord {
	return resourcelock.LeaderElectionRecord{HolderIdentity: by, LeaderTransitions: transitions, LeaseDurationSeconds: 3}
}

func TestOnlyRenewalsThatAreStoredKeepTheFenceOpen(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newCluster(t).replica("first")
		l := r.newLock()
		if err := l.Create(t.Context(), held("first", 0)); err != nil {
			t.Fatal(err)
		}
		for range 3 {
			time.Sleep(defaults.RenewDeadline - 1)
			if !r.fence.isOpen() {
				t.Fatal("the fence is closed although the lease was renewed")
			}
			if err := l.Update(t.Context(), held("first", 0)); err != nil {
				t.Fatal(err)
			}
		}
		r.connection.broken.Store(true)
		time.Sleep(defaults.RenewDeadline - 1)
		if err := l.Update(t.Context(), held("first", 0)); err == nil {
			t.Fatal("no error although the API server does not answer")
		}
		time.Sleep(time.Nanosecond)
		if r.fence.isOpen() {
			t.Error("the fence is open although the last renewal failed")
		}
	})
}

// Slow writes have extended the lease. The next renewal stores a shorter lease, but its response is
// lost.
func TestARenewalWhoseAnswerIsLostCanShortenTheLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t)
		r := c.replica("first").busy()
		r.latency = 2 * time.Second
		l := r.newLock()
		if err := l.Create(t.Context(), held("first", 0)); err != nil {
			t.Fatal(err)
		}
		c.server.storeFirst = true
		c.server.delay.Store(int64(time.Minute))
		if err := l.Update(t.Context(), held("first", 0)); err == nil {
			t.Fatal("no error although the answer was lost")
		}
		if lease, _ := c.server.current(); *lease.Spec.LeaseDurationSeconds != 3 || r.fence.isOpen() {
			t.Errorf("stored lease duration: %d s, want 3 s; fence still open after %s: %t, want false", *lease.Spec.LeaseDurationSeconds, defaults.RenewDeadline, r.fence.isOpen())
		}
	})
}

// While the leader is frozen, another replica takes the Lease and releases it. The old leader must
// not continue with its stale state.
func TestRenewalFailsIfAnotherReplicaLedInBetween(t *testing.T) {
	c := newCluster(t)
	first, second := c.replica("first").newLock(), c.replica("second").newLock()
	if err := first.Create(t.Context(), held("first", 0)); err != nil {
		t.Fatal(err)
	}
	if _, _, err := second.Get(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := second.Update(t.Context(), held("second", 1)); err != nil {
		t.Fatal(err)
	}
	if err := second.release(t.Context()); err != nil {
		t.Fatal(err)
	}
	if _, _, err := first.Get(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := first.Update(t.Context(), held("first", 2)); !errors.Is(err, errNewTerm) {
		t.Errorf("error %v, want %v", err, errNewTerm)
	}
}

func TestOnlyTheHolderReleasesALease(t *testing.T) {
	c := newCluster(t)
	first, second := c.replica("first"), c.replica("second")
	firstLock, secondLock := first.newLock(), second.newLock()
	if err := firstLock.Create(t.Context(), held("first", 0)); err != nil {
		t.Fatal(err)
	}
	holder := func() string {
		lease, _ := c.server.current()
		return *lease.Spec.HolderIdentity
	}
	if err := secondLock.release(t.Context()); err != nil || holder() != "first" {
		t.Errorf("released by another replica: error %v, held by %q", err, holder())
	}
	first.connection.broken.Store(true)
	if err := firstLock.release(t.Context()); err == nil || first.fence.isOpen() {
		t.Errorf("without a connection: error %v, can write: %t", err, first.fence.isOpen())
	}
	first.connection.broken.Store(false)
	if err := firstLock.release(t.Context()); err != nil || holder() != "" {
		t.Errorf("released by its holder: error %v, held by %q", err, holder())
	}
}
