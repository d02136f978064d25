package main

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/go-kit/log/level"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/members"
	"github.com/herald-lb/herald/internal/neighbors"
	"github.com/herald-lb/herald/internal/plan"
)

// gossip knows the other speakers. If gossip is off, every Node counts as having a speaker.
type gossip struct{ members *members.Members }

func newGossip(l logger, pods client.Reader, o options, leaving func()) (gossip, error) {
	if o.gossip.labels == "" || o.gossip.bindAddr == "" {
		level.Info(l).Log("msg", "gossip is off: addresses of a failed node move only when its Node object is deleted")
		return gossip{}, nil
	}
	selector, err := labels.Parse(o.gossip.labels)
	if err != nil {
		return gossip{}, fmt.Errorf("--ml-labels: %w", err)
	}
	key, err := o.gossip.secretKey()
	if err != nil {
		return gossip{}, fmt.Errorf("--ml-secret-key-path: %w", err)
	}
	overrides, err := readOptional(memberlistFile)
	if err != nil {
		return gossip{}, err
	}
	m, err := members.New(l, members.Config{
		NodeName: string(o.node), BindAddr: o.gossip.bindAddr, BindPort: o.gossip.bindPort,
		SecretKey: key, WAN: o.gossip.wan, Watched: o.watchInterval > 0, Overrides: overrides, Returns: isReplaced(pods, o),
		Leaving: leaving, RestartTime: o.restartTime,
	}, speakerPods{pods, o.Namespace, selector}.addresses)
	if err != nil {
		return gossip{}, fmt.Errorf("set up gossip: %w", err)
	}
	return gossip{m}, nil
}

// isReplaced returns a function that reports whether the pod of this speaker was deleted. The DaemonSet replaces a
// deleted pod, but not a pod that stops together with its node.
func isReplaced(pods client.Reader, o options) func() (bool, error) {
	return func() (bool, error) {
		ctx, cancel := context.WithTimeout(context.Background(), replacedTimeout)
		defer cancel()
		var list corev1.PodList
		err := pods.List(ctx, &list, client.InNamespace(o.Namespace), client.MatchingFields{"metadata.name": o.PodName})
		return len(list.Items) == 1 && list.Items[0].DeletionTimestamp != nil, err
	}
}

// replacedTimeout bounds how long the API server may delay the shutdown of the speaker.
const replacedTimeout = 300 * time.Millisecond

// Start takes part in gossip until ctx ends. The pinger checks the nodes that other speakers suspect.
func (g gossip) Start(ctx context.Context, pinger members.Pinger) error {
	if g.members == nil {
		return nil
	}
	return g.members.Start(ctx, pinger)
}

// alive returns all speakers that are alive, including this speaker.
func (g gossip) alive() []members.Member {
	if g.members == nil {
		return nil
	}
	return g.members.Alive()
}

// speakers returns the nodes with a speaker that can announce, and what each speaker reports about itself. It leaves out the networks in which a node
// has failed. Both results are nil if gossip is off.
//
// A speaker that gossip has lost still counts as alive in two cases. The first case takes precedence:
//   - On all links, if this node was cut off from all other nodes and the speaker's node has just answered pings again ("reconnected").
//   - On all links except its gossip link, if gossip lost the speaker after this node's gossip link failed ("missing").
func (g gossip) speakers(missing []members.Member, failed, reconnected func(netip.Addr) bool) (nodes []lb.NodeName, reports map[lb.NodeName]plan.Report) {
	if g.members == nil {
		return nil, nil
	}
	nodes, reports = []lb.NodeName{}, map[lb.NodeName]plan.Report{}
	add := func(m members.Member, failed func(netip.Addr) bool) {
		if _, added := reports[lb.NodeName(m.Name)]; added {
			return
		}
		networks := withoutFailed(m.Networks, failed)
		if m.Usable && (len(networks) > 0 || m.Networks == nil && !failed(m.Addr.Addr())) {
			nodes = append(nodes, lb.NodeName(m.Name))
		}
		reports[lb.NodeName(m.Name)] = plan.Report{Networks: networks, ProxyDown: m.ProxyDown}
	}
	for _, m := range g.alive() {
		add(m, failed)
	}
	for _, m := range g.members.Absent() {
		if slices.ContainsFunc(addressesOfNode(m), reconnected) {
			add(m, failed)
		}
	}
	for _, m := range missing {
		add(m, func(a netip.Addr) bool { return a == m.Addr.Addr() || failed(a) })
	}
	return nodes, reports
}

