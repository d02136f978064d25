package diagnosis

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"github.com/herald-lb/herald/internal/lb"
)

// Workloads are the objects that create the pods in Herald's namespace.
type Workloads struct {
	Deployments []appsv1.Deployment
	DaemonSets  []appsv1.DaemonSet
}

// workload is what the Deployment or the DaemonSet of a component says about its pods.
type workload struct {
	// name has the kind, as kubectl takes it: "daemonset/speaker".
	name string
	// refusal is the recorded error of its last attempt to create a pod, or "".
	refusal string
	// whyUnwanted says why it wants no pod, or is "".
	whyUnwanted string
}

func (c Cluster) workloadsOf(component string) (out []workload) {
	if c.Workloads == nil {
		return nil
	}
	matches := func(t corev1.PodTemplateSpec) bool {
		return componentOf(&corev1.Pod{ObjectMeta: t.ObjectMeta, Spec: t.Spec}) == component
	}
	for i := range c.Workloads.Deployments {
		if d := &c.Workloads.Deployments[i]; matches(d.Spec.Template) {
			out = append(out, fromDeployment(d))
		}
	}
	for i := range c.Workloads.DaemonSets {
		if d := &c.Workloads.DaemonSets[i]; matches(d.Spec.Template) {
			out = append(out, c.fromDaemonSet(d))
		}
	}
	return out
}

// fromDeployment needs no events: a Deployment copies the failure of its ReplicaSet.
func fromDeployment(d *appsv1.Deployment) workload {
	w := workload{name: "deployment/" + d.Name}
	if ptr.Deref(d.Spec.Replicas, 1) == 0 {
		w.whyUnwanted = "has 0 replicas"
	}
	for _, c := range d.Status.Conditions {
		if c.Type == appsv1.DeploymentReplicaFailure && c.Status == corev1.ConditionTrue {
			w.refusal = quote(c.Reason, c.Message)
		}
	}
	return w
}

// fromDaemonSet quotes an event only while pods are missing, because events outlive their cause.
func (c Cluster) fromDaemonSet(d *appsv1.DaemonSet) workload {
	w := workload{name: "daemonset/" + d.Name}
	if d.Status.CurrentNumberScheduled < d.Status.DesiredNumberScheduled {
		w.refusal = c.lastWarning(d.UID, "FailedCreate")
	}
	if d.Status.ObservedGeneration > 0 && d.Status.DesiredNumberScheduled == 0 {
		w.whyUnwanted = "matches no node" + c.describeLimits(d.Spec.Template.Spec)
	}
	return w
}

// describeLimits lists what keeps a pod from nodes, as the end of a sentence.
func (c Cluster) describeLimits(pod corev1.PodSpec) (text string) {
	if len(pod.NodeSelector) > 0 {
		text += "; its nodeSelector is " + labels.Set(pod.NodeSelector).String()
	}
	if pod.Affinity != nil && pod.Affinity.NodeAffinity != nil {
		text += "; it has a nodeAffinity"
	}
	if taints := describeTaints(c.nodesTaintedFor(pod.Tolerations)); len(taints) > 0 {
		text += "; it does not tolerate " + lb.JoinNames(taints)
	}
	return text
}

// lastWarning quotes the newest event about an object that has one of the reasons, or returns "".
func (c Cluster) lastWarning(object types.UID, reasons ...string) string {
	hasOtherReason := func(e corev1.Event) bool { return !slices.Contains(reasons, e.Reason) }
	events := newestEvents(slices.DeleteFunc(slices.Clone(c.Warnings), hasOtherReason), string(object))
	if len(events) == 0 {
		return ""
	}
	return quote(events[0].Reason, events[0].Message)
}

// missingPods reports a component that has no pod, or whose new pods the API server refuses.
func (c Cluster) missingPods(component string) []Problem {
	workloads := c.workloadsOf(component)
	isRefused := func(w workload) bool { return w.refusal != "" }
	refused := slices.IndexFunc(workloads, isRefused)
	p := Problem{
		Message: fmt.Sprintf("there is no %s pod in namespace %s", component, c.Namespace),
		Remedy:  "Look for the cause with this command, as a user who may read all events.",
		Command: "kubectl -n " + c.Namespace + " describe deployments,daemonsets",
	}
	if len(c.PodsOf(component)) > 0 {
		if refused < 0 {
			return nil
		}
		p.Message = "a " + component + " pod is missing"
	}
	switch {
	case refused >= 0:
		w := workloads[refused]
		p.Message += ": " + w.name + ": " + w.refusal
		p.Remedy = fmt.Sprintf(`Remove the cause. The next attempt can take 17 minutes, unless you run `+
			`"kubectl -n %s rollout restart %s".`, c.Namespace, w.name)
	case len(workloads) > 0 && workloads[0].whyUnwanted != "":
		p.Message += ": " + workloads[0].name + " " + workloads[0].whyUnwanted
		p.Remedy = "Change that in the chart's values or in the manifest."
	case !c.hasHerald():
		c.adviseOnMissingHerald(&p)
	case c.Workloads != nil && len(workloads) == 0:
		p.Message += ", and no Deployment or DaemonSet for it"
		p.Remedy = "Apply the manifests of the installed version of Herald."
	}
	return []Problem{p}
}

// quote returns the reason and the message that Kubernetes has recorded, on one line.
func quote(reason, message string) string {
	const limit = 1000 // a refusal by Pod Security lists all violations
	return Printable(strings.Trim(reason+": "+message, ": \n"), limit)
}

// Printable shortens a foreign text, and replaces the characters that could control a terminal.
func Printable(text string, limit int) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return ' '
	}, fmt.Sprintf("%.*s", limit, text))
}
