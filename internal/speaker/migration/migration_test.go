package migration

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

var links = []lb.Link{
	{Name: "eth0", Index: 2, ARP: true, Addrs: []netip.Prefix{netip.MustParsePrefix("192.0.2.1/24")}},
	{Name: "eth1", Index: 3, ARP: true, Addrs: []netip.Prefix{netip.MustParsePrefix("198.51.100.1/24")}},
}

func TestNodesAreKnownByTheirAddressesInOwnNetworks(t *testing.T) {
	addresses := func(text string) []netip.Addr { return []netip.Addr{netip.MustParseAddr(text)} }
	nodes := []lb.Node{
		{Name: "a", Addresses: addresses("192.0.2.1")},
		{Name: "b", Addresses: addresses("10.0.0.2"), ExternalAddresses: addresses("192.0.2.2")},
		{Name: "c", Addresses: addresses("10.0.0.3")},
	}
	v := viewOf("a", nodes, links)
	var got []string
	for n := range v.All {
		for _, network := range n.Networks {
			got = append(got, fmt.Sprint(n.Name, " ", network.Addr))
		}
	}
	if want := "a 192.0.2.1/24, b 192.0.2.2/24"; !v.Started || strings.Join(got, ", ") != want {
		t.Errorf("started: %v, networks: %q, want %q", v.Started, got, want)
	}
	if viewOf("a", nodes[1:], links).Started {
		t.Error("the ring has started before the node knows its own pod")
	}
}

func TestThePodIsReadyOnlyIfEachPoolReachesAllItsNodes(t *testing.T) {
	reaches := func(nodes ...lb.NodeName) lb.SecondChance {
		hops := lb.ProvenHops{Subnet: netip.MustParsePrefix("192.0.2.0/24"), Nodes: nodes}
		return lb.SecondChance{State: lb.FilterWorking, Hops: []lb.ProvenHops{hops}}
	}
	all := []lb.NodeName{"a", "b", "c"}
	for name, test := range map[string]struct {
		status        lb.SecondChance
		nodes         []lb.NodeName
		address, want string
	}{
		"on the LAN":            {reaches("b", "c"), all, "192.0.2.200", ""},
		"routed":                {reaches("b", "c"), all, "203.0.113.1", ""},
		"an only node":          {lb.SecondChance{State: lb.FilterWorking}, all[:1], "192.0.2.200", ""},
		"a pool of other nodes": {reaches(), all[1:], "192.0.2.200", ""},
		"a hop fails":           {reaches("b"), all, "192.0.2.200", "(pool p) do not reach node c"},
		"a link without a ring": {reaches("b", "c"), all, "198.51.100.200", "do not reach node b, c"},
		"the other IP family":   {reaches("b", "c"), all, "2001:db8::1", "do not reach node b"},
		"no report yet":         {lb.SecondChance{}, all, "192.0.2.200", "not started"},
		"IPVS":                  {lb.SecondChance{State: lb.FilterNoEffect, Message: "IPVS"}, all, "192.0.2.200", "with IPVS"},
		"the kernel refuses":    {lb.SecondChance{State: lb.FilterRefused, Message: "no dup"}, all, "192.0.2.200", "no dup"},
	} {
		address := netip.MustParseAddr(test.address)
		c := lb.Config{
			Pools:            []lb.Pool{{Name: "p", Ranges: []lb.Range{{First: address, Last: address}}}},
			L2Advertisements: []lb.L2Advertisement{{Pools: []lb.PoolName{"p"}, Nodes: test.nodes}},
		}
		got := problemOf(test.status, c, "a", plan.Networks(links))
		if (got == nil) != (test.want == "") || !strings.Contains(fmt.Sprint(got), test.want) {
			t.Errorf("%s: the problem is %v, want %q", name, got, test.want)
		}
	}
}

func TestASpeakerWithoutAPodOfTheMigrationIsAProblem(t *testing.T) {
	type labels = map[string]string
	var (
		migration    = labels{"app": daemonSet}
		fromManifest = labels{"app": "metallb", "component": "speaker"}
		fromChart    = labels{"app.kubernetes.io/name": "own", "app.kubernetes.io/component": "speaker"}
		controller   = labels{"app": "metallb", "component": "controller"}
	)
	const problem = "node c has a speaker, but no pod of herald-migration"
	for name, test := range map[string]struct {
		podsOnC     []labels
		deselectsC  bool
		wantMembers int
		want        string
	}{
		"both pods":                 {podsOnC: []labels{migration, fromManifest}, wantMembers: 3},
		"between two speakers":      {podsOnC: []labels{migration}, wantMembers: 3},
		"no speaker":                {podsOnC: []labels{controller}, wantMembers: 2},
		"a speaker of the manifest": {podsOnC: []labels{fromManifest}, wantMembers: 2, want: problem},
		"a speaker of a chart":      {podsOnC: []labels{fromChart}, wantMembers: 2, want: problem},
		"a speaker without clients": {podsOnC: []labels{fromManifest}, deselectsC: true, wantMembers: 2},
	} {
		meta := metav1.ObjectMeta{Namespace: "ns", Name: "lan"}
		pool := &v1beta1.IPAddressPool{ObjectMeta: meta}
		pool.Spec.Addresses = []string{"192.0.2.200/29"}
		ad := &v1beta1.L2Advertisement{ObjectMeta: meta}
		ad.Spec.NodeSelectors = []v1beta1.LabelSelector{{MatchLabels: labels{"selected": "true"}}}
		api := fake.NewClientBuilder().WithScheme(kube.Scheme()).WithObjects(pool, ad)
		for node, pods := range map[string][]labels{"a": {migration}, "b": {migration}, "c": test.podsOnC} {
			selected := labels{"selected": fmt.Sprint(node != "c" || !test.deselectsC)}
			api.WithObjects(&corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: node, Labels: selected}})
			for i, podLabels := range pods {
				pod := &corev1.Pod{Spec: corev1.PodSpec{NodeName: node}}
				pod.ObjectMeta = metav1.ObjectMeta{Namespace: "ns", Name: fmt.Sprint(node, i), Labels: podLabels}
				_, _ = stripPod(pod) // as in the cache
				api.WithObjects(pod)
			}
		}

		r := &Ring{node: "a", namespace: "ns", cache: api.Build()}
		objects, members, err := r.read(t.Context())
		if err != nil || len(members) != test.wantMembers {
			t.Errorf("%s: %d members, error %v", name, len(members), err)
		}
		c, _ := r.keeper.Parse(objects)
		got := checkMembers(c, members)
		if (got == nil) != (test.want == "") || !strings.Contains(fmt.Sprint(got), test.want) {
			t.Errorf("%s: the problem is %v, want %q", name, got, test.want)
		}
	}
}
