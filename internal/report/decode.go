package report

import (
	"fmt"
	"net"
	"net/netip"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

// NoFields is [Node.Unread] for a speaker of Herald whose object has only conditions.
const NoFields = "status.node is missing: apply the CRDs of this version, and finish the upgrade"

// Decode returns the report in a speaker's ConfigurationState.
func Decode(state *v1beta1.ConfigurationState) Node {
	var n Node
	if state.Status.Node != nil {
		n = decodeFields(state.Status.Node)
	} else if meta.FindStatusCondition(state.Status.Conditions, string(lb.Connected)) != nil {
		n.Unread = NoFields // MetalLB writes no such condition
	}
	n.Problems = problemsIn(state.Status.Conditions)
	return n
}

func decodeFields(in *v1beta1.NodeReport) Node {
	d := &decoder{}
	if in.Version > Version {
		d.note("status.node.version: %d is newer than %d, so only the fields of version %[2]d are used", in.Version, Version)
	}
	n := Node{
		ProxyDown:   in.ProxyDown,
		Unforwarded: decodeList(d, "unforwarded", in.Unforwarded, decodeUnforwarded),
		Gateways:    decodeList(d, "gateways", in.Gateways, lb.ParseAddress),
		Silences:    decodeList(d, "silences", in.Silences, decodeSilence),
		LossyPaths:  decodeList(d, "lossyPaths", in.LossyPaths, decodeLossyPath),
		Conflicts:   decodeList(d, "conflicts", in.Conflicts, decodeConflict),
	}
	if in.StartTime != nil {
		n.Started = in.StartTime.UTC()
	}
	n.PredatesSecondChance = in.Version < secondChanceVersion
	n.PredatesNudges = in.SecondChance != nil && in.Version < nudgesVersion
	n.BFDPriorityRefused = in.BFDPriorityRefused
	n.NonStrictARP = in.NonStrictARP
	n.GossipAddressLost = in.GossipAddressLost
	n.WithoutAPI = decodeList(d, "nodesWithoutAPIServer", in.NodesWithoutAPIServer, decodeNodeName)
	n.CutOff = in.CutOff
	n.Unanswered = decodeList(d, "unanswered", in.Unanswered, decodeNodeName)
	if r := in.Routes; r != nil {
		lastChoice := decodeList(d, "routes.lastChoice", r.LastChoice, lb.ParseAddress)
		n.Routes = &Routes{LastChoice: lastChoice, Incomplete: r.Incomplete}
	}
	if s := in.Signs; s != nil {
		n.Signs = decodeSigns(s)
		n.Signs.Routes.IPv4 = d.routes("signs.podRoutesIPv4", s.PodRoutesIPv4)
		n.Signs.Routes.IPv6 = d.routes("signs.podRoutesIPv6", s.PodRoutesIPv6)
	}
	if l := in.Links; l != nil {
		n.Links = &Links{
			Networks:      decodeList(d, "links.networks", l.Networks, decodeNetwork),
			Lost:          decodeList(d, "links.lostNetworks", l.LostNetworks, decodeNetwork),
			NotForwarding: l.ForwardingOff,
		}
		if len(l.Networks) == 0 {
			n.Links.Networks = []lb.Network{}
		}
	}
	if h := in.Host; h != nil {
		n.Host = &lb.Host{
			Networks:            decodeList(d, "host.networks", h.Networks, decodeMaskedNetwork),
			Translated:          decodeList(d, "host.translatedAddresses", h.TranslatedAddresses, lb.ParseAddress),
			Ports:               decodeList(d, "host.ports", h.Ports, decodePort),
			IPVS:                h.IPVS,
			KubeRouter:          h.KubeRouter,
			Cilium:              h.Cilium,
			IgnoresExcludeLabel: h.IgnoresExcludeLabel,
		}
	}
	if t := in.PauseTolerance; t != nil {
		duration, err := time.ParseDuration(t.Duration)
		if err != nil {
			d.note("status.node.pauseTolerance.duration is invalid")
		} else {
			n.PauseTolerance = &PauseTolerance{Duration: duration, Origin: t.Origin}
		}
	}
	if f := in.Filter; f != nil {
		n.Filter = &lb.FilterStatus{State: lb.FilterState(f.State), Message: f.Message}
	}
	if s := in.SecondChance; s != nil {
		n.SecondChance = &lb.SecondChance{
			State:        lb.FilterState(s.State),
			Message:      s.Message,
			Tunnel:       s.Tunnel,
			Hops:         decodeList(d, "secondChance.hops", s.Hops, d.hops),
			OmittedPools: decodeList(d, "secondChance.omittedPools", s.OmittedPools, decodePoolName),
		}
	}
	if p := in.Probe; p != nil {
		n.Probe = &lb.ProbeResult{
			ID:       uint64(p.ID),
			Used:     decodeList(d, "probe.used", p.Used, decodeConflict),
			Proxies:  decodeList(d, "probe.proxies", p.Proxies, decodeMAC),
			Progress: lb.ProbeProgress{ID: uint64(p.PendingID), Count: uint64(p.Progress)},
		}
	}
	n.Unread = strings.Join(d.unread, "; ")
	return n
}

// decoder collects what could not be read.
type decoder struct{ unread []string }

func (d *decoder) note(format string, args ...any) {
	d.unread = append(d.unread, fmt.Sprintf(format, args...))
}

func (d *decoder) routes(field string, in *v1beta1.PodRoutesReport) fitness.Routes {
	if in == nil {
		return fitness.Routes{}
	}
	missing := decodeList(d, field+".missing", in.Missing, decodeNodeName)
	return fitness.Routes{Kind: fitness.RouteKind(in.Kind), Missing: fitness.NodeSetOf(missing...)}
}

func (d *decoder) hops(in v1beta1.HopsReport) (lb.ProvenHops, bool) {
	subnet, err := netip.ParsePrefix(in.Subnet)
	nodes := decodeList(d, "secondChance.hops.nodes", in.Nodes, decodeNodeName)
	return lb.ProvenHops{Subnet: subnet.Masked(), Nodes: nodes}, err == nil
}

// decodeList converts the valid entries of a list.
func decodeList[From, To any](d *decoder, field string, entries []From, decode func(From) (To, bool)) (out []To) {
	for _, entry := range entries {
		value, valid := decode(entry)
		if valid {
			out = append(out, value)
		}
	}
	if len(out) < len(entries) {
		d.note("status.node.%s: %d of %d entries are invalid", field, len(entries)-len(out), len(entries))
	}
	return out
}

func decodeNetwork(n v1beta1.NetworkReport) (lb.Network, bool) {
	prefix, err := netip.ParsePrefix(n.Prefix)
	return lb.Network{Link: n.Interface, Addr: prefix}, err == nil
}

func decodeMaskedNetwork(n v1beta1.NetworkReport) (lb.Network, bool) {
	network, valid := decodeNetwork(n)
	return network.Masked(), valid
}

func decodePort(p v1beta1.PortReport) (lb.Port, bool) {
	port := lb.Port{Protocol: p.Protocol, Number: uint16(p.Port)}
	return port, int32(port.Number) == p.Port
}

func decodeUnforwarded(u v1beta1.UnforwardedReport) (Unforwarded, bool) {
	a, valid := lb.ParseAddress(u.Address)
	return Unforwarded{Address: a, Message: u.Message}, valid
}

func decodeSilence(s v1beta1.SilenceReport) (lb.Silence, bool) {
	duration := time.Duration(s.Milliseconds) * time.Millisecond
	overflows := duration.Milliseconds() != s.Milliseconds
	return lb.Silence{Node: lb.NodeName(s.Node), For: duration, Over: s.Over}, duration >= 0 && !overflows
}

func decodeLossyPath(p v1beta1.LossyPathReport) (lb.LossyPath, bool) {
	node, valid := decodeNodeName(p.Node)
	return lb.LossyPath{Node: node, Link: p.Interface}, valid
}

func decodeConflict(c v1beta1.ConflictReport) (lb.Conflict, bool) {
	a, valid := lb.ParseAddress(c.Address)
	return lb.Conflict{Address: a, MAC: c.MAC, Node: lb.NodeName(c.Node)}, valid && isMAC(c.MAC)
}

func decodeNodeName(name string) (lb.NodeName, bool) { return lb.NodeName(name), name != "" }

func decodePoolName(name string) (lb.PoolName, bool) { return lb.PoolName(name), name != "" }

func decodeMAC(text string) (string, bool) { return text, isMAC(text) }

func isMAC(text string) bool {
	_, err := net.ParseMAC(text)
	return err == nil
}

func decodeSigns(in *v1beta1.SignsReport) fitness.Signs {
	s := fitness.Signs{Proxy: fitness.Evidence(in.Proxy), API: fitness.Evidence(in.APIServer)}
	s.ProxyStalled.IPv4 = in.ProxyStalledIPv4
	s.ProxyStalled.IPv6 = in.ProxyStalledIPv6
	s.Rules.IPv4 = fitness.Evidence(in.RulesIPv4)
	s.Rules.IPv6 = fitness.Evidence(in.RulesIPv6)
	s.PodNetwork.IPv4 = fitness.Evidence(in.PodNetworkIPv4)
	s.PodNetwork.IPv6 = fitness.Evidence(in.PodNetworkIPv6)
	if s.PodNetwork == fitness.Both(fitness.Unchecked) { // stored by an earlier release
		s.PodNetwork = fitness.Both(fitness.Evidence(in.PodNetwork))
	}
	return s
}
