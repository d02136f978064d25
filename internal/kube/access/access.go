// Package access finds out whether this process or a user may use a resource of the cluster. Users can run Herald's images with the
// manifests of MetalLB, which lack some RBAC roles and CRDs.
package access

import (
	"context"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/herald-lb/herald/internal/process/wake"
)

const (
	// minDenials is the number of consecutive denials after which access counts as denied. One denial is not enough: the role may be applied just
	// after the pod, and an API server that has just started denies everything until it has read the roles.
	minDenials = 3
	// retry is the pause between two requests while access is neither granted nor denied yet.
	retry = time.Second
	// longestPause limits the pause between two requests after access was denied.
	longestPause = time.Minute
)

// Denied reports whether a request failed because RBAC forbids it or because the cluster does not serve the kind.
func Denied(err error) bool {
	return apierrors.IsForbidden(err) || meta.IsNoMatchError(err)
}

// Await repeats the request until it succeeds, and then returns true. Await returns false if ctx ends first. If access is denied, Await calls
// the callback "denied" once. Await then doubles the pause between requests, up to a minute. The first pauses are short, so Await soon
// notices the end of a short denial.
// NotFound also counts as a denial, because a list request returns NotFound if the cluster does not serve the kind.
func Await(ctx context.Context, request func(context.Context) error, denied func()) bool {
	for count, pause := 0, retry; ctx.Err() == nil; {
		err := request(ctx)
		switch {
		case err == nil:
			return true
		case Denied(err) || apierrors.IsNotFound(err):
			if count++; count == minDenials {
				denied()
			}
		case count < minDenials:
			count = 0 // an API server that does not answer has not denied anything
		}
		if count > minDenials {
			pause = min(2*pause, longestPause)
		}
		wake.Pause(ctx, pause)
	}
	return false
}
