package kube

import (
	"net/netip"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/lb"
)

// Services cannot get fields, so Herald parses two of their conditions. Released versions have
// stored these texts, and read them after a rollback.

func TestTheFormatOfAddressAssignedIsFixed(t *testing.T) {
	v4, v6 := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("2001:db8::1")
	for _, tc := range []struct {
		addresses     []netip.Addr
		note, message string
	}{
		{[]netip.Addr{v4}, "", `192.0.2.1 from pool "blue"`},
		{[]netip.Addr{v6, v4}, "", `2001:db8::1,192.0.2.1 from pool "blue"`},
		{[]netip.Addr{v4}, `it had 192.0.2.9 from pool "red"`, `192.0.2.1 from pool "blue"; it had 192.0.2.9 from pool "red"`},
	} {
		if got := AssignmentMessage(lb.Decision{Addresses: tc.addresses, Pool: "blue"}, tc.note); got != tc.message {
			t.Errorf("the message is %q, want %q", got, tc.message)
		}
		svc := &corev1.Service{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{"metallb.io/ip-allocated-from-pool": "blue"}}}
		svc.Status.Conditions = []metav1.Condition{{Type: "metallb.io/AddressAssigned", Status: "True", Message: tc.message}}
		if got := assignment(svc); !slices.Equal(got, tc.addresses) {
			t.Errorf("%q is read as %v", tc.message, got)
		}
	}
}

func TestTheFormatOfNodeAddressesIsFixed(t *testing.T) {
	stored := []metav1.Condition{
		{Type: "metallb.io/NodeAddresses", Status: "True", Reason: "NodeAddresses", Message: "nodes"},
		{Type: "metallb.io/AddressAssigned", Status: "True", Message: `the addresses of the nodes of pool "nodes"`},
	}
	var written corev1.Service
	SetNodeAddresses(&written, []netip.Addr{netip.MustParseAddr("192.0.2.1")}, "nodes")
	got := written.Status.Conditions[0]
	got.LastTransitionTime = metav1.Time{}
	if got != stored[0] {
		t.Errorf("the condition is %+v, want %+v", got, stored[0])
	}
	if got := NodeAssignmentMessage("nodes", ""); got != stored[1].Message {
		t.Errorf("the message is %q, want %q", got, stored[1].Message)
	}
	svc := &corev1.Service{Status: corev1.ServiceStatus{Conditions: stored}}
	if got := nodePool(svc); got != "nodes" {
		t.Errorf("the pool is read as %q", got)
	}
}

func TestTheNoteOfAnAssignmentIsRead(t *testing.T) {
	const several = `192.0.2.1 from pool "blue"; all addresses: 192.0.2.1 (blue), 192.0.2.2 (red)`
	for _, tc := range []struct {
		status        metav1.ConditionStatus
		message, want string
	}{
		{"True", `192.0.2.1 from pool "blue"`, ""},
		{"True", `192.0.2.1 from pool "blue"; one; two`, "one; two"},
		{"True", `192.0.2.1 from pool "blue"; a user wrote; all addresses: 192.0.2.9 (red)`, "a user wrote; all addresses: 192.0.2.9 (red)"},
		{"True", several, ""},
		{"True", several + "; one; two", "one; two"},
		{"True", `the addresses of the nodes of pool "nodes"; one`, "one"},
		{"False", "one", "one"},
		{"False", "one; two", "one; two"},
	} {
		svc := &corev1.Service{}
		svc.Status.Conditions = []metav1.Condition{{Type: "metallb.io/AddressAssigned", Status: tc.status, Message: tc.message}}
		if got := AssignmentNote(svc); got != tc.want {
			t.Errorf("%s, %q: the note is %q, want %q", tc.status, tc.message, got, tc.want)
		}
	}
}
