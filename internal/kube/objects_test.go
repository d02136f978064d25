package kube_test

import (
	"context"
	"maps"
	"reflect"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

func in(namespace, name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: namespace, Name: name}
}

// cluster returns a fake cluster with objects in Herald's namespace and in another namespace.
func cluster(t *testing.T) *fake.ClientBuilder {
	t.Helper()
	scheme := kube.Scheme()
	return fake.NewClientBuilder().WithScheme(scheme).WithObjects(
		&v1beta1.IPAddressPool{ObjectMeta: in("metallb-system", "blue")},
		&v1beta1.IPAddressPool{ObjectMeta: in("default", "stray")},
		&v1beta1.L2Advertisement{ObjectMeta: in("metallb-system", "lan")},
		&v1beta1.L2Advertisement{ObjectMeta: in("default", "stray")},
		&v1beta2.BGPPeer{ObjectMeta: in("metallb-system", "tor")},
		&v1beta2.BGPPeer{ObjectMeta: in("default", "stray")},
		&v1beta1.BGPAdvertisement{ObjectMeta: in("metallb-system", "wan")},
		&v1beta1.BFDProfile{ObjectMeta: in("metallb-system", "fast")},
		&v1beta1.Community{ObjectMeta: in("metallb-system", "ours")},
		&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "shop", Labels: map[string]string{"stage": "live"}}},
		&corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "node-a", Labels: map[string]string{"zone": "z1"}}},
	)
}

func TestConfigurationReadsTheNamespaceOfHerald(t *testing.T) {
	c := cluster(t).Build()
	for node, wantNamespaces := range map[lb.NodeName][]config.Namespace{
		"node-a": nil,
		"":       {{Name: "shop", Labels: map[string]string{"stage": "live"}}}, // the controller
	} {
		o, err := kube.Configuration(t.Context(), c, "metallb-system", node)
		if err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(wantNamespaces, o.Namespaces); diff != "" {
			t.Errorf("node %q: namespaces (-want +got):\n%s", node, diff)
		}
		if diff := cmp.Diff([]lb.Node{{Name: "node-a", Labels: map[string]string{"zone": "z1"}}}, o.Nodes); diff != "" {
			t.Errorf("node %q: nodes (-want +got):\n%s", node, diff)
		}
		if len(o.Pools) != 1 || o.Pools[0].Name != "blue" {
			t.Errorf("node %q: pools %v, want only blue", node, o.Pools)
		}
		if len(o.L2Advertisements) != 1 || o.L2Advertisements[0].Name != "lan" {
			t.Errorf("node %q: advertisements %v, want only lan", node, o.L2Advertisements)
		}
		if len(o.Peers) != 1 || o.Peers[0].Name != "tor" || len(o.BGPAdvertisements) != 1 || len(o.BFDProfiles) != 1 || len(o.Communities) != 1 {
			t.Errorf("node %q: peers %v, advertisements %v, profiles %v, communities %v, want one of each", node, o.Peers, o.BGPAdvertisements, o.BFDProfiles, o.Communities)
		}
		if o.Node != node {
			t.Errorf("configuration of node %q, want %q", o.Node, node)
		}
	}
}

func TestAnErrorNamesTheKindThatCannotBeListed(t *testing.T) {
	for kind, list := range map[string]client.ObjectList{
		"IPAddressPool":    &v1beta1.IPAddressPoolList{},
		"L2Advertisement":  &v1beta1.L2AdvertisementList{},
		"BGPPeer":          &v1beta2.BGPPeerList{},
		"BGPAdvertisement": &v1beta1.BGPAdvertisementList{},
		"BFDProfile":       &v1beta1.BFDProfileList{},
		"Community":        &v1beta1.CommunityList{},
		"Namespace":        &corev1.NamespaceList{},
		"Node":             &corev1.NodeList{},
	} {
		c := cluster(t).WithInterceptorFuncs(interceptor.Funcs{List: refuse(list)}).Build()
		if _, err := kube.Configuration(t.Context(), c, "metallb-system", ""); err == nil || err.Error() != "list objects of kind "+kind+": no" {
			t.Errorf("error %v, want one that names %s", err, kind)
		}
	}
}

type refusal struct{}

func (refusal) Error() string { return "no" }

// refuse returns a List function that fails for one kind.
func refuse(kind client.ObjectList) func(context.Context, client.WithWatch, client.ObjectList, ...client.ListOption) error {
	return func(ctx context.Context, c client.WithWatch, list client.ObjectList, opts ...client.ListOption) error {
		if reflect.TypeOf(list) == reflect.TypeOf(kind) {
			return refusal{}
		}
		return c.List(ctx, list, opts...)
	}
}

// transformed returns an object as the cache stores it.
func transformed(t *testing.T, o cache.Options, obj client.Object) client.Object {
	t.Helper()
	transform := o.DefaultTransform
	for kind, by := range o.ByObject {
		if reflect.TypeOf(kind) == reflect.TypeOf(obj) && by.Transform != nil {
			transform = by.Transform
		}
	}
	out, err := transform(obj)
	if err != nil {
		t.Fatal(err)
	}
	return out.(client.Object)
}

