package signs

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/process/wake"
)

// history has the changes of the evidence.
type history struct {
	mu      sync.Mutex
	changes []fitness.Evidence
}

func (h *history) add(e fitness.Evidence) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.changes) == 0 || h.changes[len(h.changes)-1] != e {
		h.changes = append(h.changes, e)
	}
}

// after lets time pass, and compares all changes so far.
func (h *history) after(t *testing.T, d time.Duration, want ...fitness.Evidence) {
	t.Helper()
	time.Sleep(d)
	synctest.Wait()
	h.mu.Lock()
	defer h.mu.Unlock()
	if !slices.Equal(h.changes, want) {
		t.Fatalf("the evidence was %q, want %q", h.changes, want)
	}
}

const (
	works     = fitness.Works
	faltering = fitness.Faltering
	failed    = fitness.Failed
	recovered = fitness.Recovered
	silent    = fitness.Silent
)

type fakeProxy struct {
	stopped, noRules atomic.Bool
	delay, requests  atomic.Int64
}

func (f *fakeProxy) health(ctx context.Context) health {
	f.requests.Add(1)
	return health{works: wake.Pause(ctx, time.Duration(f.delay.Load())) && !f.stopped.Load()}
}
func (f *fakeProxy) lacksRules(context.Context) bool { return f.noRules.Load() }
func (f *fakeProxy) close()                          {}

func startProxy(t *testing.T, f *fakeProxy) (*Proxy, *history) {
	h := &history{}
	p := &Proxy{client: f, rules: noRules(), report: func(e fitness.Evidence, _ fitness.ByFamily[bool]) { h.add(e) }, doubt: wake.New()}
	go func() { _ = p.Start(t.Context()) }()
	return p, h
}

func TestAProxyThatStopsFailsAndComesBackWithItsRules(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakeProxy{}
		p, h := startProxy(t, f)
		h.after(t, 0, works)
		h.after(t, time.Minute+time.Second, works)
		if n := f.requests.Load(); n > 13 {
			t.Errorf("%d requests in a minute at rest", n)
		}
		f.stopped.Store(true)
		p.doubt.Notify()
		h.after(t, 0, works, faltering)
		h.after(t, 6*time.Second, works, faltering, failed)
		f.noRules.Store(true)
		f.stopped.Store(false)
		h.after(t, 10*time.Second, works, faltering, failed)
		f.noRules.Store(false)
		h.after(t, time.Second, works, faltering, failed, recovered)
		h.after(t, 11*time.Second, works, faltering, failed, recovered, works)
	})
}

func TestAProxyThatHangsFaltersWithinASecondOfAChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakeProxy{}
		p, h := startProxy(t, f)
		h.after(t, 0, works)
		f.delay.Store(int64(time.Hour))
		p.ServiceChanged()
		h.after(t, time.Second, works, faltering)
		h.after(t, 7*time.Second, works, faltering, failed)
	})
}

func TestASlowProxyNeverFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakeProxy{}
		f.delay.Store(int64(2 * time.Second))
		_, h := startProxy(t, f)
		time.Sleep(time.Hour)
		h.mu.Lock()
		defer h.mu.Unlock()
		if len(h.changes) == 0 || slices.ContainsFunc(h.changes, fitness.Evidence.IsBad) {
			t.Errorf("the evidence was %q", h.changes)
		}
	})
}

func TestAProxyWithoutAHealthPortIsSilentAndRarelyAsked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fakeProxy{}
		f.stopped.Store(true)
		_, h := startProxy(t, f)
		h.after(t, 0, silent)
		h.after(t, time.Hour, silent)
		f.requests.Store(0)
		h.after(t, time.Minute, silent)
		if n := f.requests.Load(); n > 12 {
			t.Errorf("%d requests in a minute", n)
		}
	})
}

func serve(t *testing.T, handler http.HandlerFunc) (*httptest.Server, *httpProxy, wake.Signal) {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	hungUp := wake.New()
	return server, newHTTPProxy([]string{server.Listener.Addr().String()}, server.URL, hungUp.Notify), hungUp
}

func TestTheEndOfTheProxyShowsWithoutARequest(t *testing.T) {
	server, p, hungUp := serve(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "{}") })
	if !p.health(t.Context()).works || len(hungUp) > 0 {
		t.Fatal("a proxy that works is in doubt")
	}
	server.Close()
	select {
	case <-hungUp:
	case <-time.After(time.Minute):
		t.Fatal("the end was not noticed")
	}
	if p.health(t.Context()).works {
		t.Error("healthy although nobody listens")
	}
}

