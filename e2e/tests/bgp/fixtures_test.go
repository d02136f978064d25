//go:build e2e

package bgp

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/client-go/dynamic"
	"sigs.k8s.io/yaml"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// The AS numbers of the routers and of the nodes.
const (
	routerASN = 64513
	nodesASN  = 64512
)

// testContext returns a context with a long timeout, which expires only if the test hangs. If the
// test fails, the state of the cluster is logged.
func testContext(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute)
	start := time.Now()
	t.Cleanup(func() {
		cancel()
		if t.Failed() {
			logState(t, start)
		}
	})
	return ctx
}

// logState logs Herald's objects, the Services, and the logs of the speakers since the start of the
// test.
func logState(t *testing.T, since time.Time) {
	ctx, cancel := context.WithTimeout(context.Background(), 20*time.Second)
	defer cancel()
	for _, args := range [][]string{
		{"get", "bgppeers,bgpadvertisements,bgpsessionstates,servicebgpstatuses,configurationstates", "--namespace", herald.Namespace, "--output", "wide"},
		{"get", "services", "--all-namespaces"},
	} {
		output, _ := cluster.Kubectl(ctx, args...).CombinedOutput()
		t.Logf("kubectl %s\n%s", strings.Join(args, " "), output)
	}
	for _, node := range cluster.NodeNames() {
		logs, _ := cluster.Exec(ctx, node, "sh", "-c", "cat /var/log/"+herald.Namespace+"_speaker-*.log")
		t.Logf("%s\n%s", node, linesSince(logs, since))
	}
}

// linesSince returns the last 80 of the log lines that were written since the given time.
func linesSince(logs string, since time.Time) string {
	var kept []string
	for line := range strings.Lines(logs) {
		var l struct{ TS time.Time }
		if json.Unmarshal([]byte(line), &l) != nil || !l.TS.Before(since.Truncate(time.Second)) {
			kept = append(kept, line)
		}
	}
	return strings.Join(kept[max(0, len(kept)-80):], "")
}

var dynamicClient dynamic.Interface

// plurals maps each kind to its resource name.
var plurals = map[string]string{
	"BGPPeer": "bgppeers", "BGPAdvertisement": "bgpadvertisements", "Community": "communities", "BFDProfile": "bfdprofiles",
	"IPAddressPool": "ipaddresspools", "L2Advertisement": "l2advertisements", "Secret": "secrets", "ConfigMap": "configmaps", "BGPSessionState": "bgpsessionstates", "ServiceBGPStatus": "servicebgpstatuses",
}

func resource(gvk schema.GroupVersionKind) dynamic.ResourceInterface {
	resource := gvk.GroupVersion().WithResource(plurals[gvk.Kind])
	return dynamicClient.Resource(resource).Namespace(herald.Namespace)
}

func heraldKind(kind string) schema.GroupVersionKind {
	version := "v1beta1"
	if kind == "BGPPeer" {
		version = "v1beta2"
	}
	return schema.GroupVersionKind{Group: "metallb.io", Version: version, Kind: kind}
}

// create creates the objects of a manifest in Herald's namespace, and deletes them after the test.
func create(ctx context.Context, t *testing.T, manifest string) {
	t.Helper()
	for document := range strings.SplitSeq(manifest, "\n---\n") {
		object := &unstructured.Unstructured{}
		must.Succeed(t, yaml.Unmarshal([]byte(document), object))
		object.SetNamespace(herald.Namespace)
		_, err := resource(object.GroupVersionKind()).Create(ctx, object, metav1.CreateOptions{})
		if err != nil {
			t.Fatalf("create %s: %v", document, err)
		}
		t.Cleanup(func() { deleteObject(t, object) })
	}
}

func deleteObject(t *testing.T, object *unstructured.Unstructured) {
	t.Helper()
	err := resource(object.GroupVersionKind()).Delete(context.Background(), object.GetName(), metav1.DeleteOptions{})
	if err != nil && !apierrors.IsNotFound(err) {
		t.Error(err)
	}
}

// patch merges a YAML document into an object.
func patch(ctx context.Context, t *testing.T, kind, name, document string) {
	t.Helper()
	text, err := yaml.YAMLToJSON([]byte(document))
	must.Succeed(t, err)
	gvk := heraldKind(kind)
	if kind == "Secret" {
		gvk = corev1.SchemeGroupVersion.WithKind(kind)
	}
	_, err = resource(gvk).Patch(ctx, name, types.MergePatchType, text, metav1.PatchOptions{})
	must.Succeed(t, err)
}

