package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/internal/patient"
	"github.com/herald-lb/herald/e2e/internal/sequences"
	"github.com/herald-lb/herald/e2e/internal/stall"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// sideBySide returns an experiment whose parts run at the same time, each in a lab of its own.
func sideBySide(parts ...func(context.Context, *trial) error) func(context.Context, *trial) error {
	return func(ctx context.Context, t *trial) error {
		t.bulk = nil
		if err := lab.Down(ctx, t.lab); err != nil { // that of an earlier experiment
			return err
		}
		var running errgroup.Group
		for i, part := range parts {
			own := *t
			own.bench = &bench{options: t.options}
			own.lab = fmt.Sprint(t.lab, i)
			running.Go(func() error {
				err := part(ctx, &own)
				if err != nil {
					own.progress("lab %s has failed: %v", own.lab, err)
				}
				return errors.Join(err, lab.Down(context.WithoutCancel(ctx), own.lab))
			})
		}
		return running.Wait()
	}
}

// busyCluster has a web server on each node.
type busyCluster struct {
	*trial
	world *sequences.World
	// last is the last address that a Service has got.
	last netip.Addr
}

func (t *trial) newBusyCluster(ctx context.Context, nodes int) (*busyCluster, error) {
	web := strings.NewReplacer("Deployment", "DaemonSet", "  replicas: 3\n", "").Replace(manifests.Web)
	err := t.install(ctx, lab.Options{Light: true, Nodes: nodes}, manifests.Pool+"---\n"+web)
	if err != nil {
		return nil, err
	}
	return &busyCluster{
		trial: t,
		world: sequences.New(t.cluster, t.root, t.tested),
		last:  netip.MustParseAddr("192.168.10.200"),
	}, t.cluster.AwaitRollout(ctx, "default", "daemonset/web")
}

// addServices creates an IPv4 Service for each node to announce.
func (c *busyCluster) addServices(
	ctx context.Context, policy corev1.ServiceExternalTrafficPolicy,
) (map[lab.Host]netip.Addr, error) {
	addresses := map[lab.Host]netip.Addr{}
	services := c.cluster.Client().CoreV1().Services("default")
	for _, node := range c.cluster.NodeNames() {
		c.last = herald.NextAddressOf(node, c.last, c.cluster.NodeNames())
		svc := herald.WebService(strings.ToLower(fmt.Sprintf("%s-at-%s", policy, node)), c.last)
		svc.Spec.IPFamilyPolicy = nil
		svc.Spec.ExternalTrafficPolicy = policy
		if _, err := services.Create(ctx, svc, metav1.CreateOptions{}); err != nil {
			return nil, err
		}
		addresses[node] = c.last
	}
	return addresses, nil
}

// awaitServed waits until the client reaches addresses through their owner.
func (c *busyCluster) awaitServed(ctx context.Context, owner lab.Host, addresses ...netip.Addr) error {
	if _, err := herald.AwaitOwners(ctx, c.cluster, addresses, herald.Only(owner)); err != nil {
		return err
	}
	if _, err := c.cluster.Exec(ctx, lab.Client, "ip", "neighbour", "flush", "all"); err != nil {
		return err
	}
	clients, err := herald.StartSlowClients(ctx, c.cluster, lab.Client, addresses)
	clients.Stop()
	return err
}

// addBGP advertises a Service to FRR, with the BFD profile of the manual.
func (t *trial) addBGP(ctx context.Context) (*routed, error) {
	r := &routed{trial: t, frr: router.NewFRR(t.cluster, lab.Router)}
	bfd := &router.BFD{Interval: 100 * time.Millisecond, Multiplier: bfdMultiplier}
	nodes := router.NodeNeighbours(t.cluster, router.Neighbour{ASN: nodesASN, DualStack: true, BFD: bfd})
	return r, steps(
		func() error { return r.frr.Start(ctx, router.Config{ASN: routerASN, Neighbours: nodes}) },
		func() error { return t.apply(ctx, manifests.BGP+"---\n"+manifests.ServiceBGP) },
		func() (err error) {
			r.addresses, err = herald.AwaitAddresses(ctx, t.cluster, "default", "routed", 2)
			return err
		},
		func() error { return r.awaitRoutes(ctx, len(t.cluster.NodeNames())) },
		func() error { return r.awaitBFD(ctx) },
	)
}

