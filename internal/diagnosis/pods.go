package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
)

// The names of Herald's components, as they appear in Pod labels.
const (
	Controller = "controller"
	Speaker    = "speaker"
)

// Pods summarizes the Pods of one component.
type Pods struct {
	Ready int `json:"ready"`
	Total int `json:"total"`
	// Versions are the image tags of the Pods.
	Versions []string `json:"versions,omitempty"`
}

// Components returns summaries of the controller Pods and of the speaker Pods.
func (c Cluster) Components() (controllers, speakers Pods) {
	return c.countPods(Controller), c.countPods(Speaker)
}

func (c Cluster) countPods(component string) Pods {
	pods := c.PodsOf(component)
	out := Pods{Total: len(pods)}
	for _, pod := range pods {
		if c.isReady(pod) {
			out.Ready++
		}
		out.Versions = append(out.Versions, versionOf(pod, component))
	}
	out.Versions = lb.SortedSet(out.Versions)
	return out
}

// PodsOf returns the Pods of a component.
func (c Cluster) PodsOf(component string) []*corev1.Pod {
	var out []*corev1.Pod
	for i := range c.Pods {
		if componentOf(&c.Pods[i]) == component {
			out = append(out, &c.Pods[i])
		}
	}
	return out
}

// ServiceAccount returns the service account of a component, or "" if the component has no pod.
func (c Cluster) ServiceAccount(component string) string {
	if pods := c.PodsOf(component); len(pods) > 0 {
		return pods[0].Spec.ServiceAccountName
	}
	return ""
}

// PodOf returns a pod of a component that has a node, or nil.
func (c Cluster) PodOf(component string) *corev1.Pod {
	for _, pod := range c.PodsOf(component) {
		if pod.Spec.NodeName != "" && pod.DeletionTimestamp == nil {
			return pod
		}
	}
	return nil
}

// ProtectsAPIAddress reports whether the controller needs to watch the pods that provide the
// address of the API server.
func (c Cluster) ProtectsAPIAddress() bool { return c.leavesOn("protect-api-server-address") }

// ReadsRoutes reports whether the controller needs to list Ingresses, HTTPRoutes and GRPCRoutes.
func (c Cluster) ReadsRoutes() bool {
	return c.leavesOn("remove-dead-pods") && c.leavesOn("remove-dead-backends")
}

// leavesOn reads a flag of the controller that is true by default.
func (c Cluster) leavesOn(flag string) bool {
	isOn, err := strconv.ParseBool(c.Flag(Controller, flag))
	return isOn || err != nil
}

// LoadBalancerClass returns the class of the Services that the controller handles, or "" if it
// handles Services without a class. The result "known" is false if no controller pod was found.
func (c Cluster) LoadBalancerClass() (class string, known bool) {
	pods := c.PodsOf(Controller)
	return flagOf(pods, "lb-class"), len(pods) > 0
}

// IgnoresExcludeLabel reports whether speakers also announce from nodes with the exclude label. It
// goes by their reports, as the controller does. For speakers that report nothing, it reads the
// arguments of their pods.
func (c Cluster) IgnoresExcludeLabel() bool {
	if c.Objects.KnowsSpeakerSettings() {
		return c.Objects.Roster().IgnoreExcludeLabel
	}
	args := argsFrom(c.PodsOf(Speaker), "ignore-exclude-lb")
	if len(args) == 0 {
		return false
	}
	_, value, hasValue := strings.Cut(args[0], "=")
	ignores, _ := strconv.ParseBool(value)
	return ignores || !hasValue
}

// flagOf returns the value of a flag of these Pods, or "". The value may follow the name after "=",
// or as the next argument.
func flagOf(pods []*corev1.Pod, name string) string {
	args := argsFrom(pods, name)
	if len(args) == 0 {
		return ""
	}
	_, value, hasValue := strings.Cut(args[0], "=")
	if !hasValue && len(args) > 1 {
		return args[1]
	}
	return value
}

// argsFrom finds the first container that has the given flag, and returns that flag and all later
// arguments. It returns nil if no container has the flag.
func argsFrom(pods []*corev1.Pod, name string) []string {
	for _, pod := range pods {
		for _, container := range pod.Spec.Containers {
			for i, arg := range container.Args {
				if flag, _, _ := strings.Cut(strings.TrimLeft(arg, "-"), "="); flag == name {
					return container.Args[i:]
				}
			}
		}
	}
	return nil
}

// DurationFlag returns the value of a component's flag, or byDefault if the flag is missing or
// invalid. It returns 0 for MetalLB, which has neither a drain time nor a reuse delay.
func (c Cluster) DurationFlag(component, name string, byDefault time.Duration) time.Duration {
	if c.RunsMetalLB() {
		return 0
	}
	if d, err := time.ParseDuration(flagOf(c.PodsOf(component), name)); err == nil {
		return d
	}
	return byDefault
}

// isReady reports whether the controller or the speaker in a pod is ready. A speaker needs no filter.
func (c Cluster) isReady(pod *corev1.Pod) bool {
	podIsReady := slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
	return podIsReady || c.onlyFilterIsDown(pod)
}

func (c Cluster) isOnNotReadyNode(pod *corev1.Pod) bool {
	ready, known := c.Ready[lb.NodeName(pod.Spec.NodeName)]
	return known && !ready
}

