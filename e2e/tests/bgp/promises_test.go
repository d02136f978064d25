//go:build e2e

package bgp

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/patient"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// promise is a row of the table "What BGP promises".
type promise struct {
	// situation is the first cell of the row.
	situation string
	// bfd gives the sessions BFD in place of a short hold time.
	bfd bool
	// prepare runs before the clients start. It may be nil.
	prepare func(*scene)
	// happen causes the situation, and returns the moment from which the time counts.
	happen func(*scene) time.Time
	// before has the nodes that get connections at first.
	before []lab.Host
	// after has the nodes that get connections in the end.
	after []lab.Host
	// within is the time in the row, or zero if it has none.
	within time.Duration
	// outage says that new connections may fail until the router has the right routes.
	outage bool
	// open checks what has become of the open connections.
	open func(patient.Connections) error
}

// victim is the node that fails, leaves and returns. It runs no pod of the Service.
const victim lab.Host = "node3"

var (
	allNodes   = []lab.Host{"node1", "node2", victim}
	otherNodes = []lab.Host{"node1", "node2"}
)

var promises = []promise{
	{
		situation: "a power cut, with BFD", bfd: true, happen: (*scene).cutPower,
		before: allNodes, after: otherNodes,
		within: 500 * time.Millisecond, outage: true, open: onlyThoseOfTheVictimAreReset,
	},
	{
		situation: "a power cut, without BFD", happen: (*scene).cutPower,
		before: allNodes, after: otherNodes,
		within: shortHoldTime, outage: true, open: onlyThoseOfTheVictimAreReset,
	},
	{
		situation: "an unfit node", happen: (*scene).failPodNetwork,
		before: allNodes, after: otherNodes,
		within: 10 * time.Second, outage: true, open: onlyThoseOfTheVictimAreReset,
	},
	{
		situation: "a drain", happen: (*scene).drain,
		before: allNodes, after: otherNodes,
		within: 5 * time.Second, open: allStay,
	},
	{
		situation: "a node's return", prepare: func(s *scene) { s.cutPower() }, happen: (*scene).boot,
		before: otherNodes, after: allNodes,
		within: 10 * time.Second, open: allStay,
	},
	{
		situation: "an update of the speakers", happen: (*scene).updateSpeakers,
		before: allNodes, after: allNodes,
		open: allStay,
	},
	{
		situation: "an edit of a BGPPeer", happen: (*scene).editPeers,
		before: allNodes, after: allNodes,
		within: time.Minute, open: allStay,
	},
	{
		situation: "a restart of the router", happen: (*scene).restartRouter,
		before: allNodes, after: allNodes,
		within: 16 * time.Second, outage: true, open: allStay,
	},
}

const (
	// shortHoldTime is that of the manual's examples without BFD.
	shortHoldTime = 9 * time.Second
	// slack is what a busy machine may add to a time. If a promise is broken, clients wait for the
	// default hold time, for the end of a graceful restart, or for ever.
	slack = 3 * time.Second
)

// TestPromises checks each row with clients behind FRR, which uses plain ECMP. The speakers have
// their default flags.
func TestPromises(t *testing.T) {
	ctx := t.Context()
	create(ctx, t, bgpAdvertisement("promises"))
	create(ctx, t, bfdProfile("promises", ""))
	for _, node := range otherNodes {
		startPod(ctx, t, "promises", node)
	}
	for _, layout := range []string{sharedPeer, peerPerNode} {
		t.Run(layout, func(t *testing.T) {
			for _, p := range promises {
				t.Run(p.situation, func(t *testing.T) { p.check(newScene(t, layout, p.bfd)) })
			}
		})
	}
}

