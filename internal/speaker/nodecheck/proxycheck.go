package nodecheck

import (
	"context"
	"errors"
	"net/http"
	"syscall"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"

	"github.com/herald-lb/herald/internal/process/wake"
)

// proxyHealth lists where the health server of kube-proxy (its flag --healthz-bind-address) or of a replacement listens. On a node with an IPv6
// address, k3s binds it to ::1.
var proxyHealth = []string{"http://127.0.0.1:10256", "http://[::1]:10256"}

const (
	// proxyCheckInterval is the pause between checks. It can be long, because the rules stay in the kernel while kube-proxy restarts.
	proxyCheckInterval = 10 * time.Second
	// proxyFailures is the number of failed checks in a row after which other nodes take over.
	proxyFailures = 3
	// proxyRefusals is the number of refused connections in a row (10 minutes) after which kube-proxy counts as removed.
	proxyRefusals = 60
	// refused is the result of a check when no process listens on the port.
	refused = -1
)

// ProxyCheck notices that kube-proxy has failed on this node. The node then leaves its addresses to other candidates, if there are any.
type ProxyCheck struct {
	logger log.Logger
	// changed is called when kube-proxy has failed or works again.
	changed func(down bool)

	// answered is true if kube-proxy has answered at least once, with any status. It is reset when kube-proxy counts as removed.
	answered           bool
	failures, refusals int
}

// NewProxyCheck returns a ProxyCheck that calls "changed" when kube-proxy has failed or works again.
func NewProxyCheck(l log.Logger, changed func(down bool)) *ProxyCheck {
	return &ProxyCheck{logger: l, changed: changed}
}

// Start checks until ctx ends.
func (p *ProxyCheck) Start(ctx context.Context) error {
	for wake.Pause(ctx, proxyCheckInterval) {
		before := p.down()
		p.record(askFirstListener(ctx, proxyHealth))
		if down := p.down(); down != before && ctx.Err() == nil {
			level.Info(p.logger).Log("msg", "kube-proxy health changed", "healthy", !down)
			p.changed(down)
		}
	}
	return nil
}

// record records the result of a check: an HTTP status, [refused], or 0 for no answer.
func (p *ProxyCheck) record(status int) {
	if status == refused {
		p.refusals++
	} else {
		p.refusals = 0
	}
	switch {
	case status > 0:
		p.answered = true
	case p.refusals >= proxyRefusals:
		p.answered = false
	}
	if status == http.StatusOK {
		p.failures = 0
	} else {
		p.failures++
	}
}

// down reports whether kube-proxy has failed. A kube-proxy that never answered does not count as failed, because it may use another port. A removed
// kube-proxy does not count as failed either, because its replacement may use another port. If removal counted as a failure, every speaker that had
// seen kube-proxy would report one. Speakers that started after the removal would then get all addresses.
func (p *ProxyCheck) down() bool { return p.answered && p.failures >= proxyFailures }

// askFirstListener returns the status of the first server that accepts the connection, or [refused].
func askFirstListener(ctx context.Context, servers []string) (status int) {
	for _, server := range servers {
		status = askProxy(ctx, server)
		if status != refused {
			return status
		}
	}
	return refused
}

// askProxy asks /livez, because /healthz also fails while the Node is being deleted. Some replacements of kube-proxy have only /healthz.
func askProxy(ctx context.Context, server string) (status int) {
	status = askHealth(ctx, server+"/livez")
	if status == http.StatusNotFound {
		return askHealth(ctx, server+"/healthz")
	}
	return status
}

// askHealth returns the HTTP status of a health endpoint, [refused], or 0 for no answer.
func askHealth(ctx context.Context, url string) (status int) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return 0
	}
	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if nobodyListens(err) {
		return refused
	}
	if err != nil {
		return 0
	}
	_ = response.Body.Close()
	return response.StatusCode
}

// nobodyListens reports whether a connection failed because the port is closed, or because the node lacks the IP family.
func nobodyListens(err error) bool {
	for _, cause := range []error{syscall.ECONNREFUSED, syscall.EADDRNOTAVAIL, syscall.EAFNOSUPPORT, syscall.ENETUNREACH} {
		if errors.Is(err, cause) {
			return true
		}
	}
	return false
}
