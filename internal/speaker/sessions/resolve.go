package sessions

import (
	"fmt"
	"net/netip"
	"slices"
	"sort"
	"strings"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// resolved is what the configured peers mean on this node, with its gateways and its AS number.
type resolved struct {
	sessions []lb.Session
	unopened []lb.SessionState
	// asns holds the AS number that the node uses with each peer. nodeASNs has only those of peers
	// with myASNFrom.
	asns, nodeASNs map[lb.PeerName]uint32
	notices        map[lb.PeerName]string
}

// resolve returns the sessions to open. If the Node has no valid AS number for a peer, the number
// from "before" stays in use.
func resolve(configured []lb.Session, node lb.Node, gateways gatewayView, before resolved) resolved {
	var peers []lb.Peer
	routes := map[lb.PeerName][]lb.Route{}
	for _, s := range configured {
		peers = append(peers, s.Peer)
		routes[s.Peer.Name] = s.Routes
	}
	routers := plan.FindRouters(node.Name, peers, gateways.known.list())
	out := resolved{unopened: routers.Unopened, notices: routers.Notices, asns: map[lb.PeerName]uint32{}, nodeASNs: map[lb.PeerName]uint32{}}
	if !gateways.read {
		explainUnread(out.unopened, gateways.problem)
	}
	missing := map[lb.PeerName]error{}
	for _, p := range peers {
		missing[p.Name] = out.chooseASN(p, node, before.asns[p.Name])
	}
	for _, p := range routers.Peers {
		if missing[p.Name] != nil {
			out.unopened = append(out.unopened, plan.Unopened(p, lb.InvalidNodeASN, missing[p.Name].Error()))
			continue
		}
		p.MyASN = out.asns[p.Name]
		p.MyASNFrom = lb.ASNSource{} // the same number from another source continues the session
		out.sessions = append(out.sessions, lb.Session{Peer: p, Routes: carried(p, routes[p.Name])})
	}
	return out
}

// explainUnread corrects the reason why peers have no gateway while the routes are unknown.
func explainUnread(unopened []lb.SessionState, problem string) {
	for i := range unopened {
		if problem == "" {
			unopened[i].DownReason = lb.Connecting
			unopened[i].LastError = ""
		} else {
			unopened[i].LastError = "cannot read the routes of the node: " + problem
		}
	}
}

// chooseASN records the AS number for a peer. It returns an error if there is none.
func (r *resolved) chooseASN(p lb.Peer, node lb.Node, last uint32) error {
	if !p.MyASNFrom.IsSet() {
		r.asns[p.Name] = p.MyASN
		return nil
	}
	asn, err := p.MyASNFrom.Of(node)
	if err != nil && last == 0 {
		return err
	}
	if err != nil {
		asn = last
		r.notices[p.Name] = lines(r.notices[p.Name], fmt.Sprintf("%s; the node keeps AS %d until its speaker restarts", err, last))
	}
	r.asns[p.Name] = asn
	r.nodeASNs[p.Name] = asn
	return nil
}

// lines joins two texts, of which each may be empty.
func lines(a, b string) string { return strings.Trim(a+"\n"+b, "\n") }

// gatewayFamily returns "IPv4" or "IPv6" if the router is a gateway whose session carries only that
// family, and otherwise "".
func gatewayFamily(p lb.Peer) string {
	both := p.CarriesFamily(netip.IPv4Unspecified()) && p.CarriesFamily(netip.IPv6Unspecified())
	if !p.IsGateway || both {
		return ""
	}
	return lb.FamilyOf(p.Address)
}

// carried returns the routes that a session can carry. A peer may have gateways of both IP
// families. In sorted routes, IPv4 comes first.
func carried(p lb.Peer, routes []lb.Route) []lb.Route {
	if gatewayFamily(p) == "" {
		return routes
	}
	firstIPv6 := sort.Search(len(routes), func(i int) bool { return routes[i].Prefix.Addr().Is6() })
	if p.Address.Is4() {
		return routes[:firstIPv6]
	}
	return routes[firstIPv6:]
}

// describe adds the unopened sessions to the states of the others, and what the node has found to all.
func (r *resolved) describe(states []lb.SessionState) []lb.SessionState {
	families := map[lb.SessionName]string{}
	for _, s := range r.sessions {
		families[s.Peer.SessionName()] = gatewayFamily(s.Peer)
	}
	out := slices.Concat(states, r.unopened)
	for i, state := range out {
		out[i].NodeASN = r.nodeASNs[state.Peer]
		out[i].Notice = r.notices[state.Peer]
		out[i].GatewayFamily = families[state.SessionName()]
	}
	return out
}
