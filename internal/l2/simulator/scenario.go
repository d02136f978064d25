package simulator

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"
)

// Topology says where the clients are. Gossip and the API server are always on eth0.
type Topology int

// The topologies.
const (
	OneNetwork Topology = iota
	TwoNetworks
	PlainLink
)

func (t Topology) String() string {
	return [...]string{"clients on eth0", "clients on eth1", "clients on eth1, which has no address"}[t]
}

// Scenario is a cluster and what happens to it.
type Scenario struct {
	// Seed determines all delays and losses.
	Seed     uint64
	Nodes    int
	Topology Topology
	// Gateway means that the nodes can ping the router.
	Gateway bool
	// Lossy means that 10 % of all datagrams and frames are lost.
	Lossy bool
	// Tolerance is the pause tolerance of all nodes.
	Tolerance time.Duration
	// Old is the number of nodes that start with a speaker of the previous release. A restart upgrades them.
	Old    int
	Faults []Fault
	// Stranger means that a machine outside the cluster has an address of the pool, and later takes that of a Service, too. Proxy means that
	// the router answers for every address.
	Stranger, Proxy bool
	// Strict turns off the exceptions in limits.go.
	Strict bool
}

// Fault is a failure or a planned change.
type Fault struct {
	// At is the time since the cluster became ready.
	At, Lasts time.Duration
	Kind      Kind
	// Node is the index of the node that the fault hits. Other is a second node, a link or a variant, depending on the kind.
	Node, Other int
}

// Generate returns the scenario of a seed. Faults come in groups: those of a group overlap, and the cluster calms down between groups.
func Generate(seed uint64) Scenario {
	r := rand.New(rand.NewPCG(seed, 0))
	s := Scenario{Seed: seed, Nodes: 2 + r.IntN(4), Topology: Topology(r.IntN(4) % 3), Gateway: r.IntN(2) == 0, Lossy: r.IntN(16) == 0}
	if r.IntN(4) == 0 {
		s.Tolerance = time.Second
	}
	if r.IntN(8) == 0 {
		s.Old = 1 + r.IntN(s.Nodes)
	}
	s.Stranger = seed%4 == 0
	s.Proxy = seed%3 == 0
	at := time.Duration(0)
	for range 16 {
		switch r.IntN(5) {
		case 0:
			at += between(r, 0, 150*time.Millisecond)
		case 1, 2:
			at += between(r, 0, 3*time.Second)
		default:
			at += between(r, 6*time.Second, 16*time.Second)
		}
		if s.Old > 0 && len(s.Faults) > 0 { // old speakers have faults of their own in overlaps
			last := s.Faults[len(s.Faults)-1]
			at = last.At + last.Lasts + between(r, 8*time.Second, 16*time.Second)
		}
		kind := Kind(r.IntN(int(kinds)))
		lasts := between(r, kind.describe().shortest, kind.describe().longest)
		if r.IntN(2) == 0 {
			lasts = between(r, kind.describe().shortest, lasts)
		}
		s.Faults = append(s.Faults, Fault{at.Round(time.Millisecond), lasts.Round(time.Millisecond), kind, r.IntN(s.Nodes), r.IntN(60)})
	}
	return s
}

func between(r *rand.Rand, low, high time.Duration) time.Duration {
	return low + time.Duration(r.Int64N(int64(high-low)+1))
}

// Shrink returns a smaller scenario that violates the same invariant.
func Shrink(s Scenario, invariant int) Scenario {
	for again := true; again; {
		again = false
		for _, smaller := range s.smaller() {
			if v := Run(smaller); v != nil && v.Invariant == invariant {
				s = smaller
				again = true
				break
			}
		}
	}
	return s
}

func (s Scenario) smaller() (out []Scenario) {
	with := func(differs bool, change func(*Scenario)) {
		if differs {
			out = append(out, s)
			change(&out[len(out)-1])
		}
	}
	for i := range slices.Backward(s.Faults) {
		with(true, func(o *Scenario) { o.Faults = slices.Delete(slices.Clone(s.Faults), i, i+1) })
	}
	with(s.Lossy, func(o *Scenario) { o.Lossy = false })
	with(s.Stranger, func(o *Scenario) { o.Stranger = false })
	with(s.Proxy, func(o *Scenario) { o.Proxy = false })
	with(s.Old > 0, func(o *Scenario) { o.Old = 0 })
	with(s.Tolerance > 0, func(o *Scenario) { o.Tolerance = 0 })
	with(s.Topology != OneNetwork, func(o *Scenario) { o.Topology = OneNetwork })
	with(s.Nodes > 2, func(o *Scenario) { o.Nodes-- })
	return out
}

// Story runs a scenario, and returns what happens in it.
func Story(s Scenario) string {
	var story strings.Builder
	fmt.Fprintf(&story, "seed %d: %d nodes (%d with an old speaker), %s, nodes ping the router: %t, packet loss: %t, pause tolerance: %s\n",
		s.Seed, s.Nodes, min(s.Old, s.Nodes), s.Topology, s.Gateway, s.Lossy, s.Tolerance)
	if v := newWorld(s, &story).run(); v != nil {
		fmt.Fprintln(&story, v)
	}
	return story.String()
}

// Run runs a scenario. It returns the first violation, or nil.
func Run(s Scenario) *Violation { return newWorld(s, nil).run() }
