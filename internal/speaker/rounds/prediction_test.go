package rounds

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/diagnosis/prediction"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/speaker/speakertest"
)

// "kubectl herald plan" predicts which nodes own the addresses after a change, and which routes
// this node advertises.
func TestKubectlPlanPredictsOwnersAndRoutes(t *testing.T) {
	const worlds, changes = 40, 5
	for seed := range uint64(worlds) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w := newRandomNetwork(t, seed)
			for range changes {
				before, owners, routes := w.read(), w.owners(), w.routes()
				change := w.change()
				predicted := prediction.Predict(before, w.read())
				w.mustRound(t)
				for _, o := range predicted.Owners {
					owners[o.Address] = o.After
					if o.After == "" {
						delete(owners, o.Address)
					}
				}
				if diff := gocmp.Diff(owners, w.owners()); diff != "" {
					t.Fatalf("%s: owners (-plan +speaker):\n%s", change, diff)
				}
				for _, r := range predicted.Routes {
					if slices.Contains(r.Nodes, "node-a") {
						routes[fmt.Sprint(r.Peer, " ", r.Prefix)] = !r.Withdrawn // the new version of a changed route comes last
					}
				}
				for text, advertised := range routes {
					if !advertised {
						delete(routes, text)
					}
				}
				if diff := gocmp.Diff(routes, w.routes()); diff != "" {
					t.Fatalf("%s: routes of node-a (-plan +speaker):\n%s", change, diff)
				}
			}
		})
	}
}

// randomNetwork is the speaker of node-a in a cluster of four nodes. A random generator changes
// nodes, advertisements and Services.
type randomNetwork struct {
	*testSpeaker
	*rand.Rand
	t *testing.T
}

var randomNodes = []string{"node-a", "node-b", "node-c", "node-d"}

func newRandomNetwork(t *testing.T, seed uint64) *randomNetwork {
	w := &randomNetwork{Rand: rand.New(rand.NewPCG(seed, 2)), t: t}
	pool := &v1beta1.IPAddressPool{ObjectMeta: ours("blue"), Spec: v1beta1.IPAddressPoolSpec{Addresses: []string{"192.0.2.0/24"}}}
	tor := &v1beta2.BGPPeer{ObjectMeta: ours("tor"), Spec: v1beta2.BGPPeerSpec{MyASN: 64512, PeerASN: 64513, PeerAddress: "198.51.100.1"}}
	objects := []client.Object{&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "default"}}, pool, tor, w.layer2(), w.bgp()}
	for _, name := range randomNodes {
		objects = append(objects, w.node(name))
	}
	for i := range 6 {
		svc := w.service(i)
		objects = append(objects, svc, w.endpoints(svc.Name))
	}
	w.testSpeaker = newTestSpeaker(t, interceptor.Funcs{}, objects...)
	w.mustRound(t)
	return w
}

func ours(name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: "metallb-system", Name: name}
}

func (w *randomNetwork) node(name string) *corev1.Node {
	labels := map[string]string{"rack": fmt.Sprint(w.IntN(2))}
	if name == "node-a" {
		labels["rack"] = "0"
	}
	if w.IntN(5) == 0 {
		labels["node.kubernetes.io/exclude-from-external-load-balancers"] = ""
	}
	return &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: labels}}
}

// rack selects the nodes of one rack, or all nodes.
func (w *randomNetwork) rack() []v1beta1.LabelSelector {
	if w.IntN(2) == 0 {
		return nil
	}
	return []v1beta1.LabelSelector{{MatchLabels: map[string]string{"rack": fmt.Sprint(w.IntN(2))}}}
}

// layer2 returns an L2Advertisement that always selects node-a, because a speaker knows the owners
// only if its node is selected.
func (w *randomNetwork) layer2() *v1beta1.L2Advertisement {
	ad := &v1beta1.L2Advertisement{ObjectMeta: ours("lan")}
	if w.IntN(2) == 0 {
		ad.Spec.NodeSelectors = []v1beta1.LabelSelector{{MatchLabels: map[string]string{"rack": "0"}}}
	}
	return ad
}

