//go:build e2e

package plugin

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"golang.org/x/sync/errgroup"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

var (
	changes = flag.Int("changes", 12, "how many random changes TestPlanMatchesTheCluster applies")
	seed    = flag.Uint64("seed", 1, "seed of the first world")
)

// changesPerWorld is the number of changes after which TestPlanMatchesTheCluster starts over with
// new objects, generated from the next seed.
const changesPerWorld = 25

// "kubectl herald plan" predicts the effect of each change to the configuration, nodes or Services:
// which addresses the Services have afterwards, which nodes answer for them, and which routes the
// router gets.
func TestPlanMatchesTheCluster(t *testing.T) {
	const usual = " -f ../../internal/manifests/service.yaml -f ../../internal/manifests/pool.yaml"
	run(t, lab.Client, "kubectl delete"+usual)
	t.Cleanup(func() { run(t, lab.Client, "kubectl apply"+usual) })
	right, effective := 0, 0
	for first := 0; first < *changes; first += changesPerWorld {
		seed := *seed + uint64(first/changesPerWorld)
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			w := newWorld(t, seed)
			now := state{addresses: map[string][]string{}, owners: map[holding]string{}, routes: map[string]bool{}}
			for n := range min(changesPerWorld, *changes-first) {
				var hasEffect bool
				if now, hasEffect = w.step(n, now); hasEffect {
					effective++
				}
				right++
			}
		})
	}
	t.Logf("%d of %d changes matched the plan; %d of them had an effect", right, *changes, effective)
}

// newWorld creates all objects except the pools, so that no Service has an address.
func newWorld(t *testing.T, seed uint64) world {
	w := world{T: t, Rand: rand.New(rand.NewPCG(seed, 0)), file: filepath.Join(t.TempDir(), "change.yaml")}
	for n := range w.families {
		w.families[n] = w.IntN(4)
	}
	// In half of the worlds, the addresses of deleted Services are reserved.
	setReuseDelay(t, map[bool]string{false: "0s", true: "24h"}[seed%2 == 0])
	w.write(strings.Join(w.initial(), "---\n"))
	run(t, lab.Client, "kubectl apply -f "+w.file)
	t.Cleanup(func() {
		run(t, lab.Client, "kubectl delete --selector test=plan services,endpointslices && kubectl delete --namespace metallb-system --selector test=plan ipaddresspools,l2advertisements,bgpadvertisements,bgppeers")
		run(t, lab.Client, "kubectl label nodes --all rack- node.kubernetes.io/exclude-from-external-load-balancers-")
		setReuseDelay(t, "0s")
	})
	return w
}

// setReuseDelay sets the controller's --address-reuse-delay. The controller restarts if the value
// changes.
func setReuseDelay(t *testing.T, delay string) {
	t.Helper()
	const controller = "kubectl --namespace metallb-system %s deployment controller"
	run(t, lab.Client, fmt.Sprintf(controller, "get --output yaml")+" | sed '/resourceVersion:/d; s/--address-reuse-delay=[0-9a-z]*/--address-reuse-delay="+delay+"/' | kubectl replace -f - && "+fmt.Sprintf(controller, "rollout status"))
}

// step applies a random change, and returns the state after it. It ends the test if the plan is wrong.
func (w world) step(n int, now state) (after state, hasEffect bool) {
	w.Helper()
	change, verb := w.change(n)
	w.write(change)
	p := w.predict(verb)
	want := now.after(p)
	text, status := output(w.Context(), w.T, lab.Client, "kubectl "+verb+" -f "+w.file)
	if denied := strings.Contains(text, "denied the request"); denied != (len(p.Denials) > 0) || !denied && status != 0 {
		w.Fatalf("change %d: the plan says that the webhook denies %q, and kubectl says %s", n, p.Denials, text)
	}
	if len(p.Denials) > 0 {
		want = now
	}
	if err := awaitState(w.Context(), want); err != nil {
		w.Fatalf("change %d: kubectl %s %s\nbefore:\n%s\n%v", n, verb, change, strings.Join(now.lines(), "\n"), err)
	}
	w.Logf("change %d matches the plan, and affects %d Services, %d owners and %d routes", n, len(p.Services), len(p.Owners), len(p.Routes))
	return want, len(p.Services)+len(p.Owners)+len(p.Routes) > 0
}

