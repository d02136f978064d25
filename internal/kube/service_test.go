package kube_test

import (
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

var byValue = cmp.Options{cmpopts.EquateComparable(netip.Addr{}), cmpopts.EquateEmpty()}

func addrs(texts ...string) []netip.Addr {
	var out []netip.Addr
	for _, t := range texts {
		out = append(out, netip.MustParseAddr(t))
	}
	return out
}

func TestHandled(t *testing.T) {
	class := func(name string) *string { return &name }
	for name, tc := range map[string]struct {
		kind  corev1.ServiceType
		class *string
		flag  string
		want  bool
	}{
		"no class, no --lb-class":       {corev1.ServiceTypeLoadBalancer, nil, "", true},
		"a class, no --lb-class":        {corev1.ServiceTypeLoadBalancer, class("herald"), "", false},
		"the class of --lb-class":       {corev1.ServiceTypeLoadBalancer, class("herald"), "herald", true},
		"a class other than --lb-class": {corev1.ServiceTypeLoadBalancer, class("cloud"), "herald", false},
		"no class, but --lb-class is set": {
			corev1.ServiceTypeLoadBalancer, nil, "herald", false,
		},
		"an empty class": {corev1.ServiceTypeLoadBalancer, class(""), "", false},
		"type ClusterIP": {corev1.ServiceTypeClusterIP, nil, "", false},
		"type NodePort":  {corev1.ServiceTypeNodePort, nil, "", false},
	} {
		t.Run(name, func(t *testing.T) {
			svc := &corev1.Service{Spec: corev1.ServiceSpec{Type: tc.kind, LoadBalancerClass: tc.class}}
			if got := kube.Handled(svc, tc.flag); got != tc.want {
				t.Errorf("handled: %t, want %t", got, tc.want)
			}
		})
	}
}

func TestService(t *testing.T) {
	created := metav1.NewTime(time.Date(2026, 7, 20, 9, 0, 0, 0, time.UTC))
	prefer := corev1.IPFamilyPolicyPreferDualStack
	got := kube.Service(&corev1.Service{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: "shop", Name: "web", UID: "4711", CreationTimestamp: created, Labels: map[string]string{"tier": "front"},
			Annotations: map[string]string{
				"metallb.io/address-pool":           " blue ",
				"metallb.io/loadBalancerIPs":        "192.0.2.7, 2001:db8::7",
				"metallb.io/allow-shared-ip":        "key",
				"metallb.io/ip-allocated-from-pool": "green",
			},
		},
		Spec: corev1.ServiceSpec{
			ClusterIP: "10.96.0.10", ClusterIPs: []string{"10.96.0.10", "fd00::10"}, IPFamilyPolicy: &prefer,
			ExternalTrafficPolicy: corev1.ServiceExternalTrafficPolicyLocal,
			Selector:              map[string]string{"b": "2", "a": "1"},
			Ports:                 []corev1.ServicePort{{Port: 80, NodePort: 30080}, {Protocol: corev1.ProtocolUDP, Port: 53}},
		},
		Status: corev1.ServiceStatus{LoadBalancer: corev1.LoadBalancerStatus{
			Ingress: []corev1.LoadBalancerIngress{{IP: "2001:db8::9"}, {IP: "192.0.2.9"}, {Hostname: "cloud.example.com"}},
		}},
	})
	want := lb.Service{
		Key: lb.ServiceKey{Namespace: "shop", Name: "web"}, UID: "4711", Created: created.Time, Labels: map[string]string{"tier": "front"},
		ClusterIPs: addrs("10.96.0.10", "fd00::10"), FamilyPolicy: lb.PreferDualStack,
		Ports:        []lb.Port{{Protocol: "TCP", Number: 80}, {Protocol: "UDP", Number: 53}},
		LocalTraffic: true, PodSelector: "a=1,b=2",
		Request:   lb.Request{Addresses: addrs("192.0.2.7", "2001:db8::7"), Pool: "blue", SharingKey: "key", HasSharingKey: true},
		Addresses: addrs("2001:db8::9", "192.0.2.9"), Pool: "green",
	}
	if diff := cmp.Diff(want, got, byValue); diff != "" {
		t.Errorf("service (-want +got):\n%s", diff)
	}
}