func TestTheManualHasTheTestedPromises(t *testing.T) {
	page := must.Get(os.ReadFile(root + "/website/content/docs/guarantees.md"))(t)
	_, section, _ := strings.Cut(string(page), "\n## What BGP promises\n")
	section, _, _ = strings.Cut(section, "\n## ")
	rows := strings.Split(section, "\n| ")[2:] // after the introduction and the header
	must.Succeed(t, checkEqual("number of rows", len(rows), len(promises)))
	for i, p := range promises {
		row, _, _ := strings.Cut(rows[i], "\n")
		if !strings.HasPrefix(row, p.situation+" |") {
			t.Errorf("row %d is %q, want %q", i+1, row, p.situation)
		}
		within := fmt.Sprintf(" %g s", p.within.Seconds())
		if p.within > 0 && !strings.Contains(row, within) {
			t.Errorf("the row %q lacks the time%s", row, within)
		}
	}
}

func (p promise) check(s *scene) {
	t := s.t
	if p.prepare != nil {
		p.prepare(s)
	}
	s.awaitNextHops(p.before)
	clients := watchClients(s.ctx, t, s.addresses)

	began := p.happen(s)
	s.awaitNextHops(p.after)
	settled := clients.lastRouteChange()
	took := settled.Sub(began).Round(10 * time.Millisecond)
	t.Logf("settled after %v", took)
	if p.within > 0 && took > p.within+slack {
		t.Errorf("settled after %v, want at most %v", took, p.within)
	}

	clients.awaitNewThrough(s.ctx, t, p.after, settled)
	var outageEnd time.Time
	if p.outage {
		outageEnd = settled
	}
	clients.checkNew(t, outageEnd)

	open := clients.awaitOpen(s.ctx, t, settled)
	t.Logf("%d of %d open connections broke", len(open.Ended()), len(open))
	if err := p.open(open); err != nil {
		t.Errorf("open connections: %v: %s", err, open)
	}
}

func allStay(open patient.Connections) error {
	return checkEqual("number of those that broke", len(open.Ended()), 0)
}

func onlyThoseOfTheVictimAreReset(open patient.Connections) error {
	through := open.Where(func(c patient.Connection) bool { return c.Through(victim) })
	if len(through) == 0 {
		return fmt.Errorf("none goes through %s", victim)
	}
	resets := through.Where(patient.Connection.Reset)
	return errors.Join(
		checkEqual("number of resets among those of the victim", len(resets), len(through)),
		checkEqual("number of those that broke", len(open.Ended()), len(through)),
	)
}

// The two ways to peer all nodes with one router.
const (
	sharedPeer  = "one BGPPeer"
	peerPerNode = "a BGPPeer for each node"
)

// scene is a healthy cluster with sessions to FRR, and a Service.
type scene struct {
	t   *testing.T
	ctx context.Context
	// config is that of the router.
	config router.Config
	// peers has the names of the BGPPeers.
	peers []string
	// addresses are those of the Service.
	addresses []netip.Addr
}

func newScene(t *testing.T, layout string, bfd bool) *scene {
	ctx, cancel := context.WithTimeout(testContext(t), 2*time.Minute)
	t.Cleanup(cancel)
	s := &scene{t: t, ctx: ctx}
	must.Succeed(t, herald.AwaitFit(ctx, cluster))
	s.peer(layout, bfd)
	s.addresses = service(ctx, t, "promises", withNewAddresses, selecting("promises"))
	s.awaitNextHops(allNodes)
	for _, address := range s.addresses {
		awaitProxies(ctx, t, address)
	}
	must.Succeed(t, herald.AwaitRing(ctx, cluster, allNodes...))
	return s
}