// forwarding returns the nodes that still forward packets while their speakers are temporarily gone. The map value is false if the
// node's speaker hangs.
func (g gossip) forwarding(p pings) map[lb.NodeName]bool {
	if g.members == nil {
		return nil
	}
	out := map[lb.NodeName]bool{}
	for _, m := range g.members.Absent() {
		if seen := g.members.LastSeen(m.Name); forwards(addressesOfNode(m), seen.Left, p) {
			out[lb.NodeName(m.Name)] = !seen.Hangs
		}
	}
	return out
}

// pings reports which nodes answer pings. neighbors.Watcher implements this interface.
type pings interface {
	Answers(netip.Addr) bool
	Stopped(netip.Addr) bool
	Failed(netip.Addr) (last time.Time, failed bool)
}

// forwards reports whether a node without a speaker still forwards packets. A node that answers pings is assumed to forward. If the speaker announced
// a restart, its node is assumed to forward even if the node has never answered: a firewall may drop the pings.
func forwards(addresses []netip.Addr, restarts bool, p pings) bool {
	failed := func(a netip.Addr) bool { _, failed := p.Failed(a); return failed }
	works := slices.ContainsFunc(addresses, p.Answers) || restarts && !slices.ContainsFunc(addresses, p.Stopped)
	return works && !slices.ContainsFunc(addresses, failed)
}

// addressesOfNode returns the addresses that a member's node has in the networks where it announces. For a MetalLB
// speaker, only the gossip address is known.
func addressesOfNode(m members.Member) []netip.Addr {
	if m.Networks == nil {
		return []netip.Addr{m.Addr.Addr()}
	}
	var out []netip.Addr
	for _, n := range m.Networks {
		out = append(out, n.Addr.Addr())
	}
	return out
}

// withoutFailed returns the networks of a node. If the node has failed on a link, it leaves out all networks of that link.
func withoutFailed(networks []lb.Network, failed func(netip.Addr) bool) []lb.Network {
	links := map[string]bool{}
	for _, n := range networks {
		links[n.Link] = links[n.Link] || n.Addr.Bits() > 0 && failed(n.Addr.Addr())
	}
	return slices.DeleteFunc(slices.Clone(networks), func(n lb.Network) bool { return links[n.Link] })
}

// hasSpeaker reports whether a speaker runs on the node. The argument is a node name or its kube.NodeLabel. If gossip is off, the result is always true.
func (g gossip) hasSpeaker(node lb.NodeName) bool {
	return g.members == nil || slices.ContainsFunc(g.members.Alive(), func(m members.Member) bool {
		return kube.NodeLabel(lb.NodeName(m.Name)) == kube.NodeLabel(node)
	})
}

// addr returns the address at which the other speakers reach this speaker. The address is invalid if gossip is off.
func (g gossip) addr() netip.Addr {
	if g.members == nil {
		return netip.Addr{}
	}
	return g.members.Addr()
}

// recovering returns the networks in which this node is connected but does not announce yet.
func (g gossip) recovering() []lb.Network {
	if g.members == nil {
		return nil
	}
	return g.members.Recovering()
}

// lastHeard returns when this speaker last heard from another speaker.
func (g gossip) lastHeard() time.Time {
	if g.members == nil {
		return time.Time{}
	}
	return g.members.LastHeard()
}

// neighbors returns the other nodes in the networks of this node. In each network, this speaker watches the next two nodes by name. Each
// node thus has a second watcher in case the first watcher hangs. On each link, only the first network with other nodes is used. A node with a MetalLB
// speaker does not count as one of the two watched nodes, because MetalLB watches no node. If a speaker is missing in gossip, its node is always
// watched.
func (g gossip) neighbors(links []lb.Link, missing []members.Member) []neighbors.Node {
	if g.members == nil {
		return nil
	}
	absent := missing
	if len(missing) == 0 {
		absent = g.members.Absent()
	}
	all := slices.DeleteFunc(g.members.Alive(), func(m members.Member) bool {
		return slices.ContainsFunc(absent, func(a members.Member) bool { return a.Name == m.Name })
	})
	own := slices.IndexFunc(all, func(m members.Member) bool { return m.Addr.Addr() == g.addr() })
	if own < 0 {
		return nil
	}
	return neighborsOn(links, slices.Concat(all[own+1:], all[:own]), absent)
}

// watchedNodes is the number of other nodes that a speaker watches in a network.
const watchedNodes = 2

