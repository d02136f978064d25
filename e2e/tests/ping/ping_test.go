//go:build e2e

package ping

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

func addresses(texts ...string) (out []netip.Addr) {
	for _, text := range texts {
		out = append(out, netip.MustParseAddr(text))
	}
	return out
}

func create(ctx context.Context, t *testing.T, svc *corev1.Service) {
	t.Helper()
	services := cluster.Client().CoreV1().Services(svc.Namespace)
	must.Get(services.Create(ctx, svc, metav1.CreateOptions{}))(t)
	t.Cleanup(func() { must.Succeed(t, services.Delete(context.Background(), svc.Name, metav1.DeleteOptions{})) })
}

func kubectl(ctx context.Context, t *testing.T, args ...string) {
	t.Helper()
	if out, err := cluster.Kubectl(ctx, args...).CombinedOutput(); err != nil {
		t.Fatalf("kubectl %v: %v: %s", args, err, out)
	}
}

// ping returns the output of the command, whose exit code says less.
func ping(ctx context.Context, from lab.Host, to netip.Addr, options string) string {
	cmd, err := cluster.Command(ctx, from, slices.Concat([]string{"ping", "-n"}, strings.Fields(options), []string{to.String()})...)
	if err != nil {
		return err.Error()
	}
	out, _ := cmd.CombinedOutput()
	return string(out)
}

var answerLine = regexp.MustCompile(`bytes from \S+ icmp_seq=\d+ ttl=\d+ time=\S+ ms\n`)

func answers(output string) int { return len(answerLine.FindAllString(output, -1)) }

// forEach runs a check for all addresses at the same time.
func forEach(t *testing.T, all []netip.Addr, check func(netip.Addr) error) {
	t.Helper()
	var running errgroup.Group
	for _, a := range all {
		running.Go(func() error { return check(a) })
	}
	must.Succeed(t, running.Wait())
}

// awaitAnswers waits for a run in which the first three requests are answered. A duplicate in any
// run is a failure.
func awaitAnswers(ctx context.Context, t *testing.T, from lab.Host, all []netip.Addr) {
	t.Helper()
	forEach(t, all, func(a netip.Addr) error {
		return herald.Await(ctx, fmt.Sprintf("answers of %s to %s", a, from), func(ctx context.Context) error {
			out := ping(ctx, from, a, "-c 8 -i 0.1 -W 1")
			if strings.Contains(out, "DUP!") {
				t.Errorf("a request from %s was answered twice:\n%s", from, out)
			}
			if answers(out) < 3 || !strings.Contains(out, "icmp_seq=1 ttl") {
				return errors.New(out)
			}
			return nil
		})
	})
}

func awaitSilence(ctx context.Context, t *testing.T, from lab.Host, all []netip.Addr) {
	t.Helper()
	forEach(t, all, func(a netip.Addr) error {
		return herald.Await(ctx, fmt.Sprintf("silence of %s to %s", a, from), func(ctx context.Context) error {
			if out := ping(ctx, from, a, "-c 3 -i 0.2 -W 1"); !strings.Contains(out, " 0 received") {
				return errors.New(out)
			}
			return nil
		})
	})
}

// listeningNodes returns the nodes with a packet socket for all protocols.
func listeningNodes(ctx context.Context, t *testing.T) (nodes []lab.Host) {
	t.Helper()
	for _, node := range cluster.NodeNames() {
		if strings.Contains(must.Get(cluster.Exec(ctx, node, "cat", "/proc/net/packet"))(t), " 0003 ") {
			nodes = append(nodes, node)
		}
	}
	return nodes
}

func TestNothingChangesWithoutTheField(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	all := addresses("192.168.10.240")
	svc := herald.WebService("silent", all...)
	svc.Spec.IPFamilyPolicy = nil
	create(ctx, t, svc)
	owner := must.Get(herald.AwaitOwner(ctx, cluster, all[0], herald.AnyHost))(t)
	awaitSockets := func(want ...lab.Host) {
		must.Succeed(t, herald.Await(ctx, fmt.Sprint("sockets on ", want), func(ctx context.Context) error {
			if got := listeningNodes(ctx, t); !slices.Equal(got, want) {
				return fmt.Errorf("sockets on %v", got)
			}
			return nil
		}))
	}
	setField := func(on bool) {
		kubectl(ctx, t, "patch", "ipaddresspool", "silent", "-n", herald.Namespace, "--type=merge", "-p", fmt.Sprintf(`{"spec":{"answerPing":%t}}`, on))
	}
	awaitSilence(ctx, t, lab.Client, all)
	awaitSockets()
	setField(true)
	awaitAnswers(ctx, t, lab.Client, all)
	awaitSockets(owner)
	setField(false)
	awaitSilence(ctx, t, lab.Client, all)
	awaitSockets()
}

