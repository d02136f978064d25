package process

import (
	"math/rand/v2"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"

	"github.com/herald-lb/herald/internal/process/wake"
)

// retryTransport repeats requests of informers while the API server does not answer. Without these retries, the informer would
// get the error, and wait up to a minute before it tries again. That backoff would delay a failover even after the
// API server is back. client-go has no option to change the backoff of informers.
type retryTransport struct {
	next        http.RoundTripper
	logger      log.Logger
	unreachable *atomic.Bool
}

// The pause between two requests is random, so that the speakers of a large cluster do not all reconnect at the same time.
const (
	minRetryPause = 500 * time.Millisecond
	maxRetryPause = 1500 * time.Millisecond
)

// RoundTrip returns an error to an informer only when the context of the request ends.
func (t retryTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	for {
		response, err := t.next.RoundTrip(r)
		if !isFromInformer(r) {
			return response, err
		}
		if r.Context().Err() == nil {
			t.logChange(err)
		}
		if err == nil {
			return response, nil
		}
		if !wake.Pause(r.Context(), minRetryPause+rand.N(maxRetryPause-minRetryPause)) {
			return nil, err
		}
	}
}

func (t retryTransport) logChange(err error) {
	switch unreachable := err != nil; {
	case t.unreachable.Swap(unreachable) == unreachable:
	case unreachable:
		level.Info(t.logger).Log("msg", "API server unreachable, retrying", "error", err)
	default:
		level.Info(t.logger).Log("msg", "API server reachable again")
	}
}

// WrappedRoundTripper lets client-go find the wrapped transport (k8s.io/apimachinery/pkg/util/net).
func (t retryTransport) WrappedRoundTripper() http.RoundTripper { return t.next }

// isFromInformer recognizes the requests that informers send: watches, and lists with a resourceVersion. It cannot tell them from
// the same requests of other callers.
func isFromInformer(r *http.Request) bool {
	q := r.URL.Query()
	return r.Method == http.MethodGet && (q.Has("watch") || q.Has("resourceVersion"))
}
