// Package access finds out whether this process or a user may use a resource of the cluster. Users
// can run Herald's images with the manifests of MetalLB, which lack some RBAC roles and CRDs. It
// also follows the objects that no cache holds.
//
//   - Has RBAC denied a request, and how does a part wait for its permission? access.go
//   - May a user do something? reviews.go
//   - How is a watch kept open? follow.go has the only such loop.
//   - How is an object checked again after each change, and rarely at rest? recheck.go
//   - Which requests wait for an unreachable API server? retries.go
//   - Which requests must not wait for a dead one? urgent.go
package access

import (
	"context"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/herald-lb/herald/internal/process/wake"
)

const (
	// minDenials is the number of consecutive denials after which access counts as denied. One
	// denial is not enough: the role may be applied just after the pod, and an API server that has
	// just started denies everything until it has read the roles.
	minDenials = 3
	// retry is the pause between two requests while access is neither granted nor denied yet.
	retry = time.Second
	// longestPause limits the pause between two requests after access was denied.
	longestPause = time.Minute
)

// Denied reports whether a request failed because RBAC forbids it or because the cluster does not
// serve the kind.
func Denied(err error) bool {
	return apierrors.IsForbidden(err) || meta.IsNoMatchError(err)
}

// Await repeats the request until it succeeds, and then returns true. Await returns false if ctx
// ends first. If access is denied, Await calls the callback "denied" once. Await then doubles the
// pause between requests, up to a minute. The first pauses are short, so Await soon notices the end
// of a short denial. NotFound also counts as a denial, because a list request returns NotFound if
// the cluster does not serve the kind.
func Await(ctx context.Context, request func(context.Context) error, denied func()) bool {
	attempts := newAttempts(retry, denied)
	for ctx.Err() == nil {
		err := request(ctx)
		if err == nil {
			return true
		}
		wake.Pause(ctx, attempts.fail(err))
	}
	return false
}

// attempts counts the denials in a series of failed requests.
type attempts struct {
	denials int
	pause   time.Duration
	// denied may be nil.
	denied func()
}

func newAttempts(firstPause time.Duration, denied func()) *attempts {
	return &attempts{pause: firstPause, denied: denied}
}

// fail records a failed request, and returns the pause before the next one. It calls denied() when
// access begins to count as denied.
func (a *attempts) fail(err error) time.Duration {
	switch {
	case Denied(err) || apierrors.IsNotFound(err):
		a.denials++
		if a.denials == minDenials && a.denied != nil {
			a.denied()
		}
	case a.denials < minDenials:
		a.denials = 0 // an API server that does not answer has not denied anything
	}
	if a.denials > minDenials {
		a.pause = min(2*a.pause, longestPause)
	}
	return a.pause
}
