package main

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/internal/controller/deadpods"
	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/lb"
)

var silent = ipam.Trouble{Text: "does not answer the other nodes", Silent: true}

// nodeHealth decides which nodes the Services of pools with nodeAddresses leave out. Each replica keeps it up to date, so that a new leader goes on
// from there.
type nodeHealth struct {
	reports  testimonies
	absences map[lb.NodeName]deadpods.Absence
	// rosterComplete is the time by which each speaker has reported that was restarting when this replica began.
	rosterComplete time.Time
}

func (s *snapshots) addTroubles(next *snapshot, nodes []corev1.Node) {
	if s.recheck != nil {
		s.recheck.Stop()
	}
	var deadlines []time.Time
	next.troubles, deadlines = s.health.troubles(nodes, next, time.Now())
	if len(deadlines) > 0 && next.usesNodes() {
		s.recheck = time.AfterFunc(time.Until(slices.MinFunc(deadlines, time.Time.Compare)), s.changed.Notify)
	}
}

// troubles returns the nodes with trouble, and the times at which that may change by itself.
func (h *nodeHealth) troubles(nodes []corev1.Node, s *snapshot, now time.Time) (_ map[lb.NodeName]ipam.Trouble, deadlines []time.Time) {
	if h.rosterComplete.IsZero() {
		h.rosterComplete = now.Add(hostLife)
	}
	roster := s.objects.Roster()
	verdict := h.reports.judge(nodes, roster, s.states, now)
	out, absences := map[lb.NodeName]ipam.Trouble{}, map[lb.NodeName]deadpods.Absence{}
	for _, n := range s.objects.Nodes {
		absence, proxyDown := h.absences[n.Name], s.states[n.Name].ProxyDown
		absence.Observe(deadpods.Observation{Node: n.Name, Verdict: verdict, Ready: s.ready[n.Name], ProxyDown: proxyDown}, now)
		absences[n.Name], deadlines = absence, append(deadlines, absence.Deadlines(now)...)
		trouble := ipam.TroubleOf(n, roster, ipam.NodeState{
			Ready: s.ready[n.Name], ProxyDown: absence.ProxyDown(),
			SettingsUnknown: !s.objects.KnowsSpeakerSettings(), SpeakerMayReturn: now.Before(h.rosterComplete),
		})
		leftOutAnyway := trouble.Text != "" && !trouble.Slight
		if absence.Silent() && !leftOutAnyway {
			trouble = silent
		}
		if trouble.Unconfirmed {
			deadlines = append(deadlines, h.rosterComplete)
		}
		if trouble.Text != "" {
			out[n.Name] = trouble
		}
	}
	h.absences = absences
	return out, deadlines
}
