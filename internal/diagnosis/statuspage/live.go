package statuspage

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"github.com/herald-lb/herald/internal/process/wake"
)

// reconnectPause is how long a browser waits before it reconnects, if the cluster or this program
// does not answer.
const reconnectPause = 10 * time.Second

// changes sends the number of the newest state to an open page: immediately, and again after each
// change in the cluster. On a new number, static/live.js reloads the page.
// https://html.spec.whatwg.org/multipage/server-sent-events.html
func (s *Server) changes(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "text/event-stream")
	fmt.Fprintf(w, "retry: %d\n", reconnectPause.Milliseconds())
	newest, err := s.current(r.Context())
	s.listen(1)
	defer s.listen(-1)
	for err == nil {
		fmt.Fprintf(w, "data: %d\n\n", newest.number())
		if http.NewResponseController(w).Flush() != nil {
			return
		}
		newest, err = s.next(r.Context(), newest)
	}
}

// listen adds the given number, which may be negative, to the count of open pages.
func (s *Server) listen(pages int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.listeners += pages
	time.AfterFunc(maxAge, s.forget)
}

// next waits until the cluster has changed, and returns its new state.
func (s *Server) next(ctx context.Context, last *state) (*state, error) {
	select {
	case <-ctx.Done():
		return nil, ctx.Err()
	case s.following <- struct{}{}:
		defer func() { <-s.following }()
	}
	if newest, err := s.current(ctx); err != nil || newest != last { // another page has already read a newer state
		return newest, err
	}
	if !last.reader.AwaitChange(ctx) || !wake.Pause(ctx, last.pause()) {
		return nil, ctx.Err()
	}
	newest, err := s.read(ctx)
	if err == nil {
		s.mu.Lock()
		s.state = newest
		s.mu.Unlock()
	}
	return newest, err
}

// pause returns how long to wait before the next read of the cluster. The longer the last read
// took, the longer the pause. A large cluster changes all the time, and would otherwise be read
// without a break.
func (s *state) pause() time.Duration {
	return min(10*time.Second, max(200*time.Millisecond, 5*s.took))
}
