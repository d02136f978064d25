package access_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/herald-lb/herald/internal/kube/access"
)

var (
	resource       = schema.GroupResource{Group: "metallb.io", Resource: "bgpsessionstates"}
	forbidden      = apierrors.NewForbidden(resource, "", nil)
	noSuchKind     = &meta.NoResourceMatchError{PartialResource: resource.WithVersion("v1beta1")}
	notFound       = apierrors.NewNotFound(resource, "")
	errUnreachable = errors.New("connection refused")
)

func TestAwait(t *testing.T) {
	for name, tc := range map[string]struct {
		answers []error // the last answer is repeated
		within  time.Duration
		granted bool
		denials int // how often the callback is called
	}{
		"granted":                            {[]error{nil}, 0, true, 0},
		"the role is applied after the pod":  {[]error{forbidden, forbidden, nil}, 2 * time.Second, true, 0},
		"granted soon after the denial":      {[]error{forbidden, forbidden, forbidden, forbidden, nil}, 5 * time.Second, true, 1},
		"granted after minutes":              {append(slices.Repeat([]error{forbidden}, 12), nil), 5*time.Minute + 5*time.Second, true, 1},
		"never granted":                      {[]error{forbidden}, time.Hour, false, 1},
		"the cluster does not know the kind": {[]error{noSuchKind}, time.Hour, false, 1},
		"the kind was removed":               {[]error{notFound}, time.Hour, false, 1},
		"the API server does not answer":     {[]error{errUnreachable}, time.Hour, false, 0},
		"denied while the API server starts": {[]error{errUnreachable, forbidden, forbidden, errUnreachable, forbidden, nil}, 5 * time.Second, true, 0},
		"no answer after access was denied":  {[]error{forbidden, forbidden, forbidden, errUnreachable, forbidden, nil}, 4 * time.Minute, true, 1},
		"no answer at first, then granted":   {[]error{errUnreachable, errUnreachable, nil}, 2 * time.Second, true, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), tc.within+time.Millisecond)
				defer cancel()
				denials := 0
				granted := access.Await(ctx, func(context.Context) error {
					answer := tc.answers[0]
					tc.answers = tc.answers[min(1, len(tc.answers)-1):]
					return answer
				}, func() { denials++ })
				if granted != tc.granted || denials != tc.denials {
					t.Errorf("granted: %t, reported as denied %d times, want %t and %d", granted, denials, tc.granted, tc.denials)
				}
			})
		})
	}
}

func TestAwaitSendsOneRequestPerMinuteDuringALongDenial(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		requests := 0
		access.Await(ctx, func(context.Context) error { requests++; return forbidden }, func() {})
		if requests < 60 || requests > 70 {
			t.Errorf("%d requests in an hour, want 60 to 70", requests)
		}
	})
}
