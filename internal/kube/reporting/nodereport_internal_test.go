package reporting

import (
	"testing"

	"github.com/herald-lb/herald/internal/lb"
)

func TestProblemsSetAndClearTheirFields(t *testing.T) {
	var s ConfigurationState
	for i, step := range []struct {
		reason      lb.Reason
		id          string
		arp, gossip bool
	}{
		{lb.NodeMisconfigured, NonStrictARP, true, false},
		{lb.SpeakersUnreachable, GossipAddressLost, true, true},
		{lb.NodeMisconfigured, "another problem", false, true},
		{lb.SpeakersUnreachable, "another problem", false, false},
	} {
		s.SetNodeProblems(step.reason, []NodeProblem{{ID: step.id, Message: "any words"}})
		if s.node.NonStrictARP != step.arp || s.node.GossipAddressLost != step.gossip {
			t.Errorf("step %d: got %+v", i, s.node)
		}
	}
}
