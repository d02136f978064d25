package reporting

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/go-kit/log/level"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/kube/access"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
)

const (
	// replaceTime is how long another node may take between deleting an object and creating its own.
	replaceTime = 200 * time.Millisecond
	// An object is recent if it is younger than this. The node that created a recent object is
	// probably alive, even if gossip does not know its speaker. In that case, this node waits for
	// the same duration before it replaces the object.
	recent = 5 * time.Second
	// rivalCheck is the pause between two checks of the objects that rivals hold. The pause grows
	// by rivalCheckEach per object, because all nodes may have rivals at the same time.
	rivalCheck, rivalCheckEach = 2 * time.Second, 20 * time.Millisecond
	// firstRivalCheck is the pause before the first check. A speaker that has stalled finds a rival
	// that withdraws in a moment.
	firstRivalCheck = 500 * time.Millisecond
	// contestedAfter is how long a rival must keep an object before the object counts as contested.
	// Until then, the address may just be moving: while the speakers start, two of them may own a
	// Service for some seconds.
	contestedAfter = 5 * time.Second
)

// rival is another node that reports the same Service as this node. Both believe that they own the
// Service, because their speakers do not see each other. If both kept restoring the status object,
// they would overwrite each other forever, and the writes would multiply with nodes and Services.
// So this node leaves the object to the rival until the rival withdraws the Service or fails.
type rival struct {
	node  string // as in the label of the object; empty if there is no rival
	since time.Time
}

// yield decides whether this node may create an object now. If not, it returns the pause before the
// next attempt. If this node has to replace an existing object, it also returns that object.
func (s *statusObjects[S]) yield(ctx context.Context, name string, want desired[S]) (existing client.Object, pause time.Duration, err error) {
	if !s.kind.shared {
		return nil, 0, nil
	}
	existing, err = s.read(ctx, name)
	if apierrors.IsNotFound(err) {
		if !want.created {
			return nil, 0, nil
		}
		return nil, s.untilRestore(name, want, replaceTime), nil
	}
	if err != nil {
		return nil, 0, err
	}
	other := existing.GetLabels()[kube.LabelNode]
	if other == "" || other == kube.NodeLabel(s.node) || !want.created && s.kind.isMember(lb.NodeName(other)) {
		return existing, 0, nil
	}
	// The other node has just replaced the object, so it is alive.
	if want.created || want.unseen != "" && want.unseen != other {
		s.update(name, func(d *desired[S]) { d.rival = rival{other, time.Now()} })
		s.newRival.Notify()
		return nil, rivalCheck, nil
	}
	if want.unseen == "" && time.Since(existing.GetCreationTimestamp().Time) >= recent {
		return existing, 0, nil
	}
	s.update(name, func(d *desired[S]) { d.unseen = other })
	return existing, s.untilRestore(name, want, recent), nil
}

// untilRestore returns the time left until the object may be restored. The first call starts the pause.
func (s *statusObjects[S]) untilRestore(name string, want desired[S], pause time.Duration) time.Duration {
	if want.restore.IsZero() {
		want.restore = time.Now().Add(pause)
		s.update(name, func(d *desired[S]) { d.restore = want.restore })
	}
	return time.Until(want.restore)
}

// Rivals returns the sorted names of the nodes that have reported the same objects as this node for
// at least contestedAfter.
func (s *statusObjects[S]) Rivals() []string {
	var nodes []string
	for _, r := range s.rivals() {
		if time.Since(r.since) >= contestedAfter {
			nodes = append(nodes, r.node)
		}
	}
	return lb.SortedSet(nodes)
}

// Reunited records that this speaker has been out of touch with others. One of them may have
// replaced an object and deleted it again unseen, so the next creation is no sign of another program.
func (s *statusObjects[S]) Reunited() {
	s.mu.Lock()
	names := slices.Collect(maps.Keys(s.desired))
	s.mu.Unlock()
	for _, name := range names {
		s.guard.Forgive(s.named(name))
	}
}

// followRivals runs until ctx ends. It queues each object that a rival no longer reports.
func (s *statusObjects[S]) followRivals(ctx context.Context) {
	for {
		pause := rivalCheck
		if len(s.rivals()) == 0 {
			select {
			case <-ctx.Done():
			case <-s.newRival:
			}
			pause = firstRivalCheck
		}
		pause += time.Duration(len(s.rivals())) * rivalCheckEach
		if !wake.Pause(ctx, pause+rand.N(pause/2)) {
			return
		}
		if err := s.checkRivals(ctx, s.rivals()); err != nil && ctx.Err() == nil {
			level.Error(s.logger).Log("msg", "cannot read the statuses of other nodes", "kind", s.kind.name, "error", err)
		}
	}
}

// rivals maps the name of each object that a rival holds to that rival.
func (s *statusObjects[S]) rivals() map[string]rival {
	s.mu.Lock()
	defer s.mu.Unlock()
	out := map[string]rival{}
	for name, d := range s.desired {
		if d.rival.node != "" {
			out[name] = d.rival
		}
	}
	return out
}

func (s *statusObjects[S]) checkRivals(ctx context.Context, rivals map[string]rival) error {
	if len(rivals) == 0 {
		return nil
	}
	reporting, err := s.reportingNodes(ctx)
	if err != nil {
		return err
	}
	for name, r := range rivals {
		holder := reporting[name]
		if holder == "" || holder == kube.NodeLabel(s.node) {
			s.guard.Forget(s.named(name))
			s.update(name, func(d *desired[S]) {
				d.rival = rival{}
				d.created = false
				d.endWaiting()
			})
			s.queue.Add(name)
			continue
		}
		s.update(name, func(d *desired[S]) {
			if d.rival != r {
				return // this node has withdrawn the object meanwhile
			}
			d.rival.node = holder
			if time.Since(r.since) >= contestedAfter {
				s.guard.Yield(s.named(name), "node "+holder)
			}
		})
	}
	return nil
}

// reportingNodes maps the name of each object of this kind to the node that wrote it. It leaves out
// nodes that are not Ready. It reads the objects from the cache of the API server, not from etcd.
func (s *statusObjects[S]) reportingNodes(ctx context.Context) (map[string]string, error) {
	var nodes corev1.NodeList
	if err := s.client.List(ctx, &nodes, client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("list Nodes: %w", err)
	}
	ready := map[string]bool{}
	for i := range nodes.Items {
		ready[kube.NodeLabel(lb.NodeName(nodes.Items[i].Name))] = kube.Ready(&nodes.Items[i])
	}
	objects := metadataList(s.kind.name)
	err := s.reader.List(access.WithRetries(ctx), objects, client.InNamespace(s.namespace), &client.ListOptions{Raw: &metav1.ListOptions{ResourceVersion: "0"}})
	if err != nil {
		return nil, fmt.Errorf("list objects of kind %s: %w", s.kind.name, err)
	}
	out := map[string]string{}
	for _, o := range objects.Items {
		if node := o.Labels[kube.LabelNode]; ready[node] {
			out[o.Name] = node
		}
	}
	return out, nil
}
