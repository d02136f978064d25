package services

import (
	"context"
	"testing"
	"time"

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