func TestClusterIPs(t *testing.T) {
	for name, tc := range map[string]struct {
		spec corev1.ServiceSpec
		want []netip.Addr
	}{
		"clusterIP without clusterIPs": {corev1.ServiceSpec{ClusterIP: "10.96.0.10"}, addrs("10.96.0.10")},
		"a headless Service":           {corev1.ServiceSpec{ClusterIP: "None", ClusterIPs: []string{"None"}}, nil},
		"no cluster IP yet":            {corev1.ServiceSpec{}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			got := kube.Service(&corev1.Service{Spec: tc.spec})
			if diff := cmp.Diff(tc.want, got.ClusterIPs, byValue); diff != "" || got.FamilyPolicy != lb.SingleStack {
				t.Errorf("policy %s, cluster IPs (-want +got):\n%s", got.FamilyPolicy, diff)
			}
		})
	}
}

func TestRequests(t *testing.T) {
	const current, legacy = "metallb.io/", "metallb.universe.tf/"
	for name, tc := range map[string]struct {
		annotations    map[string]string
		loadBalancerIP string
		want           lb.Request
	}{
		"no request": {},
		"annotations with the legacy prefix": {
			annotations: map[string]string{legacy + "loadBalancerIPs": "192.0.2.7", legacy + "address-pool": "blue", legacy + "allow-shared-ip": "key"},
			want: lb.Request{
				Addresses: addrs("192.0.2.7"), Pool: "blue", SharingKey: "key", HasSharingKey: true,
				Deprecated: []string{legacy + "address-pool", legacy + "allow-shared-ip", legacy + "loadBalancerIPs"},
			},
		},
		"the current prefix wins over the legacy one": {
			annotations: map[string]string{legacy + "address-pool": "blue", current + "address-pool": "green"},
			want:        lb.Request{Pool: "green", Deprecated: []string{legacy + "address-pool"}},
		},
		"the current prefix wins even with an empty value": {
			annotations: map[string]string{legacy + "allow-shared-ip": "key", current + "allow-shared-ip": ""},
			want:        lb.Request{HasSharingKey: true, Deprecated: []string{legacy + "allow-shared-ip"}},
		},
		"spec.loadBalancerIP": {
			loadBalancerIP: "192.0.2.7",
			want:           lb.Request{Addresses: addrs("192.0.2.7")},
		},
		"an empty annotation": {
			annotations: map[string]string{current + "loadBalancerIPs": " "},
		},
		"both an empty annotation and spec.loadBalancerIP": {
			annotations: map[string]string{current + "loadBalancerIPs": ""}, loadBalancerIP: "192.0.2.7",
			want: lb.Request{Addresses: addrs("192.0.2.7")},
		},
		"both an annotation and spec.loadBalancerIP": {
			annotations: map[string]string{current + "loadBalancerIPs": "192.0.2.7"}, loadBalancerIP: "192.0.2.7",
			want: lb.Request{InvalidReason: "annotation metallb.io/loadBalancerIPs and spec.loadBalancerIP are both set: set one of them"},
		},
		"an invalid annotation": {
			annotations: map[string]string{current + "loadBalancerIPs": "192.0.2.7-192.0.2.8", current + "address-pool": "blue"},
			want:        lb.Request{Pool: "blue", InvalidReason: `metallb.io/loadBalancerIPs: invalid IP address "192.0.2.7-192.0.2.8"`},
		},
		"an invalid spec.loadBalancerIP": {
			loadBalancerIP: "web.example.com",
			want:           lb.Request{InvalidReason: `spec.loadBalancerIP: invalid IP address "web.example.com"`},
		},
		"two addresses of one family": {
			annotations: map[string]string{current + "loadBalancerIPs": "192.0.2.7,192.0.2.8"},
			want:        lb.Request{Addresses: addrs("192.0.2.7", "192.0.2.8")},
		},
	} {
		t.Run(name, func(t *testing.T) {
			svc := &corev1.Service{Spec: corev1.ServiceSpec{LoadBalancerIP: tc.loadBalancerIP}}
			svc.Annotations = tc.annotations
			if diff := cmp.Diff(tc.want, kube.Service(svc).Request, byValue); diff != "" {
				t.Errorf("request (-want +got):\n%s", diff)
			}
		})
	}
}

