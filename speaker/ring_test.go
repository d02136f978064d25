package main

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/go-kit/log"
	gocmp "github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/l2/gossip"
	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/lb"
)

func nodeAt(name, ip string, ready corev1.ConditionStatus) *corev1.Node {
	return &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}, Status: corev1.NodeStatus{
		Addresses:  []corev1.NodeAddress{{Type: corev1.NodeHostName, Address: name}, {Type: corev1.NodeInternalIP, Address: ip}},
		Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: ready}},
	}}
}

func unreachable(ip string, obstacles ...gossip.Obstacle) gossip.Unreachable {
	return gossip.Unreachable{Addr: netip.AddrPortFrom(netip.MustParseAddr(ip), 7946), Obstacles: obstacles}
}

func TestAMessageNamesTheNodesTheProtocolAndThePort(t *testing.T) {
	nodes := []corev1.Node{*nodeAt("b", "10.0.0.2", corev1.ConditionTrue), *nodeAt("c", "fd00::3", corev1.ConditionTrue), *nodeAt("down", "10.0.0.4", corev1.ConditionUnknown)}
	var many []gossip.Unreachable
	for i := range 300 {
		a := netip.AddrFrom4([4]byte{10, 1, byte(i >> 8), byte(i)}).String()
		many, nodes = append(many, unreachable(a, gossip.UDP)), append(nodes, *nodeAt(a, a, corev1.ConditionTrue))
	}
	tests := map[string]struct {
		unreachable []gossip.Unreachable
		want        []string
	}{
		"all reachable": {nil, nil},
		"TCP and UDP are blocked to one node, only UDP to another node": {
			[]gossip.Unreachable{unreachable("fd00::3", gossip.UDP), unreachable("10.0.0.2", gossip.TCP, gossip.UDP)},
			[]string{
				"no answer on port 7946/TCP from the speakers on b: check their pods, and allow this port between all nodes",
				"no answer on port 7946/UDP from the speakers on b, c: check their pods, and allow this port between all nodes",
			},
		},
		"another key": {
			[]gossip.Unreachable{unreachable("10.0.0.2", gossip.OtherKey)},
			[]string{"the speakers on b encrypt gossip (port 7946, TCP and UDP) with another key: restart them"},
		},
		"two speakers on one node":           {[]gossip.Unreachable{unreachable("10.0.0.2", gossip.TCP), unreachable("10.0.0.2", gossip.TCP)}, []string{"no answer on port 7946/TCP from the speakers on b: check their pods, and allow this port between all nodes"}},
		"a node that is down":                {[]gossip.Unreachable{unreachable("10.0.0.4", gossip.TCP, gossip.UDP)}, nil},
		"an address that belongs to no Node": {[]gossip.Unreachable{unreachable("10.9.9.9", gossip.TCP)}, nil},
		"too many nodes for one event": {many, []string{
			"no answer on port 7946/UDP from the speakers on 10.1.0.0, 10.1.0.1, 10.1.0.10, 10.1.0.100, 10.1.0.101 and " +
				"295 more: check their pods, and allow this port between all nodes",
		}},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			if diff := gocmp.Diff(tt.want, reachProblems(unreachableNodes(tt.unreachable, nodes), 7946)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

// nodeEvents keeps the warnings about Nodes.
type nodeEvents []string

func (e *nodeEvents) Normal(runtime.Object, lb.Reason, string) {}

func (e *nodeEvents) Warning(obj runtime.Object, reason lb.Reason, message string) {
	*e = append(*e, obj.(*corev1.ObjectReference).Name+" "+string(reason)+" "+message)
}

// recordIn makes the speaker append its events about node problems to the given list.
func (s *testSpeaker) recordIn(events *nodeEvents) {
	s.reporter.problems = kube.NewProblemReporter(s.reporter.logger, events, s.reporter.state)
}

func TestAnUnreachableSpeakerIsOneEventOnTheNode(t *testing.T) {
	s := newTestSpeaker(t, interceptor.Funcs{}, nodeAt("node-b", "10.0.0.2", corev1.ConditionTrue))
	var events nodeEvents
	s.recordIn(&events)
	r := newRingMonitor(s.inputs.options, idleMembers(t, ""), s.api, s.reporter)
	r.options.gossip.bindPort = 7946
	closed := []gossip.Unreachable{unreachable("10.0.0.2", gossip.UDP)}
	for _, now := range [][]gossip.Unreachable{closed, closed, nil, closed} {
		r.report(t.Context(), now)
	}
	event := "node-a speakersUnreachable no answer on port 7946/UDP from the speakers on node-b: check their pods, and allow this port between all nodes"
	if diff := gocmp.Diff(nodeEvents{event, event}, events); diff != "" {
		t.Errorf("want one event each time the port becomes unreachable (-want +got):\n%s", diff)
	}
	if got := r.metrics(); !maps.EqualFunc(got.Unreachable, map[string][]string{"UDP": {"node-b"}}, slices.Equal) || got.Port != 7946 {
		t.Errorf("metrics are %+v", got)
	}
}

func TestNetworksOmittedFromGossipCauseOneEventOnTheNode(t *testing.T) {
	s := newTestSpeaker(t, interceptor.Funcs{})
	var events nodeEvents
	s.recordIn(&events)
	s.layer2.Post(ownership.Cluster{})
	var links []lb.Link
	for i := range 25 {
		address := netip.PrefixFrom(netip.AddrFrom4([4]byte{10, 0, byte(i), 7}), 24)
		links = append(links, lb.Link{Name: fmt.Sprintf("bond0.%d", 100+i), ARP: true, Addrs: []netip.Prefix{address}})
	}
	for _, count := range []int{5, 25, 25, 5} {
		s.layer2.SetLinks(links[:count])
		s.layer2.Step()
		s.reporter.reportPending(t.Context())
	}
	if len(events) != 1 || !strings.Contains(events[0], "node-a tooManyNetworks") || !strings.Contains(events[0], "10.0.20.0/24 (bond0.120)") {
		t.Errorf("events are %q, want one event that names a late network", events)
	}
}

// idleMembers returns a member that is not started.
func idleMembers(t *testing.T, key string) *gossip.Members {
	t.Helper()
	noOthers := func(context.Context) ([]string, error) { return nil, nil }
	m, err := gossip.New(log.NewNopLogger(), gossip.Config{NodeName: "node-a", BindAddr: "127.0.0.1", SecretKey: []byte(key)}, noOthers)
	if err != nil {
		t.Fatal(err)
	}
	return m
}
