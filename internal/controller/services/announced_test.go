package services

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/controller/clustertest"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/outlook"
	"github.com/herald-lb/herald/internal/plan"
)

func TestTheConditionAddressAssigned(t *testing.T) {
	held := kube.Held(clustertest.Service("web", 0, clustertest.Holding("192.0.2.1", "blue")))
	for name, tc := range map[string]struct {
		decision lb.Decision
		want     kube.Condition
	}{
		"the Service has an address": {
			lb.Decision{Addresses: held, Pool: "blue", Reason: lb.IPKept},
			kube.Condition{Status: "True", Reason: lb.IPAllocated, Message: `192.0.2.1 from pool "blue"`},
		},
		"the Service has one address but prefers two": {
			lb.Decision{Addresses: held, Pool: "blue", Reason: lb.AdditionalAssignFailed, Message: "no IPv6"},
			kube.Condition{Status: "True", Reason: lb.AdditionalAssignFailed, Message: `192.0.2.1 from pool "blue"; no IPv6`},
		},
		"the Service requests another address that it cannot have": {
			lb.Decision{Addresses: held, Pool: "blue", Reason: lb.AllocationFailed, Message: "in use"},
			kube.Condition{Status: "True", Reason: lb.AllocationFailed, Message: `192.0.2.1 from pool "blue"; in use`},
		},
		"there is no pool": {
			lb.Decision{Addresses: held, Pool: "blue", Reason: lb.IPKept, Message: "there is no IPAddressPool"},
			kube.Condition{Status: "True", Reason: lb.IPAllocated, Message: `192.0.2.1 from pool "blue"; there is no IPAddressPool`},
		},
		"no address is free": {
			lb.Decision{Reason: lb.AllocationFailed, Message: "full"},
			kube.Condition{Status: "False", Reason: lb.AllocationFailed, Message: "full"},
		},
		"the assigned address is still in the status of another Service": {
			lb.Decision{Reason: lb.IPKept},
			kube.Condition{Status: "False", Reason: lb.ClearAssignment, Message: "waiting for another Service to release the address"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			tc.want.Type = kube.AddressAssigned
			if diff := cmp.Diff(tc.want, addressCondition(tc.decision)); diff != "" {
				t.Errorf("condition (-want +got):\n%s", diff)
			}
		})
	}
}

type session struct {
	node lb.NodeName
	peer lb.PeerName
}

// clusterWith returns a cluster with the given sessions and three nodes. node-c is NotReady.
func clusterWith(sessions map[session]v1beta1.BGPSessionStateStatus) outlook.Cluster {
	s := outlook.Cluster{
		Ready:    map[lb.NodeName]bool{"node-a": true, "node-b": true, "node-c": false},
		Sessions: outlook.Sessions{},
	}
	for key, state := range sessions {
		if s.Sessions[key.peer] == nil {
			s.Sessions[key.peer] = map[lb.NodeName][]v1beta1.BGPSessionStateStatus{}
		}
		s.Sessions[key.peer][key.node] = []v1beta1.BGPSessionStateStatus{state}
	}
	return s
}

func announcedBy(c outlook.Cluster, by []outlook.Announcer, addresses []netip.Addr) kube.Condition {
	return announcedCondition(c.Judge(plan.ServiceEndpoints{Service: lb.Service{Addresses: addresses}}, nil, by))
}

