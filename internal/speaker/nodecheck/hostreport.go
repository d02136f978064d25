package nodecheck

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/kube/reporting"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/net/link"
	"github.com/herald-lb/herald/internal/net/linkevents"
	"github.com/herald-lb/herald/internal/report"
)

// HostSettings are the speaker's settings that the controller has to know.
type HostSettings struct {
	Node lb.NodeName
	// GossipPort and MetricsPort are the ports on which the speaker listens. MetricsPort is 0 if
	// there are no metrics.
	GossipPort, MetricsPort int
	IgnoreExcludeLabel      bool
}

// HostReport tells the controller what it needs for pools with nodeAddresses or followNetwork.
type HostReport struct {
	settings HostSettings
	nodes    client.Reader
	links    *link.Watcher
	state    *reporting.ConfigurationState
	// mu guards proxy, and keeps an older report from replacing a newer one.
	mu    sync.Mutex
	proxy proxyMode
	// judged holds a Proxy. It can be read while "mu" waits for kube-proxy.
	judged atomic.Value
}

// NewHostReport returns a HostReport that reads the Node from a cache, and reports in "state".
func NewHostReport(s HostSettings, nodes client.Reader, links *link.Watcher, state *reporting.ConfigurationState) *HostReport {
	return &HostReport{settings: s, nodes: nodes, links: links, state: state, proxy: proxyMode{url: proxyModeURL}}
}

// Update reports the present state. If the node may have another proxy, it can wait for kube-proxy
// for a second.
func (h *HostReport) Update(ctx context.Context) { h.report(ctx, false) }

// Proxy says what the node's proxy rules out. Before the first report, that is nothing.
func (h *HostReport) Proxy() Proxy {
	proxy, _ := h.judged.Load().(Proxy)
	return proxy
}

// refresh is like Update, but also notices a new mode of kube-proxy.
func (h *HostReport) refresh(ctx context.Context) { h.report(ctx, true) }

func (h *HostReport) report(ctx context.Context, askAgain bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.links.Ready() {
		return
	}
	var node corev1.Node
	if err := h.nodes.Get(ctx, client.ObjectKey{Name: string(h.settings.Node)}, &node); err != nil {
		return
	}
	links := h.links.Links()
	h.proxy.learn(ctx, links, askAgain)
	host := describeHost(h.settings, links, kube.Node(&node), h.proxy.inUse(links))
	h.judged.Store(h.proxy.judge(links))
	h.state.UpdateNode(func(n *report.Node) { n.Host = &host })
}

// describeHost counts a link without a carrier, too: the restart of a switch is no change of the
// network.
func describeHost(s HostSettings, links []lb.Link, node lb.Node, usesIPVS bool) lb.Host {
	gossip := uint16(s.GossipPort)
	h := lb.Host{Ports: []lb.Port{{Protocol: "TCP", Number: gossip}, {Protocol: "UDP", Number: gossip}}, Translated: slices.Clone(node.ExternalAddresses)}
	h.IgnoresExcludeLabel = s.IgnoreExcludeLabel
	if s.MetricsPort != 0 {
		h.Ports = append(h.Ports, lb.Port{Protocol: "TCP", Number: uint16(s.MetricsPort)})
	}
	h.KubeRouter = holdsServices(links, linkevents.KubeRouterLink)
	h.IPVS = usesIPVS || h.KubeRouter
	h.Cilium = hasLink(links, ciliumLink)
	for _, l := range links {
		if linkevents.IsServiceLink(l.Name) {
			continue
		}
		for _, p := range l.Addrs {
			h.Translated = slices.DeleteFunc(h.Translated, func(a netip.Addr) bool { return a == p.Addr() })
		}
		for _, p := range l.Preferred {
			n := lb.Network{Link: l.Name, Addr: p.Masked()}
			usableWithCarrier := l.Usable(p.Addr()) || l.UnusableReason == lb.NoCarrier
			if !p.IsSingleIP() && usableWithCarrier && !slices.Contains(h.Networks, n) {
				h.Networks = append(h.Networks, n)
			}
		}
	}
	return h
}
