package main

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/patient"
	"github.com/herald-lb/herald/e2e/internal/probe"
	"github.com/herald-lb/herald/e2e/lab"
)

// busyCases say which nodes have a queue, by their rank for the address.
var busyCases = []struct {
	name  string
	ranks []int
}{
	{"none", nil},
	{"victim", []int{0}},
	{"successor", []int{1}},
	{"third", []int{2}},
	{"all", []int{0, 1, 2}},
}

// powerCuts is a cluster in which each node announces two Services.
type powerCuts struct {
	*busyCluster
	// local has the addresses with the traffic policy Local, which show only the move of an address.
	local map[lab.Host]netip.Addr
	// anyPod has those with the policy Cluster.
	anyPod map[lab.Host]netip.Addr
}

// busyCut is what clients have seen of one power cut. The times are in milliseconds.
type busyCut struct {
	dark, lastEnd float64
	// hanging counts the open connections that have not ended within the hangLimit.
	hanging float64
	// early counts those that a false alarm has ended before the power cut.
	early float64
}

// busyPower cuts the power of an owner in each of the busyCases. The runs have steady traffic and
// bursts in turn. An empty tolerance leaves the default.
func busyPower(machines, tolerance string) func(context.Context, *trial) error {
	return func(ctx context.Context, t *trial) error {
		p, err := t.newPowerCuts(ctx, tolerance)
		if err != nil {
			return err
		}
		nodes := t.cluster.NodeNames()
		for i, busy := range busyCases {
			name := fmt.Sprintf("%s, %s busy, ", machines, busy.name)
			var cuts []busyCut
			for run := range t.runs {
				victim := nodes[(i*t.runs+run)%len(nodes)]
				cut, err := p.measure(ctx, victim, busy.ranks, lab.Load{Bursts: run%2 == 1})
				if err == nil {
					err = t.cluster.PowerOn(ctx, victim)
				}
				if err != nil {
					return fmt.Errorf("%srun %d: %w", name, run+1, err)
				}
				t.progress("%srun %d: dark for %.0f ms", name, run+1, cut.dark)
				cuts = append(cuts, cut)
			}
			t.add(name+"dark", "ms", collect(cuts, func(c busyCut) float64 { return c.dark })...)
			t.add(name+"last end", "ms", collect(cuts, func(c busyCut) float64 { return c.lastEnd })...)
			t.add(name+"hanging", "", collect(cuts, func(c busyCut) float64 { return c.hanging })...)
			t.add(name+"broken before", "", collect(cuts, func(c busyCut) float64 { return c.early })...)
		}
		return nil
	}
}

func (t *trial) newPowerCuts(ctx context.Context, tolerance string) (p powerCuts, err error) {
	if p.busyCluster, err = t.newBusyCluster(ctx, 3); err != nil {
		return p, err
	}
	if p.local, err = p.addServices(ctx, corev1.ServiceExternalTrafficPolicyLocal); err != nil {
		return p, err
	}
	if p.anyPod, err = p.addServices(ctx, corev1.ServiceExternalTrafficPolicyCluster); err != nil {
		return p, err
	}
	if tolerance != "" {
		err = t.kubectl(ctx, "annotate nodes --all metallb.io/pause-tolerance="+tolerance)
	}
	return p, err
}

// measure has open connections through the victim, and through its successor to the victim's pod.
func (p powerCuts) measure(
	ctx context.Context, victim lab.Host, busyRanks []int, load lab.Load,
) (result busyCut, err error) {
	ranking := herald.Ranking(p.local[victim], p.cluster.NodeNames())
	successor := ranking[1]
	err = steps(
		func() error { return p.world.AwaitCalm(ctx) },
		func() error { return p.awaitServed(ctx, victim, p.local[victim], p.anyPod[victim]) },
		func() error { return p.awaitServed(ctx, successor, p.anyPod[successor]) },
	)
	if err != nil {
		return result, err
	}
	throughVictim, err := p.open(ctx, p.anyPod[victim], nil, patient.Busy)
	if err != nil {
		return result, err
	}
	defer throughVictim.Close()
	onVictim := func(c patient.Connection) bool { return c.Node == victim }
	toDeadPod, err := p.open(ctx, p.anyPod[successor], onVictim, patient.Busy, patient.ReceiveOnly)
	if err != nil {
		return result, err
	}
	defer toDeadPod.Close()

	links := make([]*lab.BusyLink, len(busyRanks))
	defer func() { err = errors.Join(err, stopLinks(links)) }()
	var filling errgroup.Group
	for i, rank := range busyRanks {
		filling.Go(func() (err error) {
			links[i], err = p.cluster.LoadLink(ctx, ranking[rank], load)
			return err
		})
	}
	if err := filling.Wait(); err != nil {
		return result, err
	}

	cut, dark, err := p.kill(ctx, victim)
	if err != nil {
		return result, err
	}
	deadline := cut.Add(hangLimit)
	all := slices.Concat(
		awaitNoneHangs(ctx, throughVictim, cut, deadline),
		awaitNoneHangs(ctx, toDeadPod, cut, deadline),
	)
	return busyCut{
		dark:    milliseconds(dark),
		lastEnd: max(0, death{cut: cut}.wait(all, cut, 100)),
		hanging: count(all.Hanging(cut)),
		early:   count(all.Ended().Where(func(c patient.Connection) bool { return c.Ended.Before(cut) })),
	}, ctx.Err()
}

// open retries, because kube-proxy may not know the pod of a node that has just booted.
func (p powerCuts) open(
	ctx context.Context, to netip.Addr, keep func(patient.Connection) bool, kinds ...patient.Kind,
) (clients *patient.Clients, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	err = herald.Await(ctx, "open connections", func(ctx context.Context) (err error) {
		clients, err = patient.Open(ctx, patient.Options{
			Dial: p.cluster.DialFrom(lab.Client), Addresses: patient.Port80(to),
			Kinds: kinds, Count: 5, Keep: keep,
		})
		return err
	})
	return clients, err
}

func stopLinks(links []*lab.BusyLink) error {
	var errs []error
	for _, link := range links {
		if link != nil {
			_, err := link.Stop()
			errs = append(errs, err)
		}
	}
	return errors.Join(errs...)
}

// kill returns when the victim's address answers again, or after the hangLimit.
func (p powerCuts) kill(ctx context.Context, victim lab.Host) (time.Time, time.Duration, error) {
	client := probe.Start(probe.Options{
		Dial: p.cluster.DialFrom(lab.Client), Address: netip.AddrPortFrom(p.local[victim], 80),
		Timeout: 900 * time.Millisecond, // longer than the queue, and shorter than a retransmission
	})
	defer client.Stop()
	cut, err := p.pullCables(ctx, victim)
	if err == nil {
		err = p.cluster.Kill(ctx, victim)
	}
	if err != nil {
		return cut, 0, err
	}
	limited, cancel := context.WithDeadline(ctx, cut.Add(hangLimit))
	defer cancel()
	_ = client.AwaitSuccess(limited, cut) // the attempts show if the address has stayed dark
	client.Stop()
	return cut, longestDark(client.Attempts()), nil
}

// longestDark returns the length of the longest series of failed attempts. Unlike Report.Outage, it
// leaves out the single packets that a full queue drops before and after.
func longestDark(attempts []probe.Attempt) (longest time.Duration) {
	first := 0
	for i, a := range attempts {
		longest = max(longest, a.Start.Sub(attempts[first].Start))
		if a.Err == nil {
			first = i + 1
		}
	}
	return longest
}
