package lightkubelet

import (
	"context"
	"errors"
	"log"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"
)

// podWorker runs one pod.
type podWorker struct {
	node *Node
	pod  *corev1.Pod // as first seen; the spec fields that the worker reads are immutable
	ips  []string    // the pod IPs; empty with the host network

	stopped  chan struct{} // closed by stop
	stopOnce sync.Once
	changed  chan struct{} // capacity 1; signals that the status must be written again

	containers []*container
}

func newPodWorker(n *Node, pod *corev1.Pod) *podWorker {
	return &podWorker{node: n, pod: pod, stopped: make(chan struct{}), changed: make(chan struct{}, 1)}
}

// stop tells the worker to terminate its pod.
func (r *podWorker) stop() { r.stopOnce.Do(func() { close(r.stopped) }) }

func (r *podWorker) dir() string { return filepath.Join(r.node.Dir, string(r.pod.UID)) }

// run starts the pod, writes the pod status until the worker is stopped, and removes the pod.
func (r *podWorker) run(ctx context.Context) {
	for r.setUp(ctx) != nil { // for example, a Secret does not exist yet
		select {
		case <-ctx.Done():
			return
		case <-r.stopped:
			r.tearDown(ctx)
			return
		case <-time.After(time.Second):
		}
	}
	var running sync.WaitGroup
	podContext, stop := context.WithCancel(ctx)
	for _, c := range r.containers {
		running.Go(func() { c.run(podContext) })
	}
	r.syncStatus(ctx)
	r.preStop(ctx)
	stop()
	running.Wait()
	r.tearDown(ctx)
}

// setUp creates the network and the containers of the pod.
func (r *podWorker) setUp(ctx context.Context) (err error) {
	defer func() {
		if err != nil {
			log.Printf("set up pod %s/%s: %v", r.pod.Namespace, r.pod.Name, err)
		}
	}()
	if err := os.MkdirAll(r.dir(), 0o755); err != nil {
		return err
	}
	if !r.pod.Spec.HostNetwork {
		if r.ips, err = r.node.addNetwork(ctx, string(r.pod.UID)); err != nil {
			return err
		}
	}
	r.containers = nil
	for i := range r.pod.Spec.Containers {
		c, err := r.newContainer(ctx, &r.pod.Spec.Containers[i])
		if err != nil {
			return err
		}
		r.containers = append(r.containers, c)
	}
	return nil
}

// addresses returns the addresses of the pod. With the host network, they are those of the node.
func (r *podWorker) addresses() []string {
	if r.pod.Spec.HostNetwork {
		return r.node.Addresses()
	}
	return r.ips
}

// syncStatus writes the pod status now and after each change, until the pod is stopped.
func (r *podWorker) syncStatus(ctx context.Context) {
	for {
		if err := r.writeStatus(ctx); err != nil && !apierrors.IsNotFound(err) && ctx.Err() == nil {
			log.Printf("write status of pod %s/%s: %v", r.pod.Namespace, r.pod.Name, err)
			time.AfterFunc(time.Second, r.notify)
		}
		select {
		case <-ctx.Done():
			return
		case <-r.stopped:
			return
		case <-r.changed:
		}
	}
}

// preStop waits for as long as the containers' preStop hooks sleep, as a kubelet does before it
// stops the containers.
func (r *podWorker) preStop(ctx context.Context) {
	var sleep time.Duration
	for _, c := range r.pod.Spec.Containers {
		if c.Lifecycle != nil && c.Lifecycle.PreStop != nil && c.Lifecycle.PreStop.Sleep != nil {
			sleep = max(sleep, time.Duration(c.Lifecycle.PreStop.Sleep.Seconds)*time.Second)
		}
	}
	select {
	case <-ctx.Done():
	case <-time.After(sleep):
	}
}

func (r *podWorker) notify() {
	select {
	case r.changed <- struct{}{}:
	default:
	}
}

