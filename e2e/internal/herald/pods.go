package herald

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/herald-lb/herald/e2e/lab"
)

// Filter is the name of the second container in a speaker's pod.
const Filter = "filter"

// LeadingController waits until a controller is the leader, and returns its pod.
func LeadingController(ctx context.Context, l *lab.Lab) (leader *corev1.Pod, err error) {
	err = Await(ctx, "a leading controller", func(ctx context.Context) error {
		leader, err = holderOfLease(ctx, l)
		return err
	})
	return leader, err
}

// holderOfLease returns the pod of the controller that holds the leader election Lease.
func holderOfLease(ctx context.Context, l *lab.Lab) (*corev1.Pod, error) {
	lease, err := l.Client().CoordinationV1().Leases(Namespace).Get(ctx, "metallb-controller", metav1.GetOptions{})
	if err != nil {
		return nil, fmt.Errorf("find the leading controller: %w", err)
	}
	holder := lease.Spec.HolderIdentity
	return findPod(ctx, l, "controller", func(p corev1.Pod) bool { return holder != nil && p.Name == *holder })
}

// Speaker returns the speaker pod of a node.
func Speaker(ctx context.Context, l *lab.Lab, node lab.Host) (*corev1.Pod, error) {
	return findPod(ctx, l, "speaker", func(p corev1.Pod) bool { return p.Spec.NodeName == string(node) })
}

func findPod(ctx context.Context, l *lab.Lab, component string, match func(corev1.Pod) bool) (*corev1.Pod, error) {
	pods, err := Pods(ctx, l, component)
	if err != nil {
		return nil, err
	}
	for _, p := range pods {
		if p.DeletionTimestamp == nil && p.Status.Phase == corev1.PodRunning && match(p) {
			return &p, nil
		}
	}
	return nil, fmt.Errorf("find the %s pod: no running pod matches (%d pods checked)", component, len(pods))
}

// Pods returns all pods of a component: controller or speaker.
func Pods(ctx context.Context, l *lab.Lab, component string) ([]corev1.Pod, error) {
	list, err := l.Client().CoreV1().Pods(Namespace).List(ctx, metav1.ListOptions{LabelSelector: "app=metallb,component=" + component})
	if err != nil {
		return nil, fmt.Errorf("list %s pods: %w", component, err)
	}
	return list.Items, nil
}

// Restarts returns the number of container restarts in all of Herald's pods.
func Restarts(ctx context.Context, l *lab.Lab) (int, error) {
	restarts := 0
	for _, component := range []string{"controller", "speaker"} {
		pods, err := Pods(ctx, l, component)
		if err != nil {
			return 0, err
		}
		for _, p := range pods {
			for _, c := range p.Status.ContainerStatuses {
				restarts += int(c.RestartCount)
			}
		}
	}
	return restarts, nil
}

// Kill sends SIGKILL to the process of a pod's first container. The kubelet restarts the container.
func Kill(ctx context.Context, l *lab.Lab, p *corev1.Pod) error { return Signal(ctx, l, p, "KILL") }

// Signal sends a signal, such as STOP, to the process of a pod's first container, as soon as that
// process runs.
func Signal(ctx context.Context, l *lab.Lab, p *corev1.Pod, signal string) error {
	return SignalContainer(ctx, l, p, p.Spec.Containers[0].Name, signal)
}

// SignalContainer sends a signal to the process of a container, as soon as that process runs.
func SignalContainer(ctx context.Context, l *lab.Lab, p *corev1.Pod, container, signal string) error {
	return Await(ctx, "a process of pod "+p.Name, func(ctx context.Context) error {
		pid, err := ContainerPID(ctx, l, p, container)
		if err != nil {
			return err
		}
		_, err = l.Exec(ctx, lab.Host(p.Spec.NodeName), "kill", "-"+signal, pid)
		return err
	})
}

// MainStatus returns the status of a pod's first container, which is empty before the kubelet has
// written it. The kubelet sorts the statuses by name, so a speaker's is not the first.
func MainStatus(p *corev1.Pod) corev1.ContainerStatus { return statusOf(p, p.Spec.Containers[0].Name) }

func statusOf(p *corev1.Pod, container string) corev1.ContainerStatus {
	for _, status := range p.Status.ContainerStatuses {
		if status.Name == container {
			return status
		}
	}
	return corev1.ContainerStatus{}
}

// PID returns the process ID of a pod's first container in the PID namespace of its node.
func PID(ctx context.Context, l *lab.Lab, p *corev1.Pod) (string, error) {
	return ContainerPID(ctx, l, p, p.Spec.Containers[0].Name)
}

// ContainerPID returns the process ID of a container, such as [Filter], in the PID namespace of its
// node.
func ContainerPID(ctx context.Context, l *lab.Lab, p *corev1.Pod, container string) (string, error) {
	runtime, id, found := strings.Cut(statusOf(p, container).ContainerID, "://")
	if !found {
		return "", fmt.Errorf("find the process of pod %s: it has no container %s yet", p.Name, container)
	}
	if runtime == "light" {
		return lightPID(ctx, l, p, container)
	}
	tasks, err := l.Exec(ctx, lab.Host(p.Spec.NodeName), "ctr", "-n", "k8s.io", "tasks", "list")
	if err != nil {
		return "", err
	}
	for line := range strings.Lines(tasks) {
		if task := strings.Fields(line); len(task) > 1 && task[0] == id {
			return task[1], nil
		}
	}
	return "", fmt.Errorf("find the process of pod %s: container %s is not running", p.Name, id)
}