// neighborsOn returns the nodes of the other members on these links, including the nodes of absent members.
func neighborsOn(links []lb.Link, others, absent []members.Member) []neighbors.Node {
	var out []neighbors.Node
	done := map[string]bool{}
	for _, network := range plan.Networks(links) {
		if network.Addr.Bits() == 0 || done[network.Link] {
			continue
		}
		left, bonded := watchedNodes, slices.ContainsFunc(links, func(l lb.Link) bool { return l.Name == network.Link && l.Bonded })
		for _, other := range others {
			if a := addressIn(network.Addr.Masked(), other); a.IsValid() && a != network.Addr.Addr() {
				out = append(out, neighbors.Node{Network: network.Addr.Masked(), Addr: a, Watched: left > 0, Bonded: bonded})
				if done[network.Link] = true; other.Networks != nil {
					left--
				}
			}
		}
		for _, m := range absent {
			if a := addressIn(network.Addr.Masked(), m); a.IsValid() {
				out = append(out, neighbors.Node{Network: network.Addr.Masked(), Addr: a, Watched: true, SpeakerGone: true})
				done[network.Link] = true
			}
		}
	}
	return out
}

// addressIn returns the address of a member in a network, if it has one. For a MetalLB speaker, only the gossip address is known.
func addressIn(network netip.Prefix, m members.Member) netip.Addr {
	if m.Networks == nil && network.Contains(m.Addr.Addr()) {
		return m.Addr.Addr()
	}
	for _, n := range m.Networks {
		if n.Addr.Bits() > 0 && n.Addr.Masked() == network {
			return n.Addr.Addr()
		}
	}
	return netip.Addr{}
}

// watcherConfig returns a configuration that lets a neighbors.Watcher exchange suspicions with the other speakers.
func (g gossip) watcherConfig(interval time.Duration) neighbors.Config {
	c := neighbors.Config{
		Interval: interval, Heard: g.lastHeard, Suspect: func(netip.Addr) {}, Refute: func(netip.Addr) {},
		Returned: g.reportInterruption, Reconnected: g.reportOwnInterruption,
	}
	if g.members != nil {
		c.Suspect, c.Refute = g.members.Suspect, g.members.Refute
	}
	return c
}

// reportInterruption tells a node that it was cut off, and that other nodes took over its addresses in the meantime.
func (g gossip) reportInterruption(n neighbors.Node) {
	for _, m := range g.alive() {
		if addressIn(n.Network, m) == n.Addr {
			g.members.ReportInterruption(m.Name, n.Network)
		}
	}
}

// reportOwnInterruption is called when the other nodes of a network answer again. If gossip has lost all other
// speakers, this node rejoins that network.
func (g gossip) reportOwnInterruption(network netip.Prefix) {
	if alive := g.alive(); len(alive) == 1 {
		g.members.ReportInterruption(alive[0].Name, network)
	}
}

// changed signals a change in the list or the state of the other speakers.
func (g gossip) changed() <-chan struct{} {
	if g.members == nil {
		return nil
	}
	return g.members.Changed()
}

// ready reports whether the search for the other speakers has ended. The search does not wait for speakers that do not answer.
func (g gossip) ready() bool { return g.members == nil || g.members.Ready() }

// setNetworks sets the networks in which this node can announce.
func (g gossip) setNetworks(networks []lb.Network) {
	if g.members != nil {
		g.members.SetNetworks(networks)
	}
}

// setProxyDown sets whether kube-proxy has failed on this node.
func (g gossip) setProxyDown(down bool) {
	if g.members != nil {
		g.members.SetProxyDown(down)
	}
}

// setInPlace tells the other speakers that this node answers for all addresses that it owns on these networks.
func (g gossip) setInPlace(networks []lb.Network) {
	if g.members != nil {
		g.members.SetInPlace(networks)
	}
}

// completeLoss finds out why and when the given node stopped announcing, if l.reason is MemberDead. Otherwise, it returns l unchanged.
// failedSince reports whether a node has failed, and since when.
func (g gossip) completeLoss(node lb.NodeName, l loss, failedSince func(netip.Addr) (since time.Time, failed bool)) loss {
	if g.members == nil || l.reason != lb.MemberDead {
		return l
	}
	all := g.members.Alive()
	if i := slices.IndexFunc(all, func(m members.Member) bool { return m.Name == string(node) }); i >= 0 {
		for _, n := range append(all[i].Networks, lb.Network{Addr: netip.PrefixFrom(all[i].Addr.Addr(), 0)}) {
			if since, failed := failedSince(n.Addr.Addr()); failed {
				l.since = since
				return l
			}
		}
		l.reason = lb.NoUsableLink
		return l
	}
	switch seen := g.members.LastSeen(string(node)); {
	case seen.Left:
		l.reason = lb.MemberLeft
	case !seen.Failed.IsZero():
		l.since = seen.Failed
	}
	return l
}
