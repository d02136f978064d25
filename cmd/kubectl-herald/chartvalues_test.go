package main

import (
	"encoding/base64"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

func TestChangesOfChartValuesAreNoticed(t *testing.T) {
	const (
		pool    = "{ipAddressPools: {lan: {spec: {addresses: [192.168.10.200/29]}}}}"
		moved   = "{ipAddressPools: {lan: {spec: {addresses: [192.168.10.208/29]}}}}"
		secret  = "apiVersion: v1\nkind: Secret\n"
		release = "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nspec:\n  values: "
		k3s     = "apiVersion: helm.cattle.io/v1\nkind: HelmChart\nspec:\n  valuesContent: |\n    "
		argo    = "apiVersion: argoproj.io/v1alpha1\nkind: Application\nspec:\n  source:\n    helm: "
	)
	stored := secret + "data:\n  values.yaml: " + base64.StdEncoding.EncodeToString([]byte(pool))
	rendered := secret + "stringData:\n  values.yaml: |-\n    "
	parse := func(text string) *unstructured.Unstructured {
		if text == "" {
			return nil
		}
		o := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(text), o); err != nil {
			t.Fatal(err)
		}
		return o
	}
	for name, tc := range map[string]struct {
		stored, applied string
		want            bool
	}{
		"another range":             {stored, rendered + moved, true},
		"the same values":           {stored, rendered + pool, false},
		"an unreadable Secret":      {"", rendered + pool, true},
		"a Secret of another chart": {"", rendered + "{replicas: 2}", false},
		"a HelmRelease":             {release + pool, release + moved, true},
		"the same HelmRelease":      {release + pool, release + pool, false},
		"the last pool is removed":  {release + pool, release + "{}", true},
		"values without pools":      {release + "{}", release + "{replicas: 2}", false},
		"a HelmChart":               {k3s + pool, k3s + moved, true},
		"an Application":            {"", argo + "{valuesObject: " + pool + "}", true},
	} {
		if got := changesChartValues(parse(tc.stored), parse(tc.applied)); got != tc.want {
			t.Errorf("%s: got %v, want %v", name, got, tc.want)
		}
	}
}