// awaitState waits until clients and the router see what the plan says.
func awaitState(ctx context.Context, want state) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	return herald.Await(ctx, "what the plan says", func(ctx context.Context) error {
		got, err := observe(ctx)
		if err == nil && maps.EqualFunc(got.addresses, want.addresses, slices.Equal) && maps.Equal(got.routes, want.routes) {
			got.owners, err = findOwners(ctx, got.assigned()) // checked last, because it waits a second for answers
		}
		if diff := gocmp.Diff(want.lines(), got.lines()); diff != "" {
			err = errors.Join(err, errors.New("(-plan +cluster)\n"+diff))
		}
		return err
	})
}

// state is what clients and the router see.
type state struct {
	addresses map[string][]string // by Service; Services without an address are left out
	owners    map[holding]string  // the nodes that answer for the addresses
	routes    map[string]bool     // each with its node, peer and attributes
}

// holding is an address of a Service. findOwners leaves the Service empty, because ARP and NDP
// replies do not name a Service.
type holding struct{ service, address string }

func (s state) lines() (out []string) {
	for service, addresses := range s.addresses {
		out = append(out, fmt.Sprintf("%s has %s", service, strings.Join(addresses, " ")))
	}
	for h, owner := range s.owners {
		out = append(out, fmt.Sprintf("%s answers for %s", owner, h.address))
	}
	return slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(out, maps.Keys(s.routes)))))
}

// assigned returns the addresses of all Services.
func (s state) assigned() []string {
	all := slices.Concat(slices.Collect(maps.Values(s.addresses))...)
	slices.Sort(all)
	return slices.Compact(all)
}

// prediction is the output of "kubectl herald plan -o json".
type prediction struct {
	Denials   []string
	Uncertain int
	Services  []struct {
		Service string
		After   []string
	}
	Owners []struct{ Service, Address, After string }
	Routes []struct {
		Peer, Prefix, Attributes string
		Nodes                    []string
		Withdrawn                bool
	}
}

// predict returns what the plan says about the change in the file.
func (w world) predict(verb string) (p prediction) {
	w.Helper()
	flags := map[string]string{apply: "", deletion: "--delete "}[verb]
	text, _ := output(w.Context(), w.T, lab.Client, "kubectl herald plan -o json "+flags+"-f "+w.file)
	if err := json.Unmarshal([]byte(text), &p); err != nil {
		w.Fatalf("%v: %s", err, text)
	}
	if p.Uncertain > 0 {
		w.Errorf("%d owners are not predicted", p.Uncertain)
	}
	return p
}

// after returns the state that results from applying the prediction to s.
func (s state) after(p prediction) state {
	out := state{maps.Clone(s.addresses), maps.Clone(s.owners), maps.Clone(s.routes)}
	for _, c := range p.Services {
		if out.addresses[c.Service] = c.After; len(c.After) == 0 {
			delete(out.addresses, c.Service)
		}
	}
	for _, o := range p.Owners {
		out.owners[holding{o.Service, o.Address}] = o.After
	}
	maps.DeleteFunc(out.owners, func(h holding, owner string) bool {
		return owner == "" || !slices.Contains(out.addresses[h.service], h.address)
	})
	for _, r := range p.Routes { // if a route has changed, its new version comes last
		for _, node := range r.Nodes {
			if key := route(node, r.Peer, r.Prefix, r.Attributes); r.Withdrawn {
				delete(out.routes, key)
			} else {
				out.routes[key] = true
			}
		}
	}
	return out
}

func route(node, peer, prefix, attributes string) string {
	return strings.TrimSpace(fmt.Sprintf("%s advertises %s to %s %s", node, prefix, peer, attributes))
}

