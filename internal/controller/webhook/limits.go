package webhook

import (
	"bytes"
	"context"
	"hash/maphash"
	"io"
	"net"
	"net/http"
	"runtime"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"
)

const (
	// maxRequests is how many requests are reviewed at the same time.
	maxRequests = 4
	// clientRequests is how many requests from one client are read or reviewed at the same time.
	// All clients share the CPU limit, so a higher value would let one client delay the others.
	clientRequests = 2
	// maxSize is the largest request in bytes, as in controller-runtime.
	maxSize = 7 << 20
	// readTime is the timeout for reading the body of a request.
	readTime = 2 * time.Second
	// maxTime is the timeout for a request, including the time that it waits for other requests.
	// The API server waits for 5 s (timeoutSeconds in config/webhook/webhook.yaml), or for 10 s if
	// that field is not set.
	maxTime = 10 * time.Second
	// These shares are the milliseconds of CPU time per second that TLS handshakes, reviews and
	// conversions may use on average. Together, and including the HTTP overhead, they use less than
	// a tenth of a core.
	handshakeShare  = 30
	reviewShare     = 12
	conversionShare = 20
	// cpuBurst is the CPU time in milliseconds that handshakes, reviews and conversions may each
	// use in a burst.
	cpuBurst = 1500
	// editShare is the CPU time in milliseconds that reviews earn with each stored change of the
	// configuration. So a long "kubectl apply" pays for itself, but a flood stores nothing.
	editShare = 100
	// clientSlots is the number of groups into which clients are hashed. Each group has its own limits.
	clientSlots = 256
)

// limits holds the limits that protect the controller from clients other than the API server. Every
// pod can reach the webhook.
type limits struct {
	requests slots
	// The field "clients" limits the requests of each client, so that no client can delay the API
	// server. The index is a hash of the client's address.
	clients [clientSlots]slots
	seed    maphash.Seed
	cpu     *rate.Limiter // its tokens are milliseconds
	// The function "used" returns the CPU time that the calling thread has used.
	used func() time.Duration
	// The function "edits", if set, counts the stored changes. "earned" of them have added their share.
	edits  func() int64
	earned atomic.Int64
}

func newLimits(cpuShare int) *limits {
	l := &limits{requests: make(slots, maxRequests), seed: maphash.MakeSeed(), cpu: rate.NewLimiter(rate.Limit(cpuShare), cpuBurst), used: threadTime}
	for i := range l.clients {
		l.clients[i] = make(slots, clientRequests)
	}
	return l
}

// slots is a semaphore. It limits the number of concurrent requests or connections.
type slots chan struct{}

// take waits for a slot. It returns false if ctx ends first.
func (s slots) take(ctx context.Context) bool {
	select {
	case s <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

func (s slots) release() { <-s }

// handler makes each request wait for a free slot and for CPU time, and cancels the request's
// context after maxTime. A request that arrives slowly delays only other requests from the same
// client.
func (l *limits) handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), maxTime)
		defer cancel()
		client := l.clients[l.slotOf(r.RemoteAddr)]
		if !client.take(ctx) {
			refuse(w)
			return
		}
		defer client.release()
		var (
			body []byte
			err  error
		)
		if !l.compute(ctx, func() { body, err = read(w, r) }) {
			refuse(w)
			return
		}
		if err != nil {
			http.Error(w, "cannot read the request body", http.StatusBadRequest)
			return
		}
		r = r.WithContext(ctx)
		r.Body = io.NopCloser(bytes.NewReader(body))
		answer := &answer{ResponseWriter: w}
		if !l.serve(ctx, func() { next.ServeHTTP(answer, r) }) {
			refuse(w)
			return
		}
		_, _ = w.Write(answer.body.Bytes()) // outside of l.serve, so that a client that never reads the response does not delay other clients
	})
}

// serve waits for one of the maxRequests slots, and calls f. It returns false if ctx ends first.
func (l *limits) serve(ctx context.Context, f func()) bool {
	if !l.requests.take(ctx) {
		return false
	}
	defer l.requests.release()
	return l.compute(ctx, f)
}

// answer buffers the body of a response.
type answer struct {
	http.ResponseWriter
	body bytes.Buffer
}

func (a *answer) Write(b []byte) (int, error) { return a.body.Write(b) }

func refuse(w http.ResponseWriter) {
	http.Error(w, "too many requests", http.StatusServiceUnavailable)
}

func (l *limits) slotOf(client string) int {
	host, _, _ := net.SplitHostPort(client)
	return int(maphash.String(l.seed, host) % clientSlots)
}

// awaitHandshake waits until the CPU limit allows a TLS handshake. It returns an error if that
// would take too long.
func (l *limits) awaitHandshake(client int) error {
	ctx, cancel := context.WithTimeout(context.Background(), maxTime)
	defer cancel()
	if !l.clients[client].take(ctx) {
		return ctx.Err()
	}
	defer l.clients[client].release()
	l.earn(handshakeCost) // each review comes on a new connection
	return l.cpu.WaitN(ctx, handshakeCost)
}

// earn adds milliseconds of CPU time for each newly stored change, up to the burst.
func (l *limits) earn(share int) {
	if l.edits != nil {
		edits := l.edits()
		l.cpu.ReserveN(time.Now(), -share*int(edits-l.earned.Swap(edits)))
	}
}

// read returns the body of a request. If the connection does not support deadlines, as in tests,
// there is no timeout.
func read(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	connection := http.NewResponseController(w)
	_ = connection.SetReadDeadline(time.Now().Add(readTime))
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxSize))
	if err == nil {
		_ = connection.SetReadDeadline(time.Time{}) // a deadline that passes later would cancel the review
	}
	return body, err
}

// compute calls f, and counts the CPU time that f uses, plus a millisecond for the cost of the
// connection. If earlier calls have used too much CPU time, compute waits first. It returns false
// if ctx would end during that wait. It does not count wall-clock time: on a busy node, f takes
// longer, so the API server's reviews would reach the limit too early.
func (l *limits) compute(ctx context.Context, f func()) bool {
	l.earn(editShare)
	if l.cpu.Wait(ctx) != nil {
		return false
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	start := l.used()
	f()
	l.cpu.ReserveN(time.Now(), min(int((l.used()-start).Milliseconds()), l.cpu.Burst()))
	return true
}
