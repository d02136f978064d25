//go:build e2e

package layer2

import (
	"context"
	"fmt"
	"net/netip"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/arping"
	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

func fromClient(ctx context.Context, args ...string) (*exec.Cmd, error) {
	return cluster.Command(ctx, lab.Client, args...)
}

// watchOwners sends an ARP request from the client every 20 ms. The returned function stops the
// requests and returns the replies.
func watchOwners(ctx context.Context, t *testing.T, address netip.Addr) (stop func() []arping.Reply) {
	t.Helper()
	ctx, cancel := context.WithCancel(ctx)
	var replies []arping.Reply
	started, ended := make(chan struct{}), make(chan error, 1)
	watch := arping.OwnerWatch{Link: "eth0", Sender: lab.AddressesOf(lab.Client).V4, Target: address, Interval: 20 * time.Millisecond}
	go func() {
		var err error
		replies, err = arping.WatchOwnersFrom(ctx, fromClient, watch, func() { close(started) })
		ended <- err
	}()
	<-started
	return func() []arping.Reply {
		t.Helper()
		cancel()
		must.Succeed(t, <-ended)
		return replies
	}
}

// ownersOf returns the hosts that answered, in order of time. The entry is "both" where two hosts
// answered the same request.
func ownersOf(replies []arping.Reply) (owners []string) {
	byRequest := map[int]string{}
	last := 0
	for _, r := range replies {
		owner := r.MAC
		for _, h := range cluster.Hosts() {
			if mac(h).String() == r.MAC {
				owner = string(h)
			}
		}
		if before := byRequest[r.Request]; before != "" && before != owner {
			owner = "both"
		}
		byRequest[r.Request], last = owner, r.Request
	}
	for request := 0; request <= last; request++ {
		if owner := byRequest[request]; owner != "" && (len(owners) == 0 || owners[len(owners)-1] != owner) {
			owners = append(owners, owner)
		}
	}
	return owners
}

// While a speaker is frozen (SIGSTOP), another speaker answers with the MAC address of the frozen
// speaker's node, and later takes over. When the frozen speaker continues, its addresses move back
// exactly once.
func TestFrozenSpeaker(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	addresses, owner, next := announce(ctx, t, "frozen", dualStack)

	pod, err := herald.Speaker(ctx, cluster, owner)
	must.Succeed(t, err)
	pid, err := herald.PID(ctx, cluster, pod)
	must.Succeed(t, err)
	t.Cleanup(func() { onNode(context.Background(), t, owner, "kill -CONT "+pid) })
	must.Succeed(t, herald.Repeat(t.Logf, herald.FailoverStall, func() error {
		onNode(ctx, t, owner, "kill -STOP "+pid)
		awaitOwner(ctx, t, addresses, owner)
		awaitOwner(ctx, t, addresses, next) // after --l2-restart-time

		stop := watchOwners(ctx, t, addresses[0])
		onNode(ctx, t, owner, "kill -CONT "+pid)
		awaitOwner(ctx, t, addresses, owner)
		time.Sleep(2 * time.Second) // the addresses must not move again
		replies := stop()
		owners := ownersOf(replies)
		t.Logf("owners: %v; both answered for %v", owners, arping.Overlap(replies))
		// Both nodes may answer for a moment: requests have waited in the queue of the stopped process.
		if !endsWith(owners, owner) || !changedOnce(owners, string(next), string(owner)) {
			return fmt.Errorf("owners: %v, want %s and then %s", owners, next, owner)
		}
		return nil
	}))
}

func endsWith(owners []string, last lab.Host) bool {
	return len(owners) > 0 && owners[len(owners)-1] == string(last)
}

// changedOnce reports whether the address moved from one host to the other, and did not move back.
func changedOnce(owners []string, from, to string) bool {
	text := strings.Join(owners, " ")
	last := strings.LastIndex(text, from)
	return last < 0 || strings.Count(text[:last], to) <= 1
}

// While kube-proxy hangs, its node does not learn of new pods. So another node must answer new clients.
func TestKubeProxyHangs(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	addresses, owner, next := announce(ctx, t, "proxy", dualStack)

	signal := func(ctx context.Context, name string) { onNode(ctx, t, owner, "kill -"+name+" $(pidof kube-proxy)") }
	t.Cleanup(func() { signal(context.Background(), "CONT") })
	signal(ctx, "STOP")
	awaitOwner(ctx, t, addresses, next)
	signal(ctx, "CONT")
	awaitOwner(ctx, t, addresses, owner)
}

// healTimeout is a generous limit: speakers that lost contact try to reconnect every 5 seconds.
const healTimeout = time.Minute

// If only the gossip of a node is blocked, two nodes answer until gossip works again.
func TestPartition(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	addresses, owner, next := announce(ctx, t, "partition", dualStack)

	heal := func(ctx context.Context) {
		onNode(ctx, t, owner, "nft delete table inet partition 2>/dev/null || true")
	}
	t.Cleanup(func() { heal(context.Background()) })
	onNode(ctx, t, owner, "nft add table inet partition && nft add chain inet partition in '{ type filter hook input priority -300; }'")
	for _, match := range []string{"tcp dport", "tcp sport", "udp dport"} {
		onNode(ctx, t, owner, "nft add rule inet partition in "+match+" 7946 drop")
	}
	awaitMACs(ctx, t, addresses, string(owner), string(next))
	awaitUnreachable(ctx, t, owner, true)
	checkNodeProblem(ctx, t, "no answer on port 7946")
	await(ctx, t, "a speaker to report that another node also announces the Service", func(ctx context.Context) error {
		conditions, err := cluster.Kubectl(ctx, "get", "configurationstates", "--namespace", herald.Namespace, "--output", "jsonpath={..conditions}").Output()
		if err == nil && !strings.Contains(string(conditions), "other nodes announce the same Services as this node") {
			err = fmt.Errorf("the conditions are %s", conditions)
		}
		return err
	})
	stop := watchOwners(ctx, t, addresses[0])
	healed := time.Now()
	heal(ctx)
	awaitOwner(ctx, t, addresses, owner)
	replies := stop()
	both := time.Duration(0)
	for i, r := range replies {
		if i > 0 && replies[i-1].Request == r.Request && replies[i-1].MAC != r.MAC {
			both = r.Sent.Sub(healed)
		}
	}
	t.Logf("both nodes answered for %v after gossip was restored", both.Round(time.Millisecond))
	if both > healTimeout {
		t.Errorf("both nodes answered for longer than %v", healTimeout)
	}
	if owners := ownersOf(replies); !endsWith(owners, owner) {
		t.Errorf("owners: %v, want %s at the end", owners, owner)
	}
	awaitUnreachable(ctx, t, owner, false)
}

// awaitUnreachable waits until the speaker of a node reports (want is true) or no longer reports
// (want is false) that other speakers do not answer on the gossip port. All Pods are Ready in both
// cases.
func awaitUnreachable(ctx context.Context, t *testing.T, node lab.Host, want bool) {
	t.Helper()
	await(ctx, t, fmt.Sprintf("the condition speakersUnreachable of %s: %t", node, want), func(ctx context.Context) error {
		conditions, err := cluster.Kubectl(ctx, "get", "configurationstate", "speaker-"+string(node), "--namespace", herald.Namespace, "--output", "jsonpath={.status.conditions}").Output()
		if err == nil && strings.Contains(string(conditions), "no answer on port 7946/UDP from the speakers on ") != want {
			err = fmt.Errorf("the conditions are %s", conditions)
		}
		return err
	})
}

// The path from the second-ranked node to the owner is broken, so the owner looks dead to that
// node. The third node still reaches the owner.
func TestABrokenPathBetweenTwoNodesMovesNoAddress(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	addresses, owner, next := announce(ctx, t, "path", dualStack)

	heal := func(ctx context.Context) { onNode(ctx, t, owner, "nft delete table netdev path 2>/dev/null || true") }
	t.Cleanup(func() { heal(context.Background()) })
	stop := watchOwners(ctx, t, addresses[0])
	onNode(ctx, t, owner, fmt.Sprintf("nft add table netdev path && nft add chain netdev path in '{ type filter hook ingress device eth0 priority 0; }' && "+
		"nft add rule netdev path in ip saddr %s icmp type echo-request drop", lab.AddressesOf(next).V4))
	time.Sleep(8 * time.Second) // longer than gossip needs to confirm a failure
	heal(ctx)
	if owners := ownersOf(stop()); len(owners) != 1 || owners[0] != string(owner) {
		t.Errorf("owners: %v, want only %s", owners, owner)
	}
}

// The other nodes take over all addresses of a failed node, even if there are hundreds.
func TestFailoverOfAThousandAddresses(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	const count = 1000
	advertiseAs(ctx, t, "bulk", "ipAddressPools: [bulk]")
	must.Succeed(t, cluster.Apply(ctx, "{apiVersion: v1, kind: Namespace, metadata: {name: bulk}}"))
	// The cleanup waits for the deletion: deleting so many Services keeps the speakers busy, which
	// would disturb the next tests.
	t.Cleanup(func() { kubectl(context.Background(), t, "delete", "namespace", "bulk", "--timeout=5m") })
	addresses, err := herald.CreateBulkServices(ctx, cluster, "bulk", count)
	must.Succeed(t, err)
	awaitReplies := func(what string) {
		t.Helper()
		began := time.Now()
		defer func() {
			t.Logf("%s after %v; sending the requests takes %v", what, time.Since(began).Round(time.Millisecond), count*time.Millisecond)
		}()
		await(ctx, t, what, func(ctx context.Context) error {
			latencies, err := arping.MeasureLatenciesFrom(ctx, fromClient, arping.Requests{
				Link: "eth0", Senders: []netip.Addr{lab.AddressesOf(lab.Client).V4}, Targets: addresses, Interval: time.Millisecond, Duration: count * time.Millisecond,
			})
			if err != nil {
				return err
			}
			lost := 0
			for _, a := range latencies {
				if len(a.Took) == 0 {
					lost++
				}
			}
			if lost > 0 {
				return fmt.Errorf("no reply for %d of %d", lost, count)
			}
			return nil
		})
	}
	awaitReplies("replies for all addresses")
	t.Cleanup(func() { must.Succeed(t, cluster.CableIn(context.Background(), all()[0])) })
	must.Succeed(t, cluster.CableOut(ctx, all()[0]))
	awaitReplies("replies for all addresses without " + string(all()[0]))
	must.Succeed(t, cluster.CableIn(ctx, all()[0]))
	awaitReplies("replies for all addresses after the node is back")
}
