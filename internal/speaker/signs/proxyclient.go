package signs

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
)

// healthAddresses lists where the health server of kube-proxy (its flag --healthz-bind-address) or
// of a replacement listens. On a node with an IPv6 address, k3s binds it to ::1.
var healthAddresses = []string{"127.0.0.1:10256", "[::1]:10256"}

const (
	// metricsServer has the default of kube-proxy's flag --metrics-bind-address.
	metricsServer = "http://127.0.0.1:10249"
	// connectTime limits a connection attempt. The kernel accepts at once, even for a process that
	// hangs, unless a firewall drops the packet.
	connectTime = 100 * time.Millisecond
	// kube-proxy sets the first metric when it starts, and the second one when it has written its
	// rules.
	queuedMetric = "kubeproxy_sync_proxy_rules_last_queued_timestamp_seconds"
	syncedMetric = "kubeproxy_sync_proxy_rules_last_timestamp_seconds"

	maxHeaderBytes  = 16 << 10
	maxHealthBytes  = 16 << 10
	maxMetricsBytes = 32 << 20 // k3s adds the metrics of its API server
)

// httpProxy asks the proxy of this node.
type httpProxy struct {
	addresses     []string
	metricsServer string
	toHealthPort  *http.Transport
	// staysOpen means that the last answer has left its connection open.
	staysOpen atomic.Bool
	// hungUp is called when such a connection ends.
	hungUp func()
}

func newHTTPProxy(addresses []string, metricsServer string, hungUp func()) *httpProxy {
	p := &httpProxy{addresses: addresses, metricsServer: metricsServer, hungUp: hungUp}
	p.toHealthPort = &http.Transport{DialContext: p.dial, MaxResponseHeaderBytes: maxHeaderBytes}
	return p
}

// dial connects to the first address that accepts.
func (p *httpProxy) dial(ctx context.Context, network, _ string) (net.Conn, error) {
	dialer := net.Dialer{Timeout: connectTime, KeepAlive: -1} // on the same node, the kernel reports the end of the other process
	for _, address := range p.addresses {
		conn, err := dialer.DialContext(ctx, network, address)
		if err == nil {
			return noticedConn{conn, p}, nil
		}
	}
	return nil, errNoHealthPort
}

var errNoHealthPort = errors.New("nothing accepts on the health port")

// noticedConn relies on [http.Transport], which closes an idle connection as soon as the server has
// closed it.
type noticedConn struct {
	net.Conn
	proxy *httpProxy
}

func (c noticedConn) Close() error {
	if c.proxy.staysOpen.Load() {
		c.proxy.hungUp()
	}
	return c.Conn.Close()
}

func (p *httpProxy) close() { p.toHealthPort.CloseIdleConnections() }

// health is the result of one check.
type health struct {
	works bool
	// stalled has the IP families for which the proxy has answered that it cannot write its rules.
	stalled fitness.ByFamily[bool]
}

// health asks /livez, because /healthz also fails while the Node is being deleted. Some
// replacements of kube-proxy have only /healthz. A closed port alone is no failure: it may have
// moved to another address.
func (p *httpProxy) health(ctx context.Context) health {
	status, body, err := p.askHealthPort(ctx, "/livez")
	if status == http.StatusNotFound {
		status, body, err = p.askHealthPort(ctx, "/healthz")
	}
	switch {
	case errors.Is(err, errNoHealthPort):
		return health{works: p.servesMetrics(ctx)}
	case status == http.StatusServiceUnavailable:
		return health{stalled: stalledFamilies(body)}
	}
	return health{works: status == http.StatusOK}
}

func (p *httpProxy) askHealthPort(ctx context.Context, path string) (status int, body []byte, err error) {
	p.staysOpen.Store(false)
	response, err := get(ctx, p.toHealthPort, "http://localhost"+path)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	body, err = io.ReadAll(io.LimitReader(response.Body, maxHealthBytes))
	p.staysOpen.Store(err == nil && len(body) < maxHealthBytes && !response.Close)
	return response.StatusCode, body, nil
}

// stalledFamilies reads an answer with the status 503. kube-proxy names the IP families from
// Kubernetes 1.33 on. Without that, both count.
func stalledFamilies(body []byte) fitness.ByFamily[bool] {
	var answer struct {
		Status map[string]struct{ Healthy bool }
	}
	_ = json.Unmarshal(body, &answer) // any other text names no healthy family
	stalled := fitness.ByFamily[bool]{IPv4: !answer.Status["IPv4"].Healthy, IPv6: !answer.Status["IPv6"].Healthy}
	if !stalled.Has(true) {
		return fitness.Both(true)
	}
	return stalled
}

// servesMetrics reports whether the second port of kube-proxy answers, which shows that it runs.
func (p *httpProxy) servesMetrics(ctx context.Context) bool {
	response, err := p.askMetricsServer(ctx, "/healthz")
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return response.StatusCode == http.StatusOK
}

// lacksRules reports whether kube-proxy has not written any rules since its start. It calls itself
// healthy before that (SyncLoop in k8s.io/kubernetes/pkg/proxy/iptables). The result is false if
// the metrics do not tell.
func (p *httpProxy) lacksRules(ctx context.Context) bool {
	response, err := p.askMetricsServer(ctx, "/metrics")
	if err != nil {
		return false
	}
	defer response.Body.Close()
	started := false
	lines := bufio.NewScanner(io.LimitReader(response.Body, maxMetricsBytes))
	for lines.Scan() {
		line := lines.Text()
		if strings.HasPrefix(line, syncedMetric) && !strings.HasSuffix(line, " 0") {
			return false
		}
		started = started || strings.HasPrefix(line, queuedMetric)
	}
	return started && lines.Err() == nil
}

func (p *httpProxy) askMetricsServer(ctx context.Context, path string) (*http.Response, error) {
	return get(ctx, &http.Transport{DisableKeepAlives: true, MaxResponseHeaderBytes: maxHeaderBytes}, p.metricsServer+path)
}

func get(ctx context.Context, transport *http.Transport, url string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return nil, err
	}
	return transport.RoundTrip(request)
}
