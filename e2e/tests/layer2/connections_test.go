//go:build e2e

package layer2

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// Connections stay open when their address moves between healthy nodes: when a node is drained, and
// when it returns to service. With drainTime 0s, all clients switch to the new owner at once,
// and the new owner passes their segments on.
func TestConnectionsStayOpenWhenAddressesMove(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	const count = 50
	addresses, owner, next := announce(ctx, t, "connections", dualStack)
	// Connect from the router, because awaitOwner sends its requests from the host "client". That
	// host learns the new owner's MAC address from the replies, so its connections would move too
	// early.
	open, err := herald.OpenConnections(ctx, cluster, lab.Router, addresses, count)
	must.Succeed(t, err)
	defer open.Stop()

	exclude(ctx, t, owner)
	awaitOwner(ctx, t, addresses, next)
	checkRouterUses(ctx, t, addresses, owner)
	include(ctx, t, owner)
	awaitOwner(ctx, t, addresses, owner)
	checkOpen(t, open, 2*count)

	advertise(ctx, t, "connections", "drainTime: 0s")
	must.Succeed(t, herald.AwaitRing(ctx, cluster, all()...))
	exclude(ctx, t, owner)
	must.Succeed(t, herald.AwaitNeighbour(ctx, cluster, lab.Router, addresses, next))
	checkOpen(t, open, 2*count)
}

// An operator runs kubectl drain and kubectl uncordon, without the exclude label. The connections
// go through the drained node to pods on other nodes.
func TestConnectionsStayOpenWhenANodeIsCordonedAndDrained(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	const count = 50
	// The Service selects only the pods on other nodes: Herald cannot keep the connections to an
	// evicted pod open.
	addresses := service(ctx, t, "cordon", dualStack, func(svc *corev1.Service) { svc.Spec.Selector["test"] = "cordon" })
	advertise(ctx, t, "cordon")
	owner := first(addresses[0], all()...)
	next := first(addresses[0], others(owner)...)
	kubectl(ctx, t, "label", "pods", "--selector", "app=web", "--field-selector", "spec.nodeName!="+string(owner), "test=cordon")
	t.Cleanup(func() { // each node gets a pod again
		ctx := context.Background()
		kubectl(ctx, t, "uncordon", string(owner))
		kubectl(ctx, t, "scale", "deployment/web", "--replicas=0")
		kubectl(ctx, t, "wait", "pods", "--selector", "app=web", "--for=delete", "--timeout=5m")
		kubectl(ctx, t, "scale", "deployment/web", "--replicas=3")
		must.Succeed(t, cluster.AwaitRollout(ctx, "default", "deployment/web"))
		must.Succeed(t, herald.AwaitReady(ctx, cluster))
	})
	awaitOwner(ctx, t, addresses, owner)
	open, err := herald.OpenConnections(ctx, cluster, lab.Router, addresses, count)
	must.Succeed(t, err)
	defer open.Stop()
	clients, err := herald.StartSlowClients(ctx, cluster, lab.Router, addresses)
	must.Succeed(t, err)
	defer clients.Stop()

	kubectl(ctx, t, "drain", string(owner), "--ignore-daemonsets", "--delete-emptydir-data")
	awaitOwner(ctx, t, addresses, next)
	must.Succeed(t, clients.AwaitSteady(ctx, time.Now()))
	checkRouterUses(ctx, t, addresses, owner)
	kubectl(ctx, t, "uncordon", string(owner))
	awaitOwner(ctx, t, addresses, owner)
	must.Succeed(t, clients.AwaitSteady(ctx, time.Now()))

	checkOpen(t, open, 2*count)
	for i, report := range clients.Stop() {
		if report.Failed+report.Reset > 0 {
			t.Errorf("new connections to %s: %s", addresses[i], report)
		}
	}
}

// checkOpen checks that none of the connections broke.
func checkOpen(t *testing.T, open *herald.Connections, count int) {
	t.Helper()
	if broken := open.Broken(); len(broken) > 0 {
		t.Errorf("%d of %d connections broke, the first one with: %v", len(broken), count, broken[0])
	}
}

// checkRouterUses notices a needless move, which open connections would survive.
func checkRouterUses(ctx context.Context, t *testing.T, addresses []netip.Addr, node lab.Host) {
	t.Helper()
	if err := herald.CheckNeighbour(ctx, cluster, lab.Router, addresses, node); err != nil {
		t.Error(err)
	}
}

