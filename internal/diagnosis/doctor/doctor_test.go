package doctor_test

import (
	"maps"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	coordinationv1 "k8s.io/api/coordination/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/diagnosis/doctor"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/outlook"
	"github.com/herald-lb/herald/internal/report"
)

// node1 announces the address of the Service "web". No node announces the address of the Service
// "dark".
func TestCheckupComparesAnswersOnTheLAN(t *testing.T) {
	announced, other, node1, node2 := netip.MustParseAddr("192.0.2.200"), netip.MustParseAddr("192.0.2.201"), netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")
	web, dark := lb.ServiceKey{Namespace: "default", Name: "web"}, lb.ServiceKey{Namespace: "default", Name: "dark"}
	c := diagnosis.Cluster{
		NodeIPs: map[netip.Addr]lb.NodeName{node1: "node1", node2: "node2"},
		Services: []diagnosis.Service{
			{Service: lb.Service{Key: web, Addresses: []netip.Addr{announced}}}, {Service: lb.Service{Key: dark, Addresses: []netip.Addr{other}}},
		},
		Announcers: map[lb.ServiceKey][]outlook.Announcer{web: {{Node: "node1"}}},
	}
	nodes := map[netip.Addr][]string{node1: {"mac1"}, node2: {"mac2"}}
	// The nodes have their InternalIPs in another network.
	elsewhere := map[netip.Addr][]string{}
	for name, test := range map[string]struct {
		nodes          map[netip.Addr][]string
		this           lb.NodeName
		answers, other []string
		want           []string
		skipped        bool
	}{
		"only node1 answers":      {nodes, "", []string{"mac1"}, nil, nil, false},
		"nobody answers":          {nodes, "", nil, nil, []string{"nobody answers for 192.0.2.200, although node1 announces it"}, false},
		"another machine answers": {nodes, "", []string{"mac9"}, nil, []string{"mac9 answers for 192.0.2.200, but only node1 announces it"}, false},
		"two nodes answer":        {nodes, "", []string{"mac1", "mac2"}, nil, []string{"node1 and node2 answer for 192.0.2.200, but only node1 announces it"}, false},
		"a machine answers for an address that no node announces": {
			nodes, "node2", []string{"mac1"}, []string{"mac9"}, []string{"mac9 answers for 192.0.2.201, but no node announces it over layer 2"}, false,
		},
		"one machine answers, and the MAC address of node1 is unknown": {elsewhere, "", []string{"mac7"}, nil, nil, false},
		"two machines answer, and the MAC address of node1 is unknown": {
			elsewhere, "", []string{"mac7", "mac9"}, nil, []string{"mac7 and mac9 answer for 192.0.2.200, but only node1 announces it"}, false,
		},
		"node2 answers, and the MAC address of node1 is unknown": {
			map[netip.Addr][]string{node2: {"mac2"}}, "", []string{"mac2"}, nil, []string{"node2 answers for 192.0.2.200, but only node1 announces it"}, false,
		},
		"the check runs on node1, and nobody answers": {nodes, "node1", nil, nil, nil, true},
		"the check runs on node1, and another machine answers": {
			map[netip.Addr][]string{node2: {"mac2"}}, "node1", []string{"mac9"}, nil, []string{"mac9 answers for 192.0.2.200, but only node1 announces it"}, false,
		},
	} {
		t.Run(name, func(t *testing.T) {
			lan := maps.Clone(test.nodes)
			lan[announced], lan[other] = test.answers, test.other
			checks := doctor.Examine(diagnosis.New(c), doctor.Surroundings{LAN: lan, ThisNode: test.this}).Checks
			compare(t, checks[len(checks)-1], test.want, test.skipped)
		})
	}
}

func TestCheckupDoesNotBlameGossipForStrictARP(t *testing.T) {
	address, node1, node2 := netip.MustParseAddr("192.0.2.200"), netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")
	web := lb.ServiceKey{Namespace: "default", Name: "web"}
	d := diagnosis.New(diagnosis.Cluster{
		NodeIPs:    map[netip.Addr]lb.NodeName{node1: "node1", node2: "node2"},
		Services:   []diagnosis.Service{{Service: lb.Service{Key: web, Addresses: []netip.Addr{address}}}},
		Announcers: map[lb.ServiceKey][]outlook.Announcer{web: {{Node: "node1"}}},
		States:     map[lb.NodeName]report.Node{"node2": {NonStrictARP: true}},
	})
	for other, want := range map[string][]string{
		"mac2": nil,
		"mac9": {"mac9 and node1 answer for 192.0.2.200, but only node1 announces it"},
	} {
		lan := map[netip.Addr][]string{node1: {"mac1"}, node2: {"mac2"}, address: {"mac1", other}}
		checks := doctor.Examine(d, doctor.Surroundings{LAN: lan}).Checks
		compare(t, checks[len(checks)-1], want, want == nil)
	}
}

