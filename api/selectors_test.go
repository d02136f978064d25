package api_test

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

// selectorFields lists the version, kind and path of each label selector in the API.
var selectorFields = []string{
	"v1beta1 IPAddressPool serviceAllocation.namespaceSelectors[]",
	"v1beta1 IPAddressPool serviceAllocation.serviceSelectors[]",
	"v1beta1 L2Advertisement ipAddressPoolSelectors[]",
	"v1beta1 L2Advertisement nodeSelectors[]",
	"v1beta1 L2Advertisement serviceSelectors[]",
	"v1beta1 L2Advertisement preferredNodeSelectors[].preference",
	"v1beta1 BGPAdvertisement ipAddressPoolSelectors[]",
	"v1beta1 BGPAdvertisement nodeSelectors[]",
	"v1beta1 BGPAdvertisement serviceSelectors[]",
	"v1beta1 BGPPeer nodeSelectors[]",
	"v1beta2 BGPPeer nodeSelectors[]",
}

// The API server refuses an invalid selector even while no webhook runs.
func TestLabelSelectors(t *testing.T) {
	server := newAPIServer(t)
	for _, place := range selectorFields {
		for _, tc := range []struct{ operator, values, want string }{
			{"In", "[a, b]", ""},
			{"NotIn", "[a]", ""},
			{"Exists", "", ""},
			{"Exists", "[]", ""},
			{"DoesNotExist", "", ""},
			{"In", "", "In and NotIn need values"},
			{"NotIn", "[]", "In and NotIn need values"},
			{"Exists", "[a]", "the other operators must have none"},
			{"DoesNotExist", "[a]", "the other operators must have none"},
			{"in", "[a]", `Unsupported value: "in"`},
			{"Resembles", "", `Unsupported value: "Resembles"`},
		} {
			t.Run(fmt.Sprintf("%s: %s %s", place, tc.operator, tc.values), func(t *testing.T) {
				expression := "{key: tier, operator: " + tc.operator + "}"
				if tc.values != "" {
					expression = "{key: tier, operator: " + tc.operator + ", values: " + tc.values + "}"
				}
				checkVerdict(t, server.create(t.Context(), withSelector(t, place, "{matchExpressions: ["+expression+"]}")), tc.want)
			})
		}
	}
}

// withSelector returns an object with the given selector. All its other fields are valid.
func withSelector(t *testing.T, place, selector string) *unstructured.Unstructured {
	t.Helper()
	parts := strings.Fields(place)
	fields := strings.Split(parts[2], ".")
	value := selector
	for i := len(fields) - 1; i >= 0; i-- {
		name, isList := strings.CutSuffix(fields[i], "[]")
		if isList && name == "preferredNodeSelectors" {
			value = "{weight: 1, " + strings.TrimPrefix(value, "{")
		}
		if isList {
			value = "[" + value + "]"
		}
		value = "{" + name + ": " + value + "}"
	}
	required := map[string]string{"IPAddressPool": "addresses: [192.0.2.0/24], ", "BGPPeer": "myASN: 1, peerASN: 2, peerAddress: 192.0.2.1, "}[parts[1]]
	return parse(t, fmt.Sprintf("{apiVersion: metallb.io/%s, kind: %s, metadata: {name: a}, spec: {%s%s}", parts[0], parts[1], required, strings.TrimPrefix(value, "{")))
}