// A node cannot distinguish a short isolation of its switch port from a failure of all other nodes,
// so it takes over their addresses. When the isolation ends, the node must not redirect the clients
// of these addresses to itself.
func TestConnectionsStayOpenWhenAnIsolatedNodeReturns(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	const count = 20
	addresses, owner, next := announce(ctx, t, "isolation", dualStack)
	last := first(addresses[0], slices.DeleteFunc(others(owner), func(n lab.Host) bool { return n == next })...)
	takeovers := func(node lab.Host) string { // an isolated node cannot write a status
		return onNode(ctx, t, node, "cat /var/log/"+herald.Namespace+`_speaker-*.log | grep 'service announced.*default/isolation' | wc -l`)
	}
	// End each isolation in the pause between two gratuitous frames. The node needs a few
	// milliseconds to notice the end, and a frame sent in that time would redirect the clients. A
	// test that stalls misses the pause, so it repeats the isolation.
	const missesPause = 100 * time.Millisecond
	for _, isolation := range []struct {
		node          lab.Host
		afterTakeover time.Duration
	}{{next, 300 * time.Millisecond}, {last, 300 * time.Millisecond}, {next, 3800 * time.Millisecond}, {last, 1400 * time.Millisecond}} {
		must.Succeed(t, herald.Repeat(t.Logf, missesPause, func() error {
			onNode(ctx, t, lab.Router, "ip neigh flush dev eth0")
			open := must.Get(herald.OpenConnections(ctx, cluster, lab.Router, addresses, count))(t)
			defer open.Stop()
			before := takeovers(isolation.node)
			must.Succeed(t, cluster.Isolate(ctx, lab.LAN, isolation.node))
			await(ctx, t, "the isolated node to take the addresses", func(context.Context) error {
				if takeovers(isolation.node) == before {
					return errors.New("its log shows no new takeover")
				}
				return nil
			})
			time.Sleep(isolation.afterTakeover)
			must.Succeed(t, cluster.Unisolate(ctx, lab.LAN, isolation.node))
			must.Succeed(t, herald.AwaitGossip(ctx, cluster, all()...))
			awaitOwner(ctx, t, addresses, owner)
			time.Sleep(3 * time.Second) // the rest of the node's burst must not follow
			redirected := herald.CheckNeighbour(ctx, cluster, lab.Router, addresses, owner)
			return errors.Join(redirected, errors.Join(open.Broken()...))
		}))
	}
}

// The metrics of a speaker show how it noticed the failures of other speakers.
func TestMetricsCountFailuresByKind(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	addresses, owner, next := announce(ctx, t, "detection")
	counts := func(kind string, fault func()) {
		t.Helper()
		awaitGrowth(ctx, t, next, `metallb_speaker_failure_detection_seconds_count{kind="`+kind+`"}`, fault)
	}
	t.Cleanup(func() { must.Succeed(t, cluster.CableIn(context.Background(), owner)) })
	counts("node", func() {
		must.Succeed(t, cluster.CableOut(ctx, owner))
		awaitOwner(ctx, t, addresses, next)
	})
	must.Succeed(t, cluster.CableIn(ctx, owner))
	awaitOwner(ctx, t, addresses, owner)
	must.Succeed(t, herald.AwaitGossip(ctx, cluster, all()...))
	awaitGuard(ctx, t, next, owner)
	counts("crash", func() { crashSpeaker(ctx, t, owner, func() {}) })
}

// awaitGrowth waits until a time series of the speaker on a node has grown since before a change.
func awaitGrowth(ctx context.Context, t *testing.T, node lab.Host, series string, change func()) {
	t.Helper()
	before := must.Get(herald.SpeakerMetric(ctx, cluster, node, series))(t)
	change()
	must.Succeed(t, herald.AwaitSpeakerMetric(ctx, cluster, node, series, func(now float64) bool { return now > before }))
}

// idleForASecond matches the output of "ss --info" for a connection that has sent nothing for 1,000
// ms or more.
var idleForASecond = regexp.MustCompile(`lastsnd:\d{4}`)

// awaitGuard waits until one speaker has held a connection to another for a second. Only then does
// the end of that connection count as a crash.
func awaitGuard(ctx context.Context, t *testing.T, guard, guarded lab.Host) {
	t.Helper()
	await(ctx, t, fmt.Sprintf("%s to hold a connection to %s", guard, guarded), func(ctx context.Context) error {
		connections := onNode(ctx, t, guard, fmt.Sprintf("ss --tcp --numeric --info state established dst %s:7946", lab.AddressesOf(guarded).V4))
		if !idleForASecond.MatchString(connections) {
			return fmt.Errorf("the connections are %s", connections)
		}
		return nil
	})
}

// With spanning tree, the port of a switch drops all packets for some time after a cable is plugged
// in. externalTrafficPolicy is Local, so that no connection depends on the disconnected node.
func TestConnectionsStayOpenWhileSpanningTreeBlocksAPort(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	const count = 20
	addresses, owner, next := announce(ctx, t, "spanning-tree", dualStack, local)
	open, err := herald.OpenConnections(ctx, cluster, lab.Router, addresses, count)
	must.Succeed(t, err)
	defer open.Stop()
	must.Succeed(t, cluster.CableOut(ctx, next))
	must.Succeed(t, cluster.Isolate(ctx, lab.LAN, next))
	time.Sleep(10 * time.Second) // the cable is out
	must.Succeed(t, cluster.CableIn(ctx, next))
	time.Sleep(5 * time.Second) // the port is blocked
	must.Succeed(t, cluster.Unisolate(ctx, lab.LAN, next))
	awaitOwner(ctx, t, addresses, owner)
	time.Sleep(10 * time.Second) // no frame of the node may take the clients
	checkRouterUses(ctx, t, addresses, owner)
	checkOpen(t, open, 2*count)
}

