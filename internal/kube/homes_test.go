package kube_test

import (
	"net/netip"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

func TestTheRecordOfHomes(t *testing.T) {
	want := lb.Homes{{Address: netip.MustParseAddr("2001:db8::2"), Node: "b"}, {Address: netip.MustParseAddr("192.0.2.1"), Node: "a.example"}}
	var svc corev1.Service
	kube.SetConditions(&svc, kube.HomesCondition(want))
	if got := kube.Service(&svc).Homes; !slices.Equal(got, want) {
		t.Errorf("homes %v, want %v", got, want)
	}
	for _, invalid := range []string{"", "192.0.2.1", "192.0.2.1=", "a=b", "192.0.2.1=a, 192.0.2.1=b", "192.0.2.1=a, fe80::1%eth0=b"} {
		svc.Status.Conditions[0].Message = invalid
		if got := kube.Service(&svc).Homes; got != nil {
			t.Errorf("the message %q gives the homes %v", invalid, got)
		}
	}
}

func TestASpeakerSeesTheHomes(t *testing.T) {
	want := lb.Homes{{Address: netip.MustParseAddr("192.0.2.1"), Node: "a"}, {Address: netip.MustParseAddr("192.0.2.2"), Node: "b"}}
	svc := &corev1.Service{}
	kube.SetConditions(svc, kube.HomesCondition(want))
	seen := mirrored(t, svc).(*corev1.Service)
	if got := kube.Service(seen).Homes; !slices.Equal(got, want) {
		t.Errorf("homes %v, want %v", got, want)
	}
}
