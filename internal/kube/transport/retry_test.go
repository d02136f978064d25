package transport

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"

	"github.com/herald-lb/herald/internal/kube/access"
)

// outage is an API server that is unreachable until a given time.
type outage struct {
	until    time.Time
	requests int
}

var errRefused = errors.New("connection refused")

func (o *outage) RoundTrip(*http.Request) (*http.Response, error) {
	o.requests++
	if time.Now().Before(o.until) {
		return nil, errRefused
	}
	return &http.Response{StatusCode: http.StatusOK}, nil
}

func request(ctx context.Context, t *testing.T, server *outage, method, query string) error {
	t.Helper()
	r, err := http.NewRequestWithContext(ctx, method, "https://10.96.0.1/api/v1/services?"+query, nil)
	if err != nil {
		t.Fatal(err)
	}
	_, err = retryTransport{server, log.NewNopLogger(), new(atomic.Bool)}.RoundTrip(r) //nolint:bodyclose // the response has no body
	return err
}

func TestInformersReconnectSoonAfterAnOutage(t *testing.T) {
	for _, query := range []string{"watch=true&resourceVersion=7", "resourceVersion=0&limit=500", "watch=true&sendInitialEvents=true"} {
		synctest.Test(t, func(t *testing.T) {
			server := &outage{until: time.Now().Add(time.Minute)}
			if err := request(access.WithRetries(t.Context()), t, server, http.MethodGet, query); err != nil {
				t.Fatal(err)
			}
			if delay := time.Since(server.until); delay > maxRetryPause {
				t.Errorf("%s: reconnected after %s", query, delay)
			}
			if most := int(time.Minute/minRetryPause) + 1; server.requests > most {
				t.Errorf("%s: %d requests in a minute", query, server.requests)
			}
		})
	}
}

func TestOtherRequestsFailImmediately(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		marked := access.WithRetries(t.Context())
		for method, ctx := range map[string]context.Context{http.MethodGet: t.Context(), http.MethodPatch: marked, http.MethodPost: marked} {
			const query = "resourceVersion=7"
			err := request(ctx, t, &outage{until: start.Add(time.Minute)}, method, query)
			if !errors.Is(err, errRefused) || time.Since(start) > 0 {
				t.Errorf("%s %q: error %v after %s", method, query, err, time.Since(start))
			}
		}
	})
}

func TestARetryEndsWithTheContextOfTheRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(access.WithRetries(t.Context()), 5*time.Second)
		defer cancel()
		if err := request(ctx, t, &outage{until: time.Now().Add(time.Hour)}, http.MethodGet, "watch=true"); !errors.Is(err, errRefused) {
			t.Errorf("error %v", err)
		}
	})
}

func TestAnOutageIsLoggedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lines strings.Builder
		transport := retryTransport{&outage{until: time.Now().Add(time.Minute)}, log.NewLogfmtLogger(&lines), new(atomic.Bool)}
		r, err := http.NewRequestWithContext(access.WithRetries(t.Context()), http.MethodGet, "https://10.96.0.1/api/v1/services?watch=true", nil)
		if err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if _, err := transport.RoundTrip(r); err != nil { //nolint:bodyclose // the response has no body
				t.Fatal(err)
			}
		}
		want := "level=info msg=\"API server unreachable, retrying\" error=\"connection refused\"\nlevel=info msg=\"API server reachable again\"\n"
		if lines.String() != want {
			t.Errorf("log:\n%s\nwant:\n%s", lines.String(), want)
		}
	})
}

func TestACancelledRequestIsNotLoggedAsAnOutage(t *testing.T) {
	ctx, cancel := context.WithCancel(access.WithRetries(t.Context()))
	cancel()
	var lines strings.Builder
	transport := retryTransport{&outage{until: time.Now().Add(time.Hour)}, log.NewLogfmtLogger(&lines), new(atomic.Bool)}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://10.96.0.1/api/v1/services?watch=true", nil)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := transport.RoundTrip(r); err == nil || lines.Len() > 0 { //nolint:bodyclose // the response has no body
		t.Errorf("error %v, log %q", err, lines.String())
	}
}
