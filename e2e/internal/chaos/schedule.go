package chaos

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/herald-lb/herald/e2e/lab"
)

// faultKind is a kind of fault.
type faultKind struct {
	name      string
	weight    int // relative frequency: roughly how many of 1000 faults are of this kind
	target    target
	exclusive bool // no other fault in the same round
	restarts  restarts
	silences  bool // the node may stop answering pings, so Herald may take its pods out of Services
	// The duration of a fault is random between these values.
	minDuration, maxDuration time.Duration
	// chooseNode, if set, may replace the planned node when the round begins. Only exclusive kinds
	// have it, because another fault of the round could be on the new node.
	chooseNode func(ctx context.Context, c *cluster, planned lab.Host) (lab.Host, error)
	// inject causes the fault, waits for its duration, and repairs it.
	inject func(context.Context, *cluster, fault) error
}

// selectKinds returns the kinds whose names match a regular expression.
func selectKinds(all []faultKind, expression string) ([]faultKind, error) {
	names, err := regexp.Compile(expression)
	if err != nil {
		return nil, fmt.Errorf("select kinds of faults: %w", err)
	}
	selected := slices.DeleteFunc(all, func(k faultKind) bool { return !names.MatchString(k.name) })
	if len(selected) == 0 {
		return nil, fmt.Errorf("select kinds of faults: no name matches %q", expression)
	}
	return selected, nil
}

// target is the part of the cluster that a fault affects. Faults in the same round have different
// targets.
type target int

const (
	targetNode target = iota // each node is a separate target
	targetAPIServer
	targetControllers
	targetGossip
	targetObjects
	targetStatuses
	targetRouter
)

// restarts specifies which processes of Herald a fault restarts.
type restarts int

const (
	restartsNone    restarts = iota
	restartsOne              // the speaker of the node, or one controller
	restartsLeader           // the leading controller, whichever it is
	restartsSeveral          // speakers of several nodes, and perhaps controllers
)

// errNoEffect is returned by a fault that found nothing to break. Such a fault is not counted.
var errNoEffect = errors.New("the fault had no effect")

// fault is a fault of a round.
type fault struct {
	faultKind
	node       lab.Host      // empty unless the target is a node
	startAfter time.Duration // after the start of the round
	duration   time.Duration
	random     uint64 // seed for the random choices of the inject function
}

func (f fault) String() string {
	if f.node == "" {
		return f.name
	}
	return fmt.Sprintf("%s (%s)", f.name, f.node)
}

// round is a set of faults that happen at the same time, followed by checks.
type round struct {
	number int
	faults []fault
}

func (r round) String() string {
	var names []string
	for _, f := range r.faults {
		names = append(names, f.String())
	}
	return strings.Join(names, ", ")
}

// severalFaults is the table row for rounds with several faults.
const severalFaults = "several faults"

// row returns the table row of a round, or "" if no fault had an effect.
func (r round) row() string {
	switch len(r.faults) {
	case 0:
		return ""
	case 1:
		return r.faults[0].name
	}
	return severalFaults
}

// schedule contains all rounds of a run.
type schedule struct {
	rounds []round
	// leakCheckFrom is the index of the first round of the leak check. From this round on, no fault
	// restarts the protected controller or the speaker on protectedNode, so that leaks have time to
	// show.
	leakCheckFrom int
}

// skips reports whether to skip a round. After a third of the time limit, a run skips ahead to the
// leak check, which gets the remaining time.
func (s schedule) skips(index int, elapsed, limit time.Duration) bool {
	return limit > 0 && elapsed > limit/3 && index < s.leakCheckFrom && s.leakCheckFrom < len(s.rounds)
}

// protectedNode is the node whose speaker is not restarted during the leak check.
const protectedNode lab.Host = "node1"

// newSchedule creates a random schedule with the given number of faults and at least one of each
// kind. At least a third of the faults come before the leak check. They include all faults that
// restart the leading controller or several speakers.
func newSchedule(kinds []faultKind, seed uint64, count int, nodes []lab.Host) schedule {
	g := generator{random: rand.New(rand.NewPCG(seed, 0)), nodes: nodes}
	var early, late []faultKind
	for _, k := range g.chooseKinds(kinds, count) {
		if k.restarts >= restartsLeader {
			early = append(early, k)
		} else {
			late = append(late, k)
		}
	}
	if more := count/3 - len(early); more > 0 {
		early, late = append(early, late[:more]...), late[more:]
	}
	g.shuffle(early)
	s := schedule{rounds: g.rounds(early)}
	s.leakCheckFrom = len(s.rounds)
	g.protected = protectedNode
	s.rounds = append(s.rounds, g.rounds(late)...)
	for i := range s.rounds {
		s.rounds[i].number = i + 1
	}
	return s
}

// generator makes the random choices of a schedule.
type generator struct {
	random    *rand.Rand
	nodes     []lab.Host
	protected lab.Host // no fault restarts the speaker of this node
}

// chooseKinds returns each kind once, and then random kinds by weight.
func (g generator) chooseKinds(all []faultKind, count int) []faultKind {
	chosen := slices.Clone(all)
	var weighted []faultKind
	for _, k := range all {
		weighted = append(weighted, slices.Repeat([]faultKind{k}, k.weight)...)
	}
	for len(chosen) < count {
		chosen = append(chosen, weighted[g.random.IntN(len(weighted))])
	}
	g.shuffle(chosen)
	return chosen
}

func (g generator) shuffle(kinds []faultKind) {
	g.random.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
}

// rounds groups the faults into rounds. About half of the rounds have several faults.
func (g generator) rounds(kinds []faultKind) (all []round) {
	remaining := slices.Clone(kinds)
	for len(remaining) > 0 {
		var r round
		size := []int{1, 1, 1, 2, 3, 4}[g.random.IntN(6)]
		remaining = slices.DeleteFunc(remaining, func(k faultKind) bool {
			f, ok := g.newFault(k, r)
			if len(r.faults) == size || !ok {
				return false
			}
			r.faults = append(r.faults, f)
			return true
		})
		all = append(all, r)
	}
	return all
}

// maxNodes limits the number of nodes that a round affects, so that enough nodes are left to take over.
const maxNodes = 3

// newFault creates a fault for a round. The second result is false if the fault does not fit, for
// example because its target is taken.
func (g generator) newFault(k faultKind, r round) (f fault, ok bool) {
	affected := map[lab.Host]bool{}
	for _, other := range r.faults {
		if other.exclusive || k.exclusive || (k.target == other.target && k.target != targetNode) {
			return fault{}, false
		}
		if other.node != "" {
			affected[other.node] = true
		}
	}
	f = fault{faultKind: k, startAfter: g.between(0, time.Second), duration: g.between(k.minDuration, k.maxDuration), random: g.random.Uint64()}
	if k.target != targetNode {
		return f, true
	}
	candidates := slices.DeleteFunc(slices.Clone(g.nodes), func(h lab.Host) bool {
		return affected[h] || (h == g.protected && k.restarts != restartsNone)
	})
	if len(affected) == maxNodes || len(candidates) == 0 {
		return fault{}, false
	}
	f.node = candidates[g.random.IntN(len(candidates))]
	return f, true
}

func (g generator) between(shortest, longest time.Duration) time.Duration {
	return shortest + time.Duration(g.random.Int64N(int64(longest-shortest)+1))
}
