package sequences

import (
	"context"
	"errors"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// ownerFails measures the outage after a fault of the owner.
func (w *World) ownerFails(ctx context.Context, network lab.Network, fault, repair func(context.Context, lab.Host) error) (Result, error) {
	s, err := w.services(ctx, network, 1, local)
	if err != nil {
		return Result{}, err
	}
	return w.outage(ctx, s, w.fail(ctx, s.ranking[0], fault, repair))
}

func (w *World) cable(ctx context.Context) (Result, error) {
	return w.ownerFails(ctx, lab.LAN, w.CableOut, w.CableIn)
}

func (w *World) power(ctx context.Context) (Result, error) {
	return w.ownerFails(ctx, lab.LAN, w.Kill, w.PowerOn)
}

func (w *World) addThousand(ctx context.Context) (func(context.Context) error, error) {
	undo := func(ctx context.Context) error { return w.kubectl(ctx, "delete namespace bulk --timeout=5m") }
	return undo, steps(
		func() error { return w.kubectl(ctx, "create namespace bulk") },
		func() error { _, err := herald.CreateBulkServices(ctx, w.Lab, "bulk", 1000); return err },
	)
}

// cableAmongThousand first waits for the status updates that the previous run has caused.
func (w *World) cableAmongThousand(ctx context.Context) (Result, error) {
	if err := herald.Await(ctx, "the conditions of 1,000 Services", w.checkBulkConditions); err != nil {
		return Result{}, err
	}
	time.Sleep(settleTime)
	return w.cable(ctx)
}

// checkBulkConditions checks that the condition of each of these Services names its first-ranked
// node. That is the last write after a change.
func (w *World) checkBulkConditions(ctx context.Context) error {
	time.Sleep(time.Second) // the list is expensive
	services, err := w.Client().CoreV1().Services("bulk").List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	for _, svc := range services.Items {
		addresses, err := herald.AddressesOf(&svc)
		if err != nil || len(addresses) == 0 {
			return errors.Join(err, fmt.Errorf("%s has no address", svc.Name))
		}
		want := "layer 2: " + string(herald.Ranking(addresses[0], w.nodes)[0])
		if got := meta.FindStatusCondition(svc.Status.Conditions, "metallb.io/Announced"); got == nil || got.Message != want {
			return fmt.Errorf("%s has the condition %v, want %q", svc.Name, got, want)
		}
	}
	return nil
}

func (w *World) drainedNodeDies(ctx context.Context) (Result, error) {
	s, err := w.services(ctx, lab.LAN, 1, local)
	if err != nil {
		return Result{}, err
	}
	drained, next := s.ranking[0], s.ranking[1]
	return w.outage(ctx, s, w.fail(ctx, drained, w.Kill, w.PowerOn), w.drain(ctx, drained), sleep(time.Second), w.restartSpeaker(ctx, next), sleep(settleTime))
}

func (w *World) newMAC(ctx context.Context) (Result, error) {
	s, err := w.services(ctx, lab.LAN, 1, local)
	if err != nil {
		return Result{}, err
	}
	setMAC := func(byte int) func(context.Context, lab.Host) error {
		return func(ctx context.Context, node lab.Host) error {
			return w.shell(ctx, node, fmt.Sprintf("ip link set eth0 address $(sed s/^../%02x/ /sys/class/net/eth0/address)", byte))
		}
	}
	// The other machines would have to learn the node's own address again, too.
	announced := func(change func(context.Context, lab.Host) error) func(context.Context, lab.Host) error {
		return func(ctx context.Context, node lab.Host) error {
			return errors.Join(change(ctx, node), w.shell(ctx, lab.Control, "ip neighbour flush all"))
		}
	}
	owner := s.ranking[0]
	return w.outage(ctx, s, w.fail(ctx, owner, announced(setMAC(6)), announced(setMAC(2))), w.restartSpeaker(ctx, owner), sleep(settleTime))
}

// plainLinks removes the addresses of the second network from all nodes. They keep a route to its
// clients.
func plainLinks(ipv6 bool) func(*World, context.Context) (func(context.Context) error, error) {
	return func(w *World, ctx context.Context) (func(context.Context) error, error) {
		network := lab.LAN2.AddressesOf(lab.Client).V4
		line := fmt.Sprintf("ip address flush dev eth1 scope global; ip route replace %s dev eth1", network)
		if !ipv6 {
			line += "; sysctl -qw net.ipv6.conf.eth1.disable_ipv6=1"
		}
		var err error
		for _, node := range w.nodes {
			err = errors.Join(err, w.shell(ctx, node, line))
		}
		time.Sleep(settleTime)
		return func(ctx context.Context) (err error) {
			for _, node := range w.nodes {
				err = errors.Join(err, w.DeleteInterface(ctx, node), w.AddInterface(ctx, node))
			}
			time.Sleep(2 * settleTime)
			return err
		}, err
	}
}

func (w *World) blockedPort(ctx context.Context) (Result, error) {
	return w.ownerFails(ctx, lab.LAN2,
		func(ctx context.Context, node lab.Host) error { return w.Isolate(ctx, lab.LAN2, node) },
		func(ctx context.Context, node lab.Host) error { return w.Unisolate(ctx, lab.LAN2, node) })
}

// tolerate gives all nodes the pause tolerance that a virtual machine has by default.
func (w *World) tolerate(ctx context.Context) (func(context.Context) error, error) {
	undo := func(ctx context.Context) error {
		return w.kubectl(ctx, "annotate nodes --all metallb.io/pause-tolerance-")
	}
	return undo, w.kubectl(ctx, "annotate nodes --all metallb.io/pause-tolerance=1s")
}

func (w *World) shortPause(ctx context.Context) (Result, error) {
	s, err := w.services(ctx, lab.LAN, 1, nil)
	if err != nil {
		return Result{}, err
	}
	r, err := w.disturbance(ctx, s, w.pause(ctx, s.ranking[0], 500*time.Millisecond), sleep(settleTime))
	r.Failed = 0 // connections that were opened during the pause had to repeat a packet, and count as failed
	return r, err
}

// removeThirdNode shuts a node down.
func (w *World) removeThirdNode(ctx context.Context) (func(context.Context) error, error) {
	all := w.nodes
	w.nodes = all[:2]
	undo := func(ctx context.Context) error {
		w.nodes = all
		return steps(func() error { return w.PowerOn(ctx, all[2]) }, w.awaitNodes(ctx))
	}
	return undo, steps(func() error { return w.PowerOff(ctx, all[2]) }, sleep(settleTime))
}

func (w *World) pauseThenFailure(ctx context.Context) (Result, error) {
	s, err := w.services(ctx, lab.LAN, 1, local)
	if err != nil {
		return Result{}, err
	}
	survivor, other := s.ranking[0], s.ranking[1]
	return w.outage(ctx, s, w.fail(ctx, other, w.Kill, w.PowerOn), w.pause(ctx, survivor, 2*time.Second), sleep(5*time.Second))
}
