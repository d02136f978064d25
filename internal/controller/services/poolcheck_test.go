package services

import (
	"context"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/controller/clustertest"
)

// In each case, the watch has not shown the change yet.
func TestReadsByNameFindAnOutdatedPool(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*cluster, *v1beta1.IPAddressPool) error
		wait   time.Duration
	}{
		"unchanged": {func(*cluster, *v1beta1.IPAddressPool) error { return nil }, 0},
		"deleted":   {func(c *cluster, p *v1beta1.IPAddressPool) error { return c.API.Delete(t.Context(), p) }, poolsRecheck},
		"edited": {func(c *cluster, p *v1beta1.IPAddressPool) error {
			p.Generation++
			return c.API.Update(t.Context(), p)
		}, poolsRecheck},
	} {
		t.Run(name, func(t *testing.T) {
			blue := clustertest.Pool("blue", "192.0.2.0/24")
			blue.SetUID("blue")
			c := newCluster(t, blue)
			c.lookAtPools()
			lists := 0
			c.controller.stored = interceptor.NewClient(c.API, interceptor.Funcs{
				List: func(ctx context.Context, api client.WithWatch, list client.ObjectList, opts ...client.ListOption) error {
					lists++
					return api.List(ctx, list, opts...)
				},
			})
			var stored v1beta1.IPAddressPool
			if err := c.API.Get(t.Context(), client.ObjectKeyFromObject(blue), &stored); err != nil {
				t.Fatal(err)
			}
			if err := tc.change(c, &stored); err != nil {
				t.Fatal(err)
			}
			svc := clustertest.Service("web", 0)
			svc.ResourceVersion = "5000"
			c.controller.ServiceChanged(nil, svc)
			c.controller.poolCheck.listed = time.Now().Add(time.Hour) // a slow machine must not make the list old
			if wait, err := c.controller.awaitOlderPools(t.Context(), svc); wait != tc.wait || err != nil || lists != 0 {
				t.Errorf("wait %s, error %v, %d lists; want a wait of %s and no list", wait, err, lists, tc.wait)
			}

			svc.ResourceVersion = "5001"
			c.controller.poolCheck.listed = time.Now().Add(-listLife)
			if _, err := c.controller.awaitOlderPools(t.Context(), svc); err != nil || lists != 1 {
				t.Errorf("error %v and %d lists after the last list has expired, want 1 list", err, lists)
			}
		})
	}
}

// One "kubectl apply" has several changes and then Services. The controller loads the first change
// when it already sees the Services.
func TestLoadingOutdatedPoolsAssignsNoNewService(t *testing.T) {
	team := map[string]string{"team": "red"}
	red := func(selectors ...v1beta1.LabelSelector) *v1beta1.IPAddressPool {
		p := clustertest.Pool("red", "192.0.2.1/32")
		p.UID = "red"
		p.Spec.AllocateTo = &v1beta1.ServiceAllocation{Priority: 1, NamespaceSelectors: selectors}
		return p
	}
	for name, tc := range map[string]struct {
		existing []client.Object
		change   func(*cluster)
	}{
		"a better pool": {nil, func(c *cluster) { c.Create(red()) }},
		"a label of the Namespace": {
			[]client.Object{red(v1beta1.LabelSelector{MatchLabels: team})},
			func(c *cluster) {
				c.Replace(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "default", Labels: team}})
			},
		},
	} {
		for leader, hasLoaded := range map[string]bool{"old leader": true, "new leader": false} {
			t.Run(name+"/"+leader, func(t *testing.T) {
				c := newCluster(t, tc.existing...)
				if hasLoaded {
					c.lookAtPools()
				}
				c.Create(clustertest.Pool("blue", "192.0.2.2-192.0.2.9"))
				c.readCluster()
				tc.change(c)
				c.Create(clustertest.Service("web", 0))
				c.Create(clustertest.Service("shop", 1))
				c.settle()
				c.WantStatuses(map[string]string{"web": "", "shop": ""})
				c.lookAtPools()
				c.WantStatuses(map[string]string{"web": "192.0.2.1 red", "shop": "192.0.2.2 blue"})
			})
		}
	}
}

func TestANewServiceKeepsItsTurnWhileThePoolsAreOutdated(t *testing.T) {
	c := newCluster(t, clustertest.Service("pending", 0))
	c.lookAtPools()
	c.Create(clustertest.Pool("blue", "192.0.2.1/32"))
	c.readCluster()
	green := clustertest.Pool("green", "192.0.2.2/32")
	green.UID = "green"
	c.Create(green)
	c.Create(clustertest.Service("web", 1, clustertest.Annotated("metallb.io/loadBalancerIPs", "192.0.2.1")))
	c.settle()
	c.lookAtPools()
	c.WantStatuses(map[string]string{"web": "192.0.2.1 blue", "pending": "192.0.2.2 green"})
}

// During a long "kubectl apply", the API server and the watch are always ahead of the snapshot.
func TestAServiceWaitsOnlyForPoolsThatAreOlderThanItself(t *testing.T) {
	for name, tc := range map[string]struct {
		// The Service has the version 100.
		poolVersion string
		deleted     bool
		snapshots   int
		want        string
	}{
		"an older pool":                   {poolVersion: "99", snapshots: 1},
		"a newer pool":                    {poolVersion: "101", snapshots: 1, want: "192.0.2.1 blue"},
		"a newer deletion":                {poolVersion: "101", deleted: true, snapshots: 1, want: "192.0.2.1 blue"},
		"a newer pool without snapshot":   {poolVersion: "101"},
		"a version from before a restore": {poolVersion: "101", snapshots: 2},
	} {
		t.Run(name, func(t *testing.T) {
			web := clustertest.Service("web", 0)
			web.ResourceVersion = "100"
			c := newCluster(t, web, clustertest.Pool("blue", "192.0.2.1/32"))
			c.readCluster()
			changed := &v1beta1.IPAddressPool{ObjectMeta: metav1.ObjectMeta{ResourceVersion: tc.poolVersion}}
			if tc.deleted {
				c.snapshots.Note(changed, nil)
			} else {
				c.snapshots.Note(nil, changed)
			}
			for range tc.snapshots {
				if err := c.snapshots.Read(t.Context(), true); err != nil {
					t.Fatal(err)
				}
			}
			next := clustertest.Pool("next", "192.0.2.2/32")
			next.UID = "next"
			c.Create(next)
			c.snapshots.Note(nil, next)
			c.settle()
			c.WantStatuses(map[string]string{"web": tc.want})
		})
	}
}
