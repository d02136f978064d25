package main

import (
	"encoding/base64"
	"errors"
	"fmt"
	"regexp"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

var errChartValues = errors.New("it has pools, advertisements or peers as values of a chart, " +
	"and plan cannot predict a change of these values. Pass them as objects, such as an IPAddressPool")

// valuesFields names the fields of "spec" in which objects pass values to a chart.
var valuesFields = map[schema.GroupKind][]string{
	{Group: "argoproj.io", Kind: "Application"}:            {"source", "sources"},
	{Group: "helm.toolkit.fluxcd.io", Kind: "HelmRelease"}: {"values"},
	{Group: "helm.cattle.io", Kind: "HelmChart"}:           {"valuesContent", "values", "set"},
	{Group: "helm.cattle.io", Kind: "HelmChartConfig"}:     {"valuesContent", "values"},
}

var configurationValue = regexp.MustCompile(
	`\b(ipAddressPools|l2Advertisements|bgpAdvertisements|bgpPeers)\b`)

// changesChartValues reports whether an object may change the configuration through the Jobs of
// the chart, which no dry run starts. The stored object is nil if it is new or unknown.
func changesChartValues(stored, applied *unstructured.Unstructured) bool {
	before := ""
	if stored != nil {
		before = chartValuesOf(stored)
	}
	return chartValuesOf(applied) != before
}

// chartValuesOf returns the values in an object as a text for comparisons. It returns "" if they
// contain no configuration.
func chartValuesOf(o *unstructured.Unstructured) string {
	kind := o.GroupVersionKind().GroupKind()
	text := ""
	if kind == (schema.GroupKind{Kind: "Secret"}) {
		// The chart's own Secret has this key. An invalid encoding fails in the dry run.
		plain, _ := base64.StdEncoding.DecodeString(secretValue(o, "values.yaml"))
		text = string(plain)
	}
	spec, _ := o.Object["spec"].(map[string]any)
	for _, field := range valuesFields[kind] {
		text += fmt.Sprintln(spec[field]) // sorts the keys of maps
	}
	if !configurationValue.MatchString(text) {
		return ""
	}
	return text
}
