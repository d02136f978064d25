package nodefailure

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/deadpods"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

const (
	// leaderFirst is how long the other replicas leave the removal of a dead node to the leader.
	leaderFirst = 400 * time.Millisecond
	// listWriters is the number of concurrent writes to Services.
	listWriters = 8
)

// unlister is the consumer for the Services that list nodes. The leader writes those from the
// health of the nodes. The other replicas remove the addresses of a dead node themselves, once,
// because the leader may be on that node. They only remove, and a leader would remove the same.
type unlister struct {
	logger log.Logger
	// api can write while this replica does not lead.
	api    client.Client
	cache  client.Reader
	class  string
	leads  func() bool
	health *nodeHealth

	// dead holds the dead addresses of the last verdict. Their removal begins at the time "due".
	dead     []netip.Addr
	due      time.Time
	attempts attempts
}

// act carries out a verdict. It returns the pause before the next attempt, or 0 if nothing is left
// to do.
func (u *unlister) act(ctx context.Context, v deadpods.Verdict, now time.Time) time.Duration {
	u.health.setVerdict(v)
	dead := u.health.current().deadAddresses(v.Suspected)
	isNew := func(a netip.Addr) bool { return !slices.Contains(u.dead, a) }
	if slices.ContainsFunc(dead, isNew) {
		u.due = now.Add(leaderFirst)
		u.attempts = attempts{}
	}
	u.dead = dead
	switch {
	case len(dead) == 0:
		return 0
	case now.Before(u.due):
		return u.due.Sub(now)
	}
	return u.attempts.try(func() error { return u.remove(ctx, dead) }, func(err error) {
		level.Info(u.logger).Log("msg", "the addresses of a dead node are left to the leader", "error", err)
	})
}

// remove does nothing on the leader.
func (u *unlister) remove(ctx context.Context, dead []netip.Addr) error {
	if u.leads() {
		return nil
	}
	var list corev1.ServiceList
	if err := u.cache.List(ctx, &list, client.UnsafeDisableDeepCopy); err != nil {
		return err
	}
	failed := make([]error, len(list.Items))
	workqueue.ParallelizeUntil(ctx, listWriters, len(list.Items), func(i int) {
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

// withoutDead removes the dead addresses from a list. Like the leader, it keeps them if their IP
// family has no other.
func withoutDead(listed, dead []netip.Addr) []netip.Addr {
	return slices.DeleteFunc(slices.Clone(listed), func(a netip.Addr) bool {
		replaces := func(other netip.Addr) bool { return other.Is4() == a.Is4() && !slices.Contains(dead, other) }
		return slices.Contains(dead, a) && slices.ContainsFunc(listed, replaces)
	})
}

// deadAddresses returns the addresses that only dead nodes have. It returns none unless a pool has
// nodeAddresses.
//
// A node counts only while a speaker reports it. It may stay silent for longer, but a replica that
// was cut off has missed its return.
func (a assessment) deadAddresses(suspected []lb.NodeName) (dead []netip.Addr) {
	if !a.cluster.UsesNodes() {
		return nil
	}
	var alive []netip.Addr
	for _, n := range a.cluster.Objects.Nodes {
		switch {
		case !a.troubles[n.Name].Silent:
			alive = append(alive, n.ExternalAddresses...)
		case slices.Contains(suspected, n.Name):
			dead = slices.Concat(dead, n.Addresses, n.ExternalAddresses)
		}
	}
	return slices.DeleteFunc(dead, func(addr netip.Addr) bool { return slices.Contains(alive, addr) })
}