// Two Services share an address, but only one of them has a ready endpoint.
func TestCheckupAcceptsASharedAddress(t *testing.T) {
	shared, node1 := []netip.Addr{netip.MustParseAddr("192.0.2.200")}, netip.MustParseAddr("192.0.2.1")
	tcp, udp := lb.ServiceKey{Namespace: "default", Name: "dns-tcp"}, lb.ServiceKey{Namespace: "default", Name: "dns-udp"}
	c := diagnosis.Cluster{
		NodeIPs:    map[netip.Addr]lb.NodeName{node1: "node1"},
		Services:   []diagnosis.Service{{Service: lb.Service{Key: tcp, Addresses: shared}}, {Service: lb.Service{Key: udp, Addresses: shared}}},
		Announcers: map[lb.ServiceKey][]outlook.Announcer{udp: {{Node: "node1"}}},
	}
	checks := doctor.Examine(diagnosis.New(c), doctor.Surroundings{LAN: map[netip.Addr][]string{node1: {"mac1"}, shared[0]: {"mac1"}}}).Checks
	compare(t, checks[len(checks)-1], nil, false)
}

// If only the kubelet fails, the node is NotReady, but the speaker on that node still answers ARP
// requests.
func TestCheckupAcceptsAnswersOfANodeThatIsNotReady(t *testing.T) {
	announced, node1, web := netip.MustParseAddr("192.0.2.200"), netip.MustParseAddr("192.0.2.1"), lb.ServiceKey{Namespace: "default", Name: "web"}
	c := diagnosis.Cluster{
		Ready:      map[lb.NodeName]bool{"node1": false},
		NodeIPs:    map[netip.Addr]lb.NodeName{node1: "node1"},
		Services:   []diagnosis.Service{{Service: lb.Service{Key: web, Addresses: []netip.Addr{announced}}}},
		Announcers: map[lb.ServiceKey][]outlook.Announcer{web: {{Node: "node1"}}},
	}
	checks := doctor.Examine(diagnosis.New(c), doctor.Surroundings{LAN: map[netip.Addr][]string{node1: {"mac1"}, announced: {"mac1"}}}).Checks
	compare(t, checks[len(checks)-1], nil, true)
}

// In k3s and MicroK8s, the field manager that updates the Lease is not called "kubelet". So the
// check must not depend on that name.
func TestCheckupComparesTheClocksOfAllKubelets(t *testing.T) {
	now := time.Date(2026, 7, 20, 10, 0, 0, 0, time.UTC)
	change := func(manager string, at time.Time) metav1.ManagedFieldsEntry {
		return metav1.ManagedFieldsEntry{Manager: manager, Time: &metav1.Time{Time: at}}
	}
	for name, test := range map[string]struct {
		kubelet time.Time
		changes []metav1.ManagedFieldsEntry
		want    []string
		skipped bool
	}{
		"k3s":                              {now.Add(time.Minute), []metav1.ManagedFieldsEntry{change("k3s", now)}, []string{"the clock of node1 differs by 1m0s from the clock of the API server"}, false},
		"a user changed the Lease earlier": {now, []metav1.ManagedFieldsEntry{change("kubectl", now.Add(-time.Hour)), change("kubelite", now)}, nil, false},
		"no heartbeat has a time":          {now, nil, nil, true},
	} {
		t.Run(name, func(t *testing.T) {
			lease := coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Name: "node1", ManagedFields: test.changes}, Spec: coordinationv1.LeaseSpec{RenewTime: &metav1.MicroTime{Time: test.kubelet}}}
			checks := doctor.Examine(diagnosis.New(diagnosis.Cluster{}), doctor.Surroundings{Heartbeats: []coordinationv1.Lease{lease}}).Checks
			compare(t, checks[slices.IndexFunc(checks, func(c doctor.Check) bool { return c.Name == "The clocks of the nodes agree" })], test.want, test.skipped)
		})
	}
}

func compare(t *testing.T, check doctor.Check, problems []string, skipped bool) {
	t.Helper()
	var got []string
	for _, p := range check.Problems {
		got = append(got, p.Message)
	}
	if diff := cmp.Diff(problems, got); diff != "" {
		t.Errorf("problems (-want +got):\n%s", diff)
	}
	if (check.Skipped != "") != skipped {
		t.Errorf("reason for skipping: %q; want the check to be skipped: %v", check.Skipped, skipped)
	}
}
