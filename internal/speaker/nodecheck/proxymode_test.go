package nodecheck

import (
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report"
)

func linkWithAddress(name, address string) []lb.Link {
	return []lb.Link{{Name: name, Addrs: []netip.Prefix{netip.MustParsePrefix(address)}}}
}

func TestALeftoverLinkIsNoIPVS(t *testing.T) {
	var answer atomic.Value
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		mode := answer.Load().(string)
		if mode == "" {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		_, _ = io.WriteString(w, mode)
	}))
	defer proxy.Close()
	used, empty := linkWithAddress(lb.IPVSLink, "10.96.0.1/32"), linkWithAddress(lb.IPVSLink, "fe80::1/64")
	p := &proxyMode{url: proxy.URL}
	for i, step := range []struct {
		name, answer string
		links        []lb.Link
		want         bool
	}{
		{"the first report", "iptables", used, false},
		{"kube-proxy restarts", "", used, false},
		{"it uses IPVS now", "ipvs", used, true},
		{"it uses nftables now", "nftables", used, false},
		{"the link has no addresses", "", empty, false},
		{"it has addresses, and kube-proxy does not tell", "", used, true},
	} {
		answer.Store(step.answer)
		p.learn(t.Context(), step.links, i > 0)
		if got := p.inUse(step.links); got != step.want {
			t.Errorf("%s: got %t", step.name, got)
		}
	}
}

func TestOtherProxiesAreReported(t *testing.T) {
	// Released controllers know only the first line, and skip the others.
	for name, want := range map[string]string{"kube-dummy-if": "kube-proxy uses IPVS\nlink kube-dummy-if\n", ciliumLink: "link cilium_host\n"} {
		host := describeHost(HostSettings{}, linkWithAddress(name, "10.96.0.1/32"), lb.Node{}, false)
		if text := report.Conditions(report.Node{Host: &host})[0].Message; !strings.HasPrefix(text, want) {
			t.Errorf("with %s, the report is %q", name, text)
		}
	}
	if describeHost(HostSettings{}, linkWithAddress("kube-dummy-if", "fe80::1/64"), lb.Node{}, false).IPVS {
		t.Error("a link without the addresses of Services counts")
	}
}

func TestWhatAPluginRulesOut(t *testing.T) {
	cilium := Proxy{WithoutNAT: "Cilium", WithoutSecondChance: "Cilium"}
	calico := Proxy{WithoutNAT: "Calico in eBPF mode"}
	for _, c := range []struct {
		link, answer string
		want         Proxy
	}{
		{ciliumLink, "", cilium},
		{ciliumLink, "ok", cilium},
		{ciliumLink, "iptables", Proxy{}},
		{ciliumLink, "nftables", Proxy{}},
		{"bpfin.cali", "", calico},
		{"bpfin.cali", "iptables", calico},
		{"ovn-k8s-mp0", "", Proxy{WithoutNAT: "OVN-Kubernetes", WithoutSecondChance: "OVN-Kubernetes"}},
		{"cni0", "", Proxy{}},
	} {
		proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, c.answer)
		}))
		p := &proxyMode{url: proxy.URL}
		links := []lb.Link{{Name: c.link}}
		p.learn(t.Context(), links, false)
		proxy.Close()
		if got := p.judge(links); got != c.want {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}

func TestAPluginBecomesTheProxyIfKubeProxyStaysAway(t *testing.T) {
	var answer atomic.Value
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, answer.Load().(string))
	}))
	defer proxy.Close()
	p := &proxyMode{url: proxy.URL}
	links := []lb.Link{{Name: ciliumLink}}
	for _, step := range []struct {
		name, answer string
		checks       int
		want         string
	}{
		{"kube-proxy runs", "iptables", 1, ""},
		{"it restarts slowly", "", maxUnanswered, ""},
		{"it is gone", "", 1, "Cilium"},
		{"it is back", "iptables", 1, ""},
		{"it restarts again", "", 1, ""},
	} {
		answer.Store(step.answer)
		for range step.checks {
			p.learn(t.Context(), links, true)
		}
		if got := p.judge(links).WithoutSecondChance; got != step.want {
			t.Errorf("%s: got %q, want %q", step.name, got, step.want)
		}
	}
}
