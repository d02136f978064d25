package main

import (
	"net/netip"
	"testing"
	"time"
)

// fakePings holds the state of each address: "answers", "stopped" or "failed".
type fakePings map[netip.Addr]string

func (p fakePings) Answers(a netip.Addr) bool             { return p[a] == "answers" }
func (p fakePings) Stopped(a netip.Addr) bool             { return p[a] == "stopped" || p[a] == "failed" }
func (p fakePings) Failed(a netip.Addr) (time.Time, bool) { return time.Time{}, p[a] == "failed" }

// If the function "forwards" wrongly returns false, a rolling update of the speakers breaks connections. If it wrongly returns true, no node takes over
// the addresses of a failed node.
func TestWhetherANodeWithoutASpeakerForwardsPackets(t *testing.T) {
	for name, tc := range map[string]struct {
		restarts    bool
		first, last string // the states of the node's two addresses
		want        bool
	}{
		"crashed speaker, the node answers pings":             {false, "answers", "", true},
		"crashed speaker, a firewall drops pings":             {false, "", "", false},
		"restart, the node answers pings":                     {true, "answers", "", true},
		"restart, a firewall drops pings":                     {true, "", "", true},
		"restart, the node does not answer any more":          {true, "stopped", "", false},
		"restart, the node has failed in one of its networks": {true, "answers", "failed", false},
	} {
		first, last := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("198.51.100.1")
		if got := forwards([]netip.Addr{first, last}, tc.restarts, fakePings{first: tc.first, last: tc.last}); got != tc.want {
			t.Errorf("%s: %t, want %t", name, got, tc.want)
		}
	}
}
