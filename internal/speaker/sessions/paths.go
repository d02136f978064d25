package sessions

import (
	"cmp"
	"net/netip"
	"slices"
	"sync"

	"github.com/herald-lb/herald/internal/lb"
)

// PathListener is the part of the BGP speaker that BFD controls. Neither function blocks, and both
// may be called from any goroutine.
type PathListener interface {
	PathDown(peer lb.SessionName, why string)
	PathUp(peer lb.SessionName)
}

// Paths connects BFD with BGP. When BFD detects that the path to a router is broken, the BGP
// sessions over this path are closed immediately. The sessions may connect again when the path
// works (RFC 5882, section 4.3).
type Paths struct {
	bgp PathListener

	mu sync.Mutex
	// peers lists the BGP peers that depend on each BFD session.
	peers map[lb.BFDKey][]lb.SessionName
	// down holds the peers that wait for a BFD session, either because that session has failed or
	// because the peer has bfdStrict.
	down map[lb.SessionName]lb.BFDKey
}

// NewPaths returns Paths without sessions. Let BFD call [Paths.Changed].
func NewPaths(bgp PathListener) *Paths {
	return &Paths{bgp: bgp, peers: map[lb.BFDKey][]lb.SessionName{}, down: map[lb.SessionName]lb.BFDKey{}}
}

// Changed is called by BFD when a path breaks or works again. If the router has disabled its end of
// the session (AdminDown), the path does not count as broken (RFC 5882, section 3.2).
func (p *Paths) Changed(key lb.BFDKey, state lb.BFDState) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, peer := range p.peers[key] {
		switch {
		case state.Status == lb.BFDUp:
			delete(p.down, peer)
			p.bgp.PathUp(peer) // the router is reachable, so BGP retries now, even if it was not waiting for BFD
		case state.RemoteStatus != lb.BFDAdminDown:
			p.down[peer] = key
			p.bgp.PathDown(peer, state.Diagnostic)
		}
	}
}

// release lets the BGP session with a peer connect, if that session is waiting for BFD. Call
// release with the lock held.
func (p *Paths) release(peer lb.SessionName) {
	if _, ok := p.down[peer]; ok {
		delete(p.down, peer)
		p.bgp.PathUp(peer)
	}
}

// set returns the BFD sessions that the BGP sessions need. A peer stops waiting for its old BFD
// session if it now uses a different BFD session, or none.
func (p *Paths) set(sessions []lb.Session, states []lb.SessionState, links []lb.Link) []lb.BFDSession {
	var wanted []lb.BFDSession
	peers := map[lb.BFDKey][]lb.SessionName{}
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, s := range sessions {
		path, ok := pathTo(s.Peer, states, links)
		if !ok {
			continue
		}
		key := path.Key()
		peer := s.Peer.SessionName()
		if peers[key] == nil {
			wanted = append(wanted, path)
		}
		peers[key] = append(peers[key], peer)
		if s.Peer.BFDStrict && !slices.Contains(p.peers[key], peer) { // BGP waits for BFD from the start
			p.down[peer] = key
		}
	}
	p.peers = peers
	for peer, key := range p.down {
		if !slices.Contains(peers[key], peer) {
			p.release(peer)
		}
	}
	return wanted
}

// addBFD adds the states of the BFD sessions to the states of the BGP sessions. It reads the BFD
// states with the lock held, so that they are at least as new as the state that Changed last received.
func (p *Paths) addBFD(sessions []lb.SessionState, read func() map[lb.BFDKey]lb.BFDState) []lb.SessionState {
	p.mu.Lock()
	defer p.mu.Unlock()
	out := slices.Clone(sessions)
	bfd := read()
	for key, peers := range p.peers {
		state, ok := bfd[key]
		if !ok {
			continue
		}
		for i := range out {
			if slices.Contains(peers, out[i].SessionName()) {
				out[i].BFD = &state
				if out[i].DownReason == lb.BFDSessionDown { // BGP may be waiting for BFD although PathDown was never called
					p.down[out[i].SessionName()] = key
				}
			}
		}
		for _, peer := range peers {
			// The router reported AdminDown after the path had gone down, or BFD was up before the
			// BGP session was configured.
			if state.RemoteStatus == lb.BFDAdminDown || state.Status == lb.BFDUp {
				p.release(peer)
			}
		}
	}
	return out
}

// pathTo returns the BFD session to a peer, if the peer has a BFD profile and a known address, and
// its session is not withheld.
func pathTo(peer lb.Peer, states []lb.SessionState, links []lb.Link) (lb.BFDSession, bool) {
	isWithheld := func(s lb.SessionState) bool { return s.SessionName() == peer.SessionName() && s.Withheld }
	if peer.BFD == nil || slices.ContainsFunc(states, isWithheld) {
		return lb.BFDSession{}, false
	}
	path := lb.BFDSession{
		Peer: peer.Address, Local: peer.SourceAddress, Interface: peer.Interface, VRF: peer.VRF,
		MultiHop: multiHop(peer, links), Profile: *peer.BFD,
	}
	if peer.Interface != "" {
		path.Local = netip.Addr{}                                 // unnumbered sessions use the link-local address
		path.VRF = cmp.Or(peer.VRF, vrfOf(peer.Interface, links)) // the router's packets arrive in the VRF of the link
		i := slices.IndexFunc(states, func(s lb.SessionState) bool { return s.SessionName() == peer.SessionName() })
		if i < 0 {
			return path, false
		}
		path.Peer = states[i].Address
	}
	return path, path.Peer.IsValid()
}

// multiHop reports whether routers may be on the path to the peer. For an external peer,
// ebgpMultiHop decides. For a peer that does not need that field, the result is true if the peer is
// in no network of its VRF. Most routers use the same rule. For the others, there is bfdMultiHop:
// both ends of a BFD session must agree on single-hop or multihop.
func multiHop(peer lb.Peer, links []lb.Link) bool {
	if peer.BFDMultiHop != nil {
		return *peer.BFDMultiHop
	}
	if peer.Interface != "" {
		return false
	}
	if !peer.InOwnAS() || peer.MultiHop && !peer.Internal() {
		return peer.MultiHop
	}
	if peer.IsGateway { // it is on a link, even if the address of the node has no network
		return false
	}
	contains := func(network netip.Prefix) bool { return network.Contains(peer.Address.WithZone("")) }
	vrf := vrfOf(peer.VRF, links)
	return !slices.ContainsFunc(links, func(l lb.Link) bool { return l.VRF == vrf && slices.ContainsFunc(l.Addrs, contains) })
}

// vrfOf returns the VRF of a device. It returns "" for the default VRF, and for an unknown device.
func vrfOf(device string, links []lb.Link) string {
	if i := slices.IndexFunc(links, func(l lb.Link) bool { return l.Name == device }); i >= 0 {
		return links[i].VRF
	}
	return ""
}
