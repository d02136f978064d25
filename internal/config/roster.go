package config

import "github.com/herald-lb/herald/internal/lb"

// Roster returns the nodes with a speaker and the speakers' settings, as the speakers report them.
// A node keeps its place while its speaker restarts. The settings on a node that is not ready may
// be outdated, and do not count.
func (s Surroundings) Roster() lb.Roster {
	roster := lb.Roster{Speakers: s.Voters}
	for _, node := range s.Voters {
		roster.IgnoreExcludeLabel = roster.IgnoreExcludeLabel || s.Hosts[node].IgnoresExcludeLabel
	}
	return roster
}

// KnowsSpeakerSettings reports whether a speaker has reported its settings. Those of MetalLB and of
// early releases do not.
func (s Surroundings) KnowsSpeakerSettings() bool { return len(s.Hosts) > 0 }
