package simulator

import (
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
)

// None of the faults in this file gives a reason to move clients by itself. That takes a node that
// is degraded: see world.isDegraded.

// stopProxy stops kube-proxy. Its rules stay in the kernel.
func (w *world) stopProxy(n *node, _ Fault) func() {
	if n.proxyStopped {
		return nil
	}
	w.tell("** %s: kube-proxy stops", n.name)
	n.proxyStopped = true
	return w.then(n, "kube-proxy runs again", func() { n.proxyStopped = false })
}

func (w *world) hang(n *node, f Fault) func() {
	s := n.speaker
	if !s.runs() {
		return nil
	}
	w.tell("** %s: the speaker hangs", n.name)
	w.speakerEnds(s)
	s.hangs = true
	s.hungUntil = w.now + f.Lasts
	return w.then(n, "the speaker continues", func() { s.hangs = false })
}

func (w *world) freeze(n *node, f Fault) func() {
	resume := w.hang(n, f)
	if resume == nil {
		return nil
	}
	w.tell("** %s: kube-proxy and the pods hang, too", n.name)
	n.frozen = true
	return func() {
		n.frozen = false
		resume()
	}
}

func (w *world) loseAPI(n *node, f Fault) func() {
	nodes := []*node{n}
	if f.Other%3 == 0 {
		nodes = w.nodes
	}
	for _, o := range nodes {
		w.tell("** %s loses the API server", o.name)
		o.apiLost++
	}
	return func() {
		for _, o := range nodes {
			w.tell("** %s reaches the API server again", o.name)
			o.apiLost--
		}
	}
}

func (w *world) blockTunnel(n *node, _ Fault) func() {
	w.tell("** %s: a firewall drops the tunnel of the pod network", n.name)
	n.tunnelBlocked++
	return w.then(n, "the tunnel works again", func() { n.tunnelBlocked-- })
}

// rebootTime is how long a node is off in the fault LatePodNetwork.
const rebootTime = 4 * time.Second

func (w *world) rebootWithoutPodNetwork(n *node, _ Fault) func() {
	if n.off || n.paused || n.unrouted {
		return nil
	}
	w.apply(Fault{Kind: PowerCut, Node: n.index, Lasts: rebootTime})
	w.tell("** %s: the pod network will start late", n.name)
	n.unrouted = true
	return w.then(n, "the pod network starts", func() { n.unrouted = false })
}

func (w *world) markUnavailable(n *node, f Fault) func() {
	repair := w.set(n, &w.objects[n.index].NetworkUnavailable, "marked as NetworkUnavailable")
	if repair == nil {
		return nil
	}
	n.unavailableSince = w.now
	if f.Lasts > fitness.NetworkGrace {
		w.after(fitness.NetworkGrace, func() { w.hit(n, hitUnavailable, f.Lasts-fitness.NetworkGrace) })
		w.checkConditionIsRefuted(n)
	}
	return repair
}

// podOf returns the first node from this one on that has a ready pod of a Service, or nil.
func (w *world) podOf(s *service, first *node) *node {
	for i := range w.nodes {
		n := w.nodes[(first.index+i)%len(w.nodes)]
		if p := s.pods[n.index]; p.serving && !p.terminating {
			return n
		}
	}
	return nil
}

func (w *world) replaceLocalPod(n *node, f Fault) func() { return w.replacePod(w.services[1], n, f) }

func (w *world) replaceOtherPod(n *node, f Fault) func() { return w.replacePod(w.services[0], n, f) }

func (w *world) replacePod(s *service, first *node, f Fault) func() {
	n := w.podOf(s, first)
	to := w.nodes[f.Other%len(w.nodes)]
	if n == nil || to == n || s.pods[to.index].terminating || !w.apiWorks() {
		return nil
	}
	w.tell("** %s: the pod on %s terminates, and a pod on %s is ready", s.address, n.name, to.name)
	s.pods[n.index].terminating = true
	s.version++
	if !s.pods[to.index].serving {
		w.startPod(s, to)
	}
	if s.local {
		w.hit(n, hitLocal, f.Lasts)
		w.checkTermination(s, n, to)
	}
	return w.then(n, "the pod is gone", func() {
		s.pods[n.index] = pod{}
		s.version++
	})
}

func (w *world) addPod(n *node, f Fault) func() {
	s := w.services[f.Other%2]
	if s.pods[n.index].serving || !w.apiWorks() {
		return nil
	}
	w.tell("** %s: another pod is ready on %s", s.address, n.name)
	w.startPod(s, n)
	return func() {}
}

func (w *world) startPod(s *service, n *node) {
	s.version++
	p := &s.pods[n.index]
	*p = pod{id: s.version, serving: true, pending: s.local}
	if !s.local {
		return
	}
	w.after(w.between(0, 400*ms), func() {
		w.tell("** %s: the new pod is no longer pending", n.name)
		p.pending = false
		s.version++
		w.changed()
	})
}

// apiWorks reports whether there is an API server that takes changes.
func (w *world) apiWorks() bool {
	return slices.ContainsFunc(w.nodes, func(n *node) bool { return n.apiLost == 0 })
}
