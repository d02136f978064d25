// Package lightkubelet replaces the kubelet and the container runtime on light nodes, so that one
// machine can run a lab of many nodes. It keeps the Node Ready, configures pod networks, runs the
// programs of known images as plain processes, and writes pod status like a kubelet.
//
// Each program has its own root directory and the volumes, environment and network of its pod.
// Capabilities, users, limits and liveness probes are not supported. A container with an unknown
// image has no process and is reported as running.
package lightkubelet

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"runtime"
	"slices"
	"sync"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
)

// Node is a light node. Set the exported fields before Start.
type Node struct {
	Name      string
	Addresses func() []string // the result may change, as it does for a kubelet that has no --node-ip flag
	// ExternalAddresses returns the ExternalIPs.
	ExternalAddresses func() []string
	APIService        string // cluster IP of the Service "kubernetes"
	CNI               string // directory with CNI plugins
	Dir               string // directory for files of pods
	// Programs maps an image without tag to its program file. IMAGE/COMMAND names another program of
	// the image, for containers with that command.
	Programs map[string]string
	Client   kubernetes.Interface

	mu      sync.Mutex // guards workers
	workers map[types.UID]*podWorker
	running sync.WaitGroup
}

// ReadPrograms parses a file for Node.Programs: each line is an image and a program file.
func ReadPrograms(file string) (map[string]string, error) {
	f, err := os.Open(file)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	programs := map[string]string{}
	for lines := bufio.NewScanner(f); lines.Scan(); {
		var image, program string
		if _, err := fmt.Sscan(lines.Text(), &image, &program); err != nil {
			return nil, fmt.Errorf("read %s: line %q is not IMAGE PROGRAM: %w", file, lines.Text(), err)
		}
		programs[image] = program
	}
	return programs, nil
}

// heartbeatInterval is the kubelet's default for renewing the Lease.
const heartbeatInterval = 10 * time.Second

// Start runs the node until the context ends. It returns when the programs of all pods have exited.
func (n *Node) Start(ctx context.Context) error {
	n.workers = map[types.UID]*podWorker{}
	selector := fields.OneTermEqualSelector("spec.nodeName", n.Name).String()
	pods := cache.NewListWatchFromClient(n.Client.CoreV1().RESTClient(), "pods", metav1.NamespaceAll, fields.ParseSelectorOrDie(selector))
	_, controller := cache.NewInformerWithOptions(cache.InformerOptions{
		ListerWatcher: pods,
		ObjectType:    &corev1.Pod{},
		Handler: cache.ResourceEventHandlerFuncs{
			AddFunc:    func(o any) { n.handleUpdate(ctx, o.(*corev1.Pod)) },
			UpdateFunc: func(_, o any) { n.handleUpdate(ctx, o.(*corev1.Pod)) },
			DeleteFunc: func(o any) { n.handleDelete(o) },
		},
	})
	n.running.Go(func() { controller.RunWithContext(ctx) })
	for ; ctx.Err() == nil; sleep(ctx, heartbeatInterval) {
		n.sendHeartbeat(ctx)
	}
	n.running.Wait()
	return nil
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

// handleUpdate starts a worker for a new pod and stops the worker of a pod that is being deleted.
func (n *Node) handleUpdate(ctx context.Context, pod *corev1.Pod) {
	n.mu.Lock()
	defer n.mu.Unlock()
	r := n.workers[pod.UID]
	if r == nil {
		r = newPodWorker(n, pod)
		n.workers[pod.UID] = r
		n.running.Go(func() { r.run(ctx); n.removeWorker(pod.UID) })
	}
	if pod.DeletionTimestamp != nil {
		r.stop()
	}
	r.notify() // restore the pod status if another component changed it, as the node controller does while the node is unreachable
}

func (n *Node) handleDelete(object any) {
	if unknown, ok := object.(cache.DeletedFinalStateUnknown); ok {
		object = unknown.Obj
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if r := n.workers[object.(*corev1.Pod).UID]; r != nil {
		r.stop()
	}
}

func (n *Node) removeWorker(pod types.UID) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.workers, pod)
}

// sendHeartbeat writes the node status and renews the Lease that the node controller watches.
func (n *Node) sendHeartbeat(ctx context.Context) {
	if err := n.writeStatus(ctx); err != nil {
		log.Printf("write status of node %s: %v", n.Name, err)
	}
	if err := n.renewLease(ctx); err != nil {
		log.Printf("renew lease of node %s: %v", n.Name, err)
	}
}

func (n *Node) writeStatus(ctx context.Context) error {
	node, err := n.Client.CoreV1().Nodes().Get(ctx, n.Name, metav1.GetOptions{})
	if err != nil {
		return err
	}
	capacity := corev1.ResourceList{
		corev1.ResourceCPU:    resource.MustParse("64"),
		corev1.ResourceMemory: resource.MustParse("64Gi"),
		corev1.ResourcePods:   resource.MustParse("250"),
	}
	node.Status.Capacity, node.Status.Allocatable = capacity, capacity
	node.Status.Addresses = []corev1.NodeAddress{{Type: corev1.NodeHostName, Address: n.Name}}
	for _, a := range n.Addresses() {
		node.Status.Addresses = append(node.Status.Addresses, corev1.NodeAddress{Type: corev1.NodeInternalIP, Address: a})
	}
	for _, a := range n.ExternalAddresses() {
		node.Status.Addresses = append(node.Status.Addresses, corev1.NodeAddress{Type: corev1.NodeExternalIP, Address: a})
	}
	node.Status.NodeInfo = corev1.NodeSystemInfo{KubeletVersion: "light", OperatingSystem: "linux", Architecture: runtime.GOARCH}
	now := metav1.Now()
	ready := corev1.NodeCondition{
		Type: corev1.NodeReady, Status: corev1.ConditionTrue, Reason: "KubeletReady", Message: "light node",
		LastHeartbeatTime: now, LastTransitionTime: readyTransitionTime(node, now),
	}
	// Keep the conditions that other controllers have set.
	others := slices.DeleteFunc(node.Status.Conditions, func(c corev1.NodeCondition) bool { return c.Type == corev1.NodeReady })
	node.Status.Conditions = append(others, ready)
	_, err = n.Client.CoreV1().Nodes().UpdateStatus(ctx, node, metav1.UpdateOptions{})
	return err
}

func readyTransitionTime(node *corev1.Node, now metav1.Time) metav1.Time {
	for _, c := range node.Status.Conditions {
		if c.Type == corev1.NodeReady && c.Status == corev1.ConditionTrue {
			return c.LastTransitionTime
		}
	}
	return now
}

func (n *Node) renewLease(ctx context.Context) error {
	leases := n.Client.CoordinationV1().Leases(corev1.NamespaceNodeLease)
	seconds, now := int32(40), metav1.NowMicro()
	spec := coordinationv1.LeaseSpec{HolderIdentity: &n.Name, LeaseDurationSeconds: &seconds, RenewTime: &now}
	lease, err := leases.Get(ctx, n.Name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		lease = &coordinationv1.Lease{ObjectMeta: metav1.ObjectMeta{Name: n.Name}, Spec: spec}
		_, err = leases.Create(ctx, lease, metav1.CreateOptions{})
		return err
	}
	if err != nil {
		return err
	}
	lease.Spec = spec
	_, err = leases.Update(ctx, lease, metav1.UpdateOptions{})
	return err
}
