package diagnosis_test

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/herald-lb/herald/internal/diagnosis"
)

func TestPodFlagsAreParsedLikePackageFlag(t *testing.T) {
	for args, want := range map[string]struct {
		class   string
		ignores bool
	}{
		"--port=7472":                                  {},
		"--lb-class=blue --ignore-exclude-lb":          {"blue", true},
		"--ignore-exclude-lb --lb-class blue":          {"blue", true},
		"-lb-class blue -ignore-exclude-lb=true":       {"blue", true},
		"--lb-class= --ignore-exclude-lb=false --port": {},
	} {
		var c diagnosis.Cluster
		for _, component := range []string{"controller", "speaker"} {
			c.Pods = append(c.Pods, corev1.Pod{
				ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{"app": "metallb", "component": component}},
				Spec:       corev1.PodSpec{Containers: []corev1.Container{{Args: strings.Fields(args)}}},
			})
		}
		if class, _ := c.LoadBalancerClass(); class != want.class || c.IgnoresExcludeLabel() != want.ignores {
			t.Errorf("%s: class %q, ignores the exclude label: %t; want %+v", args, class, c.IgnoresExcludeLabel(), want)
		}
	}
}

func TestRecordedCausesAreQuoted(t *testing.T) {
	// Kubelets sort the statuses by name, so the filter comes first.
	speaker := func(state, last corev1.ContainerState) corev1.PodStatus {
		return corev1.PodStatus{Phase: corev1.PodRunning, ContainerStatuses: []corev1.ContainerStatus{
			{Name: "filter", State: waiting("CrashLoopBackOff", "about the filter")},
			{Name: "speaker", State: state, LastTerminationState: last},
		}}
	}
	var none corev1.ContainerState
	crash := corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{
		ExitCode: 1, Reason: "Error", Message: "starting\nport 7946 is in use\n",
	}}
	killed := corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 137, Reason: "OOMKilled"}}
	unschedulable := corev1.PodStatus{Conditions: []corev1.PodCondition{{
		Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: "Unschedulable", Message: "untolerated taint",
	}}}
	event := func(pod types.UID, reason, message string) corev1.Event {
		return corev1.Event{InvolvedObject: corev1.ObjectReference{UID: pod}, Reason: reason, Message: message}
	}
	warnings := []corev1.Event{
		event("this", "FailedMount", `secret "memberlist" not found`),
		event("this", "Unhealthy", "Readiness probe failed: 503"),
		event("other", "FailedMount", "about another pod"),
	}
	for want, status := range map[string]corev1.PodStatus{
		"Unschedulable: untolerated taint":                           unschedulable,
		"Evicted: low on memory":                                     {Reason: "Evicted", Message: "low on memory"},
		`FailedMount: secret "memberlist" not found`:                 speaker(waiting("ContainerCreating", ""), none),
		"ErrImagePull: not found":                                    speaker(waiting("ErrImagePull", "not found"), crash),
		"CrashLoopBackOff: exit code 1 (Error): port 7946 is in use": speaker(waiting("CrashLoopBackOff", "back-off"), crash),
		"Terminated: exit code 137 (OOMKilled)":                      speaker(killed, crash),
		"Unhealthy: Readiness probe failed: 503":                     speaker(none, crash),
		"Odd: a [2J b":                                               speaker(waiting("Odd", "a\x1b[2J\nb"), none),
		"Long: " + strings.Repeat("ä", 994):                          speaker(waiting("Long", strings.Repeat("ä", 5000)), none),
	} {
		labels := map[string]string{"app": "metallb", "component": "speaker"}
		pod := corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "s", UID: "this", Labels: labels}, Status: status}
		problems := diagnosis.New(diagnosis.Cluster{Pods: []corev1.Pod{pod}, Warnings: warnings}).Problems().Pods
		got := problems[len(problems)-1].Message
		if got != "speaker pod s is not Ready: "+want {
			t.Errorf("got %q, want the cause %q", got, want)
		}
	}
}

func waiting(reason, message string) corev1.ContainerState {
	return corev1.ContainerState{Waiting: &corev1.ContainerStateWaiting{Reason: reason, Message: message}}
}

func TestARefusalThatIsOverIsNoProblem(t *testing.T) {
	c := diagnosis.Cluster{Warnings: []corev1.Event{{Reason: "FailedCreate"}}}
	ready := corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}}
	for _, component := range []string{"speaker", "controller"} {
		labels := map[string]string{"app": "metallb", "component": component}
		c.Pods = append(c.Pods, corev1.Pod{ObjectMeta: metav1.ObjectMeta{Labels: labels}, Status: ready})
	}
	speakers := appsv1.DaemonSet{Status: appsv1.DaemonSetStatus{DesiredNumberScheduled: 1, CurrentNumberScheduled: 1}}
	speakers.Spec.Template.Labels = c.Pods[0].Labels
	c.Workloads = &diagnosis.Workloads{DaemonSets: []appsv1.DaemonSet{speakers}}
	if got := diagnosis.New(c).Problems().Pods; len(got) > 0 {
		t.Errorf("got %+v, want no problem", got)
	}
}