// bgpPeer returns a BGPPeer. The options are lines of its spec.
func bgpPeer(name string, address netip.Addr, options ...string) string {
	if address.IsValid() {
		options = append([]string{fmt.Sprintf("peerAddress: %q", address)}, options...)
	}
	return fmt.Sprintf("apiVersion: metallb.io/v1beta2\nkind: BGPPeer\nmetadata: {name: %s}\nspec:\n  %s\n", name, strings.Join(options, "\n  "))
}

// external lists the options of an external (eBGP) peer.
var external = []string{"myASN: 64512", "peerASN: 64513"}

func externalPeer(name string, address netip.Addr, options ...string) string {
	return bgpPeer(name, address, slices.Concat(external, options)...)
}

// onNode is the option that selects a node for a peer or an advertisement.
func onNode(node lab.Host) string {
	return fmt.Sprintf("nodeSelectors: [{matchLabels: {kubernetes.io/hostname: %s}}]", node)
}

// bgpAdvertisement returns a BGPAdvertisement. The options are lines of its spec. By default the
// advertisement selects the pool "routed".
func bgpAdvertisement(name string, options ...string) string {
	if !slices.ContainsFunc(options, func(o string) bool { return strings.HasPrefix(o, "ipAddressPool") }) {
		options = append([]string{"ipAddressPools: [routed]"}, options...)
	}
	return fmt.Sprintf("apiVersion: metallb.io/v1beta1\nkind: BGPAdvertisement\nmetadata: {name: %s}\nspec:\n  %s\n", name, strings.Join(options, "\n  "))
}

// service creates a dual-stack Service, and deletes it after the test. It returns the addresses,
// IPv4 first.
func service(ctx context.Context, t *testing.T, name string, options ...func(*corev1.Service)) []netip.Addr {
	t.Helper()
	policy := corev1.IPFamilyPolicyRequireDualStack
	svc := &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: "default", Annotations: map[string]string{"metallb.io/address-pool": "routed"}},
		Spec: corev1.ServiceSpec{
			Type: corev1.ServiceTypeLoadBalancer, IPFamilyPolicy: &policy, Selector: map[string]string{"app": "web"},
			Ports: []corev1.ServicePort{{Name: "http", Port: 80, TargetPort: intstr.FromString("http")}},
		},
	}
	for _, option := range options {
		option(svc)
	}
	_, err := cluster.Client().CoreV1().Services("default").Create(ctx, svc, metav1.CreateOptions{})
	must.Succeed(t, err)
	t.Cleanup(func() { deleteService(t, name) })
	addresses, err := herald.AwaitAddresses(ctx, cluster, "default", name, 2)
	must.Succeed(t, err)
	slices.SortFunc(addresses, netip.Addr.Compare)
	return addresses
}

func deleteService(t *testing.T, name string) {
	t.Helper()
	err := cluster.Client().CoreV1().Services("default").Delete(context.Background(), name, metav1.DeleteOptions{})
	if err != nil && !apierrors.IsNotFound(err) {
		t.Error(err)
	}
}

func local(svc *corev1.Service) {
	svc.Spec.ExternalTrafficPolicy = corev1.ServiceExternalTrafficPolicyLocal
}

// selecting makes a Service select the pods that startPod has started for an application.
func selecting(app string) func(*corev1.Service) {
	return func(svc *corev1.Service) { svc.Spec.Selector["app"] = app }
}

// startPod starts a web server on a node. It runs until the test ends, or calls the result.
func startPod(ctx context.Context, t *testing.T, app string, node lab.Host) (remove func()) {
	t.Helper()
	pod := fmt.Sprintf(`
apiVersion: v1
kind: Pod
metadata: {name: %[1]s-%[2]s, labels: {app: %[1]s}}
spec:
  nodeName: %[2]s
  containers: [{name: web, image: "lab.herald/web:1", ports: [{name: http, containerPort: 8080}]}]
`, app, node)
	must.Succeed(t, cluster.Apply(ctx, pod))
	remove = func() { must.Succeed(t, cluster.Delete(context.Background(), pod)) }
	t.Cleanup(remove)
	wait := cluster.Kubectl(ctx, "wait", "--for=condition=Ready", "--timeout=2m", fmt.Sprintf("pod/%s-%s", app, node))
	must.Succeed(t, wait.Run())
	return remove
}

// turnOffSecondChance lets a test see what a router and its sessions achieve by themselves. With
// the second chance, connections survive in any case.
func turnOffSecondChance(ctx context.Context, t *testing.T) {
	t.Helper()
	restore := must.Get(herald.AddSpeakerFlag(ctx, cluster, "--second-chance=false"))(t)
	t.Cleanup(func() { must.Succeed(t, restore(context.Background())) })
}

