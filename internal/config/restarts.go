package config

import (
	"fmt"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// Restart describes the sessions of a BGPPeer that a change restarts.
type Restart struct {
	Peer lb.PeerName `json:"peer"`
	// Fields are the changed fields that need a new session.
	Fields []string      `json:"fields"`
	Nodes  []lb.NodeName `json:"nodes"`
	// WithinSeconds is the time in which the nodes take their turns. It is 0 if all restart at once.
	WithinSeconds int `json:"withinSeconds"`
	// MayBreakConnections is false if a router with graceful restart keeps the routes.
	MayBreakConnections bool `json:"mayBreakConnections"`
	// OnlyIfPasswordDiffers means that only the password may change, and that it is in a Secret
	// that was not read.
	OnlyIfPasswordDiffers bool `json:"onlyIfPasswordDiffers,omitempty"`

	// graceful is enableGracefulRestart after the change.
	graceful bool
}

// Peering is what the sessions of a cluster follow from.
type Peering struct {
	Peers []lb.Peer
	Nodes []lb.Node
}

// Restarts returns the sessions that exist before and after a change, but need a new connection.
func Restarts(before, after Peering) (out []Restart) {
	for _, next := range after.Peers {
		i := slices.IndexFunc(before.Peers, func(p lb.Peer) bool { return p.Name == next.Name })
		if i < 0 {
			continue
		}
		r := newRestart(before.on(before.Peers[i]), after.on(next), next, lb.TurnGroupOf(next, after.Peers))
		if len(r.Nodes) > 0 {
			out = append(out, r)
		}
	}
	return out
}

// on returns the settings of a peer on each of its nodes. It leaves out the nodes that lack their
// AS number.
func (p Peering) on(peer lb.Peer) map[lb.NodeName]lb.Peer {
	out := map[lb.NodeName]lb.Peer{}
	for _, node := range p.Nodes {
		own := peer
		if peer.MyASNFrom.IsSet() {
			own.MyASN, _ = peer.MyASNFrom.Of(node) // 0 after an error
		}
		if lb.InSorted(peer.Nodes, node.Name) && own.MyASN != 0 {
			out[node.Name] = own
		}
	}
	return out
}

func newRestart(before, after map[lb.NodeName]lb.Peer, peer lb.Peer, group lb.TurnGroup) Restart {
	r := Restart{Peer: peer.Name, graceful: peer.GracefulRestart}
	hasUnknownPassword := false
	for _, node := range peer.Nodes {
		old, hadSession := before[node]
		next, hasSession := after[node]
		fields := lb.RestartFields(old, next)
		if !hadSession || !hasSession || len(fields) == 0 {
			continue
		}
		r.Nodes = append(r.Nodes, node)
		r.Fields = lb.SortedSet(append(r.Fields, fields...))
		r.MayBreakConnections = r.MayBreakConnections || !keepsRoutes(old, next)
		hasUnknownPassword = old.Password.IsUnknown() || next.Password.IsUnknown()
	}
	r.OnlyIfPasswordDiffers = hasUnknownPassword && slices.Equal(r.Fields, []string{"password"})
	if !slices.Contains(r.Fields, "defaultGateway") { // sessions with gateways have other names, so the old ones end as if they were deleted
		r.WithinSeconds = group.TurnCount() * int(lb.TurnTime/time.Second)
	}
	return r
}

// keepsRoutes reports whether a router with graceful restart keeps the routes. It drops them if the
// new session lacks the capability (RFC 4724, section 4.2), or belongs to another neighbor. BIRD
// also drops them when it gets a new password.
func keepsRoutes(before, after lb.Peer) bool {
	sameNeighbor := before.SameRouter(after) && before.EffectiveASN() == after.EffectiveASN() && before.Password == after.Password
	return sameNeighbor && before.GracefulRestart && after.GracefulRestart
}

// String returns the warning about the restart. It names no node.
func (r Restart) String() string {
	cause := "the change of " + lb.JoinAll(r.Fields)
	if r.OnlyIfPasswordDiffers {
		cause = "if the password differs, the change"
	}
	when := "at once"
	if r.WithinSeconds > 0 {
		when = fmt.Sprintf("in turns, within %ds", r.WithinSeconds)
	}
	text := fmt.Sprintf("%s restarts the established sessions of BGPPeer %s %s: %s", cause, r.Peer, when, r.effect())
	if slices.Contains(r.Fields, "password") {
		text += "; a restarted session stays down until the router has the same password"
	}
	return text
}

func (r Restart) effect() string {
	switch {
	case !r.MayBreakConnections:
		return "a router with graceful restart keeps the routes"
	case r.graceful:
		return "open connections without a second chance may break this time"
	}
	return "open connections without a second chance may break, because enableGracefulRestart is off"
}
