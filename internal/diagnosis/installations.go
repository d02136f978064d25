package diagnosis

import (
	"cmp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// DefaultNamespace is the namespace of Herald's manifests.
const DefaultNamespace = "metallb-system"

// Installation is Herald, or MetalLB, in one namespace.
type Installation struct {
	Namespace string
	// Class is the loadBalancerClass of the Services that it handles. Selector finds its pods. Both
	// are empty if no pod is known.
	Class, Selector string
}

// Installations returns the installations to which some of the pods belong, sorted by namespace.
func Installations(pods []corev1.Pod) (out []Installation) {
	ours := slices.DeleteFunc(slices.Clone(pods), func(pod corev1.Pod) bool { return componentOf(&pod) == "" })
	for _, same := range groupBy(ours, func(pod corev1.Pod) string { return pod.Namespace }) {
		class, _ := Cluster{Pods: same}.LoadBalancerClass()
		out = append(out, Installation{Namespace: same[0].Namespace, Class: class, Selector: selectorOf(&same[0])})
	}
	slices.SortFunc(out, func(a, b Installation) int { return cmp.Compare(a.Namespace, b.Namespace) })
	return out
}

// componentOf returns "controller" or "speaker" for a pod of Herald or MetalLB, and "" for all
// other pods. The chart and the manifests use different labels, and other programs, such as ingress
// controllers, use the same ones. The chart's users can choose the name, but not the variables.
func componentOf(pod *corev1.Pod) string {
	component := labelledComponent(pod)
	if component == "" {
		return ""
	}
	names := []string{pod.Labels["app"], pod.Labels["app.kubernetes.io/name"]}
	if slices.Contains(names, "metallb") || slices.Contains(names, "herald") {
		return component
	}
	for _, container := range pod.Spec.Containers {
		if slices.ContainsFunc(container.Env, func(e corev1.EnvVar) bool { return strings.HasPrefix(e.Name, "METALLB_") }) {
			return component
		}
	}
	return ""
}

// labelledComponent tries both labels, because a kustomization may use the other one for its own
// purposes.
func labelledComponent(pod *corev1.Pod) string {
	for _, label := range []string{"app.kubernetes.io/component", "component"} {
		if value := pod.Labels[label]; value == Controller || value == Speaker {
			return value
		}
	}
	return ""
}

// selectorOf returns a label selector for all pods of the installation to which a pod belongs.
func selectorOf(pod *corev1.Pod) string {
	for _, label := range []string{"app.kubernetes.io/instance", "app.kubernetes.io/name", "app"} {
		if value := pod.Labels[label]; value != "" {
			return label + "=" + value
		}
	}
	return "component in (controller,speaker)"
}

// ChooseNamespace returns the namespace of the installation that a user most likely means: that in
// the user's namespace, that in the default namespace, or that for Services without a class.
// Without an installation, it returns the default namespace.
func ChooseNamespace(all []Installation, user string) string {
	for _, matches := range []func(Installation) bool{
		func(i Installation) bool { return i.Namespace == user },
		func(i Installation) bool { return i.Namespace == DefaultNamespace },
		func(i Installation) bool { return i.Class == "" },
		func(Installation) bool { return true },
	} {
		if i := slices.IndexFunc(all, matches); i >= 0 {
			return all[i].Namespace
		}
	}
	return DefaultNamespace
}

// hasHerald reports whether the namespace has a pod, a Deployment or a DaemonSet of Herald.
func (c Cluster) hasHerald() bool {
	exists := func(component string) bool { return len(c.PodsOf(component))+len(c.workloadsOf(component)) > 0 }
	return exists(Controller) || exists(Speaker)
}

// NotInstalled returns a Problem if the cluster has no Herald, or nil. CRDs may stay after a removal.
func (c Cluster) NotInstalled() *Problem {
	hasPods := func(i Installation) bool { return i.Selector != "" }
	if c.hasHerald() || slices.ContainsFunc(c.Installations, hasPods) {
		return nil
	}
	p := &Problem{Message: "there is no Herald pod in namespace " + c.Namespace, Remedy: installHerald}
	switch {
	case slices.Contains(c.Unreadable, Unreadable{"IPAddressPool", MissingCRD}):
		p.Message = "the CRD of IPAddressPools is missing, and " + p.Message
	case c.Workloads == nil || c.Lacks("Pod"):
		return nil
	}
	return p
}

const installHerald = "Install Herald, or pass its namespace with --herald-namespace."

// adviseOnMissingHerald says what to do if the namespace has no pod of Herald.
func (c Cluster) adviseOnMissingHerald(p *Problem) {
	for _, other := range c.Installations {
		if other.Namespace != c.Namespace && other.Selector != "" {
			p.Remedy = "Herald runs in namespace " + other.Namespace + ". Correct --herald-namespace, or leave it out."
			p.Command = GetCommand(other.Namespace, "pods --selector '"+other.Selector+"'")
			return
		}
	}
	p.Remedy = installHerald
	p.Command = "kubectl get deployments,daemonsets --all-namespaces | grep -e controller -e speaker"
}
