//go:build e2e

package packaging

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/tools/cache"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// promises watches all Services and speakers while the installation changes. No Service may lose an
// address or get another Service's address, and at most one node may be without a ready speaker.
type promises struct {
	nodes int

	mu       sync.Mutex
	assigned map[string]string // addresses by Service
	holders  map[string]string // Services by address
	ready    map[string]string // nodes by ready speaker pod
	fewest   int               // fewest nodes that had a ready speaker at the same time; 0 until counting begins
	broken   []string
}

// watchPromises starts to watch Services and speakers. The returned function ends the watch, and
// reports each violation as a test error.
func watchPromises(ctx context.Context, t *testing.T, l *lab.Lab) (stop func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(ctx)
	p := &promises{nodes: len(l.NodeNames()), assigned: map[string]string{}, holders: map[string]string{}, ready: map[string]string{}}
	all := informers.NewSharedInformerFactory(l.Client(), 0)
	for informer, handler := range map[cache.SharedIndexInformer]cache.ResourceEventHandlerFuncs{
		all.Core().V1().Services().Informer(): {
			AddFunc: func(o any) { p.seeService(o.(*corev1.Service)) }, UpdateFunc: func(_, o any) { p.seeService(o.(*corev1.Service)) },
		},
		all.Core().V1().Pods().Informer(): {
			AddFunc: func(o any) { p.seePod(o.(*corev1.Pod), false) }, UpdateFunc: func(_, o any) { p.seePod(o.(*corev1.Pod), false) },
			DeleteFunc: func(o any) {
				if pod, ok := o.(*corev1.Pod); ok {
					p.seePod(pod, true)
				}
			},
		},
	} {
		must.Get(informer.AddEventHandler(handler))(t)
	}
	all.StartWithContext(ctx)
	all.WaitForCacheSync(ctx.Done())
	must.Succeed(t, herald.Await(ctx, "a ready speaker on each node", func(context.Context) error { return p.begin() }))
	return func() {
		t.Helper()
		cancel()
		all.Shutdown()
		t.Logf("at least %d of %d nodes had a ready speaker; %d Services had an address", p.fewest, p.nodes, len(p.assigned))
		if p.fewest < p.nodes-1 {
			t.Error("more than one node had no ready speaker")
		}
		for _, b := range p.broken {
			t.Error(b)
		}
	}
}

// begin starts to count the nodes with a ready speaker. It returns an error if a node has no ready
// speaker yet.
func (p *promises) begin() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if n := p.withSpeaker(); n < p.nodes {
		return fmt.Errorf("only %d nodes have a ready speaker", n)
	}
	p.fewest = p.nodes
	return nil
}

func (p *promises) seeService(svc *corev1.Service) {
	p.mu.Lock()
	defer p.mu.Unlock()
	var now []string
	for _, ingress := range svc.Status.LoadBalancer.Ingress {
		now = append(now, ingress.IP)
		if holder := p.holders[ingress.IP]; holder != "" && holder != svc.Name {
			p.broken = append(p.broken, fmt.Sprintf("%s was assigned to the Services %s and %s", ingress.IP, holder, svc.Name))
		}
		p.holders[ingress.IP] = svc.Name
	}
	if before, had := p.assigned[svc.Name]; had && before != strings.Join(now, " ") {
		p.broken = append(p.broken, fmt.Sprintf("Service %s had the addresses %s, and then %v", svc.Name, before, now))
	}
	if len(now) > 0 {
		p.assigned[svc.Name] = strings.Join(now, " ")
	}
}

func (p *promises) seePod(pod *corev1.Pod, deleted bool) {
	if pod.Labels["component"] != "speaker" && pod.Labels["app.kubernetes.io/component"] != "speaker" {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.ready, pod.Name)
	if !deleted && pod.DeletionTimestamp == nil && slices.ContainsFunc(pod.Status.Conditions, isReady) {
		p.ready[pod.Name] = pod.Spec.NodeName
	}
	p.fewest = min(p.fewest, p.withSpeaker())
}

func isReady(c corev1.PodCondition) bool {
	return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
}

// withSpeaker returns the number of nodes that have a ready speaker.
func (p *promises) withSpeaker() int {
	return len(slices.Compact(slices.Sorted(maps.Values(p.ready))))
}
