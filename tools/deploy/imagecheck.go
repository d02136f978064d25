package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

const imageCheck = "herald-image-check"

var imageCheckPods = metav1.ListOptions{LabelSelector: "app=" + imageCheck}

// checkImages starts a pod with both images on each node. A rolling update stops the old pod before
// the node pulls the new image, so a failed pull would leave the node without a speaker. The check
// also shortens the time between the old and the new pod.
func (c *cluster) checkImages(ctx context.Context, m manifest) (err error) {
	nodes, err := c.nodes(ctx)
	if err != nil {
		return err
	}
	if err := c.deleteImageChecks(ctx); err != nil { // of a run that was killed
		return err
	}
	defer func() {
		if failed := c.deleteImageChecks(context.WithoutCancel(ctx)); err == nil {
			err = failed
		}
	}()
	for _, node := range nodes {
		if !isReady(node) {
			say("  Node %s is NotReady, and is not checked", node.Name)
		} else if runsSpeaker(node, m.pod("DaemonSet")) {
			if err := c.createPod(ctx, imageCheckPod(m, node.Name)); err != nil {
				return err
			}
		}
	}
	return c.awaitImages(ctx, m)
}

func (c *cluster) deleteImageChecks(ctx context.Context) error {
	err := c.client.CoreV1().Pods(namespace).DeleteCollection(ctx, *metav1.NewDeleteOptions(0), imageCheckPods)
	return c.explain("delete the pods "+imageCheck, err)
}

func isReady(node corev1.Node) bool {
	return slices.ContainsFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool {
		return c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue
	})
}

// imageCheckPod returns a pod in which controller and speaker print their help, without privileges.
// The filter has the speaker's image, and needs no check of its own.
func imageCheckPod(m manifest, node string) *corev1.Pod {
	controller, speaker := m.pod("Deployment"), m.pod("DaemonSet")
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{GenerateName: imageCheck + "-", Labels: map[string]string{"app": imageCheck}},
		Spec: corev1.PodSpec{
			NodeName:                     node,
			RestartPolicy:                corev1.RestartPolicyNever,
			AutomountServiceAccountToken: new(false),
			ImagePullSecrets:             speaker.ImagePullSecrets,
			SecurityContext:              controller.SecurityContext,
			Tolerations:                  []corev1.Toleration{{Operator: corev1.TolerationOpExists}},
		},
	}
	for _, c := range []corev1.Container{controller.Containers[0], speaker.Containers[0]} {
		pod.Spec.Containers = append(pod.Spec.Containers, corev1.Container{
			Name: c.Name, Image: c.Image, ImagePullPolicy: c.ImagePullPolicy, Args: []string{"--help"},
			Resources: c.Resources, SecurityContext: controller.Containers[0].SecurityContext,
		})
	}
	return pod
}

// createPod waits for the ServiceAccount "default", which a new namespace gets after a moment.
func (c *cluster) createPod(ctx context.Context, pod *corev1.Pod) error {
	err := await(ctx, c.timeout, func() (progress, error) {
		_, err := c.client.CoreV1().Pods(namespace).Create(ctx, pod, metav1.CreateOptions{})
		if apierrors.IsForbidden(err) && strings.Contains(err.Error(), `serviceaccount "default" not found`) {
			return progress{}, err
		}
		return progress{done: true}, c.explain("create a pod", err)
	})
	return c.explain("create a pod", err)
}

// secondPullTime lets the kubelet repeat a failed pull, which it does after about 10 s. A busy
// kubelet may have tried the first without the Secret.
const secondPullTime = 30 * time.Second

func (c *cluster) awaitImages(ctx context.Context, m manifest) error {
	var pulls imagePulls
	began := time.Now()
	usesSecret := len(m.pod("DaemonSet").ImagePullSecrets) > 0
	err := await(ctx, c.timeout, func() (progress, error) {
		pods, err := c.client.CoreV1().Pods(namespace).List(ctx, imageCheckPods)
		if err != nil {
			return progress{}, err
		}
		pulls = pullsOf(pods.Items)
		awaitsSecondPull := pulls.failed != nil && usesSecret && time.Since(began) < secondPullTime
		return progress{done: pulls.pending == nil && !awaitsSecondPull, score: len(pods.Items) - len(pulls.pending)}, nil
	})
	switch {
	case pulls.failed != nil:
		return pulls.explain(m)
	case errors.Is(err, errNoProgress):
		return problem{
			fmt.Sprintf("after %v, no pod with the images has started on %s; no running pod was changed", c.timeout, firstFew(pulls.pending)),
			"\"kubectl -n " + namespace + " get events\" shows the cause. If the pull is only slow, add TIMEOUT=20m.",
		}
	}
	return c.explain("list the pods", err)
}

// imagePulls has the nodes that do not have the images.
type imagePulls struct {
	pending, failed []string
	cause           string // of one failure
}

var pullFailures = []string{"ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName"}

func pullsOf(pods []corev1.Pod) (pulls imagePulls) {
	for _, pod := range pods {
		statuses := pod.Status.ContainerStatuses
		failed := slices.IndexFunc(statuses, func(s corev1.ContainerStatus) bool {
			return s.State.Waiting != nil && slices.Contains(pullFailures, s.State.Waiting.Reason)
		})
		switch {
		case failed >= 0:
			pulls.failed, pulls.cause = append(pulls.failed, pod.Spec.NodeName), statuses[failed].State.Waiting.Message
		case pod.Status.Phase == corev1.PodFailed:
			// The containers have run, or the node is too full for this pod. Herald's pods have a
			// priority that makes room.
		case len(statuses) == 0 || slices.ContainsFunc(statuses, func(s corev1.ContainerStatus) bool { return s.ImageID == "" }):
			pulls.pending = append(pulls.pending, pod.Spec.NodeName)
		}
	}
	slices.Sort(pulls.failed)
	slices.Sort(pulls.pending)
	return pulls
}

func (p imagePulls) explain(m manifest) error {
	if m.imported() {
		return problem{
			fmt.Sprintf("the images are missing on %s; no running pod was changed", firstFew(p.failed)),
			importRemedy + "\nThen run \"make deploy-archives\" again.",
		}
	}
	host, _, _ := strings.Cut(m.pod("DaemonSet").Containers[0].Image, "/")
	return problem{
		fmt.Sprintf("%s cannot pull the images; no running pod was changed: %s", firstFew(p.failed), oneLine(p.cause)),
		fmt.Sprintf(`The container runtime of each node must reach %s, and trust its certificate. If the registry needs a password, create this Secret:
  kubectl -n %s create secret docker-registry %s --docker-server=%[1]s --docker-username=USER --docker-password=PASSWORD
Then run the command again. To install without a registry, run "make archives".`, host, namespace, pullSecret),
	}
}
