package kube

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/lb"
)

func TestListsAndCounts(t *testing.T) {
	var many []string
	for i := range lb.MaxAddresses + 1 {
		many = append(many, fmt.Sprint("192.0.2.", i))
	}
	for _, tc := range []struct {
		list, count string
		want        int
		invalid     string
	}{
		{count: " 3\n", want: 3},
		{count: ""},
		{list: "192.0.2.1,192.0.2.2,2001:db8::1", count: "2", want: 2},
		{list: strings.Join(many[1:], ",") + ",2001:db8::1"},
		{count: "0", invalid: `metallb.io/address-count: "0": want a number from 1 to 16`},
		{count: "17", invalid: "want a number from 1 to 16"},
		{count: "three", invalid: "want a number from 1 to 16"},
		{list: "192.0.2.1,192.0.2.2", count: "1", invalid: "1 is less than the 2 addresses"},
		{list: "192.0.2.1,::ffff:192.0.2.1", invalid: "metallb.io/loadBalancerIPs: 192.0.2.1 is listed twice"},
		{list: strings.Join(many, ","), invalid: "want at most 16 addresses of each IP family"},
	} {
		got := request(&corev1.Service{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{AddressesAnnotation: tc.list, CountAnnotation: tc.count}}})
		hasRightCause := strings.Contains(got.InvalidReason, tc.invalid) && (got.InvalidReason == "") == (tc.invalid == "")
		if got.Count != tc.want || !hasRightCause || got.Warnings != nil {
			t.Errorf("%+v: got %+v", tc, got)
		}
	}
}

func TestTheRecordOfSeveralAddresses(t *testing.T) {
	all := parseable([]string{"192.0.2.1", "198.51.100.1", "2001:db8::1"})
	d := lb.Decision{Addresses: all, Pool: "lan", OtherPools: map[netip.Addr]lb.PoolName{all[1]: "public"}}
	// Earlier releases read the addresses before "from pool".
	const stored = `192.0.2.1,2001:db8::1 from pool "lan"; all addresses: 192.0.2.1 (lan), 198.51.100.1 (public), 2001:db8::1 (lan); a note`
	if got := AssignmentMessage(d, "a note"); got != stored {
		t.Errorf("got the message %s", got)
	}
	for name, change := range map[string]func(*corev1.Service){
		"as written":             func(*corev1.Service) {},
		"in the speaker's cache": func(svc *corev1.Service) { _, _ = stripService(svc) },
		"overwritten":            func(svc *corev1.Service) { svc.Status.LoadBalancer.Ingress = nil },
	} {
		svc := &corev1.Service{}
		SetAddresses(svc, d.Addresses, d.Pool)
		SetConditions(svc, Condition{Type: AddressAssigned, Status: metav1.ConditionTrue, Reason: lb.IPAllocated, Message: stored})
		svc.ManagedFields = []metav1.ManagedFieldsEntry{{Manager: string(managerFor(svc)), FieldsV1: onlyIngress}}
		if foreignIngress(svc.ManagedFields) != nil {
			t.Error("Herald takes its own field manager for another program")
		}
		change(svc)
		if got := Service(svc); !slices.Equal(got.Addresses, all) || !maps.Equal(got.OtherPools, d.OtherPools) || got.Foreign {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func TestANoteIsNoRecord(t *testing.T) {
	d := lb.Decision{Addresses: parseable([]string{"192.0.2.1"}), Pool: "lan"}
	svc := &corev1.Service{}
	SetAddresses(svc, nil, d.Pool)
	message := AssignmentMessage(d, `unknown pool "x; all addresses: 192.0.2.8 (lan), 192.0.2.9 (lan);"`)
	SetConditions(svc, Condition{Type: AddressAssigned, Status: metav1.ConditionTrue, Reason: lb.AllocationFailed, Message: message})
	if got := Held(svc); !slices.Equal(got, d.Addresses) {
		t.Errorf("the Service holds %v", got)
	}
}

func TestAServiceRemembersAsManyAsItAsksFor(t *testing.T) {
	for count, want := range map[string]string{"3": "default/web=192.0.2.2,192.0.2.1,192.0.2.3", "1": "default/web=192.0.2.2"} {
		svc := remembering("default/web=192.0.2.1,192.0.2.2,192.0.2.3")
		svc.Annotations[CountAnnotation] = count
		Remember(svc, lb.Decision{Addresses: parseable([]string{"192.0.2.2"})})
		if got := svc.Annotations[lb.LastAddressesAnnotation]; got != want {
			t.Errorf("with the count %s: got %q, want %q", count, got, want)
		}
	}
}
