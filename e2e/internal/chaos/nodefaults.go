package chaos

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// Faults of nodes and speakers. The lab can run commands on a node while its cable is disconnected.

func disconnectCable(ctx context.Context, c *cluster, f fault) error {
	if err := c.lab.CableOut(ctx, f.node); err != nil {
		return err
	}
	sleep(ctx, f.duration)
	return c.lab.CableIn(ctx, f.node)
}

// disconnectSecondCable disconnects a node from the second network. The node stays in the gossip ring.
func disconnectSecondCable(ctx context.Context, c *cluster, f fault) error {
	if err := c.lab.Unplug(ctx, lab.LAN2, f.node); err != nil {
		return err
	}
	sleep(ctx, f.duration)
	return c.lab.PlugIn(ctx, lab.LAN2, f.node)
}

// isolatePort makes the switch of a random network drop all packets of the node. The link keeps its
// carrier.
func isolatePort(ctx context.Context, c *cluster, f fault) error {
	network := choose(f.rand(), lab.LAN, lab.LAN2)
	c.log.debugf("isolating %s on %s", f.node, network.Link())
	if err := c.lab.Isolate(ctx, network, f.node); err != nil {
		return err
	}
	sleep(ctx, f.duration)
	return c.lab.Unisolate(ctx, network, f.node)
}

// losePackets drops 10 % of the packets of a node in each direction, on the link to a random network.
func losePackets(ctx context.Context, c *cluster, f fault) error {
	link := choose(f.rand(), lab.LAN, lab.LAN2).Link()
	c.log.debugf("%s loses packets on %s", f.node, link)
	rules := "add table netdev loss\n"
	for _, direction := range []string{"ingress", "egress"} {
		rules += fmt.Sprintf("add chain netdev loss %[1]s { type filter hook %[1]s device %[2]s priority 0; }\n", direction, link)
		rules += fmt.Sprintf("add rule netdev loss %s numgen random mod 10 == 0 drop\n", direction)
	}
	if err := c.shell(ctx, f.node, "nft -f - <<'END'\n"+rules+"END"); err != nil {
		return err
	}
	sleep(ctx, f.duration)
	return c.shell(ctx, f.node, "nft delete table netdev loss")
}

// flapLink disconnects the cable repeatedly. Some outages are long enough for gossip to detect
// them, and some are not.
func flapLink(ctx context.Context, c *cluster, f fault) error {
	random := f.rand()
	for end := time.Now().Add(f.duration); time.Now().Before(end); {
		if err := c.lab.CableOut(ctx, f.node); err != nil {
			return err
		}
		sleep(ctx, upTo(random, 600*time.Millisecond))
		if err := c.lab.CableIn(ctx, f.node); err != nil {
			return err
		}
		sleep(ctx, upTo(random, 600*time.Millisecond))
	}
	return nil
}

func (f fault) rand() *rand.Rand { return rand.New(rand.NewPCG(f.random, 0)) }

func upTo(random *rand.Rand, d time.Duration) time.Duration {
	return time.Duration(random.Int64N(int64(d)))
}

// freezeNode stops all processes of a node, like a suspended virtual machine. The kernel still
// answers for the node's own addresses.
func freezeNode(ctx context.Context, c *cluster, f fault) error {
	if err := c.shell(ctx, f.node, "kill -STOP -1"); err != nil {
		return err
	}
	sleep(ctx, f.duration)
	return c.shell(ctx, f.node, "kill -CONT -1")
}

// nodeToPowerOff spares the node of the protected controller, which the schedule does not know.
func nodeToPowerOff(_ context.Context, c *cluster, planned lab.Host) (lab.Host, error) {
	if c.protectedController == nil || c.protectedController.Spec.NodeName != string(planned) {
		return planned, nil
	}
	for _, node := range c.lab.NodeNames() {
		if node != planned && node != protectedNode {
			return node, nil
		}
	}
	return "", errors.New("all nodes are protected")
}

func cutPower(ctx context.Context, c *cluster, f fault) error {
	if err := c.lab.Kill(ctx, f.node); err != nil {
		return err
	}
	sleep(ctx, f.duration)
	return c.lab.PowerOn(ctx, f.node)
}

