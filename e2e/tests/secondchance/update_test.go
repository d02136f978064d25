//go:build e2e

package secondchance

import (
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// All connections enter through the first node, and move before the update. Their segments then go
// from the second node over the third to the first, or from the third to the first.
func TestMovedConnectionsSurviveAnUpdateFromTheReleasedSpeakers(t *testing.T) {
	released := must.Get(herald.BuildCommit(t.Context(), root, herald.Released, "binaries"))(t)
	s := begin(t)
	s.afterwards(func(s scene) {
		s.must(cluster.ReplacePrograms(herald.Programs(root)))
		s.replaceSpeakers()
	})
	s.must(cluster.ReplacePrograms(herald.Programs(released)))
	s.replaceSpeakers()
	s.awaitRing(allNodes...)

	overTwoHops := s.connect(lab.Client, s.serveOnLAN(allNodes), nil)
	overOneHop := s.connect(lab.Client, s.serveOnLAN([]lab.Host{first, third, second}), nil)
	s.exclude(first)
	overTwoHops.awaitMoveTo(second)
	overOneHop.awaitMoveTo(third)

	for _, step := range []struct {
		node     lab.Host
		programs string
		way      string
	}{
		{third, root, "old, new, old"},
		{first, root, "old, new, new"},
		{second, root, "new, new, new"},
		{third, released, "new, old, new"}, // a rollback begins
	} {
		t.Logf("the speakers on the way of a segment: %s", step.way)
		s.must(cluster.ReplacePrograms(herald.Programs(step.programs)))
		s.replaceSpeaker(step.node, "working")
		s.must(herald.AwaitReady(s.ctx, cluster))
		s.awaitRing(allNodes...) // so both versions answer each other's probes

		// Otherwise, the clients could be back on the first node, and need no ring.
		overTwoHops.awaitMoveTo(second)
		overOneHop.awaitMoveTo(third)
		overTwoHops.wantAlive()
		overOneHop.wantAlive()
	}

	// Both versions must also agree on where a lap ends.
	overTwoHops.wantResetsWhenLost()
	overOneHop.wantResetsWhenLost()
}
