package config

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// In IPVS mode, kube-proxy adds each address of a Service to a link of its node, unless the node
// has it already (pkg/proxy/ipvs/proxier.go in Kubernetes). The node then no longer reaches another
// machine with that address. The service proxy of kube-router adds the addresses, too. The other
// modes only match the address, protocol and port of packets.

// ipvsProxy says which proxy adds the addresses of Services to which link, or returns "".
func (o Objects) ipvsProxy() (proxy, link string) {
	if nodes := o.nodesWhere(func(h lb.Host) bool { return h.KubeRouter }); nodes != "" {
		return "the service proxy of kube-router runs on " + nodes, "kube-dummy-if"
	}
	if nodes := o.nodesWhere(func(h lb.Host) bool { return h.IPVS }); nodes != "" {
		return "kube-proxy is in IPVS mode on " + nodes, lb.IPVSLink
	}
	return "", ""
}

// whyNoNodeAddresses returns why the cluster cannot use a pool with nodeAddresses, or "".
func (o Objects) whyNoNodeAddresses() string {
	proxy, link := o.ipvsProxy()
	if proxy == "" {
		return ""
	}
	return fmt.Sprintf("%s: it would add the addresses of the other nodes to the link %s, "+
		"and could no longer reach these nodes", proxy, link)
}

// addRefusals marks the addresses of machines that a node would lose if a Service had the address.
func (o Objects) addRefusals(uses map[netip.Addr]lb.AddressUse) {
	proxy, link := o.ipvsProxy()
	if proxy == "" {
		return
	}
	refusal := fmt.Sprintf("%s: it adds the address of a Service to the link %s, "+
		"and then no longer reaches the machine with that address", proxy, link)
	var harmless []netip.Addr
	if len(o.Nodes) == 1 {
		harmless = slices.Concat(o.Nodes[0].Addresses, o.Nodes[0].ExternalAddresses)
	}
	for a, use := range uses {
		if !use.FitsNoHost() && !slices.Contains(harmless, a) {
			use.Refusal = refusal
			uses[a] = use
		}
	}
}
