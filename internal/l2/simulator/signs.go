package simulator

import (
	"time"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/l2/grading"
	"github.com/herald-lb/herald/internal/l2/ownership"
)

// The checks of a speaker have the patience of the real ones, and notice a change within checkInterval.
const (
	proxyPatience      = 5 * time.Second
	apiPatience        = 6 * time.Second
	podNetworkPatience = 3 * time.Second
	checkInterval      = time.Second
)

// checks is the state of the checks of one speaker.
type checks struct {
	// proxy records at each check whether kube-proxy runs.
	proxy fitness.Sensor
	// api records at each check whether the node reaches the API server.
	api fitness.Sensor
	// podNetwork records whether other nodes answer through the pod network, if a check can tell.
	podNetwork fitness.Sensor
	// signs is what the Machine was last told. It changes with the evidence of the sensors.
	signs fitness.Signs
	// checking means that the next check has a timer.
	checking bool
	// proven says for each node whether it has answered through the pod network, and has not been
	// away since.
	proven [maxNodes]bool
}

func newChecks() checks {
	return checks{
		proxy:      fitness.Sensor{Patience: proxyPatience},
		api:        fitness.Sensor{Patience: apiPatience},
		podNetwork: fitness.Sensor{Patience: podNetworkPatience},
	}
}

// syncChecks has to be called after each change of the world. Checks run only while their results
// can change the evidence.
func (w *world) syncChecks(s *speaker) {
	if s.checking {
		return
	}
	s.checking = true
	w.after(between(w.phases, 0, checkInterval), func() { w.check(s) })
}

func (w *world) check(s *speaker) {
	s.checking = false
	if !s.runs() {
		return
	}
	n := s.node
	now := w.now - n.clockBehind
	s.proxy.Record(!n.proxyStopped, now)
	s.api.Record(w.hasAPI(n), now)
	w.checkPodNetwork(s, now)
	signs := fitness.Signs{Proxy: s.proxy.Evidence(), API: s.api.Evidence(), PodNetwork: fitness.Both(s.podNetwork.Evidence())}
	if n.unrouted && signs.PodNetwork.Has(fitness.Silent) {
		signs.PodNetwork = fitness.Both(fitness.LacksPodRoutes)
	}
	if signs != s.signs {
		if s.signs != (fitness.Signs{}) || (fitness.Node{Signs: signs}).IsSuspect() {
			w.tell("%s: signs %+v", n.name, signs)
		}
		s.signs = signs
		w.deliver(s, ownership.Signs(signs))
		w.evidenceAt = w.now
	}
	next := forever
	for _, sensor := range [...]*fitness.Sensor{&s.proxy, &s.api, &s.podNetwork} {
		if deadline, exists := sensor.Deadline(); exists && deadline > now {
			next = min(next, deadline-now)
		}
	}
	if next < forever {
		s.checking = true
		w.after(min(next, checkInterval), func() { w.check(s) })
	}
}

// checkPodNetwork judges as package podnetwork does: one silent node counts only if it has answered
// before.
func (w *world) checkPodNetwork(s *speaker, now time.Duration) {
	n := s.node
	reached := false
	missed := 0
	missedProven := false
	for _, o := range w.nodes {
		switch {
		case o == n || o.paused || !w.connected(n, o, 0):
			s.proven[o.index] = false
		case n.hasPodNetwork() && o.hasPodNetwork():
			s.proven[o.index] = true
			reached = true
		default:
			missed++
			missedProven = missedProven || s.proven[o.index]
		}
	}
	if reached || missed > 1 || missedProven || n.unrouted {
		s.podNetwork.Record(reached, now)
	}
}

func (n *node) hasPodNetwork() bool { return n.tunnelBlocked == 0 && !n.unrouted }

// askProxy answers a question about the kube-proxy of another node.
func (w *world) askProxy(s *speaker, n *node) {
	accepts := w.connected(s.node, n, 0) && !n.paused && !n.proxyStopped
	if !accepts || !n.frozen {
		w.after(2*ms, func() { w.deliver(s, ownership.ProxyAnswer{Node: n.name}) })
		return
	}
	w.after(grading.ProxyTimeout, func() { w.deliver(s, ownership.ProxyAnswer{Node: n.name, Hangs: n.frozen}) })
}
