package nodefailure

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/deadpods"
	"github.com/herald-lb/herald/internal/lb"
)

// slicePasses limits how often one attempt reads the slices. A conflict is usual, and a pause after
// it could miss a batch of kube-proxy.
const slicePasses = 3

// deadEndpoints copies the marks of pods into the EndpointSlices. That is the job of the
// EndpointSlice controller, but it writes only 20 slices a second, and it is away for 15 s if its
// leader has died. The pods always change first, so that controller finds nothing to undo.
type deadEndpoints struct {
	logger log.Logger
	// api can write while this replica does not lead.
	api   client.Client
	cache client.Reader
	// confined returns an error unless the admission policy limits what this controller can do to a
	// slice.
	confined func(context.Context, *discoveryv1.EndpointSlice) error
}

// namespaceView is a namespace that has a Service in scope, with its pods on one node.
type namespaceView struct {
	services map[string]deadpods.Service
	slices   []discoveryv1.EndpointSlice
	pods     []*corev1.Pod
}

// takeOut marks the endpoints of the marked pods on a node. "written" are the pods that this
// replica has just changed.
func (d *deadEndpoints) takeOut(ctx context.Context, t target, written []*corev1.Pod) error {
	count, err := d.change(ctx, t.Node, t.scope, written, func(n namespaceView) []sliceChange {
		return endpointsToMark(n.slices, n.services, n.pods, t.suspected)
	})
	if count > 0 {
		level.Info(d.logger).Log("msg", "endpoints of a dead node marked in EndpointSlices", "node", t.Node, "endpoints", count)
	}
	return err
}

// putBack undoes takeOut for the pods that are ready again. It reports whether other endpoints
// still have the mark.
func (d *deadEndpoints) putBack(ctx context.Context, node lb.NodeName, written []*corev1.Pod) (waiting bool, err error) {
	count, err := d.change(ctx, node, anyService, written, func(n namespaceView) []sliceChange {
		waiting = waiting || hasWaitingMarks(n.slices, n.pods)
		return endpointsToPutBack(n.slices, n.pods)
	})
	if count > 0 {
		level.Info(d.logger).Log("msg", "endpoints put back in EndpointSlices", "node", node, "endpoints", count)
	}
	return waiting, err
}

// change writes what "plan" returns for each namespace, and counts the changed endpoints. Without
// the permission, it does nothing.
func (d *deadEndpoints) change(
	ctx context.Context, node lb.NodeName, inScope scope, written []*corev1.Pod, plan func(namespaceView) []sliceChange,
) (count int, err error) {
	pods, err := podsOn(ctx, d.api, node)
	if err != nil {
		return 0, err
	}
	byNamespace := newestByNamespace(pods, written)
	for pass := range slicePasses {
		views, unread := d.read(ctx, inScope, byNamespace)
		var changes []sliceChange
		for _, n := range views {
			changes = append(changes, plan(n)...)
		}
		if len(changes) == 0 {
			return count, unread
		}
		if pass == 0 {
			err = d.confined(ctx, changes[0].Slice)
			if apierrors.IsForbidden(err) {
				level.Info(d.logger).Log("msg", "EndpointSlices left to Kubernetes: the ClusterRole dead-pods does not permit to patch them", "node", node)
				return 0, nil
			}
			if err != nil {
				return 0, err
			}
		}
		changed, failure := d.write(ctx, changes)
		count += changed
		err = errors.Join(unread, failure)
		if !apierrors.IsConflict(failure) {
			break
		}
	}
	return count, err
}

// newestByNamespace prefers the written pods to the listed ones, because the list may lag.
func newestByNamespace(listed []corev1.Pod, written []*corev1.Pod) map[string][]*corev1.Pod {
	byNamespace := map[string][]*corev1.Pod{}
	for i := range listed {
		pod := &listed[i]
		if n := slices.IndexFunc(written, func(w *corev1.Pod) bool { return w.UID == pod.UID }); n >= 0 {
			pod = written[n]
		}
		byNamespace[pod.Namespace] = append(byNamespace[pod.Namespace], pod)
	}
	return byNamespace
}

// read returns the namespaces that it could read, and one of the errors.
func (d *deadEndpoints) read(ctx context.Context, inScope scope, byNamespace map[string][]*corev1.Pod) (views []namespaceView, err error) {
	var mu sync.Mutex
	var requests errgroup.Group
	requests.SetLimit(concurrentRequests)
	for namespace, pods := range byNamespace {
		requests.Go(func() error {
			services, err := servicesIn(ctx, d.cache, namespace, inScope)
			if err != nil || services == nil {
				return err
			}
			all, err := slicesIn(ctx, d.api, namespace)
			if err != nil {
				return err
			}
			mu.Lock()
			defer mu.Unlock()
			views = append(views, namespaceView{services, all, pods})
			return nil
		})
	}
	err = requests.Wait()
	return views, err
}

// write returns the number of changed endpoints, and one of the errors.
func (d *deadEndpoints) write(ctx context.Context, changes []sliceChange) (int, error) {
	var count atomic.Int64
	var requests errgroup.Group
	requests.SetLimit(concurrentRequests)
	for _, change := range changes {
		requests.Go(func() error {
			if err := change.Write(ctx, d.api); err != nil {
				return err
			}
			count.Add(int64(len(change.Positions)))
			return nil
		})
	}
	err := requests.Wait()
	return int(count.Load()), err
}
