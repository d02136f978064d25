//go:build e2e

package bgp

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// TestProblemInPeerStatus checks the columns of `kubectl get bgppeers` and the condition
// Established for different problems.
func TestProblemInPeerStatus(t *testing.T) {
	wrongASN := openFrom(scriptedAddress(10))
	wrongASN.ASN = 64999
	for i, row := range []struct {
		name        string
		script      router.Script // nil: no router listens
		spec        []string
		established string
		problem     []string // texts in the Problem column
		reason      string   // of the condition Established
	}{
		{name: "wrong ASN", script: router.WellBehaved(wrongASN), established: "0/1", problem: []string{"node1: ", "64999", "64513"}, reason: "WrongASN"},
		{name: "no router listens", established: "0/1", problem: []string{"node1: ", "connection refused"}, reason: "ConnectionRefused"},
		{name: "missing Secret", spec: []string{"passwordSecret: {name: none}"}, established: "0/1", problem: []string{"secret ref not found"}, reason: "ConfigurationError"},
		{name: "missing BFDProfile", spec: []string{"bfdProfile: none"}, established: "0/1", problem: []string{"non existing bfd profile none"}, reason: "ConfigurationError"},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()
			ctx := testContext(t)
			name, address := fmt.Sprintf("problem-%d", i), scriptedAddress(10+i)
			if row.script != nil {
				startScriptedPeer(ctx, t, lab.Client, address, row.script)
			}
			create(ctx, t, bgpPeer(name, address, slices.Concat(external, row.spec, []string{onNode("node1")})...))
			awaitColumns(ctx, t, name, row.established, row.problem...)
			kubectl(ctx, t, "wait", "--timeout=5m", "--for=condition=Established=False", "bgppeer/"+name)
			kubectl(ctx, t, "wait", "--timeout=5m", `--for=jsonpath={.status.conditions[?(@.type=="Established")].reason}=`+row.reason, "bgppeer/"+name)
		})
	}
}

// awaitColumns waits for the columns Established and Problem of a BGPPeer in kubectl. If no problem
// texts are given, Problem must be empty.
func awaitColumns(ctx context.Context, t *testing.T, peer, established string, problem ...string) {
	t.Helper()
	await(ctx, t, "the columns of BGPPeer "+peer, func(ctx context.Context) error {
		output, err := cluster.Kubectl(ctx, "get", "bgppeer", peer, "--namespace", herald.Namespace).CombinedOutput()
		heading, line, _ := strings.Cut(string(output), "\n")
		at, end := strings.Index(heading, "ESTABLISHED"), strings.Index(heading, "PROBLEM")
		if err != nil {
			return fmt.Errorf("%w: %s", err, output)
		}
		if at < 0 || len(line) < end {
			return fmt.Errorf("the output is\n%s", output)
		}
		got := strings.TrimSpace(line[end:])
		missing := func(text string) bool { return !strings.Contains(got, text) }
		if strings.TrimSpace(line[at:end]) != established || slices.ContainsFunc(problem, missing) || (len(problem) == 0) != (got == "") {
			return fmt.Errorf("the output is\n%s", output)
		}
		return nil
	})
}

// kubectl runs a command in Herald's namespace, and returns the output.
func kubectl(ctx context.Context, t *testing.T, args ...string) string {
	t.Helper()
	output, err := cluster.Kubectl(ctx, append([]string{"--namespace", herald.Namespace}, args...)...).CombinedOutput()
	if err != nil {
		t.Fatalf("kubectl %s: %v: %s", strings.Join(args, " "), err, output)
	}
	return string(output)
}