// lightPID returns the process ID on a light node, which has no container runtime. It searches for the
// environment variable by which the light kubelet marks the processes of a container.
func lightPID(ctx context.Context, l *lab.Lab, p *corev1.Pod, container string) (string, error) {
	mark := fmt.Sprintf("LIGHT_CONTAINER=%s/%s", p.UID, container)
	script := "for file in $(grep --files-with-matches --no-messages --null-data --line-regexp " + mark + " /proc/[0-9]*/environ); do " +
		"cat ${file%environ}stat 2>/dev/null; done; true"
	stats, err := l.Exec(ctx, lab.Host(p.Spec.NodeName), "sh", "-c", script)
	pid := topProcess(stats)
	if err == nil && pid == "" {
		err = errors.New("not running")
	}
	if err != nil {
		return "", fmt.Errorf("find the process of pod %s: %w", p.Name, err)
	}
	return pid, nil
}

// topProcess takes one line of /proc/PID/stat for each process, and returns the PID of a process
// whose parent is not among them. That is not always the lowest PID, because PIDs wrap around.
func topProcess(stats string) string {
	parents := map[string]string{}
	for line := range strings.Lines(stats) {
		if fields := strings.Fields(line); len(fields) > 3 {
			parents[fields[0]] = fields[3]
		}
	}
	for pid, parent := range parents {
		if parents[parent] == "" {
			return pid
		}
	}
	return ""
}

// ReadProcFile reads a file below /proc/PID of a pod's first container.
func ReadProcFile(ctx context.Context, l *lab.Lab, p *corev1.Pod, name string) (string, error) {
	return ReadContainerProcFile(ctx, l, p, p.Spec.Containers[0].Name, name)
}

// ReadContainerProcFile reads a file below /proc/PID of a container.
func ReadContainerProcFile(ctx context.Context, l *lab.Lab, p *corev1.Pod, container, name string) (string, error) {
	pid, err := ContainerPID(ctx, l, p, container)
	if err != nil {
		return "", err
	}
	return l.Exec(ctx, lab.Host(p.Spec.NodeName), "cat", "/proc/"+pid+"/"+name)
}

// Memory is the memory of a process in bytes, from proc_pid_status(5).
type Memory struct {
	// Resident (VmRSS) includes the pages of the program's file. All processes of a program share
	// these pages, and the kernel can drop them.
	Resident int
	// Anonymous (RssAnon) is the part of Resident that holds the heap and the stacks.
	Anonymous int
}

// ReadMemory returns the memory of the main process of a pod.
func ReadMemory(ctx context.Context, l *lab.Lab, p *corev1.Pod) (m Memory, err error) {
	status, err := ReadProcFile(ctx, l, p, "status")
	if err != nil {
		return Memory{}, err
	}
	for field, bytes := range map[string]*int{"VmRSS": &m.Resident, "RssAnon": &m.Anonymous} {
		_, rest, _ := strings.Cut(status, field+":")
		if _, err := fmt.Sscan(rest, bytes); err != nil {
			return Memory{}, fmt.Errorf("read %s of pod %s: %w", field, p.Name, err)
		}
		*bytes <<= 10 // the unit is kB
	}
	return m, nil
}

// Drain cordons a node and evicts the pods with the given label from it. Tests do that before they
// disconnect the node, to measure only the move of an address. The suite "sequences" leaves the
// pods on the node. A cordoned node gives up its layer 2 addresses. To let it announce them again,
// call Uncordon after the evicted pods have been replaced on other nodes.
func Drain(ctx context.Context, l *lab.Lab, node lab.Host, label string) error {
	drain := l.Kubectl(ctx, "drain", string(node), "--pod-selector", label)
	if output, err := drain.CombinedOutput(); err != nil {
		return fmt.Errorf("drain %s: %w: %s", node, err, output)
	}
	return nil
}

// Uncordon makes a drained node schedulable again.
func Uncordon(ctx context.Context, l *lab.Lab, node lab.Host) error {
	if output, err := l.Kubectl(ctx, "uncordon", string(node)).CombinedOutput(); err != nil {
		return fmt.Errorf("uncordon %s: %w: %s", node, err, output)
	}
	return nil
}

// SetBGPDrainTime restarts the speakers with the flag --bgp-drain-time. The returned function
// restores the previous flags.
func SetBGPDrainTime(ctx context.Context, l *lab.Lab, drainTime time.Duration) (restore func(context.Context) error, err error) {
	return AddSpeakerFlag(ctx, l, fmt.Sprint("--bgp-drain-time=", drainTime))
}

// AddSpeakerFlag restarts the speakers with one more flag. The returned function removes the flag
// that was added last.
func AddSpeakerFlag(ctx context.Context, l *lab.Lab, flag string) (restore func(context.Context) error, err error) {
	patch := func(ctx context.Context, operation string) error {
		change := `[{"path": "/spec/template/spec/containers/0/args/0", ` + operation + `}]`
		if _, err := l.Client().AppsV1().DaemonSets(Namespace).Patch(ctx, "speaker", types.JSONPatchType, []byte(change), metav1.PatchOptions{}); err != nil {
			return err
		}
		return AwaitReady(ctx, l)
	}
	restore = func(ctx context.Context) error { return patch(ctx, `"op": "remove"`) }
	return restore, patch(ctx, fmt.Sprintf(`"op": "add", "value": %q`, flag))
}

// IsReady reports whether the condition Ready of a pod is true.
func IsReady(p *corev1.Pod) bool {
	return slices.ContainsFunc(p.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue
	})
}
