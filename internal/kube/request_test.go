package kube_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

func requestOf(key, value string) lb.Request {
	return kube.Service(&corev1.Service{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{key: value}}}).Request
}

func TestAddressesAsPeopleTypeThem(t *testing.T) {
	const one, both = "198.51.100.30", "198.51.100.30,2001:db8::30"
	for text, clean := range map[string]string{
		"198.51.100.30,": one, "198.51.100.30/32": one, "\u200b198.51.100.30": one, "“198.51.100.30”": one,
		"198.51.100.30;2001:db8::30": both, "198.51.100.30\n2001:db8::30/128\n": both,
		"[198.51.100.30 2001:db8::30]": both, `["198.51.100.30", "2001:db8::30"]`: both,
	} {
		got := requestOf("metallb.io/loadBalancerIPs", text)
		warning := fmt.Sprintf("metallb.io/loadBalancerIPs: %+q is read as %q; write it that way", text, clean)
		if lb.JoinAddresses(got.Addresses) != clean || !slices.Equal(got.Warnings, []string{warning}) {
			t.Errorf("%q: got %+v, want %s with a warning", text, got, clean)
		}
	}
	if got := requestOf("metallb.io/loadBalancerIPs", " 198.51.100.30, 2001:DB8::30\n"); lb.JoinAddresses(got.Addresses) != both || got.Warnings != nil {
		t.Errorf("spaces and capitals: got %+v, want %s without a warning", got, both)
	}
}

func TestAnInvalidAddressNamesTheCause(t *testing.T) {
	for text, cause := range map[string]string{
		"198.51.100.030":   "remove the leading zeros",
		"198.51.100.30/24": "write 198.51.100.30 without the prefix length",
		"198.51.100.30:80": "write 198.51.100.30 without the port",
		"198。51。100。30":    "it contains the character U+3002",
		",":                "want one address",
	} {
		if got := requestOf("metallb.io/loadBalancerIPs", text); got.Addresses != nil || !strings.Contains(got.InvalidReason, cause) {
			t.Errorf("%q: got %+v, want the cause %q", text, got, cause)
		}
	}
}

func TestMisspelledAnnotations(t *testing.T) {
	for key, advice := range map[string]string{
		"metallb.io/loadBalancerIP":           "did you mean metallb.io/loadBalancerIPs?",
		"metallb.io/load-balancer-ips":        "did you mean metallb.io/loadBalancerIPs?",
		"metallb.universe.tf/loadbalancerips": "did you mean metallb.io/loadBalancerIPs?",
		"metallb.io/ip-address-pool":          "did you mean metallb.io/address-pool?",
		"metalb.io/address-pool":              "did you mean metallb.io/address-pool?",
		"metallb.universe.io/allow-shared-ip": "did you mean metallb.io/allow-shared-ip?",
		"metallb.io/protocol":                 "Herald reads loadBalancerIPs, address-pool, address-count, allow-shared-ip, remove-dead-pods",
		"metallb.io/addresscount":             "did you mean metallb.io/address-count?",

		"metallb.io/address-pool":                    "",
		"metallb.io/ip-allocated-from-pool":          "",
		"metallb.universe.tf/ip-allocated-from-pool": "",
		"metallb.example.org/owner":                  "",
		"metal3.io/address-pool":                     "",
	} {
		var want []string
		if advice != "" {
			want = []string{"unknown annotation " + key + " has no effect; " + advice}
		}
		if got := requestOf(key, "192.0.2.7"); !slices.Equal(got.Warnings, want) || got.Addresses != nil {
			t.Errorf("%s: got %+v, want the warnings %q", key, got, want)
		}
	}
}
