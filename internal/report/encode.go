package report

import (
	"net/netip"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

// The limits of the CRD, besides lb.MaxProbes and lb.MaxConflicts.
const (
	maxNetworks = 512
	maxSilences = 64
	maxHops     = 32
	// maxItems limits all other lists.
	maxItems = 128
	// maxName and maxText limit the characters of names and of texts for people.
	maxName = 253
	maxText = 1024
)

// Encode returns status.node for the speaker in a pod. [Conditions] returns the rest of the report.
func Encode(n Node, pod string) *v1beta1.NodeReport {
	out := &v1beta1.NodeReport{
		Version:     Version,
		Pod:         encodeName(pod),
		ProxyDown:   n.ProxyDown,
		Unforwarded: encodeList(n.firstOfEachNetwork(n.Unforwarded), maxItems, encodeUnforwarded),
		Gateways:    encodeList(n.Gateways, maxItems, encodeAddress),
		Silences:    encodeList(n.Silences, maxSilences, encodeSilence),
		LossyPaths:  encodeList(n.LossyPaths, maxItems, encodeLossyPath),
		Conflicts:   encodeList(n.Conflicts, lb.MaxConflicts, encodeConflict),
	}
	out.BFDPriorityRefused = n.BFDPriorityRefused
	out.NonStrictARP = n.NonStrictARP
	out.GossipAddressLost = n.GossipAddressLost
	out.NodesWithoutAPIServer = encodeList(n.WithoutAPI, maxItems, encodeName)
	out.CutOff = n.CutOff
	out.Unanswered = encodeList(n.Unanswered, maxItems, encodeName)
	if r := n.Routes; r != nil {
		out.Routes = &v1beta1.RoutesReport{
			LastChoice: encodeList(r.LastChoice, maxItems, encodeAddress),
			Incomplete: r.Incomplete || len(r.LastChoice) > maxItems,
		}
	}
	if !n.Started.IsZero() {
		out.StartTime = &metav1.Time{Time: n.Started.Truncate(time.Second)} // the API server stores whole seconds
	}
	if s := n.Signs; s != (fitness.Signs{}) {
		out.Signs = &v1beta1.SignsReport{
			Proxy: encodeName(s.Proxy), ProxyStalledIPv4: s.ProxyStalled.IPv4, ProxyStalledIPv6: s.ProxyStalled.IPv6,
			RulesIPv4: encodeName(s.Rules.IPv4), RulesIPv6: encodeName(s.Rules.IPv6),
			APIServer:  encodeName(s.API),
			PodNetwork: encodeName(s.AnyPodNetwork()), PodNetworkIPv4: encodeName(s.PodNetwork.IPv4), PodNetworkIPv6: encodeName(s.PodNetwork.IPv6),
			PodRoutesIPv4: encodeRoutes(s.Routes.IPv4), PodRoutesIPv6: encodeRoutes(s.Routes.IPv6),
		}
	}
	if l := n.Links; l != nil {
		out.Links = &v1beta1.LinksReport{
			Networks:      encodeList(l.Networks, maxNetworks, encodeNetwork),
			LostNetworks:  encodeList(l.Lost, maxNetworks, encodeNetwork),
			ForwardingOff: encodeList(l.NotForwarding, maxNetworks, encodeName),
		}
	}
	if h := n.Host; h != nil {
		out.Host = &v1beta1.HostReport{
			Networks:            encodeList(h.Networks, maxItems, encodeNetwork),
			TranslatedAddresses: encodeList(h.Translated, maxItems, encodeAddress),
			Ports:               encodeList(h.Ports, maxItems, encodePort),
			IPVS:                h.IPVS,
			KubeRouter:          h.KubeRouter,
			Cilium:              h.Cilium,
			IgnoresExcludeLabel: h.IgnoresExcludeLabel,
		}
	}
	if t := n.PauseTolerance; t != nil {
		out.PauseTolerance = &v1beta1.PauseToleranceReport{Duration: t.Duration.String(), Origin: shorten(t.Origin, maxText)}
	}
	if f := n.Filter; f != nil {
		out.Filter = &v1beta1.FilterReport{State: encodeName(f.State), Message: shorten(f.Message, maxText)}
	}
	if s := n.SecondChance; s != nil {
		out.SecondChance = &v1beta1.SecondChanceReport{
			State:        encodeName(s.State),
			Message:      shorten(s.Message, maxText),
			Tunnel:       s.Tunnel,
			Hops:         encodeList(s.Hops, maxItems, encodeHops),
			OmittedPools: encodeList(s.OmittedPools, maxItems, encodeName),
		}
	}
	if p := n.Probe; p != nil {
		out.Probe = &v1beta1.ProbeReport{
			ID:        int64(p.ID),
			Used:      encodeList(p.Used, lb.MaxConflicts, encodeConflict),
			Proxies:   slices.Clone(p.Proxies[:min(len(p.Proxies), maxItems)]),
			PendingID: int64(p.Progress.ID),
			Progress:  int64(p.Progress.Count),
		}
	}
	return out
}

// encodeList converts the first values of a list.
func encodeList[From, To any](values []From, limit int, encode func(From) To) (out []To) {
	for _, v := range values[:min(len(values), limit)] {
		out = append(out, encode(v))
	}
	return out
}

// shorten returns the first characters of a text. It replaces bytes that are not UTF-8, as the way
// through JSON would.
func shorten(text string, limit int) string {
	characters := []rune(text)
	return string(characters[:min(len(characters), limit)])
}

func encodeName[Name ~string](name Name) string { return shorten(string(name), maxName) }

func encodeAddress(a netip.Addr) string { return a.WithZone("").String() }

func encodeNetwork(n lb.Network) v1beta1.NetworkReport {
	return v1beta1.NetworkReport{Interface: encodeName(n.Link), Prefix: n.Addr.String()}
}

func encodeRoutes(r fitness.Routes) *v1beta1.PodRoutesReport {
	if r == (fitness.Routes{}) {
		return nil
	}
	missing := encodeList(r.Missing.Names(), maxItems, encodeName)
	return &v1beta1.PodRoutesReport{Kind: encodeName(r.Kind), Missing: missing}
}

func encodeHops(h lb.ProvenHops) v1beta1.HopsReport {
	nodes := encodeList(h.Nodes, maxHops, encodeName)
	return v1beta1.HopsReport{Subnet: h.Subnet.String(), Nodes: nodes}
}

func encodePort(p lb.Port) v1beta1.PortReport {
	return v1beta1.PortReport{Protocol: p.Protocol, Port: int32(p.Number)}
}

func encodeUnforwarded(u Unforwarded) v1beta1.UnforwardedReport {
	return v1beta1.UnforwardedReport{Address: encodeAddress(u.Address), Message: shorten(u.Message, maxText)}
}

func encodeSilence(s lb.Silence) v1beta1.SilenceReport {
	if s.Over {
		return v1beta1.SilenceReport{Node: encodeName(s.Node), Over: true}
	}
	return v1beta1.SilenceReport{Node: encodeName(s.Node), Milliseconds: max(0, s.For.Round(time.Millisecond).Milliseconds())}
}

func encodeLossyPath(p lb.LossyPath) v1beta1.LossyPathReport {
	return v1beta1.LossyPathReport{Node: encodeName(p.Node), Interface: encodeName(p.Link)}
}

func encodeConflict(c lb.Conflict) v1beta1.ConflictReport {
	return v1beta1.ConflictReport{Address: encodeAddress(c.Address), MAC: c.MAC, Node: encodeName(c.Node)}
}

func (n Node) firstOfEachNetwork(all []Unforwarded) (out []Unforwarded) {
	for _, u := range all {
		sameNetwork := func(other Unforwarded) bool { return n.NetworkOf(other.Address) == n.NetworkOf(u.Address) }
		if !slices.ContainsFunc(out, sameNetwork) {
			out = append(out, u)
		}
	}
	return out
}
