package main

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"time"

	"github.com/go-kit/log/level"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/process/wake"
)

// leaderFirst is how long the other replicas leave the removal of a dead node to the leader.
const leaderFirst = 400 * time.Millisecond

// unlister removes the addresses of a dead node from the Services that list nodes. It runs on the replicas that do not lead, because the leader may be
// on that node. It only removes, and a leader would remove the same.
type unlister struct {
	logger logger
	// api can write while this replica does not lead.
	api       client.Client
	cache     client.Reader
	snapshots *snapshots
	class     string
	leads     func() bool
	changed   wake.Signal
}

// Start acts once on each dead node, until ctx ends.
func (u *unlister) Start(ctx context.Context) error {
	var handled []netip.Addr
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-u.changed:
		}
		before := handled
		handled = u.snapshots.latest.Load().deadAddresses()
		if !slices.ContainsFunc(handled, func(a netip.Addr) bool { return !slices.Contains(before, a) }) {
			continue
		}
		var err error
		for attempt, pause := 0, leaderFirst; attempt < maxAttempts && wake.Pause(ctx, pause) && !u.leads(); attempt, pause = attempt+1, actionRetry {
			if err = u.remove(ctx, u.snapshots.latest.Load().deadAddresses()); err == nil {
				break
			}
		}
		if err != nil && ctx.Err() == nil {
			level.Info(u.logger).Log("msg", "the addresses of a dead node are left to the leader", "error", err)
		}
	}
}

func (u *unlister) remove(ctx context.Context, dead []netip.Addr) error {
	ctx, cancel := context.WithTimeout(ctx, actionTimeout)
	defer cancel()
	var list corev1.ServiceList
	if err := u.cache.List(ctx, &list, client.UnsafeDisableDeepCopy); err != nil {
		return err
	}
	failed := make([]error, len(list.Items))
	workqueue.ParallelizeUntil(ctx, serviceWriters, len(list.Items), func(i int) {
		svc := &list.Items[i]
		read := kube.Service(svc)
		alive := withoutDead(read.NodeAddresses, dead)
		if kube.Handled(svc, u.class) && len(alive) < len(read.NodeAddresses) {
			want := kube.CopyStatus(svc)
			kube.SetNodeAddresses(want, alive, read.Pool)
			_, err := kube.WriteStatus(ctx, u.api, svc, want)
			failed[i] = client.IgnoreNotFound(err)
		}
	})
	return errors.Join(append(failed, ctx.Err())...)
}

// withoutDead removes the dead addresses from a list. Like the leader, it keeps them if their IP family has no other.
func withoutDead(listed, dead []netip.Addr) []netip.Addr {
	return slices.DeleteFunc(slices.Clone(listed), func(a netip.Addr) bool {
		replaces := func(other netip.Addr) bool { return other.Is4() == a.Is4() && !slices.Contains(dead, other) }
		return slices.Contains(dead, a) && slices.ContainsFunc(listed, replaces)
	})
}

// deadAddresses returns the addresses that only dead nodes have. It returns none unless a pool has nodeAddresses.
func (s *snapshot) deadAddresses() (dead []netip.Addr) {
	if !s.usesNodes() {
		return nil
	}
	var alive []netip.Addr
	for _, n := range s.objects.Nodes {
		if s.troubles[n.Name].Silent {
			dead = slices.Concat(dead, n.Addresses, n.ExternalAddresses)
		} else {
			alive = append(alive, n.ExternalAddresses...)
		}
	}
	return slices.DeleteFunc(dead, func(a netip.Addr) bool { return slices.Contains(alive, a) })
}
