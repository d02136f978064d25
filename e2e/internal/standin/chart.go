package standin

import (
	"context"
	"os"
	"regexp"
	"strings"
	"testing/fstest"

	"github.com/herald-lb/herald/e2e/lab"
)

// PrepareChart creates what the chart does not contain: the namespace, and the Secret with the
// gossip key, which MetalLB's controller would create.
func PrepareChart(ctx context.Context, l *lab.Lab) error {
	_, others := chartObjects()
	return l.Apply(ctx, others)
}

// WriteChart writes the chart of the stand-in into an empty directory.
func WriteChart(ctx context.Context, l *lab.Lab, root, directory string) error {
	crds, err := CRDs(ctx, l, root)
	if err != nil {
		return err
	}
	values, err := os.ReadFile(root + "/tools/helm/testdata/metallb-values.yaml")
	if err != nil {
		return err
	}
	templates, _ := chartObjects()
	return os.CopyFS(directory, fstest.MapFS{
		"Chart.yaml":             {Data: []byte("{apiVersion: v2, name: metallb, version: 0.16.2}")},
		"values.yaml":            {Data: values},
		"templates/metallb.yaml": {Data: []byte(templates + crds)},
	})
}

// chartObjects divides the objects of an installation by whether the chart contains them.
func chartObjects() (templates, others string) {
	const separator = "\n---\n"
	for object := range strings.SplitSeq(asChart(Manifest), separator) {
		isGossipKey := strings.Contains(object, "{name: metallb-memberlist, namespace")
		if isGossipKey || strings.Contains(object, "kind: Namespace") {
			others += object + separator
		} else {
			templates += object + separator
		}
	}
	return templates, others
}

// asChart replaces the names, labels and settings of MetalLB's manifest with those of MetalLB's chart.
func asChart(manifest string) string {
	for _, change := range [][2]string{
		{`name: (controller|speaker|pod-lister|memberlist)([,}])`, "name: metallb-$1$2"},
		{`(serviceAccountName|secretName|value): (controller|speaker|memberlist)\b`, "$1: metallb-$2"},
		{`resourceNames: \[controller]`, "resourceNames: [metallb-controller]"},
		{`"metallb-system:`, `"metallb:`},
		{`app: metallb`, "app.kubernetes.io/name: metallb, app.kubernetes.io/instance: metallb"},
		{`component: (controller|speaker)`, "app.kubernetes.io/component: $1"},
		{`app=metallb,component=`, "app.kubernetes.io/name=metallb,app.kubernetes.io/instance=metallb,app.kubernetes.io/component="},
		{`bgppeersvalidationwebhook`, "bgppeervalidationwebhook"},
		{`failurePolicy: Fail`, "failurePolicy: {{ .Values.crds.validationFailurePolicy }}"},
		{`terminationGracePeriodSeconds: \d+`, "terminationGracePeriodSeconds: 0"},
	} {
		manifest = regexp.MustCompile(change[0]).ReplaceAllString(manifest, change[1])
	}
	return manifest
}
