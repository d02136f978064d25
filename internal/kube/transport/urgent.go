package transport

import (
	"context"
	"io"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/herald-lb/herald/internal/kube/access"
)

// A member of etcd passes each write to its leader. If that is dead, the write fails only after 7
// s, although another member leads after a second or two.
const (
	// copyPause is the time after which an urgent request without an answer is sent again. The
	// earlier ones go on.
	copyPause = 250 * time.Millisecond
	// maxCopies limits how often one request is sent, and maxFailures how often it may fail while
	// no copy is left.
	maxCopies   = 10
	maxFailures = 3
)

// urgency is what the urgent requests of a process share.
type urgency struct {
	// waiting counts the requests that have no answer yet.
	waiting atomic.Int32

	mu sync.Mutex
	// The times of the last answer, of the last copy, and of the last answer that came before that
	// of its original.
	lastAnswer, lastCopy, overtaken time.Time
}

// doubtsServer reports whether a request waits for an API server that may have died with the node.
// One that has just answered has not, and may be so busy with further requests that it acknowledges
// late.
func (u *urgency) doubtsServer() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.waiting.Load() > 0 && time.Since(u.lastAnswer) > silenceLimit
}

// admitCopy spares an API server that is only busy: there are no copies while answers arrive, and
// otherwise one in each pause. If that one is answered first, the originals are probably lost, and
// all get a copy.
func (u *urgency) admitCopy() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	stalled := time.Since(u.lastAnswer) >= copyPause && time.Since(u.lastCopy) >= copyPause
	if stalled {
		u.lastCopy = time.Now()
	}
	return stalled || time.Since(u.overtaken) <= copyPause
}

func (u *urgency) answered(overtook bool) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.lastAnswer = time.Now()
	if overtook {
		u.overtaken = u.lastAnswer
	}
}

// urgentTransport repeats the requests that [access.Urgently] marks.
type urgentTransport struct {
	next    http.RoundTripper
	urgency *urgency
}

// RoundTrip returns the first answer to any copy of the request.
func (t urgentTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	if !access.IsUrgent(r.Context()) {
		return t.next.RoundTrip(r)
	}
	t.urgency.waiting.Add(1)
	defer t.urgency.waiting.Add(-1)
	hasBodyOnce := r.Body != nil && r.GetBody == nil
	if r.Method == http.MethodPost || hasBodyOnce {
		return t.next.RoundTrip(r)
	}
	if r.Body != nil {
		defer r.Body.Close()
	}
	c := &copies{next: t.next, request: r, results: make(chan copyResult), running: map[int]context.CancelFunc{}, over: make(chan struct{})}
	defer c.end()
	c.send()
	for failures := 0; ; {
		select {
		case <-time.After(copyPause):
			if c.sent >= maxCopies {
				continue
			}
			admitted := t.urgency.admitCopy()
			if admitted {
				c.send()
			}
		case result := <-c.results:
			delete(c.running, result.number)
			if !result.failed() {
				_, originalRuns := c.running[0]
				t.urgency.answered(originalRuns)
				return result.response, result.err
			}
			if len(c.running) == 0 {
				failures++
				if failures == maxFailures || r.Context().Err() != nil {
					return result.response, result.err
				}
				c.send()
			}
			result.discard()
		}
	}
}

// WrappedRoundTripper lets client-go find the wrapped transport.
func (t urgentTransport) WrappedRoundTripper() http.RoundTripper { return t.next }

// copies are the attempts of one request. Their numbers begin with 0.
type copies struct {
	next    http.RoundTripper
	request *http.Request
	results chan copyResult
	running map[int]context.CancelFunc
	sent    int
	// over is closed when nobody takes further results.
	over chan struct{}
}

type copyResult struct {
	number   int
	response *http.Response
	err      error
}

// failed includes the answers of an API server that has a problem with etcd.
func (r copyResult) failed() bool {
	return r.err != nil || r.response.StatusCode >= http.StatusInternalServerError
}

func (r copyResult) discard() {
	if r.err == nil {
		_ = r.response.Body.Close()
	}
}

func (c *copies) send() {
	ctx, cancel := context.WithCancel(c.request.Context())
	result := copyResult{number: c.sent}
	c.running[c.sent] = cancel
	c.sent++
	go func() {
		result.response, result.err = c.roundTrip(ctx, cancel) //nolint:bodyclose // the receiver closes it
		select {
		case c.results <- result:
		case <-c.over:
			result.discard()
		}
	}()
}

// roundTrip calls cancel when the copy has failed, or its response is closed.
func (c *copies) roundTrip(ctx context.Context, cancel context.CancelFunc) (response *http.Response, err error) {
	request := c.request.Clone(ctx)
	if request.GetBody != nil {
		request.Body, err = request.GetBody()
	}
	if err == nil {
		response, err = c.next.RoundTrip(request)
	}
	if err != nil {
		cancel()
		return nil, err
	}
	response.Body = cancellingBody{response.Body, cancel}
	return response, nil
}

// end cancels the copies that have no result yet.
func (c *copies) end() {
	close(c.over)
	for _, cancel := range c.running {
		cancel()
	}
}

type cancellingBody struct {
	io.ReadCloser
	cancel context.CancelFunc
}

func (b cancellingBody) Close() error {
	defer b.cancel()
	return b.ReadCloser.Close()
}
