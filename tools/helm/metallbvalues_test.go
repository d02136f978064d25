package helm

import (
	"os"
	"slices"
	"strings"
	"testing"
	"unicode"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"
)

// metallbValues returns the values of MetalLB's chart.
func metallbValues(t *testing.T) map[string]any {
	t.Helper()
	text, err := os.ReadFile("testdata/metallb-values.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var values map[string]any
	if err := yaml.Unmarshal(text, &values); err != nil {
		t.Fatal(err)
	}
	return values
}

// changes holds test values for the settings that accept only certain words or structures. For
// other settings, changeOf derives one from the type.
var changes = map[string]any{
	"imagePullSecrets":                                      []any{map[string]any{"name": "registry"}},
	"tls.minVersion":                                        "VersionTLS12",
	"prometheus.prometheusRule.extraAlerts":                 []any{map[string]any{"alert": "Mine", "expr": "vector(1)"}},
	"prometheus.podMonitor.interval":                        "15s",
	"prometheus.serviceMonitor.interval":                    "15s",
	"prometheus.prometheusRule.addressPoolUsage.thresholds": []any{map[string]any{"percent": 50.0}},
	"controller.logLevel":                                   "debug",
	"controller.webhookMode":                                "disabled",
	"controller.image.repository":                           "registry.local/herald-controller",
	"controller.image.tag":                                  "v9",
	"controller.image.pullPolicy":                           "Always",
	"controller.strategy.type":                              "Recreate",
	"speaker.logLevel":                                      "debug",
	"speaker.bgpDebounceTimeout":                            500.0,
	"speaker.gratuitousARPInterval":                         30.0,
	"speaker.memberlist.mlSecretKeyPath":                    "/key",
	"speaker.image.repository":                              "registry.local/herald-speaker",
	"speaker.image.tag":                                     "v9",
	"speaker.image.pullPolicy":                              "Always",
	"speaker.updateStrategy.type":                           "OnDelete",
	"crds.validationFailurePolicy":                          "Ignore",
}

// Each value of MetalLB's chart must change an object, or Helm's notes must name the value.
// The test runs once for each kind of monitor, because the chart permits only one kind at a time.
func TestEachValueOfMetalLBsChartHasAnEffectOrIsNamed(t *testing.T) {
	for _, monitor := range []string{"serviceMonitor", "podMonitor"} {
		values := metallbValues(t)
		set(t, values, monitor == "serviceMonitor", "prometheus", "serviceMonitor", "enabled")
		set(t, values, monitor == "podMonitor", "prometheus", "podMonitor", "enabled")
		set(t, values, false, "crds", "enabled") // the CRDs depend on no other value, and take long to parse
		before := renderValues(t, values)
		eachValue(values, nil, func(path []string, value any) {
			name := strings.Join(path, ".")
			if strings.HasPrefix(name, "prometheus.podMonitor.") != (monitor == "podMonitor") {
				return
			}
			t.Run(name, func(t *testing.T) {
				changed := runtime.DeepCopyJSON(values)
				set(t, changed, changeOf(name, value), path...)
				after := renderValues(t, changed)
				if cmp.Equal(before.byName(), after.byName()) && !named(before.notes+after.notes, path) {
					t.Errorf("%v instead of %v changes no object, and the notes do not name it:\n%s", changeOf(name, value), value, after.notes)
				}
			})
		})
	}
}

// "helm upgrade --reuse-values" replaces all default values of the new chart by the values of the
// old release.
func TestReusedValuesOfMetalLBsChart(t *testing.T) {
	herald := load(t)
	herald.Values = metallbValues(t)
	reused, err := renderChart(herald, "metallb", nil)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(renderValues(t, metallbValues(t)).kinds(), reused.kinds()); diff != "" {
		t.Errorf("objects (-values.yaml of MetalLB +reused values):\n%s", diff)
	}
	for kind, component := range map[string]string{"Deployment": "controller", "DaemonSet": "speaker"} {
		image := at(t, reused.named(t, kind, "metallb-"+component), ".spec.template.spec.containers[0].image")
		if !strings.HasPrefix(image, "ghcr.io/herald-lb/"+component+":v") || !strings.Contains(reused.notes, component+".image names") {
			t.Errorf("image %s, notes:\n%s", image, reused.notes)
		}
	}
}

// renderValues renders the release "metallb".
func renderValues(t *testing.T, values map[string]any) rendering {
	t.Helper()
	r, err := renderChart(load(t), "metallb", runtime.DeepCopyJSON(values))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// eachValue calls the given function for each value that is not a section.
func eachValue(section map[string]any, path []string, do func([]string, any)) {
	for name, value := range section {
		inner := append(slices.Clone(path), name)
		if deeper, ok := value.(map[string]any); ok && len(deeper) > 0 {
			eachValue(deeper, inner, do)
		} else {
			do(inner, value)
		}
	}
}

// changeOf returns another value of the same type.
func changeOf(name string, value any) any {
	if change, ok := changes[name]; ok {
		return change
	}
	switch v := value.(type) {
	case bool:
		return !v
	case float64:
		return v + 1
	case []any:
		return []any{map[string]any{"name": "changed"}}
	case map[string]any:
		return map[string]any{"changed": "yes"}
	}
	return "changed"
}

// named reports whether the notes name a value, or a section that contains the value, such as
// speaker.frr.
func named(notes string, path []string) bool {
	words := strings.FieldsFunc(notes, func(r rune) bool { return unicode.IsSpace(r) || r == ',' })
	for i := range path {
		if name := strings.Join(path[:i+1], "."); name != "controller" && slices.Contains(words, name) {
			return true
		}
	}
	return false
}

func set(t *testing.T, values map[string]any, value any, path ...string) {
	t.Helper()
	if err := unstructured.SetNestedField(values, value, path...); err != nil {
		t.Fatal(err)
	}
}
