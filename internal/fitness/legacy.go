package fitness

// AsReleased returns what a speaker of 3a6cdd68 or of MetalLB knows about a node.
// It knows no silent proxy, no API server and no pod network, and gives NetworkUnavailable no grace.
func (n Node) AsReleased() Node {
	out := Node{Signs: Signs{Proxy: Works}, NetworkUnavailable: n.NetworkUnavailable, NetworkLost: n.NetworkUnavailable, Frozen: n.Frozen}
	out.conditionSuffices = true
	if n.Proxy == Failed {
		out.Proxy = Failed
		out.ProxyKnownUntil = n.ProxyKnownUntil
	}
	return out
}

// WithoutRoutes returns the signs that a speaker of 6f22d6bf goes by. All speakers must elect the
// same owner, so they all use these while such a speaker runs.
func (s Signs) WithoutRoutes() Signs {
	s.PodNetwork.IPv4 = s.PodNetwork.IPv4.WithoutRoutes()
	s.PodNetwork.IPv6 = s.PodNetwork.IPv6.WithoutRoutes()
	return s
}

// ReleasedSigns returns the signs of a speaker that only says whether its kube-proxy has failed.
func ReleasedSigns(proxyDown bool) Signs {
	if proxyDown {
		return Signs{Proxy: Failed}
	}
	return Signs{}
}
