package nodecheck

import (
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"testing"
)

func TestKubeProxyHasFailedAfterSomeChecks(t *testing.T) {
	const ok, bad, none = http.StatusOK, http.StatusServiceUnavailable, 0
	for name, tc := range map[string]struct {
		answers []int
		want    bool
	}{
		"kube-proxy works":                   {[]int{ok, ok, ok}, false},
		"kube-proxy restarts":                {[]int{ok, none, none, ok, none, none}, false},
		"kube-proxy fails":                   {[]int{ok, none, none, none}, true},
		"kube-proxy works again":             {[]int{ok, none, none, none, none, ok}, false},
		"kube-proxy never worked":            {[]int{bad, bad, bad}, true},
		"kube-proxy listens on another port": {[]int{refused, refused, refused, refused}, false},
		"kube-proxy was removed":             {append([]int{ok}, slices.Repeat([]int{refused}, proxyRefusals)...), false},
		"kube-proxy hangs for a long time":   {append([]int{ok}, slices.Repeat([]int{none}, 2*proxyRefusals)...), true},
	} {
		p := &ProxyCheck{}
		for _, status := range tc.answers {
			p.record(status)
		}
		if got := p.down(); got != tc.want {
			t.Errorf("%s: down is %t, want %t", name, got, tc.want)
		}
	}
}

func TestKubeProxyIsAskedByHTTP(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) }))
	if status := askHealth(t.Context(), server.URL); status != http.StatusServiceUnavailable {
		t.Errorf("status %d", status)
	}
	server.Close()
	if status := askHealth(t.Context(), server.URL); status != refused {
		t.Errorf("status %d although nobody listens", status)
	}
}

// While a Node is being deleted, kube-proxy works, but fails /healthz.
func TestKubeProxyIsAskedWhetherItIsAlive(t *testing.T) {
	for name, tc := range map[string]struct{ livez, healthz, want int }{
		"the Node is being deleted": {http.StatusOK, http.StatusServiceUnavailable, http.StatusOK},
		"a replacement has failed":  {http.StatusNotFound, http.StatusServiceUnavailable, http.StatusServiceUnavailable},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.WriteHeader(map[string]int{"/livez": tc.livez, "/healthz": tc.healthz}[r.URL.Path])
		}))
		if got := askProxy(t.Context(), server.URL); got != tc.want {
			t.Errorf("%s: status %d, want %d", name, got, tc.want)
		}
		server.Close()
	}
}

// k3s binds the port to ::1 on a node with an IPv6 address.
func TestKubeProxyIsFoundOnEitherLoopbackAddress(t *testing.T) {
	for _, loopback := range []string{"127.0.0.1", "::1"} {
		t.Run(loopback, func(t *testing.T) {
			listener, err := net.Listen("tcp", net.JoinHostPort(loopback, "0"))
			if err != nil {
				t.Skipf("this machine lacks the address: %v", err)
			}
			server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})}}
			server.Start()
			port := strconv.Itoa(listener.Addr().(*net.TCPAddr).Port)
			var servers []string
			for _, url := range proxyHealth {
				servers = append(servers, strings.Replace(url, "10256", port, 1))
			}

			if got := askFirstListener(t.Context(), servers); got != http.StatusOK {
				t.Errorf("status %d, want %d", got, http.StatusOK)
			}
			server.Close()
			if got := askFirstListener(t.Context(), servers); got != refused {
				t.Errorf("status %d although nobody listens", got)
			}
		})
	}
}
