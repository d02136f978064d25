package ring

import (
	"net"
	"net/netip"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestASpeakerChangesItsAddressOnlyIfTheOldAddressIsGone(t *testing.T) {
	for name, tc := range map[string]struct {
		old               string
		reported, present []string
		want              string
	}{
		"nothing has changed":                          {"10.0.0.1", []string{"10.0.0.1", "fd00::1"}, []string{"10.0.0.1", "fd00::1"}, ""},
		"another IPv4 address":                         {"10.0.0.1", []string{"fd00::1", "10.0.0.2"}, []string{"10.0.0.2", "fd00::1"}, "10.0.0.2"},
		"another IPv6 address":                         {"fd00::1", []string{"10.0.0.1", "fd00::2"}, []string{"10.0.0.1", "fd00::2"}, "fd00::2"},
		"Kubernetes does not know the new address yet": {"10.0.0.1", []string{"10.0.0.1"}, []string{"10.0.0.2"}, ""},
		"the old address still exists":                 {"10.0.0.1", []string{"10.0.0.2"}, []string{"10.0.0.1", "10.0.0.2"}, ""},
		"only the other family is left":                {"10.0.0.1", []string{"fd00::1"}, []string{"fd00::1"}, ""},
		"no interface has the reported address":        {"10.0.0.1", []string{"10.0.0.2"}, []string{"10.0.0.3"}, ""},
		"only an unreported address is left":           {"10.0.0.1", []string{"10.0.0.1"}, []string{"172.16.0.1"}, ""},
		"the node has no address left":                 {"10.0.0.1", []string{"10.0.0.1"}, nil, ""},
	} {
		var reported []corev1.NodeAddress
		for _, a := range tc.reported {
			reported = append(reported, corev1.NodeAddress{Type: corev1.NodeInternalIP, Address: a})
		}
		var present []net.Addr
		for _, a := range tc.present {
			present = append(present, &net.IPNet{IP: net.ParseIP(a), Mask: net.CIDRMask(24, 8*len(netip.MustParseAddr(a).AsSlice()))})
		}
		want, _ := netip.ParseAddr(tc.want)
		if got := replacement(netip.MustParseAddr(tc.old), reported, present); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
}
