package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"reflect"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

// tools/website/browser/statuspage.js opens the pages in Chromium. "make test-website" runs this test.
func TestPagesInABrowser(t *testing.T) {
	if os.Getenv("CHROMIUM") == "" {
		t.Skip("CHROMIUM does not name a browser")
	}
	t.Setenv("KUBECONFIG", os.DevNull)
	healthy := read(t, "testdata/cluster.yaml")
	pages := map[string]string{"large": serveUI(t, largeCluster(10_000, 100))}
	for _, name := range []string{"healthy", "bgp", "pools", "developer", "not-installed", "takeover"} {
		pages[name] = serveUI(t, newWorld(t, healthy, read(t, "testdata/"+name+".yaml")))
	}
	changing := newWorld(t, healthy, "")
	pages["changing"] = serveUI(t, changing)
	go keepChanging(t.Context(), changing)
	encoded, err := json.Marshal(pages)
	if err != nil {
		t.Fatal(err)
	}
	command := exec.CommandContext(t.Context(), "node", "--test", "--test-reporter=spec", "statuspage.js")
	command.Dir = "../../tools/website/browser"
	command.Env = append(os.Environ(), "PAGES="+string(encoded))
	output, err := command.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %s", err, output)
	}
	// The output contains the measurements. Save it next to the screenshots.
	if err := os.WriteFile("../../build/screenshots/status.txt", output, 0o644); err != nil {
		t.Fatal(err)
	}
}

// serveUI serves the pages about a cluster until the test ends, and returns their URL.
func serveUI(t *testing.T, c client.WithWatch) string {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	u := newTestUI(t, c, listener.Addr().String())
	go func() { _ = serve(t.Context(), listener, u) }()
	return "http://" + u.host + u.path
}

// memory is a fake API server that serves fixed lists.
type memory struct {
	client.WithWatch
	lists map[reflect.Type]client.ObjectList
}

func (m memory) List(_ context.Context, into client.ObjectList, options ...client.ListOption) error {
	stored, ok := m.lists[reflect.TypeOf(into)]
	if !ok {
		return nil
	}
	reflect.ValueOf(into).Elem().Set(reflect.ValueOf(stored).Elem())
	var o client.ListOptions
	o.ApplyOptions(options)
	if events, ok := into.(*corev1.EventList); ok && o.FieldSelector != nil {
		all := events.Items
		events.Items = nil
		for _, e := range all {
			if o.FieldSelector.Matches(fields.Set{"reason": e.Reason, "involvedObject.name": e.InvolvedObject.Name, "involvedObject.kind": e.InvolvedObject.Kind}) {
				events.Items = append(events.Items, e)
			}
		}
	}
	return nil
}

// Get finds no single object.
func (m memory) Get(_ context.Context, key client.ObjectKey, _ client.Object, _ ...client.GetOption) error {
	return apierrors.NewNotFound(corev1.Resource("objects"), key.Name)
}

// Watch returns a watch that never reports a change.
func (m memory) Watch(context.Context, client.ObjectList, ...client.ListOption) (watch.Interface, error) {
	return watch.NewFake(), nil
}

