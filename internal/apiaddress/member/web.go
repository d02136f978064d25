package member

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/herald-lb/herald/internal/apiaddress"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/metrics"
)

// The limits of the HTTP server. It needs no credentials, because nobody could check them while the
// API server is down.
const (
	maxFromOne, maxConnections = 8, 256
	requestTimeout             = 5 * time.Second
	maxHeader                  = 8 << 10
)

// stuckTime is how long a member may go without an update before /healthz fails.
const stuckTime = 20 * time.Second

// web serves the last status of the member.
type web struct {
	options
	server *http.Server

	mu     sync.Mutex
	status apiaddress.Status
	// updated is zero before the first status.
	updated   time.Time
	takeovers uint64
	// open holds the open connections, each with its client.
	open map[net.Conn]string
}

func serve(o options) (*web, error) {
	listener, err := net.Listen("tcp", fmt.Sprint(":", o.metricsPort))
	if err != nil {
		return nil, fmt.Errorf("--port: %w", err)
	}
	w := newWeb(o)
	go func() { _ = w.server.Serve(listener) }() // it ends with close
	return w, nil
}

func newWeb(o options) *web {
	w := &web{options: o, status: apiaddress.Status{APIServer: "unknown"}, open: map[net.Conn]string{}}
	registry := prometheus.NewRegistry()
	mux := http.NewServeMux()
	metrics.RegisterAPIAddress(registry, w.metrics)
	mux.Handle("GET /metrics", promhttp.HandlerFor(registry, promhttp.HandlerOpts{DisableCompression: true}))
	mux.HandleFunc("GET "+apiaddress.StatusPath, w.serveStatus)
	mux.HandleFunc("GET /healthz", w.serveHealth)
	w.server = &http.Server{Handler: mux, ReadTimeout: requestTimeout, WriteTimeout: requestTimeout, MaxHeaderBytes: maxHeader, ConnState: w.limit}
	w.server.SetKeepAlivesEnabled(false)
	return w
}

func (w *web) close() { _ = w.server.Close() }

// limit closes new connections beyond the limits. It spares the loopback address, so that a flood
// cannot fail the probe of the kubelet.
func (w *web) limit(conn net.Conn, state http.ConnState) {
	w.mu.Lock()
	defer w.mu.Unlock()
	client := conn.RemoteAddr().(*net.TCPAddr).IP
	if state == http.StateClosed {
		delete(w.open, conn)
	}
	if state != http.StateNew || client.IsLoopback() {
		return
	}
	name := client.String()
	same := 0
	for _, other := range w.open {
		if other == name {
			same++
		}
	}
	if same >= maxFromOne || len(w.open) >= maxConnections {
		_ = conn.Close()
		return
	}
	w.open[conn] = name
}

func (w *web) set(s apiaddress.Status) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if string(s.Owner) == w.node && s.Owner != w.status.Owner {
		w.takeovers++
	}
	w.status = s
	w.updated = time.Now()
}

func (w *web) serveStatus(out http.ResponseWriter, _ *http.Request) {
	w.mu.Lock()
	status := w.status
	w.mu.Unlock()
	out.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(out).Encode(status)
}

// serveHealth succeeds while the member waits for its network: a restart would not help.
func (w *web) serveHealth(out http.ResponseWriter, _ *http.Request) {
	w.mu.Lock()
	updated := w.updated
	w.mu.Unlock()
	if !updated.IsZero() && time.Since(updated) > stuckTime {
		http.Error(out, "the member is stuck", http.StatusInternalServerError)
	}
}

func (w *web) metrics() metrics.APIAddress {
	w.mu.Lock()
	defer w.mu.Unlock()
	others := lb.SortedSet(slices.Concat(w.status.Conflicts, w.status.Outsiders))
	return metrics.APIAddress{
		IP: w.address.String(), Owner: string(w.status.Owner) == w.node, Ready: w.status.APIServer == apiaddress.Ready.String(),
		Members: len(w.status.Members), Conflicts: len(others), Takeovers: w.takeovers,
	}
}
