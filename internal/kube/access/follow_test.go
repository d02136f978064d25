package access_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/herald-lb/herald/internal/kube/access"
)

// story records what happens in which second.
type story struct {
	start time.Time
	lines []string
}

func (s *story) add(what string) {
	s.lines = append(s.lines, fmt.Sprintf("%.0f %s", time.Since(s.start).Seconds(), what))
}

// follow runs Follow with a period of 10 s, and compares the story after the given time.
func (s *story) follow(t *testing.T, d time.Duration, source access.Source, f access.Follower, want ...string) {
	t.Helper()
	s.start = time.Now()
	ctx, cancel := context.WithTimeout(t.Context(), d)
	defer cancel()
	access.Follow(ctx, source, 10*time.Second, f)
	if diff := cmp.Diff(want, s.lines); diff != "" {
		t.Errorf("story (-want +got):\n%s", diff)
	}
}

func TestFollowOpensTheNextWatchAfterAPeriod(t *testing.T) {
	for name, tc := range map[string]struct {
		end        func(*watch.RaceFreeFakeWatcher)
		eventError error
	}{
		"the API server ends the watch": {end: (*watch.RaceFreeFakeWatcher).Stop},
		"the watch reports an error":    {end: func(w *watch.RaceFreeFakeWatcher) { w.Error(&metav1.Status{}) }},
		"the follower fails":            {end: func(*watch.RaceFreeFakeWatcher) {}, eventError: errors.New("failed")},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var s story
				source := func(context.Context) (watch.Interface, error) {
					w := watch.NewRaceFreeFake()
					w.Add(&corev1.Secret{})
					tc.end(w)
					return w, nil
				}
				s.follow(t, 15*time.Second, source, access.Follower{
					Opened:  func() { s.add("opened") },
					Event:   func(e watch.Event) error { s.add(string(e.Type)); return tc.eventError },
					CatchUp: func() error { s.add("catch up"); return nil },
				}, "0 opened", "0 ADDED", "10 catch up", "10 opened", "10 ADDED")
			})
		})
	}
}

// A new watch does not report an object that was deleted before it.
func TestFollowOpensNoWatchBeforeTheFollowerHasCaughtUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s story
		source := func(context.Context) (watch.Interface, error) { s.add("request"); return watch.NewEmptyWatch(), nil }
		s.follow(t, 35*time.Second, source, access.Follower{CatchUp: func() error {
			if time.Since(s.start) < 30*time.Second {
				return errors.New("unreachable")
			}
			return nil
		}}, "0 request", "30 request")
	})
}

func TestFollowAsksLessOftenWhileAccessIsDenied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s story
		source := func(context.Context) (watch.Interface, error) {
			s.add("request")
			if time.Since(s.start) > 3*time.Minute {
				return watch.NewFake(), nil
			}
			return nil, apierrors.NewForbidden(corev1.Resource("pods"), "", errors.New("no role"))
		}
		s.follow(t, time.Hour, source, access.Follower{Denied: func() { s.add("denied") }, Opened: func() { s.add("opened") }},
			"0 request", "10 request", "20 request", "20 denied", "30 request", "50 request", "90 request", "150 request", "210 request", "210 opened")
	})
}