// mirrored returns a Service or an EndpointSlice as a Mirror passes it on.
func mirrored(t *testing.T, obj client.Object) client.Object {
	t.Helper()
	return transformed(t, cache.Options{DefaultTransform: kube.StripForSpeaker}, obj)
}

func TestTheCacheOfTheControllerDropsWhatIsNeverRead(t *testing.T) {
	o := kube.ControllerCache("metallb-system")
	managed := metav1.ObjectMeta{Name: "x", ManagedFields: []metav1.ManagedFieldsEntry{{Manager: "kubectl"}}, Labels: map[string]string{"zone": "1"}, Annotations: map[string]string{"a": "b"}}
	node := &corev1.Node{ObjectMeta: managed}
	node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue, LastHeartbeatTime: metav1.Now(), Message: "kubelet is posting ready status"}}
	node.Status.Addresses = []corev1.NodeAddress{{Address: "192.0.2.1"}}
	want := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "x", Labels: managed.Labels}}
	want.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}
	want.Status.Addresses = []corev1.NodeAddress{{Address: "192.0.2.1"}}
	if diff := cmp.Diff(client.Object(want), transformed(t, o, node)); diff != "" {
		t.Errorf("Node (-want +got):\n%s", diff)
	}
	if svc := transformed(t, o, &corev1.Service{ObjectMeta: managed}); svc.GetManagedFields() != nil || svc.GetAnnotations() == nil {
		t.Errorf("Service stored as %+v", svc)
	}
}

func TestASpeakerKnowsTheAnnotationsOfItsOwnNode(t *testing.T) {
	o := kube.CacheOptions("metallb-system", kube.SpeakerReporter("", "node-a"))
	for name, want := range map[string]map[string]string{"node-a": {"asn": "4294967295", "heartbeat": "2026-07-20T..."}, "node-b": nil} {
		annotations := map[string]string{"asn": "4294967295", "heartbeat": "2026-07-20T09:00:00Z", kube.PauseTolerance: "1500000000000ns"}
		got := kube.Node(transformed(t, o, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name, Annotations: annotations}}).(*corev1.Node))
		if !maps.Equal(got.Annotations, want) || *got.PauseTolerance != "1500000000000ns" {
			t.Errorf("%s has the annotations %v and the tolerance %s", name, got.Annotations, *got.PauseTolerance)
		}
	}
}

func TestTheCacheOfASpeakerKeepsOnlyWhatItsDecisionsNeed(t *testing.T) {
	o := kube.CacheOptions("metallb-system", kube.SpeakerReporter("", "node-a"))
	node := transformed(t, o, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "x", ManagedFields: []metav1.ManagedFieldsEntry{{Manager: "kubectl"}}}, Status: corev1.NodeStatus{Images: []corev1.ContainerImage{{SizeBytes: 1}}}})
	if n := node.(*corev1.Node); n.Name != "x" || n.ManagedFields != nil || n.Status.Images != nil {
		t.Errorf("Node stored as %+v", n)
	}
	ours := map[string]string{"metallb.io/allow-shared-ip": "key", "metallb.universe.tf/address-pool": "blue"}
	svc := &corev1.Service{ObjectMeta: metav1.ObjectMeta{Name: "web", Annotations: map[string]string{"kubectl.kubernetes.io/last-applied-configuration": "{}"}}}
	maps.Copy(svc.Annotations, ours)
	if diff := cmp.Diff(ours, mirrored(t, svc).GetAnnotations()); diff != "" {
		t.Errorf("annotations (-want +got):\n%s", diff)
	}
	name, ready := "node-a", true
	slice := &discoveryv1.EndpointSlice{
		ObjectMeta: metav1.ObjectMeta{Name: "web-1", Labels: map[string]string{discoveryv1.LabelServiceName: "web", "app": "web"}},
		Endpoints: []discoveryv1.Endpoint{{
			NodeName: &name, Conditions: discoveryv1.EndpointConditions{Ready: &ready},
			Addresses: []string{"10.0.0.1"}, TargetRef: &corev1.ObjectReference{Name: "web-x"},
		}},
	}
	want := &discoveryv1.EndpointSlice{
		ObjectMeta: metav1.ObjectMeta{Name: "web-1", Labels: map[string]string{discoveryv1.LabelServiceName: "web"}},
		Endpoints:  []discoveryv1.Endpoint{{Addresses: []string{"10.0.0.1"}, NodeName: &name, Conditions: discoveryv1.EndpointConditions{Ready: &ready}}},
	}
	if diff := cmp.Diff(client.Object(want), mirrored(t, slice)); diff != "" {
		t.Errorf("EndpointSlice (-want +got):\n%s", diff)
	}
	status := &v1beta1.ServiceBGPStatus{ObjectMeta: metav1.ObjectMeta{Name: "x", UID: "4711", Labels: map[string]string{"a": "b"}}}
	if got := transformed(t, o, status); got.GetUID() != "4711" || got.GetLabels() != nil {
		t.Errorf("status stored as %+v", got)
	}
}