// observe asks the API server for the addresses, and the router for the routes.
func observe(ctx context.Context) (state, error) {
	out := state{addresses: map[string][]string{}, routes: map[string]bool{}}
	services, err := cluster.Client().CoreV1().Services("default").List(ctx, metav1.ListOptions{LabelSelector: "test=plan"})
	if err != nil {
		return out, err
	}
	for i := range services.Items {
		addresses, err := herald.AddressesOf(&services.Items[i])
		if err != nil {
			return out, err
		}
		for _, a := range addresses {
			name := "default/" + services.Items[i].Name
			out.addresses[name] = append(out.addresses[name], a.String())
		}
	}
	routes, err := bird.Routes(ctx)
	for _, r := range routes {
		from := netip.MustParseAddr(r.From)
		node, _ := cluster.HostAt(from)
		var communities []string
		for _, c := range r.Communities {
			communities = append(communities, "community "+c)
		}
		out.routes[route(string(node), peers[from.Is6()], r.Prefix.String(), strings.Join(communities, ", "))] = true
	}
	return out, err
}

// findOwners returns the hosts in the LAN that answer for each address.
func findOwners(ctx context.Context, addresses []string) (map[holding]string, error) {
	found := make([][]lab.Host, len(addresses))
	requests, ctx := errgroup.WithContext(ctx)
	for i, address := range addresses {
		requests.Go(func() (err error) {
			found[i], err = herald.Responders(ctx, cluster, netip.MustParseAddr(address))
			return err
		})
	}
	err := requests.Wait()
	owners := map[holding]string{}
	for i, hosts := range found {
		if len(hosts) > 0 {
			owners[holding{address: addresses[i]}] = strings.Trim(fmt.Sprint(hosts), "[]")
		}
	}
	return owners, err
}

// world creates random objects. There are few of each kind, so that changes often replace an
// object. There are few addresses, so that Services compete.
type world struct {
	*testing.T
	*rand.Rand
	file string
	// families has the IP families of each Service, as an index into the list in world.service.
	families [services]int
}

func (w world) write(object string) {
	w.Helper()
	must.Succeed(w.T, os.WriteFile(w.file, []byte(object), 0o600))
}

// Services with an index below onAllNodes have endpoints on all nodes, as the plan assumes for new
// Services. The remaining Services have one IPv4 endpoint each.
const services, onAllNodes = 8, 6

// initial returns all objects except the pools.
func (w world) initial() (out []string) {
	for n := range services {
		out = append(out, w.service(n))
	}
	for n := onAllNodes; n < services; n++ {
		out = append(out, fmt.Sprintf(`apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: service-%d, labels: {test: plan, kubernetes.io/service-name: service-%[1]d}}
addressType: IPv4
endpoints: [{addresses: [10.244.%[2]d.250], nodeName: node%[2]d}]
`, n, 1+n%len(cluster.NodeNames())))
	}
	for n := range 2 {
		out = append(out, w.layer2(n), w.bgp(n), w.peer(n))
	}
	for n := range cluster.NodeNames() {
		out = append(out, w.node(n))
	}
	return out
}

// These kubectl subcommands make the changes.
const apply, deletion = "apply", "delete --ignore-not-found"

// change returns the new version of an object, or an object to delete.
func (w world) change(n int) (object, verb string) {
	if n < 2 {
		return w.pool(n), apply
	}
	kinds := []func() string{
		func() string { return w.pool(w.IntN(3)) },
		func() string { return w.layer2(w.IntN(2)) },
		func() string { return w.bgp(w.IntN(2)) },
		func() string { return w.peer(w.IntN(2)) },
		func() string { return w.service(w.IntN(onAllNodes)) },
	}
	switch w.IntN(8) {
	case 0:
		return w.node(w.IntN(len(cluster.NodeNames()))), apply
	case 1:
		return w.service(w.IntN(services)), apply
	}
	return kinds[w.IntN(len(kinds))](), w.one(apply, apply, apply, apply, deletion)
}

func (w world) one(texts ...string) string { return texts[w.IntN(len(texts))] }

// some returns some of the fields, separated by commas.
func (w world) some(fields ...string) string {
	return strings.Join(slices.DeleteFunc(fields, func(string) bool { return w.IntN(4) > 0 }), ", ")
}

// object returns the YAML of a Herald custom resource.
func object(kind, name, spec string) string {
	version := map[bool]string{true: "v1beta2", false: "v1beta1"}[kind == "BGPPeer"]
	return fmt.Sprintf("apiVersion: metallb.io/%s\nkind: %s\nmetadata: {name: %s, namespace: metallb-system, labels: {test: plan}}\nspec: {%s}\n", version, kind, name, strings.Trim(spec, ", "))
}

