package lab

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os/exec"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/util/connrotation"
)

// connect creates the Kubernetes clients. They dial from the host "control", because the real
// machine has no route into the lab.
func (l *Lab) connect() error {
	config, err := clientcmd.BuildConfigFromFlags("", l.Kubeconfig())
	if err != nil {
		return fmt.Errorf("read %s: %w", l.Kubeconfig(), err)
	}
	config.QPS = -1 // no rate limit in the client
	l.connections = connrotation.NewDialer(func(ctx context.Context, network, address string) (net.Conn, error) {
		if l.stacked {
			address = l.apiServer()
		}
		return l.Dial(ctx, Control, network, address)
	})
	config.Dial = l.connections.DialContext
	l.rest = config
	l.client, err = kubernetes.NewForConfig(config)
	return err
}

// Kubeconfig returns the administrator's kubeconfig file, for programs on a host of the lab (see
// Command).
func (l *Lab) Kubeconfig() string { return l.kubeconfig("admin") }

// RESTConfig returns the administrator's configuration for clients in this process.
func (l *Lab) RESTConfig() *rest.Config { return rest.CopyConfig(l.rest) }

// Client returns a client with administrator permissions.
func (l *Lab) Client() kubernetes.Interface { return l.client }

// Kubectl prepares a kubectl command.
func (l *Lab) Kubectl(ctx context.Context, args ...string) *exec.Cmd {
	if l.stacked {
		args = append([]string{"--server=" + l.serverFor(Control)}, args...)
	}
	return l.command(ctx, Control, append([]string{l.binaries.LookPath("kubectl")}, args...)...)
}

// Apply runs kubectl apply with YAML documents.
func (l *Lab) Apply(ctx context.Context, manifests string) error {
	return runKubectl(l.Kubectl(ctx, "apply", "-f", "-"), manifests)
}

// ApplyFile runs kubectl apply -f FILE.
func (l *Lab) ApplyFile(ctx context.Context, file string) error {
	return runKubectl(l.Kubectl(ctx, "apply", "-f", file), "")
}

// Delete deletes the objects in the manifests and waits until they are gone.
func (l *Lab) Delete(ctx context.Context, manifests string) error {
	return runKubectl(l.Kubectl(ctx, "delete", "--ignore-not-found", "-f", "-"), manifests)
}

// Manifest returns the standard input for kubectl. Version 1.31 would take YAML that begins with a
// brace for JSON.
func Manifest(text string) io.Reader {
	if strings.HasPrefix(strings.TrimSpace(text), "{") {
		text = "---\n" + text
	}
	return strings.NewReader(text)
}

func runKubectl(command *exec.Cmd, input string) error {
	command.Stdin = Manifest(input)
	if output, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("kubectl %s: %w: %s", strings.Join(command.Args[len(command.Args)-3:], " "), err, strings.TrimSpace(string(output)))
	}
	return nil
}

// createNode creates the Node object with its pod CIDRs, because the lab runs no controller that
// assigns them.
func (l *Lab) createNode(ctx context.Context, host Host) error {
	ranges := l.podCIDRsOf(host)
	node := &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: string(host), Labels: map[string]string{
			corev1.LabelHostname: string(host), corev1.LabelOSStable: "linux",
		}},
		Spec: corev1.NodeSpec{PodCIDR: ranges[0], PodCIDRs: ranges},
	}
	_, err := l.client.CoreV1().Nodes().Create(ctx, node, metav1.CreateOptions{})
	if err != nil && !apierrors.IsAlreadyExists(err) {
		return fmt.Errorf("create Node %s: %w", host, err)
	}
	return nil
}

// AwaitNodesReady waits until all nodes are Ready.
func (l *Lab) AwaitNodesReady(ctx context.Context) error {
	return l.awaitNodes(ctx, l.NodeNames(), time.Time{})
}

// awaitNodes waits for a Ready heartbeat after the given time, because the API server shows a dead
// node as Ready for a while.
func (l *Lab) awaitNodes(ctx context.Context, hosts []Host, since time.Time) error {
	var waiting []string
	err := poll(ctx, func(ctx context.Context) (bool, error) {
		nodes, err := l.client.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
		if err != nil {
			return false, err
		}
		waiting = notReady(hosts, nodes.Items, since)
		return len(waiting) == 0, nil
	})
	if err != nil {
		return fmt.Errorf("wait for %s to be Ready: %w", strings.Join(waiting, ", "), err)
	}
	return nil
}

func notReady(hosts []Host, nodes []corev1.Node, since time.Time) (waiting []string) {
	ready := map[string]bool{}
	for _, n := range nodes {
		ready[n.Name] = nodeIsReady(n, since)
	}
	for _, h := range hosts {
		if !ready[string(h)] {
			waiting = append(waiting, string(h))
		}
	}
	return waiting
}

// nodeIsReady requires a Ready heartbeat after the given time, and no not-ready or unreachable
// taint. It also accepts a heartbeat in the same second, because heartbeat times are truncated to
// whole seconds. An idle kubelet would not send the next heartbeat for five minutes.
func nodeIsReady(n corev1.Node, since time.Time) bool {
	for _, t := range n.Spec.Taints {
		if t.Key == corev1.TaintNodeNotReady || t.Key == corev1.TaintNodeUnreachable {
			return false
		}
	}
	for _, c := range n.Status.Conditions {
		if c.Type == corev1.NodeReady {
			return c.Status == corev1.ConditionTrue && !c.LastHeartbeatTime.Time.Before(since.Truncate(time.Second))
		}
	}
	return false
}

// AwaitRollout runs kubectl rollout status, for example with the workload "daemonset/speaker".
func (l *Lab) AwaitRollout(ctx context.Context, namespace, workload string) error {
	limit := defaultTimeout
	if end, ok := ctx.Deadline(); ok {
		limit = time.Until(end)
	}
	return runKubectl(l.Kubectl(ctx, "rollout", "status", "--namespace", namespace, workload, "--timeout", limit.String()), "")
}

// defaultTimeout limits waiting if the context has no deadline.
const defaultTimeout = 5 * time.Minute

// poll calls a function until it returns true or an error. It ignores temporary errors, because the
// API server may be down.
func poll(ctx context.Context, condition func(context.Context) (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, defaultTimeout)
	defer cancel()
	for {
		done, err := condition(ctx)
		if done || (err != nil && !isTemporary(err)) {
			return err
		}
		select {
		case <-ctx.Done():
			return errors.Join(ctx.Err(), err)
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// isTemporary reports whether an error may mean that the API server is not ready, or has no
// connection to etcd.
func isTemporary(err error) bool {
	var network net.Error
	timedOut := apierrors.IsTimeout(err) || apierrors.IsServerTimeout(err)
	notServing := apierrors.IsServiceUnavailable(err) || apierrors.IsTooManyRequests(err) || apierrors.IsInternalError(err)
	return errors.As(err, &network) || timedOut || notServing
}
