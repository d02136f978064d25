package simulator

import (
	"bytes"
	"crypto/sha256"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// cluster holds the objects of the API server.
type cluster struct {
	objects []lb.Node
	// preferred and unselected are nodes that the L2Advertisement prefers or does not select, or nil.
	preferred, unselected *node
	services              []*service
	// version counts the changes of the Nodes and the configuration. view is that version.
	version int
	view    plan.View
}

// service is a Service with one address.
type service struct {
	index   int
	address netip.Addr
	local   bool
	// pods has an entry for each node. Only a Service with externalTrafficPolicy Local depends on them.
	pods    []pod
	version int
}

type pod struct {
	serving, terminating bool
	// pending means that kube-proxy on the pod's node does not forward to it yet.
	pending bool
}

func (w *world) addCluster() {
	for _, n := range w.nodes {
		w.objects = append(w.objects, lb.Node{Name: n.name, Addresses: []netip.Addr{addressOf(n, 0)}})
	}
	w.configChanged()
}

func (w *world) addServices() {
	for i := range 2 {
		s := &service{index: i, local: i == 1, pods: make([]pod, len(w.nodes)), version: 1}
		s.address = netip.AddrFrom4([4]byte{10, byte(w.clientLink()), 0, byte(100 + 50*i + w.random.IntN(50))})
		for range len(w.nodes) {
			s.pods[w.random.IntN(len(w.nodes))].serving = true
		}
		w.services = append(w.services, s)
		w.holders = append(w.holders, holders{givenUntil: make([]time.Duration, len(w.nodes)), drainsSince: make([]time.Duration, len(w.nodes))})
		w.tell("Service %s: local traffic: %t, pods on %v", s.address, s.local, w.podNodes(s))
	}
	w.changed()
}

func (w *world) podNodes(s *service) (names []lb.NodeName) {
	for i, p := range s.pods {
		if p.serving {
			names = append(names, w.nodes[i].name)
		}
	}
	return names
}

func (w *world) configChanged() {
	network := netip.PrefixFrom(routerOf(w.clientLink()), 24).Masked().Addr().As4()
	first, last := network, network
	first[3] = 100
	last[3] = 209
	ad := lb.L2Advertisement{Pools: []lb.PoolName{"pool"}}
	for _, n := range w.nodes {
		if n != w.unselected {
			ad.Nodes = append(ad.Nodes, n.name)
		}
	}
	if w.preferred != nil {
		ad.Preferences = []lb.Preference{{Nodes: []lb.NodeName{w.preferred.name}, Weight: 1}}
	}
	pool := lb.Pool{Name: "pool", Ranges: []lb.Range{{First: netip.AddrFrom4(first), Last: netip.AddrFrom4(last)}}}
	w.view = plan.View{Config: lb.Config{Pools: []lb.Pool{pool}, L2Advertisements: []lb.L2Advertisement{ad}}, Nodes: slices.Clone(w.objects), DrainTime: drainTime}
	w.version++
}

// syncAPI lets a speaker learn what has changed, if it reaches the API server. Some watches are slow.
func (w *world) syncAPI(s *speaker) {
	outdated := s.version != w.version || slices.ContainsFunc(w.services, func(svc *service) bool { return s.serviceVersions[svc.index] != svc.version })
	if s.watching || !outdated || !w.reachesHosts(s.node, 0) {
		return
	}
	delay := w.between(ms, 30*ms)
	if w.random.IntN(10) == 0 {
		delay = w.between(30*ms, 300*ms)
	}
	s.watching = true
	w.after(delay, func() {
		s.watching = false
		if !w.reachesHosts(s.node, 0) {
			return
		}
		if s.version != w.version {
			s.version = w.version
			w.deliver(s, ownership.Cluster{View: w.view, Tolerance: w.Tolerance})
		}
		for _, svc := range w.services {
			if s.serviceVersions[svc.index] != svc.version {
				s.serviceVersions[svc.index] = svc.version
				w.deliver(s, w.serviceEvent(svc, s.node))
			}
		}
	})
}

func (w *world) serviceEvent(s *service, to *node) ownership.Service {
	key := lb.ServiceKey{Namespace: "default", Name: string(rune('a' + s.index))}
	e := &plan.ServiceEndpoints{Service: lb.Service{Key: key, Addresses: []netip.Addr{s.address}, LocalTraffic: s.local}}
	for i, p := range s.pods {
		if p.serving {
			e.Endpoints = append(e.Endpoints, lb.Endpoint{Node: w.nodes[i].name, Serving: true, Terminating: p.terminating})
		}
	}
	return ownership.Service{Key: key, ServiceEndpoints: e, Pending: s.pods[to.index].pending}
}

// forwards reports whether a client that sends its packets to a node reaches a pod.
func (w *world) forwards(n *node, s *service) bool {
	p := s.pods[n.index]
	reachesPod := !s.local || p.serving && !p.pending
	return w.reachesHosts(n, w.clientLink()) && !n.paused && n.proxyRuns && reachesPod
}

// permitted reports whether the configuration lets a node announce a Service.
func (w *world) permitted(n *node, s *service) bool {
	return !w.objects[n.index].Excluded && n != w.unselected && (!s.local || s.pods[n.index].serving)
}

// firstRanked returns the owner of an address in a cluster without faults. It shares no code with package plan.
func (w *world) firstRanked(s *service) (first *node) {
	var lowest [sha256.Size]byte
	for _, n := range w.nodes {
		if !w.permitted(n, s) {
			continue
		}
		sum := sha256.Sum256([]byte(string(n.name) + "#" + s.address.String()))
		if first == nil || bytes.Compare(sum[:], lowest[:]) < 0 {
			first = n
			lowest = sum
		}
	}
	return first
}
