package apiaddress

import (
	"cmp"
	"encoding/json"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// Health says how well a node can serve the clients of the address. A higher value is better.
type Health uint8

const (
	// Leaving means that the member stops.
	Leaving Health = iota
	// Down means that the API server of the node does not answer, or shuts down.
	Down
	// NotReady means that the API server answers, but fails its readiness check. It may be
	// starting, or may have lost etcd.
	NotReady
	// Ready means that the API server passes its readiness check.
	Ready
)

// String returns the health as users see it.
func (h Health) String() string {
	return [...]string{"leaving", "down", "not ready", "ready"}[min(h, Ready)]
}

// SteadyTime is how long a Health must last to count as steady. If etcd loses its quorum, all API
// servers notice that within this time.
const SteadyTime = 4 * time.Second

// State is what a member publishes.
type State struct {
	Health Health `json:"health"`
	// Steady means that Health has not changed for SteadyTime.
	Steady bool `json:"steady,omitempty"`
	// Assigned means that another program has put the address on an interface of the node, so its
	// kernel answers for the address.
	Assigned bool `json:"assigned,omitempty"`
	// Owns means that the member considers itself the owner. If several do, the one with the
	// highest Term has taken over last.
	Owns bool   `json:"owns,omitempty"`
	Term uint32 `json:"term,omitempty"`
	// HearsTerm means that the member hears an owner with a Term. Members of earlier releases never
	// say so.
	HearsTerm bool `json:"hearsTerm,omitempty"`
	// Permit comes from the [Watch] of the member. No other member uses it.
	Permit Permit `json:"permit,omitempty"`
}

// Payload encodes the state.
func (s State) Payload() ownership.Payload {
	text, _ := json.Marshal(s) // this type cannot fail
	return ownership.Payload(text)
}

// Member is a node with its last state.
type Member struct {
	ownership.Participant
	State
}

// Members decodes the payloads. A node without a valid payload counts as leaving.
func Members(all []ownership.Participant) []Member {
	out := make([]Member, len(all))
	for i, p := range all {
		out[i].Participant = p
		err := json.Unmarshal([]byte(p.Payload), &out[i].State)
		if err != nil || out[i].Health > Ready {
			out[i].State = State{}
		}
	}
	return out
}

// Inputs returns the function for ownership.Config.Inputs. The tolerance is how long the other
// nodes wait for this node while it is silent.
func Inputs(address netip.Addr, tolerance time.Duration) func([]ownership.Participant) []ownership.Event {
	const name = "api-server"
	return func(all []ownership.Participant) []ownership.Event {
		var nodes []lb.Node
		advertisement := lb.L2Advertisement{Name: name, Pools: []lb.PoolName{name}, DrainTime: new(time.Duration(0))}
		for _, p := range all {
			nodes = append(nodes, lb.Node{Name: p.Name})
			advertisement.Nodes = append(advertisement.Nodes, p.Name)
		}
		// A node that has met no member yet would take the owner for a stranger, and defend the
		// address against it.
		alone := len(all) < 2
		config := lb.Config{
			Pools:            []lb.Pool{{Name: name, Ranges: []lb.Range{{First: address, Last: address}}, IgnoreConflicts: alone}},
			L2Advertisements: []lb.L2Advertisement{advertisement},
		}
		s := plan.ServiceEndpoints{Service: lb.Service{Key: lb.ServiceKey{Name: name}, Addresses: []netip.Addr{address}, Pool: name, LocalTraffic: true}}
		if members := Members(all); mayElect(members[0], members[1:]) {
			for _, m := range candidates(members) {
				s.Endpoints = append(s.Endpoints, lb.Endpoint{Node: m.Name, IPv6: address.Is6(), Serving: true})
			}
		}
		return []ownership.Event{
			ownership.Cluster{View: plan.NewView(config, nodes, nil), Tolerance: tolerance},
			ownership.Service{Key: s.Service.Key, ServiceEndpoints: &s},
		}
	}
}

// mayElect reports whether a member may hold an election. Otherwise, it sees no owner and stays
// silent, until its [Watch] has asked the network.
//
// An owner that has just been lost is replaced without asking, so that a failover takes no longer.
// But not if its node still answers pings, and not by a node that is alone and cannot serve the
// clients well: that node has probably been cut off itself.
func mayElect(self Member, others []Member) bool {
	if self.Permit == Free || hasOwner(others) {
		return true
	}
	ownerMayLive := slices.ContainsFunc(others, func(m Member) bool { return m.Owns && m.SpeakerSilent })
	return self.Permit == Inherits && !ownerMayLive && (self.Health == Ready || !isAlone(others))
}

func hasOwner(others []Member) bool {
	return slices.ContainsFunc(others, func(m Member) bool { return m.SpeakerUp && m.Owns })
}

func isAlone(others []Member) bool {
	return !slices.ContainsFunc(others, func(m Member) bool { return m.SpeakerUp })
}

// candidates returns the members among which package plan elects the owner:
//
//  1. Only the healthiest members count. So some node owns the address even if no API server is ready.
//  2. An owner that is not ready also counts, until it is clear that another API server does better.
//  3. If the kernel of a node answers for the address, that node wins. Otherwise, two nodes would
//     answer.
//  4. The present owner wins.
func candidates(all []Member) []Member {
	all = lb.Filter(all, func(m Member) bool { return m.SpeakerUp })
	best := Leaving
	for _, m := range all {
		best = max(best, m.Health)
	}
	replacement := slices.ContainsFunc(all, func(m Member) bool { return m.Health == Ready && m.Steady })
	all = lb.Filter(all, func(m Member) bool {
		unreadyOwner := m.Owns && m.Health == NotReady
		outdone := m.Steady && replacement
		return m.Health == best || unreadyOwner && !outdone
	})
	if assigned := lb.Filter(all, func(m Member) bool { return m.Assigned }); len(assigned) > 0 {
		all = assigned
	}
	owners := lb.Filter(all, func(m Member) bool { return m.Owns })
	if len(owners) == 0 {
		return all
	}
	return []Member{slices.MaxFunc(owners, func(a, b Member) int {
		return cmp.Or(cmp.Compare(a.Term, b.Term), cmp.Compare(a.Health, b.Health), cmp.Compare(b.Name, a.Name))
	})}
}

// Elected returns the state after an election. "connected" is the result of
// [ownership.Machine.Connected].
//
// A node that is cut off elects itself if no machine answers for the address, because it cannot
// know that it is not the last one. It gets no term, so it loses the address when it returns. An
// owner without a term gets one as soon as it meets members that know no rival. To hear none itself
// is not enough, because a node that returns meets the members one by one.
func (s State) Elected(wins, connected bool, others []Member) State {
	heard := lb.Filter(others, func(m Member) bool { return m.SpeakerUp })
	hasFollower := slices.ContainsFunc(heard, func(m Member) bool { return m.Health > Leaving })
	hasRival := slices.ContainsFunc(heard, func(m Member) bool { return m.Owns || m.HearsTerm })
	accepted := hasFollower && !hasRival
	next := s.Term
	for _, m := range others {
		next = max(next, m.Term)
	}
	takesOver := wins && !s.Owns
	lacksTerm := wins && s.Owns && s.Term == 0
	switch {
	case connected && takesOver, connected && lacksTerm && accepted:
		s.Term = next + 1
	case takesOver:
		s.Term = 0
	}
	s.Owns = wins
	s.HearsTerm = slices.ContainsFunc(heard, func(m Member) bool { return m.Owns && m.Term > 0 })
	return s
}