// The clients are behind a router, and all their connections go to one node, "home".
// externalTrafficPolicy is Local, so no other node takes part.
//
// To check a neighbor entry, the router's kernel first sends a unicast request to "home". If "home"
// does not answer, the router asks all hosts. The test triggers this check after each step.
func TestConnectionsStayOpenWhileNodesAndSpeakersRestart(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	const count = 20
	addresses, owner, home := announce(ctx, t, "maintenance", dualStack, local)
	t.Cleanup(func() { must.Succeed(t, cluster.CableIn(context.Background(), owner)) })
	must.Succeed(t, cluster.CableOut(ctx, owner))
	awaitOwner(ctx, t, addresses, home)

	onNode(ctx, t, lab.Router, "ip neigh flush dev eth0; sysctl -qw net.ipv4.neigh.eth0.ucast_solicit=30 net.ipv6.neigh.eth0.ucast_solicit=30") // a busy speaker answers late
	open, err := herald.OpenConnections(ctx, cluster, lab.Far, addresses, count)
	must.Succeed(t, err)
	defer open.Stop()
	setEntries := func(command string) {
		t.Helper()
		for _, a := range addresses {
			onNode(ctx, t, lab.Router, fmt.Sprintf(command, a))
		}
	}
	check := func(what string) {
		t.Helper()
		for _, a := range addresses {
			await(ctx, t, fmt.Sprintf("%s: the router to reach %s", what, a), func(context.Context) error {
				if entry := onNode(ctx, t, lab.Router, "ip neigh show "+a.String()); !strings.Contains(entry, "REACHABLE") {
					return fmt.Errorf("its entry is %q", entry)
				} else if !strings.Contains(entry, mac(home).String()) {
					t.Fatalf("%s: the router uses a node other than %s: %s", what, home, entry)
				}
				return nil
			})
		}
		if broken := open.Broken(); len(broken) > 0 {
			t.Fatalf("%s: %d of %d connections broke, the first one with: %v", what, len(broken), 2*count, broken[0])
		}
	}
	probe := "ip neigh replace %s lladdr " + mac(home).String() + " dev eth0 nud probe"
	crash := func() {
		crashSpeaker(ctx, t, home, func() {
			// Wait until another speaker answers with the MAC address of the node "home". It does
			// so once it has noticed the crash, which takes some milliseconds.
			awaitOwner(ctx, t, addresses, home)
			setEntries("ip neigh delete %s dev eth0")
			check("while the speaker is gone")
		})
	}
	for _, step := range []struct {
		what   string
		change func()
		owner  lab.Host
	}{
		{"the original owner is back", func() { must.Succeed(t, cluster.CableIn(ctx, owner)) }, owner},
		{"the speaker of the previous owner crashed", crash, owner},
		{"all speakers were restarted", func() { restartSpeakers(ctx, t) }, owner},
		{"home is preferred", func() {
			advertise(ctx, t, "maintenance", "preferredNodeSelectors: [{weight: 1, preference: {matchLabels: {kubernetes.io/hostname: "+string(home)+"}}}]")
		}, home},
		{"the speaker of the owner crashed", crash, home},
		{"all speakers were restarted again", func() { restartSpeakers(ctx, t) }, home},
		{"the L2Advertisement selects another node", func() { advertise(ctx, t, "maintenance", "nodeSelectors: "+nodes(owner)) }, owner},
	} {
		step.change()
		awaitOwner(ctx, t, addresses, step.owner)
		setEntries(probe)
		check(step.what)
	}
}

// crashSpeaker kills the speaker of a node, and calls the given function before the speaker restarts.
func crashSpeaker(ctx context.Context, t *testing.T, node lab.Host, meanwhile func()) {
	t.Helper()
	pod, err := herald.Speaker(ctx, cluster, node)
	must.Succeed(t, err)
	resume := func(ctx context.Context) { onNode(ctx, t, node, "kill -CONT $(pidof light-kubelet)") }
	t.Cleanup(func() { resume(context.Background()) })
	onNode(ctx, t, node, "kill -STOP $(pidof light-kubelet)")
	must.Succeed(t, herald.Kill(ctx, cluster, pod))
	meanwhile()
	resume(ctx)
	await(ctx, t, "the speaker on "+string(node)+" to run again", func(ctx context.Context) error {
		now, err := cluster.Client().CoreV1().Pods(herald.Namespace).Get(ctx, pod.Name, metav1.GetOptions{})
		if err == nil && (restarts(now) == restarts(pod) || !herald.MainStatus(now).Ready) {
			err = fmt.Errorf("its state is %+v", herald.MainStatus(now))
		}
		return err
	})
}

func restarts(pod *corev1.Pod) int32 { return herald.MainStatus(pod).RestartCount }

func restartSpeakers(ctx context.Context, t *testing.T) {
	t.Helper()
	kubectl(ctx, t, "rollout", "restart", "--namespace", herald.Namespace, "daemonset/speaker")
	must.Succeed(t, herald.AwaitReady(ctx, cluster))
}