// largeCluster returns a cluster with two pools. node-7 failed half an hour ago, and one BGP
// session is down on every tenth node.
func largeCluster(services, nodes int) client.WithWatch {
	var (
		nodeList     corev1.NodeList
		podList      corev1.PodList
		serviceList  corev1.ServiceList
		sliceList    discoveryv1.EndpointSliceList
		eventList    corev1.EventList
		layer2List   v1beta1.ServiceL2StatusList
		sessionList  v1beta1.BGPSessionStateList
		ours         = func(name string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: "metallb-system", Name: name} }
		node         = func(i int) string { return fmt.Sprintf("node-%d", i%nodes) }
		ready        = corev1.ConditionTrue
		now          = time.Now()
		pools        = v1beta1.IPAddressPoolList{Items: []v1beta1.IPAddressPool{{ObjectMeta: ours("lan")}, {ObjectMeta: ours("wan")}}}
		layer2       = v1beta1.L2AdvertisementList{Items: []v1beta1.L2Advertisement{{ObjectMeta: ours("lan")}}}
		peers        = v1beta2.BGPPeerList{}
		next, nextV6 = netip.MustParseAddr("10.0.0.0"), netip.MustParseAddr("fd00::")
	)
	pools.Items[0].Spec.Addresses = []string{"10.0.0.0/18", "fd00::/112"}
	pools.Items[0].Status.ReservedIPv4 = 12
	for i := range 12 {
		reserved := v1beta1.ReservedAddress{Address: fmt.Sprint("10.0.50.", i), Services: []string{fmt.Sprint("shop/deleted-", i)}}
		pools.Items[0].Status.Reserved = append(pools.Items[0].Status.Reserved, reserved)
	}
	pools.Items[1].Spec.Addresses = []string{"192.0.2.0/24"}
	for i, name := range []string{"core", "tor"} {
		peers.Items = append(peers.Items, v1beta2.BGPPeer{ObjectMeta: ours(name), Spec: v1beta2.BGPPeerSpec{MyASN: 64512, PeerASN: 64513, PeerAddress: fmt.Sprint("198.51.100.", i+1)}})
	}
	for i := range nodes {
		nodeList.Items = append(nodeList.Items, corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: node(i)}, Status: corev1.NodeStatus{Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: ready}}}})
		pod := corev1.Pod{ObjectMeta: ours(fmt.Sprint("speaker-", i)), Spec: corev1.PodSpec{NodeName: node(i), Containers: []corev1.Container{{Image: "speaker:v1"}}}}
		pod.Labels = map[string]string{"component": "speaker"}
		pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: ready}}
		podList.Items = append(podList.Items, pod)
		for j, peer := range peers.Items {
			s := v1beta1.BGPSessionState{Status: v1beta1.BGPSessionStateStatus{Node: node(i), BGPPeer: peer.Name, Peer: peer.Spec.PeerAddress, BGPStatus: "Established"}}
			if i%10 == 3 && j == 1 {
				s.Status.BGPStatus, s.Status.Reason, s.Status.Message = "Active", "holdTimerExpired", "the router sent nothing for 90 s"
			}
			sessionList.Items = append(sessionList.Items, s)
		}
	}
	for i := range services {
		svc := corev1.Service{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: fmt.Sprint("service-", i), Annotations: map[string]string{"metallb.io/ip-allocated-from-pool": "lan"}}}
		svc.Spec = corev1.ServiceSpec{Type: corev1.ServiceTypeLoadBalancer, ClusterIPs: []string{"10.96.0.1", "fd00:96::1"}, Ports: []corev1.ServicePort{{Port: 80}}}
		svc.Status.LoadBalancer.Ingress = []corev1.LoadBalancerIngress{{IP: next.String()}, {IP: nextV6.String()}}
		svc.Status.Conditions = []metav1.Condition{{Type: kube.Announced, Status: metav1.ConditionTrue, Reason: "Announced"}}
		next, nextV6 = next.Next(), nextV6.Next()
		serviceList.Items = append(serviceList.Items, svc)
		owner := node(i)
		if owner == "node-7" {
			owner = "node-8"
			eventList.Items = append(eventList.Items, corev1.Event{
				InvolvedObject: corev1.ObjectReference{Kind: "Service", Namespace: "shop", Name: svc.Name}, Reason: string(lb.TookOver),
				Message:       fmt.Sprintf("node %q took over %s from node %q after %dms: memberDead", owner, svc.Status.LoadBalancer.Ingress[0].IP, "node-7", 60+i%97),
				LastTimestamp: metav1.NewTime(now.Add(-30 * time.Minute)),
			})
		}
		layer2List.Items = append(layer2List.Items, v1beta1.ServiceL2Status{Status: v1beta1.ServiceL2StatusStatus{Node: owner, ServiceNamespace: "shop", ServiceName: svc.Name}})
		sliceList.Items = append(sliceList.Items, discoveryv1.EndpointSlice{
			ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Labels: map[string]string{discoveryv1.LabelServiceName: svc.Name}},
			Endpoints:  []discoveryv1.Endpoint{{NodeName: &owner, Addresses: []string{"10.244.0.1"}}},
		})
	}
	out := memory{lists: map[reflect.Type]client.ObjectList{}}
	for _, list := range []client.ObjectList{
		&nodeList, &podList, &serviceList, &sliceList, &eventList, &layer2List, &sessionList, &pools, &layer2, &peers,
		&corev1.NamespaceList{Items: []corev1.Namespace{{ObjectMeta: metav1.ObjectMeta{Name: "shop"}}}},
	} {
		out.lists[reflect.TypeOf(list)] = list
	}
	return out
}

// The commands "status" and "why" spend most of their time waiting for the API server. This
// benchmark measures the time without that wait.
func BenchmarkLargeCluster(b *testing.B) {
	b.Setenv("KUBECONFIG", os.DevNull)
	c := largeCluster(10_000, 100)
	a := newApp(genericiooptions.NewTestIOStreamsDiscard())
	a.connect = func() (client.WithWatch, error) { return c, nil }
	for b.Loop() {
		d, err := a.diagnose(b.Context(), withDetails)
		if err != nil {
			b.Fatal(err)
		}
		d.Overview()
	}
}