func TestTheConditionAnnounced(t *testing.T) {
	up := v1beta1.BGPSessionStateStatus{BGPStatus: "Established"}
	refused := v1beta1.BGPSessionStateStatus{BGPStatus: "Active", Reason: "connectionRefused"}
	idle := v1beta1.BGPSessionStateStatus{BGPStatus: "Idle"}
	toTor := func(node lb.NodeName) outlook.Announcer {
		return outlook.Announcer{Node: node, Peers: []lb.PeerName{"tor"}}
	}
	missing := []lb.SkippedAddress{{Address: netip.MustParseAddr("2001:db8::1"), Message: "no node has IPv6"}}
	for name, tc := range map[string]struct {
		sessions map[session]v1beta1.BGPSessionStateStatus
		by       []outlook.Announcer
		want     kube.Condition
	}{
		"over layer 2": {
			nil, []outlook.Announcer{{Node: "node-a"}}, kube.Condition{Status: "True", Reason: lb.Announced, Message: "layer 2: node-a"},
		},
		"one of two routers has no session": {
			map[session]v1beta1.BGPSessionStateStatus{{"node-a", "tor"}: up, {"node-a", "spine"}: refused, {"node-b", "tor"}: refused},
			[]outlook.Announcer{{Node: "node-a", Peers: []lb.PeerName{"spine", "tor"}}, toTor("node-b")},
			kube.Condition{Status: "True", Reason: lb.Announced, Message: "BGP: node-a to tor; no session with spine is established"},
		},
		"over BGP, from several nodes to several routers": {
			map[session]v1beta1.BGPSessionStateStatus{{"node-a", "tor"}: up, {"node-b", "tor"}: refused},
			[]outlook.Announcer{toTor("node-a"), {Node: "node-b", Peers: []lb.PeerName{"spine", "tor"}}},
			kube.Condition{Status: "True", Reason: lb.Announced, Message: "BGP: node-a, node-b to spine, tor"},
		},
		"only one of two addresses is announced over layer 2": {
			nil,
			[]outlook.Announcer{{Node: "node-a", Unannounced: missing}},
			kube.Condition{Status: "True", Reason: lb.PartlyAnnounced, Message: "layer 2: node-a; 2001:db8::1 is not announced: no node has IPv6"},
		},
		"one node skips an address that another node announces": {
			nil,
			[]outlook.Announcer{{Node: "node-a", Unannounced: missing}, {Node: "node-b"}},
			kube.Condition{Status: "True", Reason: lb.Announced, Message: "layer 2: node-a, node-b"},
		},
		"over a session that is not reported": {
			nil, []outlook.Announcer{toTor("node-a")}, kube.Condition{Status: "True", Reason: lb.Announced, Message: "BGP: node-a to tor"},
		},
		"over layer 2, while no session is established": {
			map[session]v1beta1.BGPSessionStateStatus{{"node-a", "tor"}: idle},
			[]outlook.Announcer{{Node: "node-b"}, toTor("node-a")},
			kube.Condition{Status: "True", Reason: lb.Announced, Message: "layer 2: node-b; no session with tor is established"},
		},
		"over sessions that are down": {
			map[session]v1beta1.BGPSessionStateStatus{{"node-a", "tor"}: refused, {"node-b", "tor"}: idle},
			[]outlook.Announcer{toTor("node-a"), toTor("node-b")},
			kube.Condition{
				Status: "False", Reason: lb.SessionsDown,
				Message: "BGP: node-a, node-b to tor; no session is established: node-a with tor (connectionRefused), node-b with tor (connecting)",
			},
		},
		"a node that is NotReady does not count": {
			map[session]v1beta1.BGPSessionStateStatus{{"node-a", "tor"}: refused, {"node-c", "tor"}: up},
			[]outlook.Announcer{toTor("node-a"), toTor("node-c")},
			kube.Condition{
				Status: "False", Reason: lb.SessionsDown,
				Message: "BGP: node-a to tor; no session is established: node-a with tor (connectionRefused)",
			},
		},
		"by nodes that are NotReady or gone": {
			nil,
			[]outlook.Announcer{{Node: "node-c"}, toTor("node-d")},
			kube.Condition{
				Status: "Unknown", Reason: lb.NodeNotReady,
				Message: "last reported announcers are NotReady: layer 2: node-c; BGP: node-d to tor",
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			tc.want.Type = kube.Announced
			var addresses []netip.Addr
			if tc.want.Reason == lb.PartlyAnnounced {
				addresses = []netip.Addr{netip.MustParseAddr("192.0.2.1"), missing[0].Address}
			}
			if diff := cmp.Diff(tc.want, announcedBy(clusterWith(tc.sessions), tc.by, addresses)); diff != "" {
				t.Errorf("condition (-want +got):\n%s", diff)
			}
		})
	}
}

