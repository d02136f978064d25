package sequences

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// World is a lab with three light nodes, two networks, Herald, and a web pod on each node.
type World struct {
	*lab.Lab
	// Root is the root directory of the repository, and Tested that of the commit whose programs run.
	Root, Tested string
	// nodes are the nodes that run.
	nodes        []lab.Host
	undo         []func(context.Context) error
	names, turns int
	// many holds the addresses of the Services of addHundred.
	many []netip.Addr
}

// Options returns the options of the lab.
func Options(name, tested string) lab.Options {
	return lab.Options{Name: name, Light: true, Networks: 2, Programs: herald.Programs(tested)}
}

// SetUp installs Herald and the pods.
func SetUp(ctx context.Context, l *lab.Lab, tested string) error {
	if err := herald.InstallLight(ctx, l, tested); err != nil {
		return err
	}
	if err := herald.Await(ctx, "the webhook", func(ctx context.Context) error { return l.Apply(ctx, objects) }); err != nil {
		return err
	}
	if _, err := l.Exec(ctx, lab.Router, "sysctl", "-qw", "net.ipv4.neigh.eth0.base_reachable_time_ms=14400000"); err != nil {
		return err
	}
	return l.AwaitRollout(ctx, "default", "daemonset/web")
}

// New returns the World of a lab that SetUp has prepared.
func New(l *lab.Lab, root, tested string) *World {
	return &World{Lab: l, Root: root, Tested: tested, nodes: l.NodeNames()}
}

const objects = `
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: lan, namespace: metallb-system}
spec: {addresses: [192.168.10.200-192.168.10.250, 192.168.40.200-192.168.40.250]}
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: bulk, namespace: metallb-system}
spec: {addresses: [10.200.0.0/16], serviceAllocation: {namespaces: [bulk]}}
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: {name: all, namespace: metallb-system}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
      - name: web
        image: lab.herald/web:1
        env: [{name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
        ports: [{name: http, containerPort: 8080}]
        readinessProbe: {httpGet: {path: /, port: http}, periodSeconds: 1}
`

// later adds a function that undoes a change at the end of the run.
func (w *World) later(undo func(context.Context) error) { w.undo = append(w.undo, undo) }

func (w *World) undoSince(ctx context.Context, first int, err *error) {
	for _, undo := range slices.Backward(w.undo[first:]) {
		*err = errors.Join(*err, undo(context.WithoutCancel(ctx)))
	}
	w.undo = w.undo[:first]
}

