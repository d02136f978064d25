package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

var heraldPods = metav1.ListOptions{LabelSelector: "app=metallb,component in (controller,speaker)"}

func (c *cluster) awaitRollout(ctx context.Context) error {
	say("Waiting until Herald is ready")
	var pods stability
	err := await(ctx, c.timeout+settleAfterCrash, func() (progress, error) {
		controller, err := c.client.AppsV1().Deployments(namespace).Get(ctx, "controller", metav1.GetOptions{})
		if err != nil {
			return progress{}, err
		}
		speaker, err := c.client.AppsV1().DaemonSets(namespace).Get(ctx, "speaker", metav1.GetOptions{})
		if err != nil {
			return progress{}, err
		}
		list, err := c.client.CoreV1().Pods(namespace).List(ctx, heraldPods)
		if err != nil {
			return progress{}, err
		}
		rollout := rolloutOf(controller, speaker)
		now := time.Now()
		pods.observe(now, rollout.done, restartsOf(list.Items))
		rollout.done = pods.settled(now)
		return rollout, nil
	})
	if errors.Is(err, errNoProgress) {
		return c.explainStall(ctx, "Herald is not ready")
	}
	return c.explain("wait for the pods", err)
}

// rolloutOf uses the rules of "kubectl rollout status". In addition, there must be a speaker.
func rolloutOf(controller *appsv1.Deployment, speaker *appsv1.DaemonSet) progress {
	c, s := controller.Status, speaker.Status
	if c.ObservedGeneration < controller.Generation || s.ObservedGeneration < speaker.Generation {
		return progress{}
	}
	controllers, speakers := *controller.Spec.Replicas, s.DesiredNumberScheduled
	// The status does not say how many pods are both new and available. At least these are.
	newControllers := max(0, c.AvailableReplicas-(c.Replicas-c.UpdatedReplicas))
	newSpeakers := max(0, s.NumberAvailable-(s.CurrentNumberScheduled-s.UpdatedNumberScheduled))
	return progress{
		done:  newControllers >= controllers && c.Replicas == c.UpdatedReplicas && newSpeakers >= max(1, speakers),
		score: int(newControllers + newSpeakers),
		text:  fmt.Sprintf("%d of %d controllers, %d of %d speakers", newControllers, controllers, newSpeakers, speakers),
	}
}

// A pod can be ready for some seconds before it crashes, for example if a port is in use. So the
// rollout must stay complete for a while.
const settleTime, settleAfterCrash = 10 * time.Second, 30 * time.Second

// stability has the time since which the rollout is complete and no container has restarted.
type stability struct {
	since    time.Time
	restarts int32
}

// observe records the state of the rollout. An incomplete rollout or a restart begins the wait again.
func (s *stability) observe(now time.Time, complete bool, restarts int32) {
	if !complete || restarts != s.restarts || s.since.IsZero() {
		s.since = now
		s.restarts = restarts
	}
}

// settled reports whether the pods have run long enough.
func (s *stability) settled(now time.Time) bool {
	if s.restarts > 0 {
		return now.Sub(s.since) >= settleAfterCrash
	}
	return now.Sub(s.since) >= settleTime
}

func restartsOf(pods []corev1.Pod) (restarts int32) {
	for _, pod := range pods {
		for _, s := range pod.Status.ContainerStatuses {
			restarts += s.RestartCount
		}
	}
	return restarts
}

// explainStall returns an error that names the pods for which a step waits.
func (c *cluster) explainStall(ctx context.Context, what string) error {
	pods, err := c.client.CoreV1().Pods(namespace).List(ctx, heraldPods)
	if err != nil {
		return c.explain("list the pods", err)
	}
	lines := []string{fmt.Sprintf("%s, and nothing has changed for %v", what, c.timeout)}
	for _, pod := range pods.Items {
		if cause := whyNotReady(pod); cause != "" && len(lines) <= 10 {
			lines = append(lines, fmt.Sprintf("  pod %s on node %q: %s", pod.Name, pod.Spec.NodeName, oneLine(cause)))
		}
	}
	return problem{
		strings.Join(lines, "\n"),
		"\"kubectl -n " + namespace + " get events\" shows more. Correct the cause, and run the command again. To wait longer, add TIMEOUT=20m.",
	}
}

// whyNotReady returns nothing for a pod that is ready and has never crashed.
func whyNotReady(pod corev1.Pod) string {
	if pod.DeletionTimestamp != nil {
		return "it does not end; if the node is down, start it or delete the Node"
	}
	for _, s := range pod.Status.ContainerStatuses {
		for _, exit := range []*corev1.ContainerStateTerminated{s.State.Terminated, s.LastTerminationState.Terminated} {
			if exit != nil { // the program's error, or after a crash the end of its log
				message := strings.TrimSpace(exit.Message)
				return fmt.Sprintf("exit code %d: %s", exit.ExitCode, message[strings.LastIndex(message, "\n")+1:])
			}
		}
		if waiting := s.State.Waiting; waiting != nil {
			return waiting.Reason + " " + waiting.Message
		}
	}
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue {
			return ""
		}
		if c.Type == corev1.PodScheduled && c.Status == corev1.ConditionFalse {
			return c.Message
		}
	}
	return "not ready"
}
