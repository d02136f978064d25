package transport

import (
	"cmp"
	"context"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/herald-lb/herald/internal/kube/access"
)

// scriptedServer answers with the body of the request. "script" gets the number of the request, and
// returns the delay and the status, or 0 for a lost connection.
type scriptedServer struct {
	script   func(number int32) (time.Duration, int)
	requests atomic.Int32
}

func (s *scriptedServer) RoundTrip(r *http.Request) (*http.Response, error) {
	delay, status := s.script(s.requests.Add(1))
	select {
	case <-r.Context().Done():
		return nil, r.Context().Err()
	case <-time.After(delay):
	}
	if status == 0 {
		return nil, errRefused
	}
	return &http.Response{StatusCode: status, Body: r.Body}, nil
}

// write returns the status of the answer, or 0.
func write(ctx context.Context, t *testing.T, transport http.RoundTripper, method string) int {
	r, _ := http.NewRequestWithContext(ctx, method, "http://api.invalid", strings.NewReader("content"))
	response, err := transport.RoundTrip(r)
	if err != nil {
		return 0
	}
	defer response.Body.Close()
	if body, _ := io.ReadAll(response.Body); string(body) != "content" {
		t.Errorf("the server got %q", body)
	}
	return response.StatusCode
}

func always(delay time.Duration, status int) func(int32) (time.Duration, int) {
	return func(int32) (time.Duration, int) { return delay, status }
}

// atFirst treats some requests in this way, and answers the others at once.
func atFirst(count int32, delay time.Duration, status int) func(int32) (time.Duration, int) {
	return func(number int32) (time.Duration, int) {
		if number <= count {
			return delay, status
		}
		return 0, 200
	}
}

func TestUrgentRequests(t *testing.T) {
	const etcdTimeout = 7 * time.Second
	for name, tc := range map[string]struct {
		script   func(int32) (time.Duration, int)
		method   string
		unmarked bool
		status   int
		requests int32
		took     time.Duration
	}{
		"an answer":            {script: always(0, 200), status: 200, requests: 1},
		"a conflict":           {script: always(0, 409), status: 409, requests: 1},
		"too many requests":    {script: always(0, 429), status: 429, requests: 1},
		"a dead etcd leader":   {script: atFirst(5, etcdTimeout, 500), status: 200, requests: 6, took: 5 * copyPause},
		"a new etcd leader":    {script: atFirst(1, 0, 500), status: 200, requests: 2},
		"a lost connection":    {script: atFirst(1, 0, 0), status: 200, requests: 2},
		"no API server":        {script: always(0, 0), requests: maxFailures},
		"a broken webhook":     {script: always(0, 500), status: 500, requests: maxFailures},
		"a slow API server":    {script: always(600*time.Millisecond, 200), status: 200, requests: 3, took: 600 * time.Millisecond},
		"a hanging API server": {script: always(time.Hour, 200), requests: maxCopies, took: time.Minute},
		"a creation":           {script: atFirst(1, etcdTimeout, 500), method: http.MethodPost, status: 500, requests: 1, took: etcdTimeout},
		"not urgent":           {script: atFirst(1, etcdTimeout, 500), unmarked: true, status: 500, requests: 1, took: etcdTimeout},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				if !tc.unmarked {
					ctx = access.Urgently(ctx)
				}
				server := &scriptedServer{script: tc.script}
				began := time.Now()
				status := write(ctx, t, urgentTransport{server, new(urgency)}, cmp.Or(tc.method, http.MethodPatch))
				if status != tc.status || server.requests.Load() != tc.requests || time.Since(began) != tc.took {
					t.Errorf("status %d after %s and %d requests, want %+v", status, time.Since(began), server.requests.Load(), tc)
				}
			})
		})
	}
}

func TestManyUrgentRequests(t *testing.T) {
	const count = 64
	for name, tc := range map[string]struct {
		script       func(int32) (time.Duration, int)
		mostRequests int32
		longest      time.Duration
	}{
		"a busy API server gets few copies": {
			func(n int32) (time.Duration, int) { return time.Second + time.Duration(n)*20*time.Millisecond, 200 }, count + 4, 3 * time.Second,
		},
		"lost requests are all repeated": {atFirst(count, 7*time.Second, 500), 2 * count, 2 * copyPause},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				server := &scriptedServer{script: tc.script}
				transport := urgentTransport{server, new(urgency)}
				began := time.Now()
				var writes sync.WaitGroup
				for range count {
					writes.Go(func() {
						if status := write(access.Urgently(t.Context()), t, transport, http.MethodPatch); status != 200 {
							t.Errorf("status %d", status)
						}
					})
				}
				writes.Wait()
				if server.requests.Load() > tc.mostRequests || time.Since(began) > tc.longest {
					t.Errorf("%d requests in %s, want at most %d in %s", server.requests.Load(), time.Since(began), tc.mostRequests, tc.longest)
				}
			})
		})
	}
}

func TestAnAPIServerThatHasJustAnsweredIsNotDoubted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		u := new(urgency)
		var doubted []bool
		transport := urgentTransport{&scriptedServer{script: func(int32) (time.Duration, int) {
			doubted = append(doubted, u.doubtsServer())
			return 0, 200
		}}, u}
		urgent := access.Urgently(t.Context())
		write(t.Context(), t, transport, http.MethodGet)
		write(urgent, t, transport, http.MethodGet)
		write(urgent, t, transport, http.MethodPatch)
		time.Sleep(time.Minute)
		write(urgent, t, transport, http.MethodGet)
		if want := []bool{false, true, false, true}; !slices.Equal(doubted, want) {
			t.Errorf("doubted: %v, want %v", doubted, want)
		}
	})
}
