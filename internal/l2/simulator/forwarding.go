package simulator

import (
	"slices"
	"time"
)

// programs is the state of what a node needs besides its links, in order to bring packets to pods.
type programs struct {
	// rules holds the pods of each Service as kube-proxy last saw them. It is nil from a boot until
	// kube-proxy has written its rules.
	rules [maxAddresses][]pod
	// proxyStarted means that kube-proxy has started since the boot. It starts with the first
	// speaker.
	proxyStarted bool
	// proxyStopped means that the fault ProxyStops lasts. The rules stay in the kernel.
	proxyStopped bool
	// frozen means that only the kernel works.
	frozen bool
	// apiLost counts the lasting faults that keep the node from the API server.
	apiLost int
	// tunnelBlocked counts the lasting faults that drop the tunnel of its pod network.
	tunnelBlocked int
	// unrouted means that the pod network has not started since the boot.
	unrouted bool
	// troubled is the last period of any fault of the programs.
	troubled period
	// unavailableSince is the time at which the Node last got the condition NetworkUnavailable.
	unavailableSince time.Duration
}

// period is a span of time.
type period struct {
	// began is the start. A period that follows within the gap keeps the earlier one.
	began time.Duration
	// ended is the end, or forever while the period lasts.
	ended time.Duration
}

// gap is the shortest time between two periods that speakers can tell apart.
const gap = 3 * time.Second

func (p *period) record(lasts bool, now time.Duration) {
	if lasts && now > p.ended+gap {
		p.began = now
	}
	p.ended = min(p.ended, now)
	if lasts {
		p.ended = forever
	}
}

func (w *world) hasAPI(n *node) bool { return w.reachesHosts(n, w.APILink) && n.apiLost == 0 }

// syncRules lets kube-proxy write the rules of a node, if it can.
func (w *world) syncRules(n *node) {
	blind := n.proxyStopped || n.frozen || n.paused || !w.hasAPI(n)
	podNetworkFails := !n.hasPodNetwork() || w.objects[n.index].NetworkUnavailable
	troubled := blind || podNetworkFails || !n.speaker.runs()
	n.troubled.record(troubled, w.now)
	if blind || !n.proxyStarted {
		return
	}
	for _, s := range w.services {
		n.rules[s.index] = append(n.rules[s.index][:0], s.pods...)
	}
}

// forwards reports whether all clients that send their packets to a node reach a pod. Dead pods are
// a matter for invariant 7.
func (w *world) forwards(n *node, s *service) bool {
	p := s.pods[n.index]
	hasPod := !s.local || p.serving && !p.pending
	return w.reachesHosts(n, w.clientLink()) && !n.paused && hasPod && !w.isDegraded(n, s)
}

// isDegraded reports whether the programs of a node fail some clients of a Service.
func (w *world) isDegraded(n *node, s *service) bool {
	if s.local && !s.pods[n.index].serving {
		return false
	}
	return n.hasStaleRules(s) || s.local && n.frozen || w.missesPods(n, s)
}

// hasStaleRules reports whether the rules of a node are missing, or lead to a pod that is gone.
func (n *node) hasStaleRules(s *service) bool {
	rules := n.rules[s.index]
	if rules == nil {
		return true
	}
	if s.local {
		return rules[n.index].id != s.pods[n.index].id
	}
	for i, p := range rules {
		if p.serving && p.id != s.pods[i].id {
			return true
		}
	}
	return false
}

// missesPods reports whether the pod network fails between a node and some pod of a Service.
func (w *world) missesPods(n *node, s *service) bool {
	return !s.local && slices.ContainsFunc(w.nodes, func(o *node) bool {
		blocked := n.unrouted || n.tunnelBlocked > 0 || o.tunnelBlocked > 0
		return blocked && o != n && s.pods[o.index].serving
	})
}
