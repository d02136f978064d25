package plan

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// MaxGateways limits the sessions of one node for one BGPPeer.
const MaxGateways = 8

// Routers says with which routers a node has sessions.
type Routers struct {
	// Peers has one entry for each session. A peer with several gateways occurs several times.
	Peers []lb.Peer
	// Unopened has the sessions that the node does not open, each with the reason.
	Unopened []lb.SessionState
	// Notices holds a remark about each peer that has too many gateways.
	Notices map[lb.PeerName]string
}

// FindRouters replaces each peer that has a rule for gateways by a peer for each gateway that the
// rule admits. If there are too many gateways, the first ones count. A router gets only one
// session: a peer that names it wins over a rule, and an older rule over a newer one.
func FindRouters(node lb.NodeName, peers []lb.Peer, gateways []lb.Gateway) Routers {
	out := Routers{Notices: map[lb.PeerName]string{}}
	var searching []lb.Peer
	for _, p := range peers {
		if p.Gateways == nil {
			out.Peers = append(out.Peers, p)
		} else {
			searching = append(searching, p)
		}
	}
	slices.SortFunc(searching, func(a, b lb.Peer) int {
		return cmp.Or(a.Gateways.Created.Compare(b.Gateways.Created), cmp.Compare(a.Name, b.Name))
	})
	for _, p := range searching {
		out.add(node, p, gateways)
	}
	return out
}

func (r *Routers) add(node lb.NodeName, p lb.Peer, gateways []lb.Gateway) {
	var admitted, others []netip.Addr
	for _, g := range gateways {
		switch {
		case g.VRF != p.VRF:
		case p.Gateways.Admits(g.Address):
			admitted = append(admitted, g.Address)
		default:
			others = append(others, g.Address)
		}
	}
	if len(admitted) == 0 {
		r.Unopened = append(r.Unopened, Unopened(p, lb.NoGateway, whyNoGateway(p, others)))
	}
	if len(admitted) > MaxGateways {
		r.Notices[p.Name] = fmt.Sprintf("node %s has %d default gateways inside spec.defaultGateway.within, and uses only %d", node, len(admitted), MaxGateways)
		admitted = admitted[:MaxGateways]
	}
	for _, gateway := range admitted {
		found := p.At(gateway)
		i := slices.IndexFunc(r.Peers, func(other lb.Peer) bool { return reachesGateway(other, found) })
		if i < 0 {
			r.Peers = append(r.Peers, found)
			continue
		}
		why := fmt.Sprintf("BGPPeer %s has the session with the gateway %s", r.Peers[i].Name, gateway)
		r.Unopened = append(r.Unopened, Unopened(found, lb.ServedByOtherPeer, why))
	}
}

// reachesGateway reports whether the router of a peer is a gateway. A peer that names only an
// interface may use any link-local router there.
func reachesGateway(p, gateway lb.Peer) bool {
	if !p.Address.IsValid() {
		return p.Interface == gateway.Interface
	}
	return p.Address == gateway.Address && p.VRF == gateway.VRF
}

func whyNoGateway(p lb.Peer, others []netip.Addr) string {
	switch {
	case len(others) > 0:
		shown := lb.JoinAddresses(others[:min(len(others), MaxGateways)])
		return "no default gateway is inside spec.defaultGateway.within: the node has " + shown
	case p.VRF != "":
		return "the node has no default gateway in VRF " + p.VRF
	}
	return "the node has no default gateway"
}

// Unopened returns the state of a session that the node does not open.
func Unopened(p lb.Peer, reason lb.Reason, why string) lb.SessionState {
	return lb.SessionState{Peer: p.Name, Remote: p.Remote, Status: lb.Idle, DownReason: reason, LastError: why}
}
