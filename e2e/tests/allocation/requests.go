package allocation

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"syscall"

	"github.com/herald-lb/herald/e2e/internal/herald"
)

// Requests contains the number of the controller's requests to the API server, by HTTP method.
type Requests map[string]int

// Writes returns the number of requests that change objects. It does not include POST: most POST
// requests create events, and the others authenticate the client that reads these metrics.
func (r Requests) Writes() int { return r["PUT"] + r["PATCH"] + r["DELETE"] }

// Since returns the requests that were sent since an earlier measurement.
func (r Requests) Since(earlier Requests) Requests {
	out := Requests{}
	for method, count := range r {
		if count != earlier[method] {
			out[method] = count - earlier[method]
		}
	}
	return out
}

// leaseWrites is the metric for the PUT requests that renew the Lease.
const leaseWrites = "metallb_controller_lease_writes_total "

// leaseRenewals is the key under which a Requests map stores the value of the metric leaseWrites.
const leaseRenewals = "renewals"

// The pattern excludes requests without an answer, which have the code <error>. Most of those
// requests were never sent.
var requestMetric = regexp.MustCompile(`^rest_client_requests_total\{code="\d+",.*method="([A-Z]+)".*\} (.+)$`)

// Requests reads client-go's counters from the controller's metrics, and subtracts the Lease
// renewals. The Lease may be renewed while the counters are read, so the method reads them again
// until two consecutive reads show the same PUT and renewal counts.
func (c *Controller) Requests(ctx context.Context) (Requests, error) {
	before, err := c.requests(ctx)
	for err == nil {
		var now Requests
		if now, err = c.requests(ctx); err == nil && now["PUT"] == before["PUT"] && now[leaseRenewals] == before[leaseRenewals] {
			now["PUT"] -= now[leaseRenewals]
			delete(now, leaseRenewals)
			return now, nil
		}
		before = now
	}
	return nil, err
}

func (c *Controller) requests(ctx context.Context) (Requests, error) {
	dial, token := c.env.Lab.DialFrom(c.host), c.env.Lab.RESTConfig().BearerToken
	status, text, err := herald.GetMetrics(ctx, dial, "127.0.0.1:9120", token)
	for errors.Is(err, syscall.ECONNREFUSED) && c.waitBeforeRetry(ctx) == nil { // a ready controller may not have its certificate yet
		status, text, err = herald.GetMetrics(ctx, dial, "127.0.0.1:9120", token)
	}
	if err == nil && status != http.StatusOK {
		err = fmt.Errorf("got status %d", status)
	}
	if err != nil {
		return nil, fmt.Errorf("read the metrics of the controller: %w", err)
	}
	all := Requests{}
	for line := range strings.Lines(text) {
		if err := all.addLine(strings.TrimSpace(line)); err != nil {
			return nil, err
		}
	}
	return all, nil
}

// addLine parses one line of the metrics. If the metric counts requests, addLine adds its value to r.
func (r Requests) addLine(line string) error {
	method, value := leaseRenewals, ""
	if m := requestMetric.FindStringSubmatch(line); m != nil {
		method, value = m[1], m[2]
	} else if v, ok := strings.CutPrefix(line, leaseWrites); ok {
		value = v
	} else {
		return nil
	}
	count, err := strconv.ParseFloat(value, 64)
	if err != nil {
		return fmt.Errorf("parse the metric %q: %w", line, err)
	}
	r[method] += int(count)
	return nil
}
