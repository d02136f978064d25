package nodefailure

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/controller/deadpods"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/metrics"
	"github.com/herald-lb/herald/internal/report/event"
)

// podRequests is the number of concurrent requests of deadPods.
const podRequests = 64

// deadPods takes the pods of a node out of Services, and puts them back. If two replicas do that at once, only one write to each pod succeeds.
type deadPods struct {
	logger log.Logger
	// api can write while this replica does not lead.
	api     client.Client
	cache   client.Reader
	events  kube.Recorder
	metrics metrics.DeadPods
	class   string
	// confined returns an error unless the admission policy limits what this controller can do to a pod.
	confined func(context.Context, *corev1.Pod) error
}

// takeOut takes out the pods of a node that has been silent since the given time.
func (d *deadPods) takeOut(ctx context.Context, loss deadpods.Loss, since time.Time, suspected []lb.NodeName) error {
	pods, err := kube.PodsOn(ctx, d.api, loss.Node)
	if err != nil {
		return err
	}
	chosen, unread := d.choose(ctx, loss.Node, pods, suspected)
	pods = slices.DeleteFunc(pods, func(p corev1.Pod) bool { return chosen[string(p.UID)] == nil })
	if len(pods) == 0 {
		return unread
	}
	if err := d.confined(ctx, &pods[0]); err != nil {
		return err
	}
	// Pods of the same Service are written together, so that Kubernetes updates its EndpointSlices only once.
	slices.SortFunc(pods, func(a, b corev1.Pod) int { return chosen[string(a.UID)][0].Compare(chosen[string(b.UID)][0]) })
	why := fmt.Sprintf("node %q does not answer %s", loss.Node, lb.JoinNames(loss.Witnesses))
	written, err := eachPod(pods, func(p *corev1.Pod) error { return kube.TakeOut(ctx, d.api, p, why) })
	err = errors.Join(unread, err)
	if len(written) == 0 {
		return err
	}
	after := time.Since(since).Round(time.Millisecond)
	level.Info(d.logger).Log("msg", "pods of a dead node taken out of Services", "node", loss.Node, "pods", len(written), "after", after)
	d.metrics.TakenOut(len(written), after)
	names := map[lb.ServiceKey][]string{}
	for _, p := range written {
		for _, key := range chosen[string(p.UID)] {
			names[key] = append(names[key], p.Name)
		}
	}
	for _, key := range slices.SortedFunc(maps.Keys(names), lb.ServiceKey.Compare) {
		if svc := new(corev1.Service); d.cache.Get(ctx, types.NamespacedName(key), svc) == nil {
			removal := event.PodRemoval{Node: loss.Node, Witnesses: event.NamesOf(loss.Witnesses), Pods: event.NamesOf(names[key]), After: metav1.Duration{Duration: after}}
			message := fmt.Sprintf("%s: took out %s after %s", why, removal.Pods, after)
			d.events.Record(svc, event.Warning(lb.PodsTakenOut, message, event.Facts{PodRemoval: &removal}))
		}
	}
	for _, p := range written {
		d.events.Warning(p, lb.PodsTakenOut, fmt.Sprintf("%s: marked as not ready after %s", why, after))
	}
	return err
}

// choose returns the pods to take out, as [deadpods.Choose] does. If a namespace cannot be read, it returns the pods of the others, and the error.
func (d *deadPods) choose(ctx context.Context, node lb.NodeName, pods []corev1.Pod, suspected []lb.NodeName) (map[string][]lb.ServiceKey, error) {
	var stored corev1.Node
	if err := d.cache.Get(ctx, client.ObjectKey{Name: string(node)}, &stored); err != nil {
		return nil, fmt.Errorf("read node %s: %w", node, err)
	}
	byNamespace := map[string][]*corev1.Pod{}
	for i := range pods {
		if pod := &pods[i]; kube.GetsConnections(pod) {
			byNamespace[pod.Namespace] = append(byNamespace[pod.Namespace], pod)
		}
	}
	var mu sync.Mutex
	chosen := map[string][]lb.ServiceKey{}
	var requests errgroup.Group
	requests.SetLimit(podRequests)
	for namespace, ready := range byNamespace {
		requests.Go(func() error {
			found, err := d.chooseIn(ctx, namespace, ready, stored.Spec.Unschedulable, suspected)
			mu.Lock()
			defer mu.Unlock()
			maps.Copy(chosen, found)
			return err
		})
	}
	err := requests.Wait()
	return chosen, err
}

// chooseIn does the work of choose in one namespace. Its requests run at the same time, because clients wait.
func (d *deadPods) chooseIn(ctx context.Context, namespace string, pods []*corev1.Pod, cordoned bool, suspected []lb.NodeName) (map[string][]lb.ServiceKey, error) {
	known, err := kube.ServicesIn(ctx, d.cache, namespace, d.class)
	if err != nil || known == nil {
		return nil, err
	}
	var candidates []deadpods.Pod
	var workloads errgroup.Group
	workloads.Go(func() (err error) {
		candidates, err = kube.DeadPods(ctx, d.api, namespace, pods, cordoned)
		return err
	})
	services, err := kube.WithEndpoints(ctx, d.api, namespace, known)
	err = errors.Join(err, workloads.Wait())
	for i, p := range candidates {
		if p.Endangered() && err == nil {
			level.Info(d.logger).Log("msg", "pod of a dead node left to Kubernetes: a rollout or a drain could delete it if it were not ready", "pod", namespace+"/"+pods[i].Name)
		}
	}
	return deadpods.Choose(candidates, services, suspected), err
}

// putBack undoes takeOut. The pods themselves say which of them were taken out, so that also works after a restart.
func (d *deadPods) putBack(ctx context.Context, node lb.NodeName) error {
	pods, err := kube.PodsOn(ctx, d.api, node)
	pods = slices.DeleteFunc(pods, func(p corev1.Pod) bool { return !kube.IsTakenOut(&p) })
	written, failure := eachPod(pods, func(p *corev1.Pod) error { return kube.PutBack(ctx, d.api, p) })
	for _, p := range written {
		d.events.Normal(p, lb.PodsPutBack, fmt.Sprintf("node %q answers again: marked as ready", node))
	}
	if len(written) > 0 {
		level.Info(d.logger).Log("msg", "pods put back into Services", "node", node, "pods", len(written))
		d.metrics.PutBack(len(written))
	}
	return cmp.Or(err, failure)
}

// eachPod writes to all pods. It returns those for which that has succeeded, and one of the errors.
func eachPod(pods []corev1.Pod, write func(*corev1.Pod) error) (written []*corev1.Pod, err error) {
	var mu sync.Mutex
	var requests errgroup.Group
	requests.SetLimit(podRequests)
	for i := range pods {
		requests.Go(func() error {
			if err := write(&pods[i]); err != nil {
				return err
			}
			mu.Lock()
			defer mu.Unlock()
			written = append(written, &pods[i])
			return nil
		})
	}
	err = requests.Wait()
	slices.SortFunc(written, func(a, b *corev1.Pod) int { return cmp.Compare(a.Name, b.Name) })
	return written, err
}
