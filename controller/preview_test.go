package main

import (
	"testing"

	"github.com/go-kit/log"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

func TestLosing(t *testing.T) {
	classed := func(svc *corev1.Service) { svc.Spec.LoadBalancerClass = new("example.com/other") }
	api := newFakeCluster(t,
		service("first", 0, holding("192.0.2.1", "blue")), service("second", 1, holding("192.0.2.2", "blue")), service("waiting", 2),
		service("foreign", 5, showing(corev1.LoadBalancerIngress{IP: "203.0.113.9"}), annotated("metallb.io/address-pool", "theirs")),
		service("other", 3, holding("192.0.2.3", "blue"), classed), service("choosy", 4, holding("192.0.2.4", "blue"), annotated("metallb.io/address-pool", "blue")),
	).api
	w := preview{Logger: log.NewNopLogger(), Cache: api}
	for name, tc := range map[string]struct {
		pools []client.Object
		want  []string
	}{
		"the pools stay the same":                     {[]client.Object{pool("blue", "192.0.2.0/24")}, nil},
		"the addresses move to another pool":          {[]client.Object{pool("blue", "192.0.2.4/32"), pool("green", "192.0.2.0-192.0.2.3")}, nil},
		"the pool that a Service requests is renamed": {[]client.Object{pool("green", "192.0.2.0/24")}, nil},
		"the pool shrinks":                            {[]client.Object{pool("blue", "192.0.2.2/31", "192.0.2.4/32")}, []string{"first"}},
		"the last pool is removed":                    {nil, []string{"choosy", "first", "second"}},
		"a pool is invalid":                           {[]client.Object{pool("blue", "nonsense")}, nil},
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
