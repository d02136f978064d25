package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/klog/v2"
)

// runsSpeaker reports whether the DaemonSet creates a pod on a node that is ready.
func runsSpeaker(node corev1.Node, speaker corev1.PodSpec) bool {
	return node.Status.NodeInfo.OperatingSystem == "linux" && len(blockingTaints(node, speaker)) == 0
}

// blockingTaints returns the taints that keep a new speaker from a node. It omits those for conditions
// of nodes, which end by themselves, or which all DaemonSets tolerate:
// https://kubernetes.io/docs/concepts/workloads/controllers/daemonset/#taints-and-tolerations
func blockingTaints(node corev1.Node, speaker corev1.PodSpec) (taints []string) {
	for _, taint := range node.Spec.Taints {
		isCondition := strings.HasPrefix(taint.Key, "node.kubernetes.io/")
		isTolerated := slices.ContainsFunc(speaker.Tolerations, func(t corev1.Toleration) bool {
			return t.ToleratesTaint(klog.Background(), &taint, true)
		})
		if taint.Effect != corev1.TaintEffectPreferNoSchedule && !isCondition && !isTolerated {
			taints = append(taints, taint.ToString())
		}
	}
	return taints
}

// warnOfLostSpeakers names the nodes whose speaker an update would remove and not replace. A pod
// outlasts a later NoSchedule taint, and the rollout succeeds without that node.
func (c *cluster) warnOfLostSpeakers(ctx context.Context, m manifest) error {
	nodes, err := c.nodes(ctx)
	if err != nil {
		return err
	}
	selector := metav1.ListOptions{LabelSelector: "app=metallb,component=speaker"}
	speakers, err := c.client.CoreV1().Pods(namespace).List(ctx, selector)
	if err != nil {
		return c.explain("list the pods", err)
	}
	if warning := lostSpeakersWarning(nodes, speakers.Items, m.pod("DaemonSet")); warning != "" {
		say("%s", warning)
	}
	return nil
}

func lostSpeakersWarning(nodes []corev1.Node, running []corev1.Pod, next corev1.PodSpec) string {
	var lost []string
	for _, node := range nodes {
		hasSpeaker := slices.ContainsFunc(running, func(p corev1.Pod) bool { return p.Spec.NodeName == node.Name })
		taints := blockingTaints(node, next)
		if hasSpeaker && len(taints) > 0 {
			lost = append(lost, fmt.Sprintf("%s (%s)", node.Name, strings.Join(taints, ", ")))
		}
	}
	if len(lost) == 0 {
		return ""
	}
	return fmt.Sprintf("Warning: an update removes the speaker of %s, and a taint keeps the new one away. "+
		"Such a node announces nothing.\nTo keep it, press Ctrl-C, and remove the taint, or add a toleration: "+
		"see %sstart/helm.md#change-the-manifest-with-kustomize.", firstFew(lost), docs)
}