// FuzzParseAddresses checks that the result has the same addresses as the text, in the same order.
func FuzzParseAddresses(f *testing.F) {
	for _, text := range []string{"192.0.2.7", " 192.0.2.7 , 2001:db8::7", "::ffff:192.0.2.7,2001:db8::7", "192.0.2.7,192.0.2.8", "a,b,c", ",", "", "fe80::1%eth0"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got, err := kube.ParseAddresses(text)
		if err != nil {
			return
		}
		if len(got) == 0 || len(got) > 2*lb.MaxAddresses {
			t.Fatalf("ParseAddresses(%q) = %v", text, got)
		}
		for i, part := range strings.Split(text, ",") {
			want, err := netip.ParseAddr(strings.TrimSpace(part))
			if err != nil || want.Zone() != "" {
				break // another spelling: see TestAddressesAsPeopleTypeThem
			}
			if i >= len(got) || want.Unmap() != got[i] {
				t.Fatalf("ParseAddresses(%q) = %s, want %s at index %d", text, got, want, i)
			}
		}
		if again, err := kube.ParseAddresses(lb.JoinAddresses(got)); err != nil || lb.JoinAddresses(again) != lb.JoinAddresses(got) {
			t.Fatalf("ParseAddresses(%q) = %v, parsed again: %v, %v", text, got, again, err)
		}
	})
}

// Kubernetes stores the creation time only in whole seconds.
func TestCreatedIsNeverTooEarly(t *testing.T) {
	created := metav1.NewTime(time.Date(2026, 7, 20, 9, 0, 0, 0, time.UTC))
	svc := &corev1.Service{ObjectMeta: metav1.ObjectMeta{CreationTimestamp: created}}
	for seen, want := range map[time.Duration]time.Duration{
		300 * time.Millisecond: 300 * time.Millisecond, // first seen within the second of its creation
		time.Minute:            time.Second,
	} {
		if got := kube.Created(svc, created.Add(seen)); !got.Equal(created.Add(want)) {
			t.Errorf("seen after %s: created at %s", seen, got)
		}
	}
}

func TestSpeakersKnowTheHealthCheckPortOfAService(t *testing.T) {
	svc := &corev1.Service{Spec: corev1.ServiceSpec{ExternalTrafficPolicy: corev1.ServiceExternalTrafficPolicyLocal, HealthCheckNodePort: 30123}}
	cached := mirrored(t, svc)
	if got := kube.Service(cached.(*corev1.Service)); !got.LocalTraffic || got.HealthCheckPort != 30123 {
		t.Errorf("local traffic: %t, port %d", got.LocalTraffic, got.HealthCheckPort)
	}
}

func TestCreatedKeepsTheMonotonicClock(t *testing.T) {
	seen := time.Now()
	svc := &corev1.Service{ObjectMeta: metav1.ObjectMeta{CreationTimestamp: metav1.NewTime(seen.Add(-time.Minute).Round(0))}}
	if got := kube.Created(svc, seen); !strings.Contains(got.String(), " m=") {
		t.Errorf("%s has no monotonic reading, so durations change when the clock jumps", got)
	}
}