// metalLBVersion begins the version of a pod that runs MetalLB.
const metalLBVersion = "MetalLB "

// versionOf returns the tag of the image that a Pod runs.
func versionOf(pod *corev1.Pod, component string) string {
	for _, container := range pod.Spec.Containers {
		if container.Name != component && len(pod.Spec.Containers) > 1 {
			continue
		}
		image, _, _ := strings.Cut(container.Image, "@")
		name := image[strings.LastIndex(image, "/")+1:]
		_, tag, _ := strings.Cut(name, ":")
		if strings.Contains(image, "metallb/") {
			return metalLBVersion + tag
		}
		return cmp.Or(tag, "unknown version")
	}
	return "unknown version"
}

// podProblems reports Pods that are missing or not Ready.
func podProblems(c Cluster) []Problem {
	if c.Lacks("Pod") {
		return nil
	}
	var out []Problem
	for _, component := range []string{Controller, Speaker} {
		if component == Speaker && c.DoesWithoutSpeakers() {
			continue
		}
		out = append(out, c.missingPods(component)...)
		failed := slices.DeleteFunc(c.PodsOf(component), c.isReady)
		if len(failed) == 0 {
			continue
		}
		first := failed[0]
		name := first.Name
		if first.Spec.NodeName != "" {
			name += " on " + first.Spec.NodeName
		}
		out = append(out, Problem{
			Message: FirstOf(fmt.Sprintf("%s pod %s is not Ready: %s", component, name, c.whyNotReady(first)), len(failed)),
			Remedy:  "Remove the cause. The events and the log of the pod have the details.",
			Command: fmt.Sprintf("kubectl -n %s describe pod %s", c.Namespace, first.Name),
		})
	}
	return append(out, c.filterProblems()...)
}

// DoesWithoutSpeakers reports whether there is no speaker, and other programs announce all pools.
func (c Cluster) DoesWithoutSpeakers() bool {
	return !c.Lacks("Pod") && len(c.PodsOf(Speaker)) == 0 && c.onlyAssigns()
}

// onlyAssigns reports whether no pool needs anything from the nodes.
func (c Cluster) onlyAssigns() bool {
	o := c.Objects
	if len(o.Pools) == 0 || len(o.L2Advertisements)+len(o.BGPAdvertisements) > 0 {
		return false
	}
	needsSpeaker := func(p v1beta1.IPAddressPool) bool {
		return !p.Spec.AnnouncedExternally || p.Spec.NodeAddresses != nil || len(p.Spec.FollowNetwork) > 0
	}
	return !slices.ContainsFunc(o.Pools, needsSpeaker)
}

// whyNotReady says why [Cluster.isReady] is false, so it ignores the filter.
func (c Cluster) whyNotReady(pod *corev1.Pod) string {
	if c.isOnNotReadyNode(pod) {
		return "the node is NotReady"
	}
	if pod.Status.Message != "" { // the kubelet has refused or evicted it
		return quote(pod.Status.Reason, pod.Status.Message)
	}
	for _, condition := range pod.Status.Conditions {
		if condition.Type == corev1.PodScheduled && condition.Status == corev1.ConditionFalse {
			return quote(condition.Reason, condition.Message)
		}
	}
	for _, s := range slices.Concat(pod.Status.InitContainerStatuses, pod.Status.ContainerStatuses) {
		why := c.whyStopped(pod, s)
		if why != "" && s.Name != filterContainer {
			return why
		}
	}
	if pod.Status.Phase == corev1.PodRunning {
		return cmp.Or(c.lastWarning(pod.UID, "Unhealthy"), "its readiness probe fails")
	}
	return cmp.Or(string(pod.Status.Phase), "it has no status")
}

// whyStopped returns "" for a container that runs, or has done its job.
func (c Cluster) whyStopped(pod *corev1.Pod, s corev1.ContainerStatus) string {
	waiting := s.State.Waiting
	switch {
	case s.Ready:
		return ""
	case s.State.Terminated != nil:
		return describeExit("Terminated", s.State.Terminated)
	case waiting == nil:
		return ""
	case waiting.Reason == "CrashLoopBackOff" && s.LastTerminationState.Terminated != nil:
		return describeExit(waiting.Reason, s.LastTerminationState.Terminated)
	case waiting.Message == "": // only events say why the kubelet cannot create a container
		event := c.lastWarning(pod.UID, "FailedMount", "FailedCreatePodSandBox", "NetworkNotReady")
		return cmp.Or(event, quote(waiting.Reason, ""))
	}
	return quote(waiting.Reason, waiting.Message)
}

// describeExit quotes the last line of the message. That is the program's error, or after a crash
// the end of its log.
func describeExit(state string, exit *corev1.ContainerStateTerminated) string {
	log := strings.TrimSpace(exit.Message)
	lastLine := log[strings.LastIndex(log, "\n")+1:]
	return quote(state, fmt.Sprintf("exit code %d (%s): %s", exit.ExitCode, exit.Reason, lastLine))
}

// RunsMetalLB reports whether the speaker pods run MetalLB.
func (c Cluster) RunsMetalLB() bool {
	_, speakers := c.Components()
	return slices.ContainsFunc(speakers.Versions, func(v string) bool { return strings.HasPrefix(v, metalLBVersion) })
}

// Flag returns the value of a flag of a component, or "".
func (c Cluster) Flag(component, name string) string { return flagOf(c.PodsOf(component), name) }