func TestEachIPFamilyNeedsASession(t *testing.T) {
	up, down := v1beta1.BGPSessionStateStatus{BGPStatus: "Established"}, v1beta1.BGPSessionStateStatus{BGPStatus: "Active", Reason: "noRoute"}
	s := clusterWith(map[session]v1beta1.BGPSessionStateStatus{{"node-a", "tor4"}: up, {"node-a", "tor6"}: down})
	s.Config.Peers = []lb.Peer{
		{Name: "tor4", Remote: lb.Remote{Address: netip.MustParseAddr("192.0.2.1")}},
		{Name: "tor6", Remote: lb.Remote{Address: netip.MustParseAddr("2001:db8::1")}},
	}
	addresses := []netip.Addr{netip.MustParseAddr("198.51.100.1"), netip.MustParseAddr("2001:db8:1::1")}
	got := announcedBy(s, []outlook.Announcer{{Node: "node-a", Peers: []lb.PeerName{"tor4", "tor6"}}}, addresses)
	want := kube.Condition{
		Type: kube.Announced, Status: "True", Reason: lb.PartlyAnnounced,
		Message: "BGP: node-a to tor4; no session with tor6 is established; 2001:db8:1::1 is not announced: no session carries its route: node-a with tor6 (noRoute)",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("condition (-want +got):\n%s", diff)
	}

	// The two addresses are in different pools, and each pool has its own advertisement.
	overLayer2 := outlook.Announcer{Node: "node-b", Unannounced: []lb.SkippedAddress{{Address: addresses[1], Message: "no L2Advertisement selects it"}}}
	overBGP := outlook.Announcer{Node: "node-a", Peers: []lb.PeerName{"tor6"}, Unannounced: []lb.SkippedAddress{{Address: addresses[0], Message: "no BGPAdvertisement selects it"}}}
	got = announcedBy(s, []outlook.Announcer{overLayer2, overBGP}, addresses)
	if got.Reason != lb.PartlyAnnounced || !strings.Contains(got.Message, "; 2001:db8:1::1 is not announced: ") || strings.Contains(got.Message, "198.51.100.1") {
		t.Errorf("condition if only the layer 2 address is announced: %+v", got)
	}

	got = announcedBy(s, []outlook.Announcer{{Node: "node-a", Peers: []lb.PeerName{"tor4", "tor6"}, Unannounced: overBGP.Unannounced}}, addresses)
	if got.Status != "False" {
		t.Errorf("condition if one address is skipped, and the other has no session: %+v", got)
	}

	up.OmittedFamily = "IPv6"
	s = clusterWith(map[session]v1beta1.BGPSessionStateStatus{{"node-a", "tor"}: up})
	got = announcedBy(s, []outlook.Announcer{{Node: "node-a", Peers: []lb.PeerName{"tor"}}}, addresses)
	want.Message = "BGP: node-a to tor; 2001:db8:1::1 is not announced: no session carries its route: node-a with tor (no IPv6 routes)"
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("condition if the router accepts only IPv4 (-want +got):\n%s", diff)
	}

	got = announcedBy(s, []outlook.Announcer{{Node: "node-a", Peers: []lb.PeerName{"tor"}}}, addresses[1:])
	if got.Status != "False" || got.Reason != lb.SessionsDown {
		t.Errorf("condition of a Service with only an IPv6 address: %+v", got)
	}
}

func TestAnnouncedIsTrueForEachAddress(t *testing.T) {
	a, b, c := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2"), netip.MustParseAddr("192.0.2.3")
	for want, by := range map[string][]outlook.Announcer{
		"layer 2: node-a for 192.0.2.1, node-a for 192.0.2.2": {{Node: "node-a", Address: a}, {Node: "node-a", Address: b}, {Node: "node-a", Address: c}},
		"layer 2: node-a for 192.0.2.1; 192.0.2.2 is not announced: the last announcing node, node-c, is NotReady": {
			{Node: "node-a", Address: a}, {Node: "node-c", Address: b},
		},
		"layer 2: node-a; 192.0.2.1 is not announced: no working node reports that it announces this address": {
			{Node: "node-a", Second: true},
		},
	} {
		got := announcedBy(clusterWith(nil), by, []netip.Addr{a, b})
		if partly := strings.Contains(want, "not announced"); got.Message != want || partly != (got.Reason == lb.PartlyAnnounced) {
			t.Errorf("condition %+v, want the message %q", got, want)
		}
	}
}