// both creates a Service for layer 2 and one for BGP, with both families, and waits until they
// answer the client and the host behind the router.
func both(ctx context.Context, t *testing.T, number int) []netip.Addr {
	t.Helper()
	lan := addresses(fmt.Sprint("192.168.10.", 200+number), fmt.Sprint("fd00:10::", 200+number))
	routed := addresses(fmt.Sprint("198.51.100.", number), fmt.Sprint("2001:db8:100::", number))
	create(ctx, t, herald.WebService("lan", lan...))
	create(ctx, t, herald.WebService("routed", routed...))
	all := slices.Concat(lan, routed)
	awaitAnswers(ctx, t, lab.Client, all)
	awaitAnswers(ctx, t, lab.Far, all)
	return all
}

func TestAddressesAnswer(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	all := both(ctx, t, 1)
	for _, from := range []lab.Host{lab.Client, lab.Far} {
		forEach(t, all, func(a netip.Addr) error {
			out := ping(ctx, from, a, "-c 6 -s 1452")
			t.Logf("from %s:\n%s", from, out)
			if answers(out) == 0 || strings.Contains(out, "DUP!") || strings.Contains(out, "wrong data") {
				return fmt.Errorf("from %s: %s", from, out)
			}
			return nil
		})
	}
	// The owner's kernel has asked for the address by now.
	svc := must.Get(cluster.Client().CoreV1().Services("default").Get(ctx, "lan", metav1.GetOptions{}))(t)
	if meta.IsStatusConditionTrue(svc.Status.Conditions, "metallb.io/AddressConflict") {
		t.Errorf("ping has caused a conflict: %v", svc.Status.Conditions)
	}
	owner := must.Get(herald.AwaitOwner(ctx, cluster, all[0], herald.AnyHost))(t)
	other := slices.IndexFunc(cluster.NodeNames(), herald.OtherThan(owner))
	awaitAnswers(ctx, t, cluster.NodeNames()[other], all[:1])
}

func TestARuleOnTheNodesLeavesOnlyTheAnswers(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	for _, node := range cluster.NodeNames() {
		must.Succeed(t, runBlock(ctx, cluster, node, dropTheOriginals))
		t.Cleanup(func() { must.Get(cluster.Exec(context.Background(), node, "nft", "delete table inet quiet-ping"))(t) })
	}
	forEach(t, both(ctx, t, 2), func(a netip.Addr) error {
		if out := ping(ctx, lab.Far, a, "-c 5"); answers(out) != 5 || strings.Contains(out, "From ") {
			return errors.New(out)
		}
		return nil
	})
}

func TestSourceRangesAndEndpoints(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	all := both(ctx, t, 3)
	patch := func(spec string) {
		kubectl(ctx, t, "patch", "service", "lan", "routed", "-p", `{"spec":`+spec+`}`)
	}
	patch(`{"loadBalancerSourceRanges":["192.168.10.0/24","fd00:10::/64"]}`)
	awaitSilence(ctx, t, lab.Far, all)
	awaitAnswers(ctx, t, lab.Client, all)
	patch(`{"selector":{"app":"none"}}`)
	awaitSilence(ctx, t, lab.Client, all)
	patch(`{"selector":{"app":"web"}}`)
	awaitAnswers(ctx, t, lab.Client, all)
}

func TestAMoveAndAFailover(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	all := both(ctx, t, 4)
	first := must.Get(herald.AwaitOwner(ctx, cluster, all[0], herald.AnyHost))(t)
	awaitAnswers(ctx, t, lab.Client, all[:1])

	// The client stays with the previous owner, whose kernel forwards each request to the new one.
	const exclude = "node.kubernetes.io/exclude-from-external-load-balancers"
	mac := strings.Fields(must.Get(cluster.Exec(ctx, first, "ip", "-brief", "link", "show", "eth0"))(t))[2]
	kubectl(ctx, t, "label", "node", string(first), exclude+"=")
	must.Get(herald.AwaitOwner(ctx, cluster, all[0], herald.OtherThan(first)))(t)
	must.Get(cluster.Exec(ctx, lab.Client, "ip", "neighbor", "replace", all[0].String(), "lladdr", mac, "dev", "eth0", "nud", "reachable"))(t)
	awaitAnswers(ctx, t, lab.Client, all[:1])
	if entry := must.Get(cluster.Exec(ctx, lab.Client, "ip", "neighbor", "show", all[0].String()))(t); !strings.Contains(entry, mac) {
		t.Errorf("the previous owner has not kept its client: %s", entry)
	}
	kubectl(ctx, t, "label", "node", string(first), exclude+"-")

	owner := must.Get(herald.AwaitOwner(ctx, cluster, all[0], herald.Only(first)))(t)
	must.Succeed(t, cluster.CableOut(ctx, owner))
	t.Cleanup(func() { must.Succeed(t, cluster.CableIn(context.Background(), owner)) })
	awaitAnswers(ctx, t, lab.Client, all[:2])
	awaitAnswers(ctx, t, lab.Far, all[:2])
}
