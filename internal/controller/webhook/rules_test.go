package webhook

import (
	"strings"
	"testing"
)

// The webhook has to find these mistakes, because the CRDs have no validation rules for them. On
// lists of unlimited length, such rules would exceed the API server's cost limit.
func TestMistakesInsideOneObject(t *testing.T) {
	const (
		pool   = "IPAddressPool p: {addresses: [192.0.2.0/24], serviceAllocation: "
		router = "BGPPeer p: {myASN: 1, peerASN: 2, peerAddress: 198.51.100.1, "
		twice  = "[{matchLabels: {a: b}}, {matchLabels: {a: b}}]"
	)
	for manifest, want := range map[string]string{
		"IPAddressPool p: {addresses: [198.51.100.10-198.51.100.9]}":                                          "start IP 198.51.100.10 is after end IP 198.51.100.9",
		`IPAddressPool p: {addresses: ["2001:db8::10-2001:db8::9"]}`:                                          "start IP 2001:db8::10 is after end IP 2001:db8::9",
		`IPAddressPool p: {addresses: ["198.51.100.1-2001:db8::1"]}`:                                          "start and end are of different families",
		"IPAddressPool p: {addresses: [198.51.100.7-]}":                                                       `invalid end IP ""`,
		"IPAddressPool p: {addresses: [198.51.100.7-198.51.100.8-198.51.100.9]}":                              "invalid end IP",
		"IPAddressPool p: {addresses: [198.51.100.0/28-198.51.100.16/28]}":                                    "invalid start IP",
		"IPAddressPool p: {addresses: [192.168.10.140-149]}":                                                  `invalid end IP "149": write the whole address`,
		"BGPAdvertisement a: {communities: [web, web]}":                                                       `spec.communities[1]: duplicate definition of "web"`,
		pool + "{namespaces: [shop, blog, shop]}}":                                                            `serviceAllocation.namespaces[2]: duplicate definition of "shop"`,
		pool + "{namespaceSelectors: " + twice + "}}":                                                         `serviceAllocation.namespaceSelectors[1]: duplicate definition of selector "a=b"`,
		pool + "{serviceSelectors: " + twice + "}}":                                                           `serviceAllocation.serviceSelectors[1]: duplicate definition of selector "a=b"`,
		"L2Advertisement a: {ipAddressPools: [lan, lan]}":                                                     `spec.ipAddressPools[1]: duplicate definition of "lan"`,
		"L2Advertisement a: {ipAddressPoolSelectors: " + twice + "}":                                          `spec.ipAddressPoolSelectors[1]: duplicate definition of selector "a=b"`,
		"L2Advertisement a: {nodeSelectors: " + twice + "}":                                                   `spec.nodeSelectors[1]: duplicate definition of selector "a=b"`,
		"L2Advertisement a: {serviceSelectors: " + twice + "}":                                                `spec.serviceSelectors[1]: duplicate definition of selector "a=b"`,
		"BGPAdvertisement a: {ipAddressPools: [lan, lan]}":                                                    `spec.ipAddressPools[1]: duplicate definition of "lan"`,
		"BGPAdvertisement a: {peers: [tor, tor]}":                                                             `spec.peers[1]: duplicate definition of "tor"`,
		"BGPAdvertisement a: {nodeSelectors: " + twice + "}":                                                  `spec.nodeSelectors[1]: duplicate definition of selector "a=b"`,
		"BGPAdvertisement a: {serviceSelectors: " + twice + "}":                                               `spec.serviceSelectors[1]: duplicate definition of selector "a=b"`,
		router + "nodeSelectors: " + twice + "}":                                                              `spec.nodeSelectors[1]: duplicate definition of selector "a=b"`,
		router + "nodeSelectors: [{matchExpressions: [{key: a, operator: In}]}]}":                             "invalid label selector",
		"L2Advertisement a: {nodeSelectors: [{matchExpressions: [{key: a, operator: NotIn, values: []}]}]}":   "invalid label selector",
		"L2Advertisement a: {nodeSelectors: [{matchExpressions: [{key: a, operator: Exists, values: [b]}]}]}": "invalid label selector",
		`Community c: {communities: [{name: web, value: no-export}]}`:                                         "invalid community format",
		`Community c: {communities: [{name: web, value: ""}]}`:                                                "invalid community format",
		`Community c: {communities: [{name: web, value: "1:2:3"}]}`:                                           "invalid community format",
		`Community c: {communities: [{name: web, value: "64512:65536"}]}`:                                     "invalid community value: invalid section",
		`Community c: {communities: [{name: web, value: "large:1:2:4294967296"}]}`:                            "invalid community value: invalid section",
		`Community c: {communities: [{name: web, value: "1:2:3:4"}]}`:                                         "expected community to be of format large",
		`Community c: {communities: [{name: web, value: "1:1"}, {name: web, value: "1:2"}]}`:                  `duplicate definition of community "web"`,
		`BGPPeer p: {myASN: 1, peerASN: 2, peerAddress: "fe80::1"}`:                                           "for a router with a link-local address, set interface instead of peerAddress",
	} {
		answer := cluster{}.review(t, "metallb-system", "create "+manifest)
		if answer.Allowed || !strings.Contains(answer.Result.Message, want) {
			t.Errorf("%s\nallowed: %t, message %q, want %q", manifest, answer.Allowed, answer.Result.Message, want)
		}
	}
}
