package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/herald-lb/herald/internal/lb"
)

// explainForeign says what replaces an object of another load balancer. It returns "" for all other
// objects.
func explainForeign(o *unstructured.Unstructured) string {
	spec, _ := o.Object["spec"].(map[string]any)
	switch o.GroupVersionKind().GroupKind() {
	case schema.GroupKind{Group: "cilium.io", Kind: "CiliumLoadBalancerIPPool"}:
		return adviseOnPool("Cilium", ciliumRanges(spec))
	case schema.GroupKind{Group: "cilium.io", Kind: "CiliumL2AnnouncementPolicy"}:
		return "Herald does not read this object of Cilium. Write an L2Advertisement"
	case schema.GroupKind{Group: "purelb.io", Kind: "ServiceGroup"}:
		local, _ := spec["local"].(map[string]any)
		return adviseOnPool("PureLB", pureLBRanges(local))
	case schema.GroupKind{Kind: "ConfigMap"}:
		if ranges := kubeVIPRanges(o); len(ranges) > 0 {
			return adviseOnPool("kube-vip", ranges)
		}
	}
	return ""
}

func adviseOnPool(program string, ranges []string) string {
	addresses := "for its addresses"
	if len(ranges) > 0 {
		addresses = fmt.Sprintf("with the addresses [%.500s]", printable(lb.JoinNames(ranges)))
	}
	return fmt.Sprintf("Herald does not read this object of %s. Write an IPAddressPool %s, and an L2Advertisement or a BGPAdvertisement", program, addresses)
}

// ciliumRanges reads "blocks", and "cidrs" of older versions.
func ciliumRanges(spec map[string]any) (out []string) {
	for _, block := range slices.Concat(mapsIn(spec["blocks"]), mapsIn(spec["cidrs"])) {
		cidr, _ := block["cidr"].(string)
		start, _ := block["start"].(string)
		stop, _ := block["stop"].(string)
		switch {
		case cidr != "":
			out = append(out, cidr)
		case start != "" && stop != "":
			out = append(out, start+"-"+stop)
		case start != "":
			out = append(out, start+"-"+start)
		}
	}
	return out
}

// pureLBRanges reads the field "pool" of a group and of its parts for each family.
func pureLBRanges(group map[string]any) (out []string) {
	parts := []map[string]any{group}
	for _, field := range []string{"v4pool", "v4pools", "v6pool", "v6pools"} {
		parts = append(parts, mapsIn(group[field])...)
	}
	for _, part := range parts {
		if pool, _ := part["pool"].(string); pool != "" {
			out = append(out, pool)
		}
	}
	return out
}

// kubeVIPRanges reads the keys cidr-… and range-…. Other programs may have such keys, too, so the
// ConfigMap needs kube-vip's name or a global key.
func kubeVIPRanges(o *unstructured.Unstructured) (out []string) {
	data, _ := o.Object["data"].(map[string]any)
	hasName := strings.ReplaceAll(o.GetName(), "-", "") == "kubevip"
	if !hasName && data["cidr-global"] == nil && data["range-global"] == nil {
		return nil
	}
	for _, key := range slices.Sorted(maps.Keys(data)) {
		if list, _ := data[key].(string); strings.HasPrefix(key, "cidr-") || strings.HasPrefix(key, "range-") {
			out = append(out, strings.Fields(strings.ReplaceAll(list, ",", " "))...)
		}
	}
	return out
}

// mapsIn returns a map as a list of one, and the maps of a list.
func mapsIn(value any) (out []map[string]any) {
	items, isList := value.([]any)
	if !isList {
		items = []any{value}
	}
	for _, item := range items {
		if m, isMap := item.(map[string]any); isMap {
			out = append(out, m)
		}
	}
	return out
}