func excludeNode(ctx context.Context, c *cluster, f fault) error {
	if err := c.setExcludeLabel(ctx, f.node, `""`); err != nil {
		return err
	}
	sleep(ctx, f.duration)
	return c.setExcludeLabel(ctx, f.node, "null")
}

// setExcludeLabel sets the label that excludes a node from load balancers, or removes it if the
// JSON value is null.
func (c *cluster) setExcludeLabel(ctx context.Context, node lab.Host, value string) error {
	patch := fmt.Sprintf(`{"metadata": {"labels": {%q: %s}}}`, corev1.LabelNodeExcludeBalancers, value)
	return herald.Await(ctx, "the label of "+string(node), func(ctx context.Context) error {
		_, err := c.client.CoreV1().Nodes().Patch(ctx, string(node), types.MergePatchType, []byte(patch), metav1.PatchOptions{})
		return err
	})
}

// nodeToDrain returns a node with a web pod, or "" if there is none.
func nodeToDrain(ctx context.Context, c *cluster, planned lab.Host) (lab.Host, error) {
	pods, err := c.client.CoreV1().Pods("default").List(ctx, metav1.ListOptions{LabelSelector: "app=web"})
	if err != nil {
		return "", err
	}
	return nodeWithPod(pods.Items, planned), nil
}

func drainNode(ctx context.Context, c *cluster, f fault) error {
	if f.node == "" {
		return fmt.Errorf("%w: no node has a pod", errNoEffect)
	}
	return errors.Join(
		herald.Drain(ctx, c.lab, f.node, "app=web"),
		c.lab.AwaitRollout(ctx, "default", "deployment/web"),
		herald.Uncordon(ctx, c.lab, f.node),
	)
}

// nodeWithPod returns the preferred node if it has a pod. Otherwise it returns any node with a pod.
func nodeWithPod(pods []corev1.Pod, preferred lab.Host) (other lab.Host) {
	for i := range pods {
		switch node := lab.Host(pods[i].Spec.NodeName); {
		case node == preferred:
			return node
		case node != "":
			other = node
		}
	}
	return other
}

func killSpeaker(ctx context.Context, c *cluster, f fault) error {
	pod, err := c.speaker(ctx, f.node)
	if err != nil {
		return err
	}
	return herald.Kill(ctx, c.lab, pod)
}

func shutDownSpeaker(ctx context.Context, c *cluster, f fault) error {
	pod, err := c.speaker(ctx, f.node)
	if err != nil {
		return err
	}
	return c.deletePod(ctx, pod)
}

func freezeSpeaker(ctx context.Context, c *cluster, f fault) error {
	pod, err := c.speaker(ctx, f.node)
	if err != nil {
		return err
	}
	return c.freeze(ctx, pod, f.duration)
}

// speaker waits until the speaker of a node runs, because another fault may have restarted it.
func (c *cluster) speaker(ctx context.Context, node lab.Host) (pod *corev1.Pod, err error) {
	err = herald.Await(ctx, "the speaker on "+string(node), func(ctx context.Context) error {
		pod, err = herald.Speaker(ctx, c.lab, node)
		return err
	})
	return pod, err
}

// freeze suspends the process of a pod and resumes it after the given duration.
func (c *cluster) freeze(ctx context.Context, pod *corev1.Pod, duration time.Duration) error {
	pid, err := herald.PID(ctx, c.lab, pod)
	if err != nil {
		return err
	}
	node := lab.Host(pod.Spec.NodeName)
	if err := c.shell(ctx, node, "kill -STOP "+pid); err != nil {
		return err
	}
	sleep(ctx, duration)
	return c.shell(ctx, node, "kill -CONT "+pid)
}

func (c *cluster) deletePod(ctx context.Context, pod *corev1.Pod) error {
	return c.kubectl(ctx, "delete", "pod", "--namespace", pod.Namespace, pod.Name, "--ignore-not-found")
}

// bfdProcess matches the command line of the BFD process that each speaker starts. All speakers
// have one, because the BGPPeer in configuration.yaml has a BFD profile.
const bfdProcess = "^/proc/self/exe bfd$"

// bfdTimeout is how long killBFD waits for a BFD process. The process does not exist while the
// speaker starts, or just after another kill.
const bfdTimeout = 10 * time.Second

