package helm

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// People often leave a value blank. A blank value must have the same result as an omitted value.
func TestBlankValuesMeanTheDefault(t *testing.T) {
	want := render(t, "").byName()
	for _, values := range []string{
		"{tls: , prometheus: , controller: , speaker: , crds: , rbac: , networkpolicies: }",
		"{controller: {nodeSelector: , tolerations: , affinity: , labels: , podAnnotations: , extraContainers: }}",
		"{speaker: {nodeSelector: , tolerations: , affinity: , labels: , podAnnotations: , extraContainers: }}",
		"{controller: {image: , strategy: , serviceAccount: , leaderElection: , livenessProbe: , readinessProbe: }}",
		"{speaker: {image: , updateStrategy: , serviceAccount: , memberlist: , excludeInterfaces: , livenessProbe: , startupProbe: }}",
		"{controller: {logLevel: , webhookMode: , replicas: , priorityClassName: }, prometheus: {metricsPort: }}",
		`{controller: {logLevel: "", webhookMode: "", priorityClassName: "", replicas: ""}, prometheus: {metricsPort: ""}}`,
		`{speaker: {logLevel: "", priorityClassName: "", image: {repository: "", tag: "", pullPolicy: ""}, memberlist: {mlBindPort: ""}}}`,
		`{controller: {strategy: {type: ""}, leaderElection: {leaseDuration: ""}}, crds: {validationFailurePolicy: ""}}`,
		"{prometheus: {podMonitor: , serviceMonitor: , prometheusRule: , grafanaDashboard: }}",
	} {
		if diff := cmp.Diff(want, render(t, values).byName()); diff != "" {
			t.Errorf("%s (-default +got):\n%s", values, diff)
		}
	}
}

// Helm documents null as the way to remove a default of a chart.
func TestNullRemovesASettingOfThePod(t *testing.T) {
	for program, kind := range map[string]string{"controller": "Deployment", "speaker": "DaemonSet"} {
		workload := render(t, program+": {resources: , securityContext: {fsGroup: , runAsUser: }}").named(t, kind, "herald-"+program)
		if got := at(t, workload, ".spec.template.spec.containers[0].resources"); got != "" {
			t.Errorf("%s: resources %s", program, got)
		}
		if got := at(t, workload, ".spec.template.spec.securityContext"); regexp.MustCompile(`"(fsGroup|runAsUser)":\d`).MatchString(got) {
			t.Errorf("%s: security context %s", program, got)
		}
	}
}

func TestLabelsAndAnnotationsCanBeAnyScalar(t *testing.T) {
	missing, values := map[string]bool{}, map[string]any{}
	scalars := func(place string) map[string]any {
		missing[place] = true
		return map[string]any{"large": 5000000.0, "ratio": 0.5, "edge": true, "empty": nil, "place": place}
	}
	labels := regexp.MustCompile("^(labels|additionalLabels|annotations|podAnnotations|nodeSelector)$")
	eachValue(load(t).Values, nil, func(path []string, _ any) {
		if i := slices.IndexFunc(path, labels.MatchString); i >= 0 {
			set(t, values, scalars(strings.Join(path[:i+1], ".")), path[:i+1]...)
		}
	})
	rule := []string{"prometheus", "prometheusRule"}
	set(t, values, []any{map[string]any{"percent": 50.0, "labels": scalars("thresholds")}}, append(rule, "addressPoolUsage", "thresholds")...)
	set(t, values, []any{map[string]any{"alert": "Mine", "labels": scalars("alert"), "annotations": scalars("text")}}, append(rule, "extraAlerts")...)
	set(t, values, true, append(rule, "enabled")...)
	set(t, values, true, "prometheus", "grafanaDashboard", "enabled")
	set(t, values, false, "prometheus", "rbacPrometheus")
	for _, monitor := range []string{"serviceMonitor", "podMonitor"} { // the chart permits only one of them
		set(t, values, monitor == "serviceMonitor", "prometheus", "serviceMonitor", "enabled")
		set(t, values, monitor == "podMonitor", "prometheus", "podMonitor", "enabled")
		for name, content := range renderValues(t, values).byName() {
			eachValue(map[string]any{"": flat(content)}, nil, func(path []string, value any) {
				want, ok := map[string]any{"large": "5000000", "ratio": "0.5", "edge": "true", "empty": ""}[path[len(path)-1]]
				if ok && value != want {
					t.Errorf("%s%s is %#v, want %#v", name, strings.Join(path, "."), value, want)
				}
				if path[len(path)-1] == "place" {
					delete(missing, value.(string))
				}
			})
		}
	}
	if len(missing) > 0 {
		t.Errorf("no object has the labels of %v", missing)
	}
}

// flat returns a copy of a value in which each list is replaced by a map.
func flat(value any) any {
	out := map[string]any{}
	switch v := value.(type) {
	case map[string]any:
		for key, inner := range v {
			out[key] = flat(inner)
		}
	case []any:
		for i, inner := range v {
			out[strconv.Itoa(i)] = flat(inner)
		}
	default:
		return value
	}
	return out
}

// The chart replaces MetalLB's official images by Herald's. It cannot do so for a mirror, because
// only the user knows the name of Herald's image there.
func TestMirroredImagesOfMetalLBAreRefused(t *testing.T) {
	for repository, refused := range map[string]bool{
		"docker.io/bitnami/metallb-controller": true, "rancher/mirrored-metallb-controller": true,
		"registry.local/metallb/controller": true,
		"ghcr.io/herald-lb/controller":      false, "registry.local/herald-controller": false, "registry.local/metallb/herald-controller": false,
		"registry.example/metallb-system/controller": false,
	} {
		if _, err := try("herald", "controller: {image: {repository: "+repository+"}}"); (err != nil) != refused {
			t.Errorf("%s: %v, want it refused: %t", repository, err, refused)
		}
	}
}
