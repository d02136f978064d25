package leader

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

// counter counts the requests that pass the fence.
type counter int

func (n *counter) RoundTrip(*http.Request) (*http.Response, error) {
	*n++
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
}

func TestFence(t *testing.T) {
	openFor := func(d time.Duration) func(*fence) {
		return func(f *fence) { f.openUntil(time.Now().Add(d)) }
	}
	for name, tc := range map[string]struct {
		method string
		set    func(*fence)
		later  time.Duration
		passes bool
	}{
		"a write before the lease was taken":              {http.MethodPatch, func(*fence) {}, 0, false},
		"a read before the lease was taken":               {http.MethodGet, func(*fence) {}, 0, true},
		"a write just before the end of the lease":        {http.MethodPatch, openFor(time.Second), time.Second - 1, true},
		"a patch at the end of the lease":                 {http.MethodPatch, openFor(time.Second), time.Second, false},
		"an update long after the lease ended":            {http.MethodPut, openFor(time.Second), time.Hour, false},
		"a creation long after the lease ended":           {http.MethodPost, openFor(time.Second), time.Hour, false},
		"a deletion long after the lease ended":           {http.MethodDelete, openFor(time.Second), time.Hour, false},
		"a read long after the lease ended":               {http.MethodGet, openFor(time.Second), time.Hour, true},
		"a write when a renewal took longer than a lease": {http.MethodPatch, openFor(-time.Second), 0, false},
		"a write after the lease was released":            {http.MethodPatch, func(f *fence) { openFor(time.Hour)(f); f.close() }, 0, false},
		"a write when the lease was taken again":          {http.MethodPatch, func(f *fence) { f.close(); openFor(1)(f) }, 0, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var f fence
				var passed counter
				tc.set(&f)
				time.Sleep(tc.later)
				response, err := fencedTransport{&f, &passed}.RoundTrip(httptest.NewRequestWithContext(t.Context(), tc.method, "http://api.invalid/", nil))
				if err == nil {
					response.Body.Close()
				}
				if (passed == 1) != tc.passes || errors.Is(err, ErrNotLeading) == tc.passes {
					t.Errorf("%d requests passed, with error %v; want the request to pass: %t", passed, err, tc.passes)
				}
			})
		})
	}
}