// tearDown releases the network and files of the pod, then deletes the Pod object, as a kubelet does.
func (r *podWorker) tearDown(ctx context.Context) {
	if err := r.release(); err != nil {
		log.Printf("release network and files of pod %s/%s: %v", r.pod.Namespace, r.pod.Name, err)
	}
	if ctx.Err() != nil {
		return // the node is stopping, so the Pod object stays
	}
	now := int64(0)
	err := r.node.Client.CoreV1().Pods(r.pod.Namespace).Delete(ctx, r.pod.Name, metav1.DeleteOptions{
		GracePeriodSeconds: &now, Preconditions: &metav1.Preconditions{UID: &r.pod.UID},
	})
	if err != nil && !apierrors.IsNotFound(err) && !apierrors.IsConflict(err) {
		log.Printf("delete pod %s/%s: %v", r.pod.Namespace, r.pod.Name, err)
	}
}

func (r *podWorker) release() error {
	if r.pod.Spec.HostNetwork {
		return os.RemoveAll(r.dir())
	}
	return errors.Join(r.node.removeNetwork(string(r.pod.UID)), os.RemoveAll(r.dir()))
}

func (r *podWorker) writeStatus(ctx context.Context) error {
	pods := r.node.Client.CoreV1().Pods(r.pod.Namespace)
	return retry.RetryOnConflict(retry.DefaultRetry, func() error {
		pod, err := pods.Get(ctx, r.pod.Name, metav1.GetOptions{})
		if err != nil || pod.UID != r.pod.UID {
			return err
		}
		r.fillStatus(&pod.Status)
		_, err = pods.UpdateStatus(ctx, pod, metav1.UpdateOptions{})
		return err
	})
}

// fillStatus sets the same fields as a kubelet
// (kubernetes.io/docs/concepts/workloads/pods/pod-lifecycle).
func (r *podWorker) fillStatus(s *corev1.PodStatus) {
	now := metav1.Now()
	hostIPs, podIPs := r.node.Addresses(), r.addresses()
	s.HostIP, s.PodIP = hostIPs[0], podIPs[0]
	s.HostIPs, s.PodIPs = nil, nil
	for _, ip := range hostIPs {
		s.HostIPs = append(s.HostIPs, corev1.HostIP{IP: ip})
	}
	for _, ip := range podIPs {
		s.PodIPs = append(s.PodIPs, corev1.PodIP{IP: ip})
	}
	if s.StartTime == nil {
		s.StartTime = &now
	}
	ready := true
	s.ContainerStatuses = nil
	for _, c := range r.containers {
		status := c.status()
		ready = ready && status.Ready
		s.ContainerStatuses = append(s.ContainerStatuses, status)
	}
	// A kubelet sorts them, so the first status need not be that of the first container.
	slices.SortFunc(s.ContainerStatuses, func(a, b corev1.ContainerStatus) int {
		return strings.Compare(a.Name, b.Name)
	})
	s.Phase = phaseOf(s.ContainerStatuses)
	setCondition(s, corev1.PodReadyToStartContainers, true, now)
	setCondition(s, corev1.PodInitialized, true, now)
	setCondition(s, corev1.ContainersReady, ready, now)
	setCondition(s, corev1.PodReady, ready, now)
}

// phaseOf returns the phase of a pod whose containers have started.
func phaseOf(containers []corev1.ContainerStatus) corev1.PodPhase {
	phase := corev1.PodSucceeded
	for _, c := range containers {
		if c.State.Terminated == nil {
			return corev1.PodRunning
		}
		if c.State.Terminated.ExitCode != 0 {
			phase = corev1.PodFailed
		}
	}
	return phase
}

func setCondition(s *corev1.PodStatus, kind corev1.PodConditionType, yes bool, now metav1.Time) {
	wanted := corev1.PodCondition{Type: kind, Status: corev1.ConditionFalse, LastTransitionTime: now}
	if yes {
		wanted.Status = corev1.ConditionTrue
	}
	for i, c := range s.Conditions {
		if c.Type == kind {
			if c.Status != wanted.Status {
				s.Conditions[i] = wanted
			}
			return
		}
	}
	s.Conditions = append(s.Conditions, wanted)
}
