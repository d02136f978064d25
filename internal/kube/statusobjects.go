package kube

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/cluster"

	"github.com/herald-lb/herald/internal/lb"
)

const (
	// statusWriters is the number of workers for each kind.
	statusWriters = 4
	// createRecheck is the pause before a created object is checked again.
	createRecheck = 5 * time.Second
)

// statusObjects keeps the objects of one kind in which one node reports its state.
type statusObjects[S any] struct {
	*statusStore[S]
	queue    Queue[string]
	contests *Contests
	// isMember reports whether the speaker of a node is in the ring.
	isMember func(lb.NodeName) bool
	// complete is closed when the node has reported everything once.
	complete     chan struct{}
	completeOnce sync.Once
	// unsupported is true if the cluster lacks the CRD.
	unsupported bool

	mu sync.Mutex
	// desired are the objects that should exist, by name. The name is computed from the subject of the object, so that a subject never has
	// more than one object.
	desired map[string]desired[S]
}

// desired is the desired state of an object. Its labels are computed only when it is created.
type desired[S any] struct {
	labels func() map[string]string
	status S
	// created is true once this node has created the object.
	created bool
	// restore is the earliest time to create a deleted object again, or to replace the object of the unseen node.
	restore time.Time
	// unseen is the label value of a node that has just written the object, although its speaker is not in the ring.
	unseen string
	rival  rival
}

func newStatusObjects[S any](l log.Logger, c cluster.Cluster, namespace, pod string, node lb.NodeName, kind statusKind[S]) *statusObjects[S] {
	return &statusObjects[S]{
		statusStore: &statusStore[S]{
			logger: l, client: c.GetClient(), reader: c.GetAPIReader(), namespace: namespace, node: node, pod: pod, kind: kind,
		},
		queue:    NewQueue[string](),
		contests: NewContests(longestStatusPause),
		complete: make(chan struct{}),
		desired:  map[string]desired[S]{},
	}
}

// Watch makes Start restore objects that others change, and delete objects that an earlier process left behind.
func (s *statusObjects[S]) Watch(ctx context.Context, c cluster.Cluster) error {
	err := OnEach(ctx, c.GetCache(), s.kind.object(), func(o client.Object) { s.queue.Add(o.GetName()) })
	if s.unsupported = meta.IsNoMatchError(err); s.unsupported {
		level.Error(s.logger).Log("msg", "no "+s.kind.name+" is written: its CRD is missing; install it and restart this pod")
		return nil
	}
	return err
}

// set creates or updates an object in the background.
func (s *statusObjects[S]) set(name string, labels func() map[string]string, status S) {
	s.mu.Lock()
	d := s.desired[name]
	d.labels, d.status = labels, status
	s.desired[name] = d
	s.mu.Unlock()
	s.queue.Add(name)
}

// update changes the desired state of an object, unless it is no longer wanted.
func (s *statusObjects[S]) update(name string, change func(*desired[S])) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if d, wanted := s.desired[name]; wanted {
		change(&d)
		s.desired[name] = d
	}
}

// delete deletes an object in the background.
func (s *statusObjects[S]) delete(name string) {
	s.mu.Lock()
	delete(s.desired, name)
	s.mu.Unlock()
	s.queue.Add(name)
}

// Decided records that the node has reported everything once. Objects that it has not reported by then are deleted.
func (s *statusObjects[S]) Decided() { s.completeOnce.Do(func() { close(s.complete) }) }

// Contested returns the number of objects that another program keeps changing, by kind.
func (s *statusObjects[S]) Contested() map[string]int { return s.contests.Count() }

// ContestedBy returns the programs that keep changing objects, by the kind of the objects.
func (s *statusObjects[S]) ContestedBy() map[string][]string { return s.contests.Rivals() }

// Start writes objects until ctx ends. It begins when the node has reported everything once.
func (s *statusObjects[S]) Start(ctx context.Context) error {
	select {
	case <-s.complete:
	case <-ctx.Done():
	}
	if s.kind.shared {
		var following sync.WaitGroup
		defer following.Wait()
		following.Go(func() { s.followRivals(ctx) })
	}
	// While an address moves between two nodes, both may write the object for a moment. This is not an error.
	s.queue.Run(ctx, statusWriters, s.write, log.With(s.logger, "kind", s.kind.name))
	return nil
}

// write creates, updates or deletes one object. It waits if others keep changing the object.
func (s *statusObjects[S]) write(ctx context.Context, name string) (after time.Duration, err error) {
	if s.unsupported {
		return 0, nil
	}
	s.mu.Lock()
	want, wanted := s.desired[name]
	s.mu.Unlock()

	ref, stored := lb.ObjectRef{Kind: s.kind.name, Name: name}, s.kind.object()
	err = s.client.Get(ctx, types.NamespacedName{Namespace: s.namespace, Name: name}, stored)
	missing := apierrors.IsNotFound(err)
	switch {
	case err != nil && !missing:
		return 0, err
	case !wanted:
		s.contests.Forget(ref)
		if missing {
			return 0, nil
		}
		return 0, s.remove(ctx, stored)
	case want.rival.node != "": // followRivals queues the object again
		return 0, nil
	case !missing && s.written.Pending(stored):
		return MaxLag, nil
	}
	owner, err := s.ownerReference(ctx)
	if err != nil || !missing && equality.Semantic.DeepEqual(owner, stored.GetOwnerReferences()) && s.shows(stored, want.status) {
		return 0, err
	}
	content := fmt.Sprintf("%+v", want.status)
	wait := s.contests.Wait(ref, content)
	if missing {
		wait = s.contests.WaitToCreate(ref)
	}
	if wait > 0 {
		stored.SetNamespace(s.namespace)
		stored.SetName(name)
		s.contests.nameRival(ctx, s.reader, ref, stored)
		return wait, nil
	}
	if missing {
		if stored, after, err = s.yield(ctx, name, want); err != nil || after > 0 {
			return after, err
		}
		after = createRecheck
		if stored, err = s.create(ctx, name, want.labels(), owner, stored); err == nil {
			s.update(name, func(d *desired[S]) { d.created, d.restore, d.unseen = true, time.Time{}, "" })
			// Record the write now: somebody may delete the object before it has a status.
			if s.shows(stored, *new(S)) {
				s.contests.Created(ref, content)
			} else { // the object exists, but the cache does not show it yet
				s.contests.Wrote(ref, content)
			}
		}
	} else {
		stored, err = s.adopt(ctx, stored, owner)
	}
	if err == nil && !s.shows(stored, want.status) {
		err = s.writeStatus(ctx, stored, want.status)
	}
	if err == nil && !missing {
		s.contests.Wrote(ref, content)
	}
	return after, err
}
