//go:build e2e

package allocation

import (
	"context"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"k8s.io/client-go/rest"

	"github.com/herald-lb/herald/e2e/lab"
)

// proxy forwards requests of the controller to the API server, and injects faults. It adds the
// controller's token itself, because the proxy serves plain HTTP, and client-go sends tokens only
// over TLS.
type proxy struct {
	server *http.Server
	url    string

	// watchDelay delays the watch of Services. failurePercent is the percentage of Service status
	// writes that fail.
	watchDelay     atomic.Int64
	failurePercent atomic.Int64
	failedWrites   atomic.Int64 // number of failed writes
}

// startProxy starts a proxy on the control host.
func startProxy(ctx context.Context, e *Environment) (*proxy, error) {
	config := rest.AnonymousClientConfig(e.Lab.RESTConfig())
	var err error
	if config.BearerToken, err = e.Token(ctx); err != nil {
		return nil, err
	}
	transport, err := rest.TransportFor(config)
	if err != nil {
		return nil, err
	}
	target, err := url.Parse(e.Lab.RESTConfig().Host)
	if err != nil {
		return nil, err
	}
	listener, err := e.Lab.Listen(ctx, lab.Control, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	p := &proxy{url: "http://" + listener.Addr().String()}
	forward := &httputil.ReverseProxy{
		Rewrite:        func(r *httputil.ProxyRequest) { r.SetURL(target) },
		Transport:      transport,
		FlushInterval:  -1, // forward watch events immediately
		ModifyResponse: p.delayWatch,
		ErrorHandler:   func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) },
	}
	p.server = &http.Server{
		Handler:     http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { p.serve(forward, w, r) }),
		BaseContext: func(net.Listener) context.Context { return ctx },
	}
	go p.server.Serve(listener) //nolint:errcheck // always returns http.ErrServerClosed
	return p, nil
}

func (p *proxy) serve(forward http.Handler, w http.ResponseWriter, r *http.Request) {
	if !isStatusWrite(r) {
		forward.ServeHTTP(w, r)
		return
	}
	time.Sleep(rand.N(20 * time.Millisecond))
	if rand.Int64N(100) >= p.failurePercent.Load() {
		forward.ServeHTTP(w, r)
		return
	}
	p.failedWrites.Add(1)
	p.fail(forward, w, r)
}

// fail answers a write with one of three errors, or forwards the write and closes the connection
// without an answer.
func (p *proxy) fail(forward http.Handler, w http.ResponseWriter, r *http.Request) {
	switch rand.IntN(4) {
	case 0:
		writeError(w, http.StatusConflict, "Conflict")
	case 1:
		writeError(w, http.StatusInternalServerError, "InternalError")
	case 2:
		writeError(w, http.StatusGatewayTimeout, "Timeout")
	case 3:
		forward.ServeHTTP(discardResponse{}, r)
		panic(http.ErrAbortHandler)
	}
}

func isStatusWrite(r *http.Request) bool {
	return r.Method != http.MethodGet && strings.Contains(r.URL.Path, "/services/") && strings.HasSuffix(r.URL.Path, "/status")
}

// writeError answers with an error in the format of the API server.
func writeError(w http.ResponseWriter, code int, reason string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(code)
	_, _ = io.WriteString(w, `{"kind":"Status","apiVersion":"v1","status":"Failure","message":"injected by a test","reason":"`+reason+`"}`)
}

// discardResponse is an http.ResponseWriter that ignores the response.
type discardResponse struct{}

func (discardResponse) Header() http.Header              { return http.Header{} }
func (discardResponse) WriteHeader(int)                  {}
func (discardResponse) Write(answer []byte) (int, error) { return len(answer), nil }

// delayWatch delays the events of a watch of Services. The delay is fixed at the start of the watch.
func (p *proxy) delayWatch(r *http.Response) error {
	q := r.Request.URL.Query()
	if lag := time.Duration(p.watchDelay.Load()); lag > 0 && r.Request.URL.Path == "/api/v1/services" && q.Get("watch") != "" {
		r.Body = newDelayedStream(r.Body, lag)
	}
	return nil
}

// delayedStream delays each chunk of a stream.
type delayedStream struct {
	source io.ReadCloser
	chunks chan chunk
	rest   []byte
}

type chunk struct {
	due  time.Time
	data []byte
}

func newDelayedStream(source io.ReadCloser, lag time.Duration) *delayedStream {
	l := &delayedStream{source: source, chunks: make(chan chunk, 10000)}
	go func() {
		defer close(l.chunks)
		for {
			data := make([]byte, 64<<10)
			n, err := source.Read(data)
			l.chunks <- chunk{time.Now().Add(lag), data[:n]}
			if err != nil {
				return
			}
		}
	}()
	return l
}

func (l *delayedStream) Read(into []byte) (int, error) {
	for len(l.rest) == 0 {
		next, ok := <-l.chunks
		if !ok {
			return 0, io.EOF
		}
		time.Sleep(time.Until(next.due))
		l.rest = next.data
	}
	n := copy(into, l.rest)
	l.rest = l.rest[n:]
	return n, nil
}

func (l *delayedStream) Close() error { return l.source.Close() }

func (p *proxy) stop() error {
	err := p.server.Close()
	if errors.Is(err, http.ErrServerClosed) {
		return nil
	}
	return err
}