func withLabel(key, value string) func(*corev1.Service) {
	return func(svc *corev1.Service) { svc.Labels = map[string]string{key: value} }
}

// hostPrefix returns the prefix of a host route.
func hostPrefix(address netip.Addr) netip.Prefix { return netip.PrefixFrom(address, address.BitLen()) }

// bgpRouter is implemented by FRR and BIRD.
type bgpRouter interface {
	Host() lab.Host
	Configure(context.Context, router.Config) error
	Sessions(context.Context) ([]router.Session, error)
	Routes(context.Context) ([]router.Route, error)
}

// forEachRouter runs a test with both routers in parallel. The test can use the router's name to
// name its objects.
func forEachRouter(t *testing.T, test func(ctx context.Context, t *testing.T, r bgpRouter, name string)) {
	for name, r := range map[string]bgpRouter{"frr": frr, "bird": bird} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(testContext(t), t, r, name)
		})
	}
}

// configure replaces the configuration of a router.
func configure(ctx context.Context, t *testing.T, r bgpRouter, neighbours ...router.Neighbour) {
	t.Helper()
	must.Succeed(t, r.Configure(ctx, router.Config{ASN: routerASN, Neighbours: neighbours}))
}

// peerWithAllNodes configures the router and creates the BGPPeer, and waits for a session with each
// node.
func peerWithAllNodes(ctx context.Context, t *testing.T, r bgpRouter, name string, options ...string) {
	t.Helper()
	configure(ctx, t, r, router.NodeNeighbours(cluster, router.Neighbour{ASN: nodesASN, DualStack: true})...)
	options = append(append(slices.Clone(external), "dualStackAddressFamily: true"), options...)
	create(ctx, t, bgpPeer(name, lab.AddressesOf(r.Host()).V4, options...))
	for _, node := range cluster.NodeNames() {
		awaitSession(ctx, t, r, lab.AddressesOf(node).V4, established)
	}
}

func established(router.Session) error { return nil }

// awaitSession waits until the router has an established session with the neighbour, and the check
// succeeds.
func awaitSession(ctx context.Context, t *testing.T, r bgpRouter, neighbour netip.Addr, check func(router.Session) error) (s router.Session) {
	t.Helper()
	await(ctx, t, fmt.Sprintf("the session of %s with %s", r.Host(), neighbour), func(ctx context.Context) error {
		sessions, err := r.Sessions(ctx)
		if err != nil {
			return err
		}
		if s = router.SessionWith(sessions, neighbour); !s.Established {
			return fmt.Errorf("it is %+v", s)
		}
		return check(s)
	})
	return s
}

// awaitRoutes waits until exactly these neighbours advertise the prefix to the router, and the
// check succeeds for each route.
func awaitRoutes(ctx context.Context, t *testing.T, r bgpRouter, prefix netip.Prefix, from []netip.Addr, check func(router.Route) error) {
	t.Helper()
	var senders []string
	for _, f := range from {
		senders = append(senders, f.String())
	}
	slices.Sort(senders)
	await(ctx, t, fmt.Sprintf("%s to have routes to %s from %v", r.Host(), prefix, senders), func(ctx context.Context) error {
		routes, err := r.Routes(ctx)
		if err != nil {
			return err
		}
		var got []string
		for _, route := range router.RoutesTo(routes, prefix) {
			got = append(got, route.From)
			err = errors.Join(err, check(route))
		}
		slices.Sort(got)
		if !slices.Equal(got, senders) {
			return fmt.Errorf("they are from %v", got)
		}
		return err
	})
}

// scriptedAddress returns an address for a scripted router on the host "client". Each router needs
// its own address, because the sessions of a node must have different peer addresses.
func scriptedAddress(n int) netip.Addr { return netip.AddrFrom4([4]byte{192, 168, 10, byte(100 + n)}) }

// addScriptedAddresses adds the addresses of the scripted routers to the host "client".
func addScriptedAddresses(ctx context.Context) error {
	for n := range 20 {
		if _, err := cluster.Exec(ctx, lab.Client, "ip", "address", "replace", scriptedAddress(n).String()+"/24", "dev", "eth0"); err != nil {
			return err
		}
	}
	return nil
}

// startScriptedPeer starts a scripted router on a host, and stops it after the test.
func startScriptedPeer(ctx context.Context, t *testing.T, on lab.Host, at netip.Addr, script router.Script) *router.Peer {
	t.Helper()
	p, err := router.Listen(ctx, cluster, on, netip.AddrPortFrom(at, 179), script)
	must.Succeed(t, err)
	t.Cleanup(p.Close)
	return p
}