// TestPeerStatus checks the status of a BGPPeer through several failures.
func TestPeerStatus(t *testing.T) {
	ctx := testContext(t)
	configure(ctx, t, bird, neighboursWithPassword("secret")...)
	create(ctx, t, externalPeer("status", lab.AddressesOf(lab.Router2).V4, "password: secret"))
	kubectl(ctx, t, "wait", "--timeout=5m", "--for=condition=Established", "bgppeer/status")
	kubectl(ctx, t, "wait", "--timeout=5m", "--for=condition=Valid", "bgppeers.v1beta1.metallb.io/status")
	awaitColumns(ctx, t, "status", "3/3")

	t.Run("wrong password for one node", func(t *testing.T) {
		neighbours := neighboursWithPassword("secret")
		neighbours[1].Password = "other"
		configure(ctx, t, bird, neighbours...)
		awaitColumns(ctx, t, "status", "2/3", "node2: ", "password mismatch")
		configure(ctx, t, bird, neighboursWithPassword("secret")...)
		awaitColumns(ctx, t, "status", "3/3")
	})
	t.Run("unreachable node", func(t *testing.T) {
		t.Cleanup(func() { must.Succeed(t, cluster.CableIn(context.Background(), "node3")) })
		must.Succeed(t, cluster.CableOut(ctx, "node3"))
		const unknown = `{"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}}` // Kubernetes would write this after 50 s
		_, err := cluster.Client().CoreV1().Nodes().Patch(ctx, "node3", types.StrategicMergePatchType, []byte(unknown), metav1.PatchOptions{}, "status")
		must.Succeed(t, err)
		awaitColumns(ctx, t, "status", "2/3", "node3: the node is NotReady") // its speaker cannot report the session
		must.Succeed(t, cluster.CableIn(ctx, "node3"))
		awaitColumns(ctx, t, "status", "3/3")
	})
	t.Run("changed node selectors", func(t *testing.T) {
		patch(ctx, t, "BGPPeer", "status", "spec: {nodeSelectors: [{matchLabels: {no: such}}]}")
		awaitColumns(ctx, t, "status", "0/0", "no selected node")
		patch(ctx, t, "BGPPeer", "status", "spec: {nodeSelectors: [{matchLabels: {kubernetes.io/hostname: node1}}]}")
		awaitColumns(ctx, t, "status", "1/1")
	})
	t.Run("deleted status", func(t *testing.T) {
		_, err := resource(heraldKind("BGPPeer")).Patch(ctx, "status", types.MergePatchType, []byte(`{"status": null}`), metav1.PatchOptions{}, "status")
		must.Succeed(t, err)
		awaitColumns(ctx, t, "status", "1/1")
	})
}

func neighboursWithPassword(password string) []router.Neighbour {
	return router.NodeNeighbours(cluster, router.Neighbour{ASN: nodesASN, Password: password})
}

// TestStatusWritesOfFlappingSession checks that the controller does not write the status for each
// change.
func TestStatusWritesOfFlappingSession(t *testing.T) {
	ctx := testContext(t)
	startScriptedPeer(ctx, t, lab.Client, scriptedAddress(0), router.ClosingWhenEstablished(openFrom(scriptedAddress(0)), router.Notification{Code: router.Cease, Subcode: router.AdministrativeReset}))
	create(ctx, t, externalPeer("flapping", scriptedAddress(0), "connectTime: 1s", onNode("node1")))
	awaitColumns(ctx, t, "flapping", "0/1", "node1: ")
	began, last := time.Now(), resourceVersion(ctx, t, "flapping")
	writes := 0
	for time.Since(began) < 5*time.Second {
		if now := resourceVersion(ctx, t, "flapping"); now != last {
			last = now
			writes++
		}
		time.Sleep(20 * time.Millisecond)
	}
	if writes > 7 {
		t.Errorf("%d writes in %v", writes, time.Since(began))
	}
}

func resourceVersion(ctx context.Context, t *testing.T, peer string) string {
	t.Helper()
	object, err := resource(heraldKind("BGPPeer")).Get(ctx, peer, metav1.GetOptions{})
	must.Succeed(t, err)
	return object.GetResourceVersion()
}

// TestValidCondition checks the condition Valid of a BGPAdvertisement, a Community and an
// IPAddressPool.
func TestValidCondition(t *testing.T) {
	ctx := testContext(t)
	create(ctx, t, bgpAdvertisement("aliased", "communities: [later]"))
	await(ctx, t, "the problem in the BGPAdvertisement", func(ctx context.Context) error {
		output, err := cluster.Kubectl(ctx, "get", "bgpadvertisement", "aliased", "--namespace", herald.Namespace, "--output",
			`jsonpath={.status.conditions[?(@.type=="Valid")].message}`).CombinedOutput()
		if err == nil && !strings.Contains(string(output), `invalid community "later"`) {
			err = errors.New("it is " + string(output))
		}
		return err
	})
	create(ctx, t, "apiVersion: metallb.io/v1beta1\nkind: Community\nmetadata: {name: later}\nspec: {communities: [{name: later, value: '64512:1'}]}\n")
	kubectl(ctx, t, "wait", "--timeout=5m", "--for=condition=Valid", "bgpadvertisement/aliased", "community/later", "ipaddresspool/routed")
	if free := kubectl(ctx, t, "get", "ipaddresspool", "routed", "--output", "jsonpath={.status.availableIPv4}"); free == "" || free == "0" {
		t.Errorf("the pool has %q free addresses", free)
	}
}
