//go:build e2e

package allocation

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"

	"github.com/herald-lb/herald/e2e/internal/herald"
)

// serviceObserver records all versions of all Services, as a watch shows them.
type serviceObserver struct {
	mu        sync.Mutex
	services  map[types.UID]*serviceRecord
	conflicts []string
	stop      context.CancelFunc
}

// serviceRecord is the history of one Service.
type serviceRecord struct {
	versions []version
	deleted  bool
}

type version struct {
	at  time.Time
	svc *corev1.Service
}

func newObserver(ctx context.Context, client kubernetes.Interface) (*serviceObserver, error) {
	ctx, stop := context.WithCancel(ctx)
	o := &serviceObserver{services: map[types.UID]*serviceRecord{}, stop: stop}
	factory := informers.NewSharedInformerFactory(client, 0)
	informer := factory.Core().V1().Services().Informer()
	registration, err := informer.AddEventHandler(cache.ResourceEventHandlerFuncs{
		AddFunc:    func(obj any) { o.update(obj.(*corev1.Service)) },
		UpdateFunc: func(_, obj any) { o.update(obj.(*corev1.Service)) },
		DeleteFunc: func(obj any) {
			if unknown, ok := obj.(cache.DeletedFinalStateUnknown); ok {
				obj = unknown.Obj
			}
			o.delete(obj.(*corev1.Service))
		},
	})
	if err != nil {
		return nil, err
	}
	factory.StartWithContext(ctx)
	cache.WaitForCacheSync(ctx.Done(), registration.HasSynced)
	return o, nil
}

func (o *serviceObserver) update(svc *corev1.Service) {
	o.mu.Lock()
	defer o.mu.Unlock()
	h := o.services[svc.UID]
	if h == nil {
		h = &serviceRecord{}
		o.services[svc.UID] = h
	}
	var before []string
	if n := len(h.versions); n > 0 {
		before = addresses(h.versions[n-1].svc)
	}
	h.versions = append(h.versions, version{time.Now(), svc})
	for _, a := range addresses(svc) {
		if !slices.Contains(before, a) {
			o.checkGain(svc, a)
		}
	}
}

func (o *serviceObserver) delete(svc *corev1.Service) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if h := o.services[svc.UID]; h != nil {
		h.deleted = true
	}
}

func (o *serviceObserver) isDeleted(uid types.UID) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	h := o.services[uid]
	return h != nil && h.deleted
}

// checkGain records a conflict if svc has just received an address that another Service has, and
// the two may not share it.
func (o *serviceObserver) checkGain(svc *corev1.Service, address string) {
	for uid, h := range o.services {
		other := h.versions[len(h.versions)-1].svc
		if uid == svc.UID || h.deleted || !slices.Contains(addresses(other), address) {
			continue
		}
		if !mayHaveShared(recent(o.services[svc.UID]), recent(h)) {
			o.conflicts = append(o.conflicts, fmt.Sprintf("Service %s received %s, which Service %s has", svc.Name, address, other.Name))
		}
	}
}

func mayHaveShared(as, bs []version) bool {
	return slices.ContainsFunc(as, func(a version) bool {
		return slices.ContainsFunc(bs, func(b version) bool { return herald.MayShare(a.svc, b.svc) })
	})
}

// recent returns the versions that the controller may have known when it made its last decision.
func recent(h *serviceRecord) []version {
	from := len(h.versions) - 1
	for from > 0 && time.Since(h.versions[from].at) < 20*time.Second {
		from--
	}
	return h.versions[from:]
}

// addresses returns the addresses in the status of a Service, in order.
func addresses(svc *corev1.Service) []string {
	var all []string
	for _, ingress := range svc.Status.LoadBalancer.Ingress {
		all = append(all, ingress.IP)
	}
	return all
}

func (o *serviceObserver) allConflicts() []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Clone(o.conflicts)
}

// addressHistory returns the addresses that a Service has had, in order. An empty string means that
// it had no address.
func (o *serviceObserver) addressHistory(uid types.UID) []string {
	o.mu.Lock()
	defer o.mu.Unlock()
	var all []string
	if h := o.services[uid]; h != nil {
		for _, v := range h.versions {
			all = append(all, strings.Join(addresses(v.svc), ","))
		}
	}
	return slices.Compact(all)
}

// changes returns how often the request of a Service (see sameRequest) has changed, plus how often
// its addresses have changed after the first assignment.
func (o *serviceObserver) changes(uid types.UID) int {
	reassignments := max(0, len(o.addressHistory(uid))-2) // without "" and the first assignment
	o.mu.Lock()
	defer o.mu.Unlock()
	h := o.services[uid]
	if h == nil {
		return reassignments
	}
	requests := 0
	for i := 1; i < len(h.versions); i++ {
		if !sameRequest(h.versions[i-1].svc, h.versions[i].svc) {
			requests++
		}
	}
	return reassignments + requests
}

// countWithAddress returns the number of Services whose name starts with prefix and that have an
// address.
func (o *serviceObserver) countWithAddress(prefix string) int {
	o.mu.Lock()
	defer o.mu.Unlock()
	count := 0
	for _, h := range o.services {
		svc := h.versions[len(h.versions)-1].svc
		if !h.deleted && strings.HasPrefix(svc.Name, prefix) && len(addresses(svc)) > 0 {
			count++
		}
	}
	return count
}

// losses returns the times at which Services lost an address, although their request had not
// changed since the assignment.
func (o *serviceObserver) losses() map[types.UID][]time.Time {
	o.mu.Lock()
	defer o.mu.Unlock()
	all := map[types.UID][]time.Time{}
	for uid, h := range o.services {
		for i := 1; i < len(h.versions); i++ {
			if lostWithoutRequest(h.versions[:i+1]) {
				all[uid] = append(all[uid], h.versions[i].at)
			}
		}
	}
	return all
}

// lostWithoutRequest reports whether the last version lacks an address of the previous version,
// although the request has not changed since the address was assigned. A request that was changed
// and then changed back counts as changed, because the controller may still react to the temporary
// request.
func lostWithoutRequest(versions []version) bool {
	now, before := versions[len(versions)-1].svc, versions[len(versions)-2].svc
	for _, a := range addresses(before) {
		assigned := slices.IndexFunc(versions, func(v version) bool { return slices.Contains(addresses(v.svc), a) })
		changed := slices.ContainsFunc(versions[assigned:], func(v version) bool { return !sameRequest(v.svc, now) })
		if !slices.Contains(addresses(now), a) && !changed {
			return true
		}
	}
	return false
}

func sameRequest(a, b *corev1.Service) bool {
	return equality.Semantic.DeepEqual(a.Spec, b.Spec) && maps.Equal(a.Labels, b.Labels) && maps.Equal(requestAnnotations(a), requestAnnotations(b))
}

func requestAnnotations(svc *corev1.Service) map[string]string {
	all := maps.Clone(svc.Annotations)
	delete(all, lastAddresses)
	delete(all, allocatedFrom)
	return all
}

// resourceVersions returns the resource version of each existing Service. Every write changes the
// resource version.
func (o *serviceObserver) resourceVersions() map[types.UID]string {
	o.mu.Lock()
	defer o.mu.Unlock()
	all := map[types.UID]string{}
	for uid, h := range o.services {
		if !h.deleted {
			all[uid] = h.versions[len(h.versions)-1].svc.ResourceVersion
		}
	}
	return all
}
