package ring

import (
	"testing"

	"github.com/go-kit/log"
)

func TestWithoutGossipEveryNodeCountsAsHavingASpeaker(t *testing.T) {
	m, err := NewMembers(log.NewNopLogger(), Settings{Labels: "app=metallb"}, nil, nil, Hooks{})
	if m != nil || err != nil || !HasSpeaker(m)("node-b") {
		t.Errorf("members %v, error %v", m, err)
	}
}