func TestAServerWithoutKeepAliveCausesNoFurtherRequests(t *testing.T) {
	server, p, hungUp := serve(t, func(w http.ResponseWriter, _ *http.Request) { w.Header().Set("Connection", "close") })
	healthy := p.health(t.Context()).works
	server.Close()
	if !healthy || len(hungUp) > 0 {
		t.Error("a proxy that works is in doubt")
	}
}

// While a Node is being deleted, kube-proxy works, but fails /healthz.
func TestTheProxyIsAskedWhetherItIsAlive(t *testing.T) {
	for name, tc := range map[string]struct {
		livez, healthz int
		want           bool
	}{
		"the Node is being deleted": {http.StatusOK, http.StatusServiceUnavailable, true},
		"a replacement works":       {http.StatusNotFound, http.StatusOK, true},
		"a replacement has failed":  {http.StatusNotFound, http.StatusServiceUnavailable, false},
	} {
		_, p, _ := serve(t, func(w http.ResponseWriter, r *http.Request) {
			w.WriteHeader(map[string]int{"/livez": tc.livez, "/healthz": tc.healthz}[r.URL.Path])
		})
		if got := p.health(t.Context()).works; got != tc.want {
			t.Errorf("%s: healthy is %t", name, got)
		}
	}
}

func TestTheMetricsTellWhetherTheProxyHasWrittenRules(t *testing.T) {
	const queued = queuedMetric + "{ip_family=\"IPv4\"} 1.7e+09\n"
	for metrics, want := range map[string]bool{
		queued:                         true,
		queued + syncedMetric + " 0\n": true,
		queued + syncedMetric + "{ip_family=\"IPv4\"} 1.7e+09\n": false,
		"another_program 1\n": false,
	} {
		_, p, _ := serve(t, func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, metrics) })
		if got := p.lacksRules(t.Context()); got != want {
			t.Errorf("%q: lacksRules is %t", metrics, got)
		}
	}
}

func TestAStalledProxyNamesItsFamilies(t *testing.T) {
	for body, want := range map[string]fitness.ByFamily[bool]{
		`{"healthy": false, "status": {"IPv4": {"healthy": true}, "IPv6": {"healthy": false}}}`: {IPv6: true},
		`{"lastUpdated": "2026-01-01 00:00:00 +0000 UTC"}`:                                      fitness.Both(true),
		"no JSON": fitness.Both(true),
	} {
		_, p, _ := serve(t, func(w http.ResponseWriter, _ *http.Request) {
			w.WriteHeader(http.StatusServiceUnavailable)
			_, _ = io.WriteString(w, body)
		})
		if got := p.health(t.Context()); got != (health{stalled: want}) {
			t.Errorf("%s: got %+v", body, got)
		}
	}
}

func TestAProxyWhoseHealthPortHasMovedWorks(t *testing.T) {
	metrics, p, _ := serve(t, func(http.ResponseWriter, *http.Request) {})
	p.addresses = nil
	if !p.health(t.Context()).works {
		t.Error("the proxy has failed, although it serves metrics")
	}
	metrics.Close()
	if p.health(t.Context()).works {
		t.Error("the proxy works, although both ports are closed")
	}
}

// k3s binds the port to ::1 on a node with an IPv6 address.
func TestTheProxyIsFoundOnEitherLoopbackAddress(t *testing.T) {
	for _, loopback := range []string{"127.0.0.1", "::1"} {
		t.Run(loopback, func(t *testing.T) {
			listener, err := net.Listen("tcp", net.JoinHostPort(loopback, "0"))
			if err != nil {
				t.Skipf("this machine lacks the address: %v", err)
			}
			server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})}}
			server.Start()
			defer server.Close()
			var addresses []string
			for _, a := range healthAddresses {
				host, _, _ := net.SplitHostPort(a)
				addresses = append(addresses, net.JoinHostPort(host, strconv.Itoa(listener.Addr().(*net.TCPAddr).Port)))
			}
			if !newHTTPProxy(addresses, "", func() {}).health(t.Context()).works {
				t.Error("not found")
			}
		})
	}
}