func (w world) rack() string { return fmt.Sprintf(`[{matchLabels: {rack: "%d"}}]`, w.IntN(2)) }

// pool returns a pool that sometimes overlaps with the next one.
func (w world) pool(n int) string {
	first := 200 + 12*n + w.IntN(6)
	spec := fmt.Sprintf(`addresses: [192.168.10.%d-192.168.10.%d, "fd00:10::%[1]d-fd00:10::%[3]d"]`, first, first+w.IntN(8), first+w.IntN(4))
	return object("IPAddressPool", fmt.Sprint("pool-", n), spec+", "+w.some("autoAssign: false",
		fmt.Sprintf(`serviceAllocation: {priority: %d, serviceSelectors: [{matchLabels: {tier: "%d"}}]}`, w.IntN(3), w.IntN(2))))
}

func (w world) layer2(n int) string {
	return object("L2Advertisement", fmt.Sprint("layer2-", n), w.some("ipAddressPools: [pool-0]", "nodeSelectors: "+w.rack(), "interfaces: ["+w.one("eth0", "eth7")+"]",
		`serviceSelectors: [{matchLabels: {tier: "1"}}]`, fmt.Sprintf(`preferredNodeSelectors: [{weight: 5, preference: {matchLabels: {rack: "%d"}}}]`, w.IntN(2))))
}

func (w world) bgp(n int) string {
	return object("BGPAdvertisement", fmt.Sprint("bgp-", n), w.some("ipAddressPools: [pool-1]", "nodeSelectors: "+w.rack(), "peers: ["+peers[w.IntN(2) == 0]+"]",
		fmt.Sprintf(`communities: ["64512:%d"]`, n), "aggregationLength: 30"))
}

// peers are the names of the sessions over IPv4 and over IPv6.
var peers = map[bool]string{false: "over-ipv4", true: "over-ipv6"}

func (w world) peer(n int) string {
	router := lab.AddressesOf(lab.Router2)
	address := map[bool]netip.Addr{false: router.V4, true: router.V6}[n == 1]
	return object("BGPPeer", peers[n == 1], fmt.Sprintf(`myASN: 64512, peerASN: 64513, peerAddress: "%s", %s`, address, w.some("nodeSelectors: "+w.rack())))
}

func (w world) node(n int) string {
	return fmt.Sprintf("apiVersion: v1\nkind: Node\nmetadata: {name: %s, labels: {rack: \"%d\", %s}}\n", cluster.NodeNames()[n], w.IntN(2),
		w.some(`node.kubernetes.io/exclude-from-external-load-balancers: ""`))
}

// service returns a Service with random address requests, and sometimes with type ClusterIP. Its IP
// families never change.
func (w world) service(n int) string {
	families := []string{"ipFamilies: [IPv4]", "ipFamilies: [IPv6]", "ipFamilyPolicy: PreferDualStack", "ipFamilyPolicy: RequireDualStack"}
	family := w.families[n]
	address := []string{"192.168.10.%d", "fd00:10::%d"}[family%2]
	selector := "selector: {app: web}, "
	if n >= onAllNodes {
		selector = ""
	}
	kind := w.one("type: LoadBalancer, externalTrafficPolicy: Cluster", "type: LoadBalancer, externalTrafficPolicy: Cluster", "type: LoadBalancer, externalTrafficPolicy: Local", "type: ClusterIP")
	return fmt.Sprintf(`apiVersion: v1
kind: Service
metadata: {name: service-%d, labels: {test: plan, tier: "%d"}, annotations: {%s}}
spec: {%s, %s, %sports: [{port: %d, targetPort: http}]}
`, n, w.IntN(2), w.some(fmt.Sprint("metallb.io/address-pool: pool-", w.IntN(3)), `metallb.io/allow-shared-ip: "1"`,
		fmt.Sprintf(`metallb.io/loadBalancerIPs: "`+address+`"`, 200+w.IntN(30))), kind, families[family], selector, 80+n%3)
}
