package diagnosis

import (
	"testing"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

func TestWhatIsSaidAboutThePodNetworkDependsOnOtherNodes(t *testing.T) {
	node := func(e fitness.Evidence) (n fitness.Node) {
		n.PodNetwork.IPv4 = e
		return n
	}
	for _, tc := range []struct {
		here, there fitness.Evidence
		state       string
		tunnelNotes int
	}{
		{fitness.Failed, fitness.Works, "no pod network", 0},
		{fitness.Failed, fitness.Failed, "pod network unknown", 0},
		{fitness.LacksPodRoutes, fitness.HasPodRoutes, "no pod network", 0},
		{fitness.Silent, fitness.Silent, "Ready", 1},
	} {
		var d Diagnosis
		d.Ready = map[lb.NodeName]bool{"a": true, "b": true}
		d.View.Speakers = []lb.NodeName{"a", "b"}
		d.Survey.Known = fitness.Nodes{"a": node(tc.here), "b": node(tc.there)}
		state, _ := d.nodeState(lb.Node{Name: "a"})
		if notes := d.silentPodNetworkNotes(); state != tc.state || len(notes) != tc.tunnelNotes {
			t.Errorf("%+v: got the state %q and the notes %v", tc, state, notes)
		}
	}
}
