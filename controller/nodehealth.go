package main

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/internal/deadpods"
	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

const (
	// A node that has failed returns to the lists of Services when it has worked for firstRest. The time doubles with each further failure, up to
	// lastRest, until the node has not failed for calmTime.
	firstRest = 5 * time.Second
	lastRest  = 160 * time.Second
	calmTime  = 10 * time.Minute
	// Speakers stop reporting a silent node after a minute. If Kubernetes has not noticed a silence of longSilence, the node rests for lastRest.
	longSilence = 55 * time.Second
)

var (
	silent  = ipam.Trouble{Text: "does not answer the other nodes"}
	resting = ipam.Trouble{Text: "has failed a moment ago", Slight: true}
)

// nodeHealth decides which nodes the Services of pools with nodeAddresses leave out. Each replica keeps it up to date, so that a new leader goes on
// from there.
type nodeHealth struct {
	reports  testimonies
	failures map[lb.NodeName]failure
}

// failure is the last failure of a node.
type failure struct {
	since time.Time
	// ended is zero while the node fails. "dead" means that Kubernetes has not noticed that.
	ended time.Time
	dead  bool
	rest  time.Duration
}

func (s *snapshots) addTroubles(next *snapshot, nodes []corev1.Node) {
	var again time.Duration
	if next.troubles, again = s.health.troubles(nodes, next, time.Now()); s.recheck != nil {
		s.recheck.Stop()
	}
	if again > 0 && next.usesNodes() {
		s.recheck = time.AfterFunc(again, s.changed.Notify)
	}
}

// troubles returns the nodes with trouble. It also returns the time after which that may change by itself, or 0.
func (h *nodeHealth) troubles(nodes []corev1.Node, s *snapshot, now time.Time) (_ map[lb.NodeName]ipam.Trouble, again time.Duration) {
	verdict := h.reports.judge(nodes, s.states, now)
	out, failures := map[lb.NodeName]ipam.Trouble{}, map[lb.NodeName]failure{}
	for _, n := range s.objects.Nodes {
		f, known := h.failures[n.Name]
		dead := slices.ContainsFunc(verdict.Lost, func(l deadpods.Loss) bool { return l.Node == n.Name }) ||
			f.dead && slices.Contains(verdict.Suspected, n.Name) // a witness can drop out
		proxyDown := kube.Message(s.states[n.Name], lb.ProxyFailed) != ""
		f, known = f.update(known, dead, s.ready[n.Name] && !proxyDown, now)
		if known {
			failures[n.Name] = f
		}
		trouble, left := ipam.TroubleOf(n, s.ready[n.Name], proxyDown, s.objects.Hosts), f.ended.Add(f.rest).Sub(now)
		switch {
		case dead:
			trouble, left = silent, firstRest // the reports may expire
		case trouble.Text == "" && left > 0:
			trouble = resting
		}
		if trouble.Text != "" {
			out[n.Name] = trouble
		}
		if left > 0 && (again == 0 || left < again) {
			again = left
		}
	}
	h.failures = failures
	return out, again
}

// update returns the failure after a look at its node. The result "known" is false if there is nothing to remember.
func (f failure) update(known, dead, works bool, now time.Time) (_ failure, _ bool) {
	failing, failed := dead || !works, known && f.ended.IsZero()
	if known && !failed && now.Sub(f.ended) >= calmTime {
		f, known = failure{}, false
	}
	switch {
	case failing && !failed:
		f = failure{since: now, rest: min(max(2*f.rest, firstRest), lastRest)}
	case !failing && failed:
		if f.ended = now; f.dead && now.Sub(f.since) >= longSilence {
			f.rest = lastRest
		}
	}
	f.dead = dead
	return f, known || failing
}
