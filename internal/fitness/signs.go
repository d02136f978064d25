package fitness

import "slices"

// Signs holds what a speaker finds out about its own node. It tells the other speakers in gossip,
// and the controller in its report.
type Signs struct {
	// Proxy is the health check of kube-proxy, or of its replacement.
	Proxy Evidence
	// ProxyStalled has the IP families for which the proxy itself says that it cannot write its
	// rules. The check then fails, too.
	ProxyStalled ByFamily[bool]
	// Rules says whether the node translates the addresses of Services. Silent is no bad sign here:
	// a replacement of kube-proxy translates where the check cannot see it.
	Rules ByFamily[Evidence]
	// API is the speaker's connection to the API server. A proxy beside a speaker that has lost it
	// probably learns of no change either.
	API Evidence
	// PodNetwork is the way from the node to the pods of other nodes.
	PodNetwork ByFamily[Evidence]
	// Routes is what the node's routes to those pods show.
	Routes ByFamily[Routes]
}

// ByFamily holds one value for each IP family.
type ByFamily[T comparable] struct{ IPv4, IPv6 T }

// Both returns the same value for both IP families.
func Both[T comparable](v T) ByFamily[T] { return ByFamily[T]{v, v} }

// Has reports whether an IP family has the value.
func (b ByFamily[T]) Has(v T) bool { return b.IPv4 == v || b.IPv6 == v }

func (b ByFamily[T]) of(ipv6 bool) T {
	if ipv6 {
		return b.IPv6
	}
	return b.IPv4
}

// AnyPodNetwork sums up the pod network for people and for older programs. A family that has never
// worked may not be in use, so it does not count beside one that has.
func (s Signs) AnyPodNetwork() Evidence {
	order := []Evidence{Failed, Faltering, Recovered, Works, Silent}
	if i := slices.IndexFunc(order, s.WithoutRoutes().PodNetwork.Has); i >= 0 {
		return order[i]
	}
	return Unchecked
}

// proxyIn returns the evidence about the rules of one IP family. A proxy that names only the other
// family as stalled works for this one.
func (s Signs) proxyIn(ipv6 bool) Evidence {
	if s.ProxyStalled.of(!ipv6) && !s.ProxyStalled.of(ipv6) {
		return Works
	}
	return s.Proxy
}

// lostRules returns the IP families in which the node has had kube-proxy's rules, and has lost them.
func (s Signs) lostRules() ByFamily[bool] {
	return ByFamily[bool]{IPv4: s.Rules.IPv4 == Failed, IPv6: s.Rules.IPv6 == Failed}
}

// OnlyBad returns what the signs of a node still show when they are out of date. The API server is
// left out, because other speakers tell of that.
func (s Signs) OnlyBad() Signs {
	ifBad := func(e Evidence) Evidence {
		if e.IsBad() {
			return e
		}
		return Unchecked
	}
	pods := ByFamily[Evidence]{ifBad(s.PodNetwork.IPv4), ifBad(s.PodNetwork.IPv6)}
	bad := Signs{Proxy: ifBad(s.Proxy), ProxyStalled: s.ProxyStalled, PodNetwork: pods}
	bad.Rules = ByFamily[Evidence]{ifBad(s.Rules.IPv4), ifBad(s.Rules.IPv6)}
	if s.namesMissingRoutes() {
		bad.Routes = s.Routes
	}
	return bad
}

func (s Signs) namesMissingRoutes() bool {
	return !s.Routes.IPv4.Missing.IsEmpty() || !s.Routes.IPv6.Missing.IsEmpty()
}
