package lb

import (
	"net/netip"
	"reflect"
	"slices"
	"testing"
)

func TestRequestsAndResultsSurviveAsText(t *testing.T) {
	a, b := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("2001:db8::1")
	request := ProbeRequest{ID: 7, Addresses: []netip.Addr{a, b}}
	if got := ParseProbeRequest(request.String()); !reflect.DeepEqual(got, request) {
		t.Errorf("got %v, want %v", got, request)
	}
	for _, result := range []ProbeResult{{}, {ID: 7}, {7, []Conflict{{a, "02:00:00:00:00:01", ""}, {b, "02:00:00:00:00:02", "n"}}, []string{"02:00:00:00:00:03"}, ProbeProgress{8, 2}}, {Progress: ProbeProgress{8, 1}}} {
		if got := ParseProbeResult(result.String()); !reflect.DeepEqual(got, result) {
			t.Errorf("got %v, want %v", got, result)
		}
	}
	for _, text := range []string{"", "7", "7 x", ProbeRequest{ID: 7, Addresses: slices.Repeat([]netip.Addr{a}, MaxProbes+1)}.String()} {
		if got := ParseProbeRequest(text); got.ID != 0 {
			t.Errorf("%.20q is read as %v", text, got)
		}
	}
}
