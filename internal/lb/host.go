package lb

import (
	"net/netip"
	"strconv"
	"strings"
)

// Host is what a speaker reports about its node for the pools that get their addresses from the nodes or their networks.
type Host struct {
	// Networks are the networks in which the node has an address that is not deprecated, without the host bits.
	Networks []Network
	// Translated lists the ExternalIPs of the node that none of its links has. A router translates them to an InternalIP.
	Translated []netip.Addr
	// Ports are those of the speaker.
	Ports []Port
	// IPVS means that the node's proxy adds the addresses of Services to a link. KubeRouter means that this proxy is that of kube-router.
	IPVS, KubeRouter bool
	// Cilium means that the node has the link of Cilium's agent.
	Cilium bool
	// IgnoresExcludeLabel is the flag --ignore-exclude-lb of the speaker.
	IgnoresExcludeLabel bool
}

// The beginnings of the lines of a [Host].
const (
	hostNetwork    = "network "
	hostTranslated = "translated address "
	hostPort       = "port "
	hostIPVS       = "kube-proxy uses IPVS"
	hostKubeRouter = "link kube-dummy-if"
	hostCilium     = "link cilium_host"
	hostIgnores    = "flag --ignore-exclude-lb"
)

// maxHostLines limits the length of a report.
const maxHostLines = 128

// String returns the message of the condition [HostReport], with one line for each fact.
func (h Host) String() string {
	var lines []string
	if h.IPVS {
		lines = append(lines, hostIPVS)
	}
	if h.KubeRouter {
		lines = append(lines, hostKubeRouter)
	}
	if h.Cilium {
		lines = append(lines, hostCilium)
	}
	if h.IgnoresExcludeLabel {
		lines = append(lines, hostIgnores)
	}
	for _, p := range h.Ports {
		lines = append(lines, hostPort+p.String())
	}
	for _, a := range h.Translated {
		lines = append(lines, hostTranslated+a.String())
	}
	for _, n := range h.Networks {
		lines = append(lines, hostNetwork+n.String())
	}
	return strings.Join(lines[:min(len(lines), maxHostLines)], "\n")
}

// ParseHost reads the result of [Host.String]. It skips other lines.
func ParseHost(text string) (h Host) {
	lines := strings.SplitN(text, "\n", maxHostLines+1)
	for _, line := range lines[:min(len(lines), maxHostLines)] {
		h.IPVS, h.IgnoresExcludeLabel = h.IPVS || line == hostIPVS, h.IgnoresExcludeLabel || line == hostIgnores
		h.KubeRouter, h.Cilium = h.KubeRouter || line == hostKubeRouter, h.Cilium || line == hostCilium
		if rest, ok := strings.CutPrefix(line, hostNetwork); ok {
			if n := (Network{}); n.UnmarshalText([]byte(rest)) == nil {
				h.Networks = append(h.Networks, n.Masked())
			}
		} else if rest, ok := strings.CutPrefix(line, hostTranslated); ok {
			if a, ok := ParseAddress(rest); ok {
				h.Translated = append(h.Translated, a)
			}
		} else if rest, ok := strings.CutPrefix(line, hostPort); ok {
			protocol, number, _ := strings.Cut(rest, "/")
			if n, err := strconv.ParseUint(number, 10, 16); err == nil {
				h.Ports = append(h.Ports, Port{protocol, uint16(n)})
			}
		}
	}
	return h
}
