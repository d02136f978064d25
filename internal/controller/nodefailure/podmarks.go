package nodefailure

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// markReason is the reason of the condition Ready of a pod that Herald has taken out. The admission
// policy in config/deadpods names it, too.
const markReason = "HeraldNodeSilent"

// getsConnections reports whether a pod is ready, and does not terminate.
func getsConnections(pod *corev1.Pod) bool {
	return pod.DeletionTimestamp == nil && podCondition(pod, corev1.PodReady).Status == corev1.ConditionTrue
}

func podCondition(pod *corev1.Pod, kind corev1.PodConditionType) corev1.PodCondition {
	if i := slices.IndexFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool { return c.Type == kind }); i >= 0 {
		return pod.Status.Conditions[i]
	}
	return corev1.PodCondition{}
}

// isTakenOut reports whether Herald's mark is the only reason why a pod is not ready.
func isTakenOut(pod *corev1.Pod) bool {
	ready := podCondition(pod, corev1.PodReady)
	return ready.Status == corev1.ConditionFalse && ready.Reason == markReason && podCondition(pod, corev1.ContainersReady).Status == corev1.ConditionTrue
}

// takePodOut sets the condition Ready of a pod to false, as Kubernetes' node controller does. A
// kubelet that runs corrects that by itself. The write fails with a conflict if the pod has changed
// since it was read. Otherwise, the pod gets its new version.
func takePodOut(ctx context.Context, c client.Client, pod *corev1.Pod, message string) error {
	return setReady(ctx, c, pod, corev1.ConditionFalse, markReason, message)
}

// putPodBack undoes takePodOut.
func putPodBack(ctx context.Context, c client.Client, pod *corev1.Pod) error {
	return setReady(ctx, c, pod, corev1.ConditionTrue, nil, nil)
}

// setReady removes the reason and the message if they are nil.
func setReady(ctx context.Context, c client.Client, pod *corev1.Pod, status corev1.ConditionStatus, reason, message any) error {
	condition := map[string]any{"type": corev1.PodReady, "status": status, "reason": reason, "message": message, "lastTransitionTime": metav1.Now()}
	patch, err := json.Marshal(map[string]any{
		"metadata": map[string]any{"resourceVersion": pod.ResourceVersion}, "status": map[string]any{"conditions": []any{condition}},
	})
	if err != nil {
		return err
	}
	changed := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: pod.Namespace, Name: pod.Name}}
	if err := c.Status().Patch(ctx, changed, client.RawPatch(types.StrategicMergePatchType, patch)); err != nil {
		return fmt.Errorf("set the condition Ready of pod %s/%s: %w", pod.Namespace, pod.Name, err)
	}
	*pod = *changed
	return nil
}
