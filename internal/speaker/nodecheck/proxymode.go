package nodecheck

import (
	"context"
	"io"
	"net/http"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/net/linkevents"
)

const (
	// proxyModeURL is where kube-proxy tells its mode, with the default of its flag
	// --metrics-bind-address.
	proxyModeURL = "http://127.0.0.1:10249/proxyMode"
	ciliumLink   = "cilium_host"
	// calicoEBPFLink exists only in Calico's eBPF mode. That mode translates before netfilter, also
	// while kube-proxy runs.
	calicoEBPFLink = "bpfin.cali"
	// maxUnanswered lets kube-proxy be away for five minutes, the longest backoff of a container.
	maxUnanswered = int(5 * time.Minute / checkInterval)
)

// Proxy says what the node's proxy rules out. Each field names the proxy, or is empty.
type Proxy struct {
	// WithoutNAT is set if the proxy does not use the NAT of netfilter. The filter for dead pods then
	// has no effect, and kube-proxy's rules do not matter.
	WithoutNAT string
	// WithoutSecondChance is set unless the proxy is known to take the segments of its connections,
	// and to leave all others to netfilter. Calico's eBPF mode does both.
	WithoutSecondChance string
}

// proxyPlugins names the network plugins that can replace kube-proxy, by a link that they create.
// They also have this link if they leave Services to kube-proxy.
var proxyPlugins = map[string]string{
	ciliumLink:    "Cilium",
	"ovn-k8s-mp0": "OVN-Kubernetes",
}

// proxyPlugin returns "" if the node has none of the proxyPlugins.
func proxyPlugin(links []lb.Link) string {
	for _, l := range links {
		if name := proxyPlugins[l.Name]; name != "" {
			return name
		}
	}
	return ""
}

// holdsServices reports whether a link has the addresses of Services. A proxy that uses it adds at
// least that of the Service "kubernetes".
func holdsServices(links []lb.Link, name string) bool {
	isGlobal := func(p netip.Prefix) bool { return p.Addr().IsGlobalUnicast() }
	return slices.ContainsFunc(links, func(l lb.Link) bool { return l.Name == name && slices.ContainsFunc(l.Addrs, isGlobal) })
}

// proxyMode tells a link of IPVS that is in use from one that an earlier mode has left behind,
// and a network plugin that replaces kube-proxy from one that runs beside it.
type proxyMode struct {
	url string
	// asked means that kube-proxy has been asked since such a link appeared.
	asked bool
	// last is the last answer of kube-proxy. It outlasts a restart of kube-proxy.
	last string
	// unanswered counts the questions since that answer.
	unanswered int
}

// inUse reports whether the link is in use. Without an answer of kube-proxy, a link with addresses is.
func (p *proxyMode) inUse(links []lb.Link) bool {
	return holdsServices(links, lb.IPVSLink) && !p.usesNAT()
}

func (p *proxyMode) usesNAT() bool { return p.last == "iptables" || p.last == "nftables" }

// replacement names the network plugin that has replaced kube-proxy, if any. The health port does
// not tell, because these plugins can serve it, too.
func (p *proxyMode) replacement(links []lb.Link) string {
	// An old answer does not count, because kube-proxy may have been removed in favor of the plugin.
	if p.usesNAT() && p.unanswered <= maxUnanswered {
		return ""
	}
	return proxyPlugin(links)
}

// judge says what the node's proxy rules out.
func (p *proxyMode) judge(links []lb.Link) Proxy {
	other := p.replacement(links)
	if p.inUse(links) || holdsServices(links, linkevents.KubeRouterLink) {
		other = "IPVS"
	}
	if other == "" && hasLink(links, calicoEBPFLink) {
		return Proxy{WithoutNAT: "Calico in eBPF mode"}
	}
	return Proxy{WithoutNAT: other, WithoutSecondChance: other}
}

func hasLink(links []lb.Link, name string) bool {
	return slices.ContainsFunc(links, func(l lb.Link) bool { return l.Name == name })
}

// FindProxy is like [HostReport.Proxy], for a program that reports nothing. It can wait for
// kube-proxy for a second.
func FindProxy(ctx context.Context, links []lb.Link) Proxy {
	p := proxyMode{url: proxyModeURL}
	p.learn(ctx, links, true)
	return p.judge(links)
}

// learn asks kube-proxy if the links leave a doubt. Unless "again" is set, it asks only once.
func (p *proxyMode) learn(ctx context.Context, links []lb.Link, again bool) {
	switch {
	case !holdsServices(links, lb.IPVSLink) && proxyPlugin(links) == "":
		p.asked = false
		p.last = ""
	case again || !p.asked:
		p.asked = true
		p.unanswered++
		if mode := askProxyMode(ctx, p.url); mode != "" {
			p.last = mode
			p.unanswered = 0
		}
	}
}

// askProxyMode returns "" if there is no answer.
func askProxyMode(ctx context.Context, url string) string {
	const maxLength = 32
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return ""
	}
	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return ""
	}
	defer func() { _ = response.Body.Close() }()
	mode, err := io.ReadAll(io.LimitReader(response.Body, maxLength))
	if err != nil || response.StatusCode != http.StatusOK {
		return ""
	}
	return string(mode)
}
