package helm

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"
)

const filterContainer = `.spec.template.spec.containers[?(@.name=="filter")]`

func speakerPod(t *testing.T, objects []object) corev1.PodSpec {
	t.Helper()
	return all[appsv1.DaemonSet](t, objects, "DaemonSet")[0].Spec.Template.Spec
}

func TestTheFilterCanBeLeftOut(t *testing.T) {
	patches := patchesOfThePage(t, "config/README.md", "filter-socket")
	for name, objects := range map[string][]object{
		"chart":          render(t, "speaker: {filter: {enabled: false, resetDelay: 1m}}").objects,
		"page Security":  render(t, example(t, "security.md", "removeDeadPods")).objects,
		"config/default": kustomize(t, patches, nil),
		"herald.yaml":    kustomize(t, patches, manifest(t, "herald.yaml")),
	} {
		pod := speakerPod(t, objects)
		if len(pod.Containers) != 1 || len(pod.Volumes) != 3 || len(pod.Containers[0].VolumeMounts) != 3 {
			t.Errorf("%s: want only the speaker, with its three other volumes: %+v", name, pod)
		}
		text, err := yaml.Marshal(pod)
		if err != nil {
			t.Fatal(err)
		}
		for _, word := range []string{"filter", "NET_ADMIN", "/run/herald", "reset-delay"} {
			if strings.Contains(string(text), word) {
				t.Errorf("%s: the pod still has %s:\n%s", name, word, text)
			}
		}
	}
}

func TestTheResourcesOfTheFilter(t *testing.T) {
	for values, want := range map[string]string{
		"resources: {limits: {cpu: 1, memory: 1Gi}}":     `{"limits":{"cpu":1,"memory":"1Gi"},"requests":{"cpu":"10m","memory":"64Mi"}}`,
		"resources: {requests: null, limits: {cpu: 1}}":  `{"limits":{"cpu":1}}`,
		"resources: {limits: {example.org/device: 1}}":   `{"requests":{"cpu":"10m","memory":"16Mi"}}`,
		"resources: {requests: {memory: 128Mi}}":         `{"requests":{"cpu":"10m","memory":"16Mi"}}`,
		"filter: {resources: {requests: {memory: 9Mi}}}": `{"requests":{"memory":"9Mi"}}`,
		"resources: null": "",
	} {
		workload := render(t, "speaker: {"+values+"}").named(t, "DaemonSet", "herald-speaker")
		if got := at(t, workload, filterContainer+".resources"); got != want {
			t.Errorf("%s: the filter has the resources %s, want %s", values, got, want)
		}
	}
}

// "helm upgrade --reuse-values" hides the defaults of the new chart.
func TestValuesFromBeforeTheFilter(t *testing.T) {
	earlier := load(t).Values
	delete(earlier["speaker"].(map[string]any), "filter")
	for name, values := range map[string]map[string]any{"Herald": earlier, "MetalLB": metallbValues(t)} {
		limits := map[string]any{"cpu": "100m", "memory": "100Mi"}
		set(t, values, map[string]any{"limits": limits}, "speaker", "resources")
		set(t, values, "/wrapper", "speaker", "command")
		set(t, values, map[string]any{"repository": "local/speaker", "tag": "v9", "pullPolicy": "Always"}, "speaker", "image")
		herald := load(t)
		herald.Values = values
		reused, err := renderChart(herald, "metallb", nil)
		if err != nil {
			t.Fatal(err)
		}
		containers := speakerPod(t, reused.objects).Containers
		if len(containers) != 2 {
			t.Fatalf("%s: containers %+v", name, containers)
		}
		speaker, filter := containers[0], containers[1]
		if filter.Image != "local/speaker:v9" || filter.ImagePullPolicy != corev1.PullAlways {
			t.Errorf("%s: the filter has the image %s, pulled %s", name, filter.Image, filter.ImagePullPolicy)
		}
		if diff := cmp.Diff([]string{"/herald-filter"}, filter.Command); diff != "" {
			t.Errorf("%s: command (-want +got):\n%s", name, diff)
		}
		if diff := cmp.Diff(speaker.Resources, filter.Resources); diff != "" {
			t.Errorf("%s: resources (-speaker +filter):\n%s", name, diff)
		}
	}
}

func TestTheResetDelay(t *testing.T) {
	for _, delay := range []string{"0", "0s", "500ms", "2.5s", "90s", "1m30s", "5m"} {
		pod := speakerPod(t, render(t, "speaker: {filter: {resetDelay: "+delay+"}}").objects)
		args := pod.Containers[0].Args
		if got := args[len(args)-1]; got != "--dead-pod-reset-delay="+delay {
			t.Errorf("%s gives the flag %s", delay, got)
		}
	}
	for _, delay := range []string{"10", "-1s", "301s", "5m1s", "1h", "never"} {
		_, err := try("herald", "speaker: {filter: {resetDelay: "+delay+"}}")
		if err == nil || !strings.Contains(err.Error(), "resetDelay") {
			t.Errorf("%s: want an error that names the value, got %v", delay, err)
		}
	}
}

func TestTheSecondChance(t *testing.T) {
	for values, want := range map[string]string{
		"{enabled: false, wait: 2s}":     "--second-chance=false",
		"{tunnel: true}":                 "--second-chance-tunnel",
		"{enabled: false, tunnel: true}": "--second-chance=false",
		"{wait: 0}":                      "--second-chance-wait=0",
		"{wait: 2.5s}":                   "--second-chance-wait=2.5s",
		"{wait: 1m}":                     "--second-chance-wait=1m",
	} {
		args := speakerPod(t, render(t, "speaker: {secondChance: "+values+"}").objects).Containers[0].Args
		if got := args[len(args)-1]; got != want {
			t.Errorf("%s gives the flag %s", values, got)
		}
	}
	for _, wait := range []string{"10", "-1s", "61s", "2m", "never"} {
		_, err := try("herald", "speaker: {secondChance: {wait: "+wait+"}}")
		if err == nil || !strings.Contains(err.Error(), "wait") {
			t.Errorf("%s: want an error that names the value, got %v", wait, err)
		}
	}
}

func TestAnExtraContainerCannotHaveTheNameOfTheFilter(t *testing.T) {
	const extra = "extraContainers: [{name: filter, image: mine}]"
	_, err := try("herald", "speaker: {"+extra+"}")
	if err == nil || !strings.Contains(err.Error(), "speaker.extraContainers") {
		t.Errorf("want an error that names the value, got %v", err)
	}
	render(t, "speaker: {filter: {enabled: false}, "+extra+"}")
}
