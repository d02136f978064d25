package services

import (
	"testing"

	"github.com/go-kit/log"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/controller/clustertest"
	"github.com/herald-lb/herald/internal/lb"
)

func TestLosing(t *testing.T) {
	classed := func(svc *corev1.Service) { svc.Spec.LoadBalancerClass = new("example.com/other") }
	api := clustertest.New(t,
		clustertest.Service("first", 0, clustertest.Holding("192.0.2.1", "blue")), clustertest.Service("second", 1, clustertest.Holding("192.0.2.2", "blue")), clustertest.Service("waiting", 2),
		clustertest.Service("foreign", 5, showing(corev1.LoadBalancerIngress{IP: "203.0.113.9"}), clustertest.Annotated("metallb.io/address-pool", "theirs")),
		clustertest.Service("other", 3, clustertest.Holding("192.0.2.3", "blue"), classed), clustertest.Service("choosy", 4, clustertest.Holding("192.0.2.4", "blue"), clustertest.Annotated("metallb.io/address-pool", "blue")),
	).API
	w := Preview{Logger: log.NewNopLogger(), Cache: api}
	for name, tc := range map[string]struct {
		pools []client.Object
		want  []string
	}{
		"the pools stay the same":                     {[]client.Object{clustertest.Pool("blue", "192.0.2.0/24")}, nil},
		"the addresses move to another pool":          {[]client.Object{clustertest.Pool("blue", "192.0.2.4/32"), clustertest.Pool("green", "192.0.2.0-192.0.2.3")}, nil},
		"the pool that a Service requests is renamed": {[]client.Object{clustertest.Pool("green", "192.0.2.0/24")}, nil},
		"the pool shrinks":                            {[]client.Object{clustertest.Pool("blue", "192.0.2.2/31", "192.0.2.4/32")}, []string{"first"}},
		"the last pool is removed":                    {nil, []string{"choosy", "first", "second"}},
		"a pool is invalid":                           {[]client.Object{clustertest.Pool("blue", "nonsense")}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			var o config.Objects
			for _, p := range tc.pools {
				o.Pools = append(o.Pools, *p.(*v1beta1.IPAddressPool))
			}
			c, _ := config.Parse(o)
			var got []string
			losers, _ := w.Losing(t.Context(), lb.Config{}, c)
			for _, key := range losers {
				got = append(got, key.Name)
			}
			if diff := cmp.Diff(tc.want, got, cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("losers (-want +got):\n%s", diff)
			}
		})
	}
}
