package helm

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// toManifest replaces the object names of the release "herald" by the names that the manifests use.
var toManifest = strings.NewReplacer(
	"herald:", "metallb-system:",
	"herald-memberlist", "memberlist",
	"herald-prometheus", "prometheus",
	"herald-default-deny", "default-deny",
	"herald-controller-writes", "metallb-controller-writes",
	"herald-controller", "controller",
	"herald-speaker-reports", "metallb-speaker-reports",
	"herald-speaker", "speaker",
	"herald-dead-endpoints", "metallb-dead-endpoints",
	"herald-dead-pods", "metallb-dead-pods",
	"herald-pod-lister", "pod-lister",
	"app.kubernetes.io/component=", "component=",
)

// everythingPlain enables the features of all three manifests.
const everythingPlain = `
prometheus:
  serviceAccount: prometheus-k8s
  namespace: monitoring
  serviceMonitor: {enabled: true}
  prometheusRule: {enabled: true}
networkpolicies: {enabled: true, defaultDeny: true}
`

// The objects of the chart may differ from those of the manifests in their names and labels. See
// mayDiffer for the other exceptions.
func TestTheChartHasTheSameObjectsAsTheManifests(t *testing.T) {
	chart := comparable(render(t, everythingPlain).objects)
	var plain []object
	for _, name := range []string{"herald.yaml", "herald-prometheus.yaml", "herald-networkpolicies.yaml"} {
		plain = append(plain, manifest(t, name)...)
	}
	want := comparable(plain)
	delete(want, "Namespace metallb-system") // "helm install --create-namespace" creates the namespace
	for name := range want {
		if _, ok := chart[name]; !ok {
			t.Errorf("%s is in the manifests, but not in the chart", name)
		}
	}
	for name, got := range chart {
		if diff := cmp.Diff(want[name], got); diff != "" {
			t.Errorf("%s (-manifest +chart):\n%s", name, diff)
		}
	}
}

// comparable returns the objects by kind and name, without the permitted differences.
func comparable(objects []object) map[string]any {
	all := map[string]any{}
	for _, o := range objects {
		content := neutral(o.Object, "").(map[string]any)
		metadata := content["metadata"].(map[string]any)
		if o.GetKind() == "PrometheusRule" {
			metadata["name"] = "metallb"
		}
		all[o.GetKind()+" "+metadata["name"].(string)] = content
	}
	return all
}

// neutral applies toManifest to all strings, and removes permitted differences.
func neutral(value any, key string) any {
	switch v := value.(type) {
	case string:
		return toManifest.Replace(v)
	case []any:
		return neutralList(v)
	case map[string]any:
		out := map[string]any{}
		for k, inner := range v {
			if mayDiffer(k, inner, key) {
				continue
			}
			if inner = neutral(inner, k); k != "labels" || len(inner.(map[string]any)) > 0 {
				out[k] = inner
			}
		}
		return out
	}
	return value
}

func neutralList(list []any) []any {
	out := make([]any, 0, len(list))
	for _, inner := range list {
		if !isDefaultSetting(inner) {
			out = append(out, neutral(inner, ""))
		}
	}
	return out
}

// mayDiffer reports whether chart and manifests may have different values for a key. That applies
// to labels and selectors, the annotation that keeps CRDs, explicit defaults, and the label with
// the name of the Prometheus job.
func mayDiffer(key string, value any, parent string) bool {
	switch key {
	case "app", "component", "helm.sh/chart":
		return parent == "labels"
	case "matchLabels", "jobLabel":
		return true
	case "selector":
		return parent == "spec"
	case "helm.sh/resource-policy":
		return true
	case "annotations": // only kustomize changes the names in these annotations
		annotations, _ := value.(map[string]any)
		return annotations["herald-lb.io/password-role"] != nil
	case "initialDelaySeconds":
		return value == float64(0)
	case "successThreshold":
		return value == float64(1)
	}
	return parent == "labels" && strings.HasPrefix(key, "app.kubernetes.io/")
}

// isDefaultSetting reports whether an item is a flag or an environment variable that the chart or
// the manifest sets to its default.
func isDefaultSetting(item any) bool {
	if variable, ok := item.(map[string]any); ok {
		isName := slices.Contains([]any{"METALLB_WEBHOOK_CONFIGURATION", "METALLB_WEBHOOK_SERVICE", "METALLB_PASSWORD_ROLE"}, variable["name"])
		return isName || variable["name"] == "METALLB_ML_BIND_PORT" && variable["value"] == "7946"
	}
	return slices.Contains([]any{"--webhook-mode=enabled", "--lease-duration=3s", "--lease-renew-deadline=2500ms", "--lease-retry-period=450ms"}, item)
}