func (w *randomNetwork) bgp() *v1beta1.BGPAdvertisement {
	ad := &v1beta1.BGPAdvertisement{ObjectMeta: ours("wan")}
	ad.Spec.NodeSelectors = w.rack()
	if w.IntN(3) == 0 {
		ad.Spec.AggregationLength = new(int32(28))
	}
	return ad
}

func (w *randomNetwork) service(i int) *corev1.Service {
	svc := speakertest.Service(fmt.Sprint("svc-", i), fmt.Sprint("192.0.2.", i+1))
	svc.Annotations = map[string]string{"metallb.io/ip-allocated-from-pool": "blue"}
	svc.Spec.ClusterIPs, svc.Spec.Ports = []string{"10.96.0.1"}, []corev1.ServicePort{{Port: 80}}
	if w.IntN(2) == 0 {
		svc.Spec.ExternalTrafficPolicy = corev1.ServiceExternalTrafficPolicyLocal
	}
	return svc
}

// endpoints returns an EndpointSlice with pods on some nodes.
func (w *randomNetwork) endpoints(of string) *discoveryv1.EndpointSlice {
	slice := speakertest.Endpoints(of)
	slice.AddressType, slice.Endpoints = discoveryv1.AddressTypeIPv4, nil
	for _, node := range randomNodes {
		if w.IntN(2) == 0 {
			slice.Endpoints = append(slice.Endpoints, discoveryv1.Endpoint{NodeName: &node, Addresses: []string{"10.244.0.5"}})
		}
	}
	return slice
}

// change replaces one object, and returns a description of the new object.
func (w *randomNetwork) change() string {
	w.t.Helper()
	var next client.Object
	switch w.IntN(4) {
	case 0:
		next = w.node(randomNodes[w.IntN(len(randomNodes))])
	case 1:
		next = w.layer2()
	case 2:
		next = w.bgp()
	default:
		next = w.service(w.IntN(6))
	}
	stored := next.DeepCopyObject().(client.Object)
	if err := w.api.Get(w.t.Context(), client.ObjectKeyFromObject(next), stored); err != nil {
		w.t.Fatal(err)
	}
	next.SetResourceVersion(stored.GetResourceVersion())
	if err := w.api.Update(w.t.Context(), next); err != nil {
		w.t.Fatal(err)
	}
	return fmt.Sprintf("%T %+v", next, next)
}

// read returns the cluster as the kubectl plugin sees it. Pods are marked as unreadable, so that
// the plugin assumes a speaker on each node.
func (w *randomNetwork) read() diagnosis.Cluster {
	w.t.Helper()
	objects, err := kube.Configuration(w.t.Context(), w.api, "metallb-system", "")
	if err != nil {
		w.t.Fatal(err)
	}
	out := diagnosis.Cluster{
		Namespace: "metallb-system", Objects: objects, Endpoints: map[lb.ServiceKey][]lb.Endpoint{}, Unreadable: []diagnosis.Unreadable{{Kind: "Pod"}},
	}
	var services corev1.ServiceList
	var slices discoveryv1.EndpointSliceList
	if err := kube.List(w.t.Context(), w.api, "default", &services, &slices); err != nil {
		w.t.Fatal(err)
	}
	for i := range services.Items {
		out.Services = append(out.Services, diagnosis.Service{Service: kube.Service(&services.Items[i])})
	}
	for i := range slices.Items {
		key := lb.ServiceKey{Namespace: "default", Name: slices.Items[i].Labels[discoveryv1.LabelServiceName]}
		out.Endpoints[key] = kube.Endpoints(slices.Items[i : i+1])
	}
	return out
}

// owners returns the owner of each address according to the speaker.
func (w *randomNetwork) owners() map[netip.Addr]lb.NodeName {
	out := map[netip.Addr]lb.NodeName{}
	for _, v := range w.layer2Verdicts() {
		for _, o := range v.Owners {
			out[o.Address] = o.Node
		}
	}
	return out
}

// routes returns what the speaker advertises, by peer and prefix.
func (w *randomNetwork) routes() map[string]bool {
	out := map[string]bool{}
	for _, s := range w.testSpeaker.bgp.Sessions() {
		for _, r := range s.Routes {
			out[fmt.Sprint(s.Peer.Name, " ", r.Prefix)] = true
		}
	}
	return out
}
