package lb

import (
	"net/netip"
)

// Host is what a speaker reports about its node for the pools that get their addresses from the
// nodes or their networks.
type Host struct {
	// Networks are the networks in which the node has an address that is not deprecated, without
	// the host bits.
	Networks []Network
	// Translated lists the ExternalIPs of the node that none of its links has. A router translates
	// them to an InternalIP.
	Translated []netip.Addr
	// Ports are those of the speaker.
	Ports []Port
	// IPVS means that the node's proxy adds the addresses of Services to a link. KubeRouter means
	// that this proxy is that of kube-router.
	IPVS, KubeRouter bool
	// Cilium means that the node has the link of Cilium's agent.
	Cilium bool
	// IgnoresExcludeLabel is the flag --ignore-exclude-lb of the speaker.
	IgnoresExcludeLabel bool
}
