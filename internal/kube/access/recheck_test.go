package access_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/herald-lb/herald/internal/kube/access"
)

// checksOf runs Recheck with a period of 10 s. The result counts the checks in the given time from now.
func checksOf(t *testing.T, source access.Source) func(time.Duration) int32 {
	t.Helper()
	var checks atomic.Int32
	go func() {
		if err := access.Recheck(t.Context(), 10*time.Second, nil, func(context.Context) error { checks.Add(1); return nil }, source); err != nil {
			t.Error(err)
		}
	}()
	return func(d time.Duration) int32 {
		time.Sleep(d)
		return checks.Swap(0)
	}
}

func TestRecheckRestsUntilSomethingChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		events := watch.NewFake()
		checks := checksOf(t, func(context.Context) (watch.Interface, error) { return events, nil })
		checks(24 * time.Hour)
		if n := checks(24 * time.Hour); n != 4 {
			t.Errorf("%d checks on a day without changes, want 4", n)
		}
		events.Modify(&corev1.Secret{})
		if n := checks(time.Second); n != 1 {
			t.Errorf("%d checks in the second after a change, want 1", n)
		}
	})
}

func TestRecheckPollsWhatItMayNotWatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		checks := checksOf(t, func(context.Context) (watch.Interface, error) {
			return nil, apierrors.NewForbidden(corev1.Resource("secrets"), "", errors.New("no role"))
		})
		checks(time.Hour + 5*time.Second)
		if n := checks(100 * time.Second); n < 10 || n > 20 {
			t.Errorf("%d checks in 100 s, want one or two in each period", n)
		}
	})
}

func TestRecheckReturnsTheErrorOfACheck(t *testing.T) {
	want := errors.New("broken")
	if err := access.Recheck(t.Context(), time.Second, nil, func(context.Context) error { return want }); !errors.Is(err, want) {
		t.Errorf("got %v, want %v", err, want)
	}
}
