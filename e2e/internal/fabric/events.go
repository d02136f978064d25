package fabric

import (
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// Row is a row of the table "What a failure does" on the page.
type Row struct {
	Name string
	// Grace is how long after the start of an event new connections may fail.
	Grace  time.Duration
	Events []Event
	// watch is how long the clients go on after an event.
	watch time.Duration
}

// Event is a change or a fault.
type Event struct {
	Name string
	// Fabric is the kind of lab that the event needs.
	Fabric lab.FabricMode

	// lost has the nodes that are out of reach afterwards.
	lost []lab.Host
	// prepare runs before the clients connect, and repair after they have ended. Both may be nil.
	prepare, happen, repair step
}

type step func(*Cluster, context.Context) error

const (
	// shortWatch outlasts the 5 s for which the nodes wait for a silent one, and the 10 s after
	// which the filter resets connections.
	shortWatch = 12 * time.Second
	// longWatch outlasts the 50 s after which Kubernetes notices a dead node.
	longWatch = time.Minute

	// The events hit the rack in the middle, where a change moves the most connections.
	rack   lab.Rack = 2
	victim lab.Host = "node221"
)

// The rows of the table.
var (
	Maintenance = Row{Name: "maintenance", watch: shortWatch, Events: []Event{
		{Name: "drain", Fabric: lab.FabricLoopback, happen: (*Cluster).drain, repair: (*Cluster).undrain},
		{Name: "return", Fabric: lab.FabricLoopback, prepare: (*Cluster).drain, happen: (*Cluster).undrain},
		{Name: "update of speakers", Fabric: lab.FabricLoopback, happen: (*Cluster).updateSpeakers},
		{Name: "update of pods", Fabric: lab.FabricLoopback, happen: (*Cluster).updatePods},
		{Name: "last pod leaves a rack", Fabric: lab.FabricLoopback, happen: (*Cluster).emptyRack},
	}}
	Redundancy = Row{Name: "router or uplink", watch: shortWatch, Events: []Event{
		deathOfLeaf("router dies", lab.FabricLoopback, lab.UplinkA),
		lossOfUplink("uplink", lab.FabricLoopback, lab.UplinkA),
		lossOfUplink("uplink without InternalIP", lab.FabricUplink, lab.UplinkB),
	}}
	InternalIP = Row{Name: "uplink with InternalIP", Grace: 15 * time.Second, watch: longWatch, Events: []Event{
		lossOfUplink("uplink with InternalIP", lab.FabricUplink, lab.UplinkA, victim),
	}}
	Power = Row{Name: "power", watch: longWatch, Events: []Event{
		{
			Name: "node loses power", Fabric: lab.FabricLoopback, lost: []lab.Host{victim},
			happen: func(c *Cluster, ctx context.Context) error { return c.lab.Kill(ctx, victim) },
			repair: func(c *Cluster, ctx context.Context) error { return c.lab.PowerOn(ctx, victim) },
		},
		{
			Name: "rack loses power", Fabric: lab.FabricLoopback, lost: rack.Nodes(),
			happen: func(c *Cluster, ctx context.Context) error { return c.lab.KillRack(ctx, rack) },
			repair: func(c *Cluster, ctx context.Context) error { return c.lab.PowerOnRack(ctx, rack) },
		},
	}}
)

// Rows has all rows.
var Rows = []Row{Maintenance, Redundancy, InternalIP, Power}

// Modes has both kinds of fabric.
var Modes = []lab.FabricMode{lab.FabricLoopback, lab.FabricUplink}

// EventsOn returns the events for one kind of fabric.
func (r Row) EventsOn(mode lab.FabricMode) []Event {
	return slices.DeleteFunc(slices.Clone(r.Events), func(e Event) bool { return e.Fabric != mode })
}

func deathOfLeaf(name string, mode lab.FabricMode, uplink lab.Network) Event {
	leaf := rack.Leaf(uplink)
	return Event{
		Name: name, Fabric: mode,
		happen: func(c *Cluster, ctx context.Context) error { return c.lab.KillLeaf(ctx, leaf) },
		repair: func(c *Cluster, ctx context.Context) error { return c.lab.PowerOnLeaf(ctx, leaf) },
	}
}

func lossOfUplink(name string, mode lab.FabricMode, uplink lab.Network, lost ...lab.Host) Event {
	return Event{
		Name: name, Fabric: mode, lost: lost,
		happen: func(c *Cluster, ctx context.Context) error { return c.lab.Unplug(ctx, uplink, victim) },
		repair: func(c *Cluster, ctx context.Context) error { return c.lab.PlugIn(ctx, uplink, victim) },
	}
}

// drain takes the node out of the routes, and evicts its pod.
func (c *Cluster) drain(ctx context.Context) error {
	label := fmt.Sprintf("label node %s %s=", victim, corev1.LabelNodeExcludeBalancers)
	if err := c.kubectl(ctx, label); err != nil {
		return err
	}
	if err := c.deletePods(ctx, victim); err != nil {
		return err
	}
	return c.awaitAllRoutes(ctx, c.nodesExcept(victim))
}

func (c *Cluster) undrain(ctx context.Context) error {
	label := fmt.Sprintf("label node %s %s-", victim, corev1.LabelNodeExcludeBalancers)
	if err := c.kubectl(ctx, label); err != nil {
		return err
	}
	if err := c.addPods(ctx, victim); err != nil {
		return err
	}
	return c.awaitAllRoutes(ctx, c.nodesExcept())
}

func (c *Cluster) updateSpeakers(ctx context.Context) error {
	if err := c.kubectl(ctx, "rollout restart daemonset/speaker --namespace "+herald.Namespace); err != nil {
		return err
	}
	return herald.AwaitReady(ctx, c.lab)
}

// updatePods replaces one pod after the other. Each node is without a ready pod for a moment, so
// the routes of the policy Local change twelve times.
func (c *Cluster) updatePods(ctx context.Context) error {
	for _, node := range c.lab.NodeNames() {
		if err := c.deletePods(ctx, node); err != nil {
			return err
		}
		if err := c.addPods(ctx, node); err != nil {
			return err
		}
	}
	return nil
}

func (c *Cluster) emptyRack(ctx context.Context) error {
	if err := c.deletePods(ctx, rack.Nodes()...); err != nil {
		return err
	}
	// While the pods terminate, the rack's own leaves keep their routes as the last choice.
	otherLeaves := len(lab.Leaves()) - len(rack.Leaves())
	return herald.Await(ctx, "the spine to leave the rack", func(context.Context) error {
		return c.checkHops(lab.Spine, localService, otherLeaves)
	})
}

func (c *Cluster) nodesExcept(some ...lab.Host) []lab.Host {
	return slices.DeleteFunc(c.lab.NodeNames(), func(node lab.Host) bool { return slices.Contains(some, node) })
}