// openFrom returns the OPEN of a scripted router.
func openFrom(own netip.Addr) router.Open {
	return router.Open{ASN: routerASN, HoldTime: 90 * time.Second, RouterID: own}
}

func anyRoute(router.Route) error { return nil }

// nodeAddresses returns the IPv4 addresses of all nodes.
func nodeAddresses() (all []netip.Addr) {
	for _, node := range cluster.NodeNames() {
		all = append(all, lab.AddressesOf(node).V4)
	}
	return all
}

// sessionState is the status of a BGPSessionState.
type sessionState struct {
	Node, BGPPeer, Peer, VRF, BGPStatus, Reason, Message, BFDStatus, BFDDiagnostic string
	Since                                                                          *metav1.Time
	PrefixesAdvertised                                                             int32
}

// awaitState waits until the check succeeds for the BGPSessionState of a node and a BGPPeer.
func awaitState(ctx context.Context, t *testing.T, node lab.Host, peer string, check func(sessionState) error) {
	t.Helper()
	await(ctx, t, fmt.Sprintf("the state of %s's session with %s", node, peer), func(ctx context.Context) error {
		all, err := readStatuses[sessionState](ctx, "BGPSessionState")
		if err != nil {
			return err
		}
		for _, s := range all {
			if s.Node == string(node) && s.BGPPeer == peer {
				return check(s)
			}
		}
		return fmt.Errorf("none of the %d BGPSessionStates is for this session", len(all))
	})
}

// isDown checks that a session is down with this reason, and that its message contains all texts.
func isDown(reason string, texts ...string) func(sessionState) error {
	return func(s sessionState) error {
		missing := func(text string) bool { return !strings.Contains(s.Message, text) }
		if s.BGPStatus == "Established" || s.Reason != reason || slices.ContainsFunc(texts, missing) {
			return fmt.Errorf("it is %+v", s)
		}
		return nil
	}
}

func isEstablished(s sessionState) error {
	if s.BGPStatus != "Established" || s.Reason != "" {
		return fmt.Errorf("it is %+v", s)
	}
	return nil
}

// readStatuses returns the status of all objects of a kind.
func readStatuses[S any](ctx context.Context, kind string) (all []S, err error) {
	list, err := resource(heraldKind(kind)).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	for _, item := range list.Items {
		text, err := item.MarshalJSON()
		if err != nil {
			return nil, err
		}
		var s struct{ Status S }
		if err := json.Unmarshal(text, &s); err != nil {
			return nil, err
		}
		all = append(all, s.Status)
	}
	return all, nil
}

// awaitProxies waits until kube-proxy on each node forwards an address. An answer alone does not
// show that: a node without the rule sends its request to the router, and so to another node.
func awaitProxies(ctx context.Context, t *testing.T, address netip.Addr) {
	t.Helper()
	family := "ip"
	if address.Is6() {
		family = "ip6"
	}
	getRule := fmt.Sprintf("get element %s kube-proxy service-ips { %s . tcp . 80 }", family, address)
	for _, node := range cluster.NodeNames() {
		await(ctx, t, fmt.Sprintf("the rule for %s on %s", address, node), func(ctx context.Context) error {
			_, err := cluster.Exec(ctx, node, "nft", getRule)
			return err
		})
		awaitAnswers(ctx, t, node, address, 1)
	}
}

// awaitAnswers waits until a host has received answers from the given number of different nodes.
func awaitAnswers(ctx context.Context, t *testing.T, from lab.Host, address netip.Addr, nodes int) {
	t.Helper()
	seen := map[string]bool{}
	await(ctx, t, fmt.Sprintf("%s to get answers from %s", from, address), func(ctx context.Context) error {
		answer, err := httpGet(ctx, from, address, "/node")
		if err != nil {
			return err
		}
		seen[answer] = true
		if len(seen) < nodes {
			return fmt.Errorf("%v answered", seen)
		}
		return nil
	})
}

// httpGet sends one request to the web server.
func httpGet(ctx context.Context, from lab.Host, address netip.Addr, path string) (string, error) {
	url := "http://" + netip.AddrPortFrom(address, 80).String() + path
	answer, err := cluster.Exec(ctx, from, "curl", "--silent", "--show-error", "--fail", "--max-time", "1", url)
	return strings.TrimSpace(answer), err
}

func await(ctx context.Context, t *testing.T, what string, ask func(context.Context) error) {
	t.Helper()
	must.Succeed(t, herald.Await(ctx, what, ask))
}