// peer configures both sides of the sessions as the page Routers does.
func (s *scene) peer(layout string, bfd bool) {
	neighbour := router.Neighbour{ASN: nodesASN, DualStack: true}
	detection := fmt.Sprint("holdTime: ", shortHoldTime)
	isUp := isEstablished
	if bfd {
		neighbour.BFD = &fastBFD
		detection = "bfdProfile: promises"
		isUp = isEstablishedWithBFD
	}
	s.config = router.Config{ASN: routerASN, Neighbours: router.NodeNeighbours(cluster, neighbour)}
	must.Succeed(s.t, frr.Configure(s.ctx, s.config))

	add := func(name string, options ...string) {
		options = append(options, detection, "enableGracefulRestart: true", "dualStackAddressFamily: true")
		create(s.ctx, s.t, externalPeer(name, lab.AddressesOf(lab.Router).V4, options...))
		s.peers = append(s.peers, name)
	}
	if layout == sharedPeer {
		add("promises")
	} else {
		for _, node := range allNodes {
			add("promises-"+string(node), onNode(node))
		}
	}
	for i, node := range allNodes {
		awaitState(s.ctx, s.t, node, s.peers[i%len(s.peers)], isUp)
	}
}

func (s *scene) awaitNextHops(nodes []lab.Host) {
	s.t.Helper()
	for _, address := range s.addresses {
		awaitKernel(s.ctx, s.t, lab.Router, address, nodes)
	}
}

func (s *scene) cutPower() time.Time {
	s.t.Cleanup(func() {
		ctx := context.Background()
		must.Succeed(s.t, cluster.PowerOn(ctx, victim))
		must.Succeed(s.t, herald.AwaitGossip(ctx, cluster, allNodes...))
		must.Succeed(s.t, herald.AwaitReady(ctx, cluster))
	})
	began := time.Now()
	must.Succeed(s.t, cluster.Kill(s.ctx, victim))
	return began
}

// boot returns when the node has become Ready.
func (s *scene) boot() time.Time {
	must.Succeed(s.t, cluster.PowerOn(s.ctx, victim))
	return time.Now()
}

func (s *scene) failPodNetwork() time.Time {
	s.t.Cleanup(func() { must.Succeed(s.t, cluster.StartPodNetwork(context.Background(), victim)) })
	began := time.Now()
	must.Succeed(s.t, cluster.FailPodNetwork(s.ctx, victim))
	return began
}

func (s *scene) drain() time.Time {
	s.t.Cleanup(func() { setExcludeLabel(context.Background(), s.t, victim, "null") })
	began := time.Now()
	setExcludeLabel(s.ctx, s.t, victim, `""`)
	return began
}

func (s *scene) updateSpeakers() time.Time {
	began := time.Now()
	must.Get(run(s.ctx, "", "kubectl", "rollout", "restart", "daemonset/speaker"))(s.t)
	must.Succeed(s.t, herald.AwaitReady(s.ctx, cluster))
	s.awaitFreshRoutes()
	return began
}

func (s *scene) editPeers() time.Time {
	const holdTime = shortHoldTime + 3*time.Second
	began := time.Now()
	for _, name := range s.peers {
		patch(s.ctx, s.t, "BGPPeer", name, fmt.Sprintf("spec: {holdTime: %s}", holdTime))
	}
	awaitAllSessions(s.ctx, s.t, frr, hasHoldTime(holdTime))
	s.awaitFreshRoutes()
	return began
}

// awaitFreshRoutes waits until all graceful restarts have ended.
func (s *scene) awaitFreshRoutes() {
	for _, address := range s.addresses {
		awaitRoutes(s.ctx, s.t, frr, hostPrefix(address), nodeAddresses(), notStale)
	}
}

// restartRouter returns when the router accepts sessions again.
func (s *scene) restartRouter() time.Time {
	must.Succeed(s.t, frr.Stop(s.ctx))
	time.Sleep(5 * time.Second) // the speakers begin to back off
	must.Succeed(s.t, frr.Start(s.ctx, s.config))
	return time.Now()
}

// lastNumber ends the addresses that withNewAddresses has used last.
var lastNumber = 100

// withNewAddresses requests addresses that no test has used. A node still tracks the connections
// that an earlier test has broken, and would disturb a new one with the same ports.
func withNewAddresses(svc *corev1.Service) {
	lastNumber++
	addresses := fmt.Sprintf("198.51.100.%[1]d,2001:db8:51::%[1]x", lastNumber)
	svc.Annotations["metallb.io/loadBalancerIPs"] = addresses
}