const (
	// soakPhases is the length of a soak, in multiples of the flag -idle.
	soakPhases = 10
	// soakConnections stay open over layer 2, and as many over BGP.
	soakConnections = 12
)

// busySoak counts the false alarms while the nodes receive bulk traffic in turn.
func busySoak(nodes int) func(context.Context, *trial) error {
	return func(ctx context.Context, t *trial) error {
		c, err := t.newBusyCluster(ctx, nodes)
		if err != nil {
			return err
		}
		addresses, err := c.addServices(ctx, corev1.ServiceExternalTrafficPolicyCluster)
		if err != nil {
			return err
		}
		s := soak{busyCluster: c, owners: map[netip.Addr]lab.Host{}}
		if s.bgp, err = c.addBGP(ctx); err != nil {
			return err
		}
		// The other labs start meanwhile, which keeps the machine busy.
		if err := sleep(ctx, t.idle/4); err != nil {
			return err
		}
		for node, address := range addresses {
			if err := c.awaitServed(ctx, node, address); err != nil {
				return err
			}
			s.owners[address] = node
		}
		return s.measure(ctx)
	}
}

// soak is a cluster that serves over layer 2 and BGP, and in which nothing fails.
type soak struct {
	*busyCluster
	owners map[netip.Addr]lab.Host
	bgp    *routed
}

func (s soak) measure(ctx context.Context) error {
	onLAN, err := s.open(ctx, lab.Client, slices.Collect(maps.Keys(s.owners)))
	if err != nil {
		return err
	}
	defer onLAN.Close()
	overBGP, err := s.open(ctx, lab.Far, s.bgp.addresses)
	if err != nil {
		return err
	}
	defer overBGP.Close()
	marksBefore, lostBefore, err := s.countAlarms(ctx)
	if err != nil {
		return err
	}
	moves, err := herald.CountMoves(ctx, s.cluster, s.owners, func() error { return s.loadInTurn(ctx) })
	if err != nil {
		return err
	}
	end := time.Now()
	deadline := end.Add(newWindow)
	s.record("broken over layer 2", "", broken(awaitNoneHangs(ctx, onLAN, end, deadline), end))
	s.record("broken over BGP", "", broken(awaitNoneHangs(ctx, overBGP, end, deadline), end))
	marks, lost, err := s.countAlarms(ctx)
	if err != nil {
		return err
	}
	s.record("moves", "", float64(moves))
	s.record("marks", "", float64(marks-marksBefore))
	s.record("lost sessions", "", float64(lost-lostBefore))
	return nil
}

func (s soak) record(name, unit string, samples ...float64) {
	s.add(fmt.Sprintf("%d nodes, %s", len(s.owners), name), unit, samples...)
}

func (s soak) open(ctx context.Context, from lab.Host, to []netip.Addr) (*patient.Clients, error) {
	return patient.Open(ctx, patient.Options{
		Dial: s.cluster.DialFrom(from), Addresses: patient.Port80(to...),
		Kinds: []patient.Kind{patient.Busy}, Count: soakConnections / len(to),
	})
}

func (s soak) countAlarms(ctx context.Context) (marks, lostSessions int, err error) {
	sessions, err := s.bgp.frr.Sessions(ctx)
	if err != nil {
		return 0, 0, err
	}
	for _, session := range sessions {
		lostSessions += session.Downs
	}
	marks, err = s.world.CountMarks(ctx)
	return marks, lostSessions, err
}

// loadInTurn gives a node a phase of bursts and one of steady traffic, and then takes the next.
func (s soak) loadInTurn(ctx context.Context) error {
	nodes := s.cluster.NodeNames()
	var longest []float64
	for phase := range soakPhases {
		node := nodes[phase/2%len(nodes)]
		load := lab.Load{Bursts: phase%2 == 0}
		longestStall := stall.Watch()
		delays, err := herald.LoadFor(ctx, s.cluster, node, load, s.idle)
		stalled := longestStall()
		if err != nil {
			return err
		}
		marks, lost, err := s.countAlarms(ctx)
		if err != nil {
			return err
		}
		s.progress("%s of %d, bursts %t: %v; a stall of %d ms; so far %d marks and %d lost sessions",
			node, len(nodes), load.Bursts, delays, stalled.Milliseconds(), marks, lost)
		longest = append(longest, milliseconds(delays.Longest))
	}
	s.record("longest delay", "ms", longest...)
	return nil
}
