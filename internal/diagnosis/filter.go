package diagnosis

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report"
)

// filterContainer is the name of the second container in a speaker's pod.
const filterContainer = "filter"

const withoutFilter = "Without the filter, open connections to the pods of a dead node hang. " +
	"If Herald cannot mark these pods, a share of new connections fails until Kubernetes notices."

// filterNotes names the nodes whose speakers report that the filter does not work. These are no
// problems, because all else works without the filter.
func (d *Diagnosis) filterNotes() (out []Problem) {
	lacksFilter := func(r report.Node) bool { return r.Filter != nil && r.Filter.State != lb.FilterWorking }
	statusOf := func(node lb.NodeName) lb.FilterStatus { return *d.States[node].Filter }
	for _, nodes := range groupBy(d.nodesReporting(lacksFilter), statusOf) {
		status := statusOf(nodes[0])
		cause, remedy := explainFilter(status.State)
		if status.Message != "" {
			cause += " (" + status.Message + ")"
		}
		out = append(out, Problem{
			Message: fmt.Sprintf("the filter for dead pods does not work on %s: %s", lb.JoinNames(nodes), cause),
			Remedy:  remedy + " " + withoutFilter,
		})
	}
	return out
}

func explainFilter(state lb.FilterState) (cause, remedy string) {
	switch state {
	case lb.FilterLeftOut:
		return "it is not installed", "To get it, set the chart value speaker.filter.enabled=true, or apply the manifest with the container filter."
	case lb.FilterNotRunning:
		return "its container does not answer", "Read the log of the container filter in the speaker's pod."
	case lb.FilterRefused:
		return "the kernel refuses its rules",
			"Load the kernel modules nf_tables, nft_ct, nft_reject_inet and nf_conntrack_netlink " +
				"on the node, and let the container filter have NET_ADMIN and NET_RAW."
	case lb.FilterNoEffect:
		return "the proxy does not use netfilter's NAT",
			"Use only kube-proxy in nftables or iptables mode, or give clients timeouts or TCP keepalives."
	}
	return fmt.Sprintf("its state is %q", state), "Update kubectl herald, which does not know this state."
}

// filterProblems reports the pods that are not Ready only because of the filter.
func (c Cluster) filterProblems() []Problem {
	pods := slices.DeleteFunc(c.PodsOf(Speaker), func(pod *corev1.Pod) bool { return !c.onlyFilterIsDown(pod) })
	if len(pods) == 0 {
		return nil
	}
	first := pods[0]
	message := fmt.Sprintf("the container filter of pod %s on %s does not run, but the speaker works", first.Name, first.Spec.NodeName)
	if why := c.whyStopped(first, containerStatus(first, filterContainer)); why != "" {
		message += ": " + why
	}
	return []Problem{{
		Message: FirstOf(message, len(pods)),
		Remedy:  "Read the log of that container. The pod is not Ready, which can stall an update of the speakers.",
		Command: fmt.Sprintf("kubectl -n %s logs %s -c %s", c.Namespace, first.Name, filterContainer),
	}}
}

// onlyFilterIsDown reports whether a pod has a ready speaker, and a filter that is not ready. The
// statuses of containers are stale on a node that is NotReady.
func (c Cluster) onlyFilterIsDown(pod *corev1.Pod) bool {
	filter := containerStatus(pod, filterContainer)
	filterIsDown := filter.Name != "" && !filter.Ready
	return filterIsDown && containerStatus(pod, Speaker).Ready && !c.isOnNotReadyNode(pod)
}

// containerStatus returns the zero value if the pod has no status for the container.
func containerStatus(pod *corev1.Pod, name string) corev1.ContainerStatus {
	for _, s := range pod.Status.ContainerStatuses {
		if s.Name == name {
			return s
		}
	}
	return corev1.ContainerStatus{}
}
