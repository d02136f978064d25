package main

import (
	"context"
	"net/netip"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

// hostReport tells the controller what it needs for pools with nodeAddresses or followNetwork.
type hostReport struct {
	inputs *inputs
	state  *kube.ConfigurationState
	// mu guards proxy, and keeps an older report from replacing a newer one.
	mu    sync.Mutex
	proxy proxyMode
}

// update reports the present state. On a node with the link of IPVS, it can wait for kube-proxy for a second.
func (h *hostReport) update(ctx context.Context) { h.report(ctx, false) }

// refresh is like update, but also notices a new mode of kube-proxy.
func (h *hostReport) refresh(ctx context.Context) { h.report(ctx, true) }

func (h *hostReport) report(ctx context.Context, askAgain bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	var node corev1.Node
	if in := h.inputs; in.links.Ready() && in.cache.Get(ctx, client.ObjectKey{Name: string(in.options.node)}, &node) == nil {
		links := in.links.Links()
		h.proxy.learn(ctx, links, askAgain)
		h.state.SetHost(describeHost(in.options, links, kube.Node(&node), h.proxy.inUse(links)))
	}
}

// describeHost counts a link without a carrier, too: the restart of a switch is no change of the network.
func describeHost(o options, links []lb.Link, node lb.Node, usesIPVS bool) lb.Host {
	gossip := uint16(o.gossip.bindPort)
	h := lb.Host{Ports: []lb.Port{{Protocol: "TCP", Number: gossip}, {Protocol: "UDP", Number: gossip}}, Translated: slices.Clone(node.ExternalAddresses)}
	if h.IgnoresExcludeLabel = o.ignoreExcludeLabel; o.MetricsPort != 0 {
		h.Ports = append(h.Ports, lb.Port{Protocol: "TCP", Number: uint16(o.MetricsPort)})
	}
	h.KubeRouter = holdsServices(links, kubeRouterLink)
	h.IPVS = usesIPVS || h.KubeRouter
	h.Cilium = slices.ContainsFunc(links, func(l lb.Link) bool { return l.Name == ciliumLink })
	for _, l := range links {
		if l.Name == ipvsLink || l.Name == kubeRouterLink {
			continue
		}
		for _, p := range l.Addrs {
			h.Translated = slices.DeleteFunc(h.Translated, func(a netip.Addr) bool { return a == p.Addr() })
		}
		for _, p := range l.Preferred {
			n := lb.Network{Link: l.Name, Addr: p.Masked()}
			if !p.IsSingleIP() && (l.Usable(p.Addr()) || l.UnusableReason == lb.NoCarrier) && !slices.Contains(h.Networks, n) {
				h.Networks = append(h.Networks, n)
			}
		}
	}
	return h
}
