package kube

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/herald-lb/herald/internal/lb"
)

// The annotations with which a Service requests something from Herald.
const (
	AddressesAnnotation  = prefix + annotationAddresses
	PoolAnnotation       = prefix + annotationPool
	CountAnnotation      = prefix + annotationCount
	SharingKeyAnnotation = prefix + annotationSharingKey
)

// foreignAnnotations lists annotations of other load balancers, as their documentation names them,
// each with Herald's counterpart.
var foreignAnnotations = []struct{ name, program, counterpart string }{
	{"kube-vip.io/loadbalancerIPs", "kube-vip", AddressesAnnotation},
	{"lbipam.cilium.io/ips", "Cilium", AddressesAnnotation},
	{"io.cilium/lb-ipam-ips", "Cilium", AddressesAnnotation},
	{"purelb.io/addresses", "PureLB", AddressesAnnotation},
	{"purelb.io/service-group", "PureLB", PoolAnnotation},
	{"lbipam.cilium.io/sharing-key", "Cilium", SharingKeyAnnotation},
	{"io.cilium/lb-ipam-sharing-key", "Cilium", SharingKeyAnnotation},
	{"purelb.io/allow-shared-ip", "PureLB", SharingKeyAnnotation},
}

// ForeignSharingKey returns the sharing key that a Service has for another load balancer, or "".
func ForeignSharingKey(annotations map[string]string) string {
	for _, foreign := range foreignAnnotations {
		if value := annotations[foreign.name]; foreign.counterpart == SharingKeyAnnotation && lb.TrimBlank(value) != "" {
			return value
		}
	}
	return ""
}

// foreignWarnings warns about the annotations of other load balancers, unless the request to Herald
// says the same.
func foreignWarnings(annotations map[string]string, r lb.Request) (warnings []string) {
	for _, foreign := range foreignAnnotations {
		value := annotations[foreign.name]
		if lb.TrimBlank(value) == "" {
			continue
		}
		if advice := adviceOn(foreign.counterpart, value, r); advice != "" {
			warnings = append(warnings, fmt.Sprintf("annotation %s of %s has no effect; %s", foreign.name, foreign.program, advice))
		}
	}
	return warnings
}

// adviceOn says how to tell Herald what the value of a foreign annotation means. It returns "" if
// the request already does.
func adviceOn(counterpart, value string, r lb.Request) string {
	switch counterpart {
	case SharingKeyAnnotation:
		if r.SharingKey == value {
			return ""
		}
	case PoolAnnotation:
		if r.Pool != "" || len(r.Addresses) > 0 { // a pool need not have the name of the old group
			return ""
		}
		return fmt.Sprintf("set %s to the name of a pool", counterpart)
	case AddressesAnnotation:
		addresses := parseable(strings.FieldsFunc(value, isSeparator))
		if slices.ContainsFunc(addresses, netip.Addr.IsUnspecified) {
			return "Herald gets no addresses by DHCP; remove the request"
		}
		if len(addresses) > 0 && sameAddresses(addresses, r.Addresses) {
			return ""
		}
		if len(r.Addresses) > 0 {
			return fmt.Sprintf("the Service requests %s from Herald; remove the annotation, or correct %s", lb.JoinAddresses(r.Addresses), counterpart)
		}
	}
	return fmt.Sprintf("set %s to %+.200q", counterpart, value)
}

func sameAddresses(a, b []netip.Addr) bool {
	sorted := func(all []netip.Addr) []netip.Addr { return slices.SortedFunc(slices.Values(all), netip.Addr.Compare) }
	return slices.Equal(sorted(a), sorted(b))
}
