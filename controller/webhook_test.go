package main

import (
	"testing"

	"github.com/go-kit/log"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

func newReviewSource(t *testing.T, objects ...client.Object) reviewSource {
	t.Helper()
	kinds := kube.Scheme()
	api := fake.NewClientBuilder().WithScheme(kinds).WithObjects(objects...).Build()
	return reviewSource{snapshots: newSnapshots(log.NewNopLogger(), apiCache{api: api}, api, nil, "metallb-system")}
}

func TestLosing(t *testing.T) {
	classed := func(svc *corev1.Service) { svc.Spec.LoadBalancerClass = new("example.com/other") }
	w := newReviewSource(t,
		service("first", 0, holding("192.0.2.1", "blue")), service("second", 1, holding("192.0.2.2", "blue")), service("waiting", 2),
		service("foreign", 5, showing(corev1.LoadBalancerIngress{IP: "203.0.113.9"}), annotated("metallb.io/address-pool", "theirs")),
		service("other", 3, holding("192.0.2.3", "blue"), classed), service("choosy", 4, holding("192.0.2.4", "blue"), annotated("metallb.io/address-pool", "blue")),
	)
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

func TestTheWebhookReadsNodesNamespacesAndOnlyHeraldsConfiguration(t *testing.T) {
	at := func(namespace string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: namespace, Name: "x"} }
	labelled := metav1.ObjectMeta{Name: "x", Labels: map[string]string{"rack": "a"}}
	elsewhere := pool("blue", "192.0.2.0/24")
	elsewhere.Namespace = "default"
	got, err := newReviewSource(t, elsewhere, pool("green", "198.51.100.0/24"),
		&v1beta1.L2Advertisement{ObjectMeta: at("metallb-system")}, &v1beta1.BGPAdvertisement{ObjectMeta: at("metallb-system")},
		&v1beta2.BGPPeer{ObjectMeta: at("metallb-system")}, &v1beta1.BFDProfile{ObjectMeta: at("metallb-system")},
		&v1beta1.Community{ObjectMeta: at("metallb-system")}, &v1beta1.Community{ObjectMeta: at("default")},
		&corev1.Node{ObjectMeta: labelled}, &corev1.Namespace{ObjectMeta: labelled},
	).Objects(t.Context(), false)
	if err != nil {
		t.Fatal(err)
	}
	counts := []int{len(got.Pools), len(got.L2Advertisements), len(got.BGPAdvertisements), len(got.Peers), len(got.BFDProfiles), len(got.Communities)}
	if diff := cmp.Diff([]int{1, 1, 1, 1, 1, 1}, counts); diff != "" {
		t.Errorf("number of objects of each kind (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff([]lb.Node{{Name: "x", Labels: labelled.Labels}}, got.Nodes); diff != "" {
		t.Errorf("nodes (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff([]config.Namespace{{Name: "x", Labels: labelled.Labels}}, got.Namespaces); diff != "" {
		t.Errorf("namespaces (-want +got):\n%s", diff)
	}
}

func TestTheWebhookUsesTheSnapshotUntilTheConfigurationChanges(t *testing.T) {
	c := newCluster(t, pool("blue", "192.0.2.0/24"))
	c.readCluster()
	check := func(when string, fresh bool, want int) {
		t.Helper()
		got, err := reviewSource{snapshots: c.snapshots}.Objects(t.Context(), fresh)
		if err != nil || len(got.Pools) != want {
			t.Errorf("%s: %d pools, want %d; error: %v", when, len(got.Pools), want, err)
		}
	}
	green := pool("green", "198.51.100.0/24")
	c.create(green)
	check("before the informer reports the new pool", false, 1)
	check("when the webhook asks for fresh objects", true, 2)
	c.snapshots.note(nil, green)
	check("before the next snapshot", false, 2)
}
