package reporter

import (
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/speaker/speakertest"
)

func TestTheMessageOfAContestNamesTheRival(t *testing.T) {
	for name, tt := range map[string]struct {
		contested map[string][]string
		rivals    []string
		want      []string
	}{
		"no contest": {nil, nil, nil},
		"a split ring": {
			map[string][]string{"ServiceL2Status": {"node node-b", "node node-c"}},
			[]string{"node-b", "node-c"},
			[]string{"other nodes announce the same Services as this node: node-b, node-c. Allow port 7946, TCP and UDP, between all nodes"},
		},
		"other programs": {
			map[string][]string{"ServiceL2Status": {`the field manager "gitops"`}, "BGPSessionState": {"another program"}},
			nil,
			[]string{
				"another program keeps changing objects of kind BGPSessionState",
				`the field manager "gitops" keeps changing objects of kind ServiceL2Status`,
			},
		},
	} {
		if diff := gocmp.Diff(tt.want, contestProblems(tt.contested, tt.rivals, 7946)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestAContestIsOneEventOnTheNode(t *testing.T) {
	var events speakertest.NodeEvents
	r := newTestReporter(&events)
	for _, now := range [][]string{{"x"}, {"x"}, {"x", "y"}, nil, {"x"}} {
		r.ReportNodeProblems(lb.StatusContested, now)
	}
	if diff := gocmp.Diff(speakertest.NodeEvents{"node-a statusContested x", "node-a statusContested y", "node-a statusContested x"}, events); diff != "" {
		t.Errorf("want one event each time a contest begins (-want +got):\n%s", diff)
	}
}
