package herald

import (
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/e2e/lab"
)

// SecondChance is what a speaker reports about the segments that its node passes to other nodes.
type SecondChance struct {
	// State is empty if the speaker reports nothing.
	State string
	// Message has details for people.
	Message string
	// Hops has an entry for each ring.
	Hops []Hops
}

// Hops are the proven nodes of one subnet.
type Hops struct {
	Subnet netip.Prefix
	Nodes  []lab.Host
}

// SecondChanceOf reads the report of the speaker on a node.
func SecondChanceOf(ctx context.Context, l *lab.Lab, node lab.Host) (SecondChance, error) {
	const states = "/apis/metallb.io/v1beta1/namespaces/" + Namespace + "/configurationstates"
	request := l.Client().CoreV1().RESTClient().Get().AbsPath(states, "speaker-"+string(node))
	text, err := request.DoRaw(ctx)
	if err != nil {
		return SecondChance{}, fmt.Errorf("read the report of %s: %w", node, err)
	}
	var state struct {
		Status struct {
			Node struct{ SecondChance SecondChance }
		}
	}
	err = json.Unmarshal(text, &state)
	return state.Status.Node.SecondChance, err
}

// AwaitRing waits until each of the nodes reports a hop to exactly the other ones, in each of its
// rings. Open connections then survive a move among these nodes.
func AwaitRing(ctx context.Context, l *lab.Lab, nodes ...lab.Host) error {
	return Await(ctx, fmt.Sprintf("a ring of %v", nodes), func(ctx context.Context) error {
		for _, node := range nodes {
			report, err := SecondChanceOf(ctx, l, node)
			if err != nil {
				return err
			}
			others := slices.DeleteFunc(slices.Sorted(slices.Values(nodes)), Only(node))
			differs := func(h Hops) bool { return !slices.Equal(h.Nodes, others) }
			hasRing := report.State == "working" && len(report.Hops) > 0
			if !hasRing || slices.ContainsFunc(report.Hops, differs) {
				return fmt.Errorf("%s reports %+v", node, report)
			}
		}
		return nil
	})
}