// steps runs functions until one fails.
func steps(all ...func() error) error {
	for _, step := range all {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

func sleep(d time.Duration) func() error { return func() error { time.Sleep(d); return nil } }

func (w *World) kubectl(ctx context.Context, line string) error {
	if output, err := w.Kubectl(ctx, strings.Fields(line)...).CombinedOutput(); err != nil {
		return fmt.Errorf("kubectl %s: %w: %s", line, err, output)
	}
	return nil
}

func (w *World) shell(ctx context.Context, host lab.Host, line string) error {
	_, err := w.Exec(ctx, host, "sh", "-ec", line)
	return err
}

// service is a Service with its nodes in the order of the election.
type service struct {
	addresses []netip.Addr
	ranking   []lab.Host
}

// services creates Services with consecutive addresses, and waits until their owners answer.
// "ranking" belongs to the first.
func (w *World) services(ctx context.Context, network lab.Network, count int, change func(*corev1.Service)) (s service, err error) {
	address := network.AddressesOf(lab.Client).V4.As4()
	for range count {
		w.names++
		address[3] = byte(200 + w.names%50)
		svc := herald.WebService(fmt.Sprint("web-", w.names), netip.AddrFrom4(address))
		svc.Spec.IPFamilyPolicy = nil
		if change != nil {
			change(svc)
		}
		all := w.Client().CoreV1().Services("default")
		if _, err := all.Create(ctx, svc, metav1.CreateOptions{}); err != nil {
			return s, err
		}
		w.later(func(ctx context.Context) error { return all.Delete(ctx, svc.Name, metav1.DeleteOptions{}) })
		s.addresses = append(s.addresses, netip.AddrFrom4(address))
	}
	s.ranking = herald.Ranking(s.addresses[0], w.nodes)
	return s, steps(
		func() error { return w.awaitFirstRanked(ctx, s.addresses) },
		func() error { return w.shell(ctx, lab.Client, "ip neighbour flush all") },
		func() error { return w.shell(ctx, lab.Router, "ip neighbour flush all") },
	)
}

// local lets no connection depend on the pod of another node, so only the move of the address counts.
func local(svc *corev1.Service) {
	svc.Spec.ExternalTrafficPolicy = corev1.ServiceExternalTrafficPolicyLocal
}

func (w *World) awaitFirstRanked(ctx context.Context, addresses []netip.Addr) error {
	for _, node := range w.nodes {
		owned := slices.DeleteFunc(slices.Clone(addresses), func(a netip.Addr) bool { return herald.Ranking(a, w.nodes)[0] != node })
		if _, err := herald.AwaitOwners(ctx, w.Lab, owned, herald.Only(node)); err != nil {
			return err
		}
	}
	return nil
}

func (w *World) awaitOwner(ctx context.Context, s service, owner lab.Host) func() error {
	return func() error {
		_, err := herald.AwaitOwners(ctx, w.Lab, s.addresses, herald.Only(owner))
		return err
	}
}

// drain gives a node the exclude label until the end of the run.
func (w *World) drain(ctx context.Context, node lab.Host) func() error {
	return func() error {
		w.later(func(ctx context.Context) error {
			return w.kubectl(ctx, fmt.Sprintf("label node %s %s-", node, corev1.LabelNodeExcludeBalancers))
		})
		return w.kubectl(ctx, fmt.Sprintf("label node %s %s=", node, corev1.LabelNodeExcludeBalancers))
	}
}

// restartSpeaker deletes the speaker pod of a node, and waits for the next one.
func (w *World) restartSpeaker(ctx context.Context, node lab.Host) func() error {
	return func() error { return w.deleteSpeakers(ctx, "--field-selector spec.nodeName="+string(node)) }
}

func (w *World) deleteSpeakers(ctx context.Context, selector string) error {
	return steps(
		func() error {
			return w.kubectl(ctx, "delete pods -n "+herald.Namespace+" -l component=speaker "+selector)
		},
		func() error { return w.awaitPods(ctx) },
	)
}

func (w *World) restartInTurn(ctx context.Context) error {
	return steps(
		func() error { return w.kubectl(ctx, "rollout restart -n "+herald.Namespace+" daemonset/speaker") },
		func() error { return herald.AwaitReady(ctx, w.Lab) },
	)
}

// awaitPods waits until each running node has a ready speaker and a ready web pod.
func (w *World) awaitPods(ctx context.Context) error {
	return herald.Await(ctx, "a speaker and a web pod on each node", func(ctx context.Context) error {
		pods, err := w.Client().CoreV1().Pods("").List(ctx, metav1.ListOptions{LabelSelector: "controller-revision-hash,app in (metallb,web)"})
		if err != nil {
			return err
		}
		ready := slices.DeleteFunc(pods.Items, func(p corev1.Pod) bool {
			return p.DeletionTimestamp != nil || !herald.IsReady(&p) || !slices.Contains(w.nodes, lab.Host(p.Spec.NodeName))
		})
		if len(ready) != 2*len(w.nodes) {
			return fmt.Errorf("%d pods are ready", len(ready))
		}
		return nil
	})
}

// awaitNodes waits until the speakers of the running nodes have found each other, and the pods are
// ready. Gossip comes first: the pods of a node that boots may still have their old status.
func (w *World) awaitNodes(ctx context.Context) func() error {
	return func() error {
		if err := herald.AwaitGossip(ctx, w.Lab, w.nodes...); err != nil {
			return err
		}
		return w.awaitPods(ctx)
	}
}

// AwaitCalm waits until Herald is whole again, and then for the time in which a false alarm would
// have its effect.
func (w *World) AwaitCalm(ctx context.Context) error {
	return steps(w.awaitNodes(ctx), func() error { return herald.AwaitReady(ctx, w.Lab) }, sleep(2*settleTime))
}

// settleTime is a time without changes. It separates the steps of a sequence, and lets a
// measurement begin on a machine at rest.
const settleTime = 2 * time.Second

// fail injects a fault into a node. At the end of the run, it repairs the fault, and waits until
// the node is back.
func (w *World) fail(ctx context.Context, node lab.Host, fault, repair func(context.Context, lab.Host) error) func() error {
	return func() error {
		w.later(func(ctx context.Context) error {
			return steps(func() error { return repair(ctx, node) }, w.awaitNodes(ctx), sleep(settleTime))
		})
		return fault(ctx, node)
	}
}

// pause stops all processes of a node and drops its packets, while its links keep their carrier.
func (w *World) pause(ctx context.Context, node lab.Host, d time.Duration) func() error {
	return func() error {
		began := time.Now()
		err := errors.Join(w.shell(ctx, node, "kill -STOP -1"), w.Isolate(ctx, lab.LAN2, node), w.Isolate(ctx, lab.LAN, node))
		time.Sleep(d - time.Since(began)/2)
		return errors.Join(err, w.Unisolate(ctx, lab.LAN, node), w.Unisolate(ctx, lab.LAN2, node), w.shell(ctx, node, "kill -CONT -1"))
	}
}
