package services

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/resourceversion"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/controller/snapshot"
	"github.com/herald-lb/herald/internal/kube"
)

// Services and pools have separate watches, so a new Service can arrive before an older change of a
// pool. The controller therefore asks the API server before it assigns. A list shows all changes,
// but the API server answers only one list in 100 ms. A read by name is quick, and shows whether a
// pool is outdated, but not whether there is a further pool. So reads by name serve only between
// two lists, while nobody works on the pools. While pools keep changing, no answer matches the
// loaded pools. A loaded change that is newer than the Service then ends its wait.

const (
	// poolsRecheck is how long a new Service waits before the pools are checked again. The wait
	// ends early when the allocator loads changed pools.
	poolsRecheck = time.Second
	// Reads by name replace a list for up to maxPoolReads pools, for listLife after a list, and
	// editTime after the last edit of the configuration.
	maxPoolReads = 4
	listLife     = 2 * time.Second
	editTime     = 5 * time.Second
)

// poolCheck holds the state of awaitOlderPools.
type poolCheck struct {
	// newest is the resource version of the last Service that the watch has shown.
	newest atomic.Pointer[string]

	mu sync.Mutex
	// version is a resource version. Services up to this version need no further check, because all
	// versions come from one counter.
	version string
	listed  time.Time
}

// awaitOlderPools returns how long a new Service has to wait for pool changes that are older than
// the Service.
func (s *Writer) awaitOlderPools(ctx context.Context, svc *corev1.Service) (_ time.Duration, err error) {
	c := &s.poolCheck
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.covers(svc) || s.loaded.Load().HasNewerPools(svc) {
		return 0, nil
	}
	var existing v1beta1.IPAddressPoolList
	loaded := s.loaded.Load().Objects.Pools
	newest := c.newest.Load()
	fewPools := len(loaded) > 0 && len(loaded) <= maxPoolReads
	noNewPoolExpected := time.Since(c.listed) < listLife && !s.snapshots.EditedWithin(editTime)
	byName := newest != nil && fewPools && noNewPoolExpected
	if byName {
		existing.ResourceVersion = *newest
		existing.Items, err = s.readPools(ctx, loaded)
	} else {
		err = s.stored.List(ctx, &existing, client.InNamespace(s.namespace))
	}
	if err != nil {
		return 0, fmt.Errorf("read IPAddressPools: %w", err)
	}
	if !areCurrent(loaded, existing.Items) {
		c.listed = time.Time{}
		return poolsRecheck, nil
	}
	c.version = existing.ResourceVersion
	if !byName {
		c.listed = time.Now()
	}
	return 0, nil
}

// covers reports whether the last check was later than a version of a Service. A check expires,
// because a restore of etcd lowers the versions.
func (c *poolCheck) covers(svc *corev1.Service) bool {
	order, err := resourceversion.CompareResourceVersion(svc.ResourceVersion, c.version)
	return err == nil && order <= 0 && time.Since(c.listed) < kube.MaxLag
}

// areCurrent reports whether the loaded pools are the existing ones, and at least as new.
func areCurrent(loaded, existing []v1beta1.IPAddressPool) bool {
	generations := map[types.UID]int64{}
	for i := range loaded {
		generations[loaded[i].UID] = loaded[i].Generation
	}
	for i := range existing {
		if generation, isLoaded := generations[existing[i].UID]; !isLoaded || generation < existing[i].Generation {
			return false
		}
	}
	return len(existing) >= len(loaded)
}

// readPools reads pools from the API server, all at once. A pool that is gone is empty in the result.
func (s *Writer) readPools(ctx context.Context, pools []v1beta1.IPAddressPool) ([]v1beta1.IPAddressPool, error) {
	stored := make([]v1beta1.IPAddressPool, len(pools))
	errs := make([]error, len(pools))
	var reading sync.WaitGroup
	for i := range pools {
		reading.Go(func() {
			errs[i] = client.IgnoreNotFound(s.stored.Get(ctx, client.ObjectKeyFromObject(&pools[i]), &stored[i]))
		})
	}
	reading.Wait()
	return stored, errors.Join(errs...)
}

// awaitLabels returns how long a new Service has to wait for the current labels of its Namespace.
// It returns 0 if no pool has namespace selectors.
func (s *Writer) awaitLabels(ctx context.Context, namespace string) (time.Duration, error) {
	loaded := s.loaded.Load().Objects
	if !slices.ContainsFunc(loaded.Pools, selectsNamespaces) {
		return 0, nil
	}
	var stored corev1.Namespace
	if err := s.stored.Get(ctx, types.NamespacedName{Name: namespace}, &stored); err != nil {
		return 0, client.IgnoreNotFound(err)
	}
	if !hasLabels(loaded.Namespaces, &stored) {
		return poolsRecheck, nil
	}
	return 0, nil
}

func selectsNamespaces(p v1beta1.IPAddressPool) bool {
	return p.Spec.AllocateTo != nil && len(p.Spec.AllocateTo.NamespaceSelectors) > 0
}

func hasLabels(known []config.Namespace, stored *corev1.Namespace) bool {
	return slices.ContainsFunc(known, func(n config.Namespace) bool {
		return n.Name == stored.Name && maps.Equal(n.Labels, stored.Labels)
	})
}

// awaitCurrent makes both checks for a load, which also assigns the new Services. It returns how long
// to wait for newer objects. "fresh" holds the new Services.
//
// It leaves poolCheck alone, because the workers still assign from the former pools.
func (s *Writer) awaitCurrent(ctx context.Context, latest *snapshot.Snapshot, fresh []*corev1.Service) (time.Duration, error) {
	seen := latest.Objects
	mayLackChange := func(svc *corev1.Service) bool { return !latest.HasNewerPools(svc) }
	if slices.ContainsFunc(fresh, mayLackChange) {
		var pools v1beta1.IPAddressPoolList
		if err := s.stored.List(ctx, &pools, client.InNamespace(s.namespace)); err != nil {
			return 0, fmt.Errorf("read IPAddressPools: %w", err)
		}
		if !areCurrent(seen.Pools, pools.Items) {
			return poolsRecheck, nil
		}
	}
	if len(fresh) == 0 || !slices.ContainsFunc(seen.Pools, selectsNamespaces) {
		return 0, nil
	}
	var namespaces corev1.NamespaceList
	if err := s.stored.List(ctx, &namespaces); err != nil {
		return 0, fmt.Errorf("read Namespaces: %w", err)
	}
	for _, stored := range namespaces.Items {
		isInside := func(svc *corev1.Service) bool { return svc.Namespace == stored.Name }
		if slices.ContainsFunc(fresh, isInside) && !hasLabels(seen.Namespaces, &stored) {
			return poolsRecheck, nil
		}
	}
	return 0, nil
}
