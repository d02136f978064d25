package nodecheck

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptrace"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

// healthPortTimeout limits one request to a healthCheckNodePort.
const healthPortTimeout = time.Second

// registeredAddresses returns the InternalIPs and then the ExternalIPs of a Node, or nothing if the
// Node is unknown.
func registeredAddresses(ctx context.Context, nodes client.Reader, name lb.NodeName) []netip.Addr {
	var object corev1.Node
	if err := nodes.Get(ctx, client.ObjectKey{Name: string(name)}, &object); err != nil {
		return nil
	}
	node := kube.Node(&object)
	return slices.Concat(node.Addresses, node.ExternalAddresses)
}

// proxyAddress returns the address at which kube-proxy serves the healthCheckNodePorts of the IP
// family of "like". The result is invalid if the node has no address of that family.
//
// In nftables mode, kube-proxy by default listens only at the first address of each family in the
// Node object, and not, for example, at that of the pods' bridge. If the Node object has no address
// of a family, any address will do.
// https://kubernetes.io/docs/reference/networking/virtual-ips/#migrating-from-iptables-mode-to-nftables
func proxyAddress(host netip.Addr, registered []netip.Addr, links []lb.Link, like netip.Addr) netip.Addr {
	if host.IsValid() && host.Is4() == like.Is4() {
		return host
	}
	var local []netip.Addr
	for _, l := range links {
		for _, p := range l.Addrs {
			if p.Addr().Is4() == like.Is4() && p.Addr().IsGlobalUnicast() {
				local = append(local, p.Addr())
			}
		}
	}
	for _, a := range registered {
		if slices.Contains(local, a) {
			return a
		}
	}
	if len(local) == 0 {
		return netip.Addr{}
	}
	return local[0]
}

// lacksRules asks at a healthCheckNodePort, and reports whether kube-proxy does not forward to a
// local endpoint yet. A kube-proxy that accepts the connection but is too busy to answer is too
// busy to write rules. A port that accepts no connection says nothing: not every proxy opens it.
func lacksRules(ctx context.Context, port netip.AddrPort) bool {
	ctx, cancel := context.WithTimeout(ctx, healthPortTimeout)
	defer cancel()
	var accepted atomic.Bool
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) { accepted.Store(true) }})
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, fmt.Sprintf("http://%s/", port), http.NoBody)
	if err != nil {
		return false
	}
	response, err := (&http.Transport{DisableKeepAlives: true}).RoundTrip(request)
	if err != nil {
		return accepted.Load() && errors.Is(err, context.DeadlineExceeded)
	}
	_ = response.Body.Close()
	return response.StatusCode == http.StatusServiceUnavailable
}
