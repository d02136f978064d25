//go:build e2e

package apiaddress

import (
	"syscall"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
)

// The owner starts alone, so it needs the other members to get a term. It has the last name, which
// loses a tie. In the end, the others are upgraded.
func TestAnOwnerKeepsTheAddressBesideReleasedMembers(t *testing.T) {
	for _, commit := range []string{herald.Released, herald.BeforeFilter} {
		t.Run(commit, func(t *testing.T) { keepAddressBeside(t, commit) })
	}
}

func keepAddressBeside(t *testing.T, commit string) {
	released := must.Get(herald.BuildCommit(t.Context(), root, commit, "binaries"))(t)
	s := newSite(t, ipv4)
	away, owner := s.nodes[0], s.nodes[2]
	s.startAPIServer(owner)
	s.startMember(owner, secret)
	s.awaitOwner(herald.Only(owner))

	s.stays(owner, func() {
		for _, node := range s.others(owner) {
			s.startAPIServer(node)
			s.startMemberOf(released, node, secret)
		}
		s.awaitMembers()
	})
	s.stays(owner, func() {
		s.cutOff(away, false)
		s.awaitRefresh(away)
		s.unisolate(away)
		s.awaitMembers()
	})
	s.stays(owner, func() {
		for _, node := range s.others(owner) {
			s.stopMember(node, syscall.SIGTERM)
			s.startMember(node, secret)
			s.awaitMembers()
		}
	})
}