func killBFD(ctx context.Context, c *cluster, f fault) error {
	ctx, cancel := context.WithTimeout(ctx, bfdTimeout)
	defer cancel()
	err := herald.Await(ctx, "a BFD process", func(ctx context.Context) error {
		_, err := c.lab.Exec(ctx, f.node, "pkill", "-KILL", "-f", bfdProcess) // fails if there is no such process
		return err
	})
	if err != nil {
		return fmt.Errorf("%w: %w", errNoEffect, err)
	}
	return nil
}

// disturbance disturbs a process until the context ends.
type disturbance func(context.Context, *os.Process) error

func freezeProcess(ctx context.Context, p *os.Process) error {
	err := p.Signal(syscall.SIGSTOP)
	<-ctx.Done()
	return errors.Join(err, p.Signal(syscall.SIGCONT))
}

// starveProcess lets a process run for a tenth of the time, like a container that uses up its CPU
// limit. The process still answers each ARP request before the next request arrives, so that the
// checks see its answers.
func starveProcess(ctx context.Context, p *os.Process) (err error) {
	for err == nil && ctx.Err() == nil {
		err = p.Signal(syscall.SIGSTOP)
		sleep(ctx, 27*time.Millisecond)
		err = errors.Join(err, p.Signal(syscall.SIGCONT))
		sleep(ctx, 3*time.Millisecond)
	}
	return err
}

func killProcess(_ context.Context, p *os.Process) error { return p.Kill() }

// starveSpeaker gives a speaker little CPU time. Addresses may move, but each must have exactly one
// responder during the fault.
func starveSpeaker(ctx context.Context, c *cluster, f fault) error {
	return c.disturbSpeakers(ctx, starveProcess, []lab.Host{f.node}, func() error {
		sleep(ctx, f.duration)
		return c.awaitSingleResponders(ctx)
	})
}

// cutOffWithWatchers disconnects a node and, at the same moment, disturbs the speakers that watch
// it. The remaining nodes must notice the failure and take over.
func cutOffWithWatchers(disturb disturbance) func(context.Context, *cluster, fault) error {
	return func(ctx context.Context, c *cluster, f fault) error {
		return c.disturbSpeakers(ctx, disturb, watchers(c.lab.NodeNames(), f.node), func() error {
			err := c.lab.CableOut(ctx, f.node)
			if err == nil {
				err = c.awaitSingleResponders(ctx, f.node)
			}
			return errors.Join(err, c.lab.CableIn(ctx, f.node))
		})
	}
}

// watchers returns the two nodes whose speakers watch a node: the node's two predecessors in the
// ring of nodes, sorted by name.
func watchers(nodes []lab.Host, node lab.Host) []lab.Host {
	i, n := slices.Index(nodes, node), len(nodes)
	return []lab.Host{nodes[(i+n-1)%n], nodes[(i+n-2)%n]}
}

// disturbSpeakers disturbs the speakers of the given nodes while a function runs.
func (c *cluster) disturbSpeakers(ctx context.Context, disturb disturbance, nodes []lab.Host, during func() error) error {
	var speakers []*os.Process
	for _, node := range nodes {
		p, err := c.speakerProcess(ctx, node)
		if err != nil {
			return err
		}
		speakers = append(speakers, p)
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var disturbed errgroup.Group
	for _, p := range speakers {
		disturbed.Go(func() error { return disturb(ctx, p) })
	}
	err := during()
	stop()
	return errors.Join(err, disturbed.Wait())
}

// speakerProcess returns the speaker of a node as a process of this machine, so that signals reach
// it without delay.
func (c *cluster) speakerProcess(ctx context.Context, node lab.Host) (*os.Process, error) {
	pod, err := c.speaker(ctx, node)
	if err != nil {
		return nil, err
	}
	pid, err := c.machinePID(ctx, pod)
	if err != nil {
		return nil, err
	}
	return os.FindProcess(pid)
}

// machinePID returns the process ID of a pod in the PID namespace of this machine.
func (c *cluster) machinePID(ctx context.Context, pod *corev1.Pod) (int, error) {
	text, err := herald.PID(ctx, c.lab.NetnsOnly(), pod)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(text)
}
