package fitness

// AsReleased returns what an older speaker knows about a node. All speakers must elect the same owner, so they all use this while such a speaker
// runs. It knows no signs, and gives NetworkUnavailable no grace.
func (n Node) AsReleased() Node {
	return Node{Signs: Signs{Proxy: Works}, NetworkUnavailable: n.NetworkUnavailable, NetworkLost: n.NetworkUnavailable, Frozen: n.Frozen}
}

// WithoutFamilies returns the signs that a speaker of 68cd8a84 goes by. All speakers must elect the same owner, so they all use these while such a
// speaker runs.
func (s Signs) WithoutFamilies() Signs {
	return Signs{Proxy: s.Proxy, API: s.API, PodNetwork: Both(s.AnyPodNetwork())}
}

// ReleasedSigns returns the signs of a speaker that only says whether its kube-proxy has failed.
func ReleasedSigns(proxyDown bool) Signs {
	if proxyDown {
		return Signs{Proxy: Failed}
	}
	return Signs{}
}
