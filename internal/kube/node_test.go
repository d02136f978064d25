package kube_test

import (
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

func TestNodes(t *testing.T) {
	const exclude = "node.kubernetes.io/exclude-from-external-load-balancers"
	for name, tc := range map[string]struct {
		labels     map[string]string
		conditions []corev1.NodeCondition
		want       lb.Node
	}{
		"an ordinary node": {map[string]string{"zone": "z1"}, nil, lb.Node{Labels: map[string]string{"zone": "z1"}}},
		"the exclude label with any value": {
			map[string]string{exclude: "false"},
			nil,
			lb.Node{Labels: map[string]string{exclude: "false"}, Excluded: true},
		},
		"NetworkUnavailable is True":    {nil, []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}, {Type: corev1.NodeNetworkUnavailable, Status: corev1.ConditionTrue}}, lb.Node{NetworkUnavailable: true}},
		"NetworkUnavailable is Unknown": {nil, []corev1.NodeCondition{{Type: corev1.NodeNetworkUnavailable, Status: corev1.ConditionUnknown}}, lb.Node{}},
		"a NotReady node":               {nil, []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionFalse}}, lb.Node{}},
	} {
		t.Run(name, func(t *testing.T) {
			n := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "a", Labels: tc.labels}, Status: corev1.NodeStatus{Conditions: tc.conditions}}
			tc.want.Name = "a"
			if diff := cmp.Diff(tc.want, kube.Node(n)); diff != "" {
				t.Errorf("node (-want +got):\n%s", diff)
			}
		})
	}
}

func TestNodesThatLeave(t *testing.T) {
	ready := func(status corev1.ConditionStatus) corev1.NodeStatus {
		return corev1.NodeStatus{Conditions: []corev1.NodeCondition{{Type: corev1.NodeMemoryPressure, Status: corev1.ConditionFalse}, {Type: corev1.NodeReady, Status: status}}}
	}
	for name, tc := range map[string]struct {
		node corev1.Node
		want bool
	}{
		"Ready":                         {corev1.Node{Status: ready(corev1.ConditionTrue)}, false},
		"no conditions yet":             {corev1.Node{}, false},
		"cordoned":                      {corev1.Node{Spec: corev1.NodeSpec{Unschedulable: true}, Status: ready(corev1.ConditionTrue)}, true},
		"shut down by its kubelet":      {corev1.Node{Status: ready(corev1.ConditionFalse)}, true},
		"its kubelet no longer reports": {corev1.Node{Status: ready(corev1.ConditionUnknown)}, true},
	} {
		if got := kube.Leaves(&tc.node); got != tc.want {
			t.Errorf("%s: %t, want %t", name, got, tc.want)
		}
	}
}

func TestWhichEndpointsCanServe(t *testing.T) {
	yes, no := true, false
	for name, tc := range map[string]struct {
		conditions discoveryv1.EndpointConditions
		want       lb.Endpoint
	}{
		"no conditions":                 {discoveryv1.EndpointConditions{}, lb.Endpoint{Serving: true}},
		"ready":                         {discoveryv1.EndpointConditions{Ready: &yes, Serving: &yes}, lb.Endpoint{Serving: true}},
		"not ready":                     {discoveryv1.EndpointConditions{Ready: &no, Serving: &no}, lb.Endpoint{}},
		"not ready, serving is not set": {discoveryv1.EndpointConditions{Ready: &no}, lb.Endpoint{}},
		"terminating, still serving":    {discoveryv1.EndpointConditions{Ready: &no, Serving: &yes, Terminating: &yes}, lb.Endpoint{Serving: true, Terminating: true}},
		"terminating, not serving":      {discoveryv1.EndpointConditions{Ready: &no, Serving: &no, Terminating: &yes}, lb.Endpoint{}},
		"ready, but not serving":        {discoveryv1.EndpointConditions{Ready: &yes, Serving: &no}, lb.Endpoint{Serving: true}},
	} {
		t.Run(name, func(t *testing.T) {
			got := kube.Endpoints([]discoveryv1.EndpointSlice{{Endpoints: []discoveryv1.Endpoint{{Conditions: tc.conditions}}}})
			if diff := cmp.Diff([]lb.Endpoint{tc.want}, got, cmpopts.EquateComparable(lb.Target{})); diff != "" {
				t.Errorf("endpoints (-want +got):\n%s", diff)
			}
		})
	}
}

func TestOnlyAPlaceholderCountsForBothFamilies(t *testing.T) {
	got := kube.Endpoints([]discoveryv1.EndpointSlice{{
		AddressType: discoveryv1.AddressTypeIPv4,
		Endpoints: []discoveryv1.Endpoint{
			{Addresses: []string{"192.192.192.192"}},
			{Addresses: []string{"192.0.2.7"}},                           // a machine outside the cluster
			{Addresses: []string{"192.192.192.192"}, NodeName: new("a")}, // a pod
		},
	}})
	want := []lb.Endpoint{
		{Serving: true, Placeholder: true},
		{Serving: true, Target: lb.Target{Address: netip.MustParseAddr("192.0.2.7")}},
		{Serving: true, Target: lb.Target{Address: netip.MustParseAddr("192.192.192.192")}, Node: "a"},
		{Serving: true, Placeholder: true, IPv6: true},
	}
	if diff := cmp.Diff(want, got, cmpopts.EquateComparable(lb.Target{})); diff != "" {
		t.Errorf("endpoints (-want +got):\n%s", diff)
	}
}

func TestEndpointsOfAllSlicesHaveTheirFamily(t *testing.T) {
	a, b := "a", "b"
	got := kube.Endpoints([]discoveryv1.EndpointSlice{
		{AddressType: discoveryv1.AddressTypeIPv4, Endpoints: []discoveryv1.Endpoint{{NodeName: &a}, {}}},
		{AddressType: discoveryv1.AddressTypeIPv4},
		{AddressType: discoveryv1.AddressTypeFQDN, Endpoints: []discoveryv1.Endpoint{{NodeName: &a}}},
		{AddressType: discoveryv1.AddressTypeIPv6, Endpoints: []discoveryv1.Endpoint{{NodeName: &b}}},
	})
	want := []lb.Endpoint{{Node: "a", Serving: true}, {Serving: true}, {Node: "b", Serving: true, IPv6: true}}
	if diff := cmp.Diff(want, got, cmpopts.EquateComparable(lb.Target{})); diff != "" {
		t.Errorf("endpoints (-want +got):\n%s", diff)
	}
}
