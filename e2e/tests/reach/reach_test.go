//go:build e2e

package reach

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// root is the root directory of the repository.
const root = "../../.."

var cluster *lab.Lab

func TestMain(m *testing.M) {
	herald.Fixture{
		Lab:         lab.Options{Name: "reach"},
		SetUp:       setUp,
		BeforeTests: func(_ context.Context, l *lab.Lab) error { cluster = l; return nil },
	}.Run(m)
}

const poolOfNodes = `{apiVersion: metallb.io/v1beta1, kind: IPAddressPool,
  metadata: {name: nodes, namespace: metallb-system}, spec: {nodeAddresses: {}, autoAssign: false}}
`

// developer may read the Services of one namespace, but forward no port.
const developer = `{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: developer},
  roleRef: {kind: ClusterRole, name: "system:aggregate-to-view"}, subjects: [{kind: User, name: developer}]}
`

func setUp(ctx context.Context, l *lab.Lab) error {
	if err := herald.Install(ctx, l, root); err != nil {
		return err
	}
	service := func(name, pool, spec string) string {
		return fmt.Sprintf("{apiVersion: v1, kind: Service,"+
			" metadata: {name: %s, annotations: {metallb.io/address-pool: %s}},"+
			" spec: {type: LoadBalancer, selector: {app: web}, %s}}\n", name, pool, spec)
	}
	return herald.DeployWeb(ctx, l, strings.Join([]string{
		manifests.Pool, manifests.Service, poolOfNodes, developer,
		service("on-nodes", "nodes", "ports: [{port: 80}]"),
		service("wrong-port", "lan", "ports: [{port: 81}]"),
		service("dns", "lan", "ports: [{port: 53, targetPort: 8080, protocol: UDP}]"),
		service("wrong-dns", "lan", "ports: [{port: 53, protocol: UDP}]"),
		service("ntp", "lan", "ports: [{port: 123, targetPort: 8080, protocol: UDP}]"),
		service("ranges", "lan", "ports: [{port: 80}], loadBalancerSourceRanges: [10.9.0.0/16]"),
	}, "---\n"))
}

func awaitVerdict(ctx context.Context, t *testing.T, args, want, text string) {
	t.Helper()
	must.Succeed(t, herald.Await(ctx, "the verdict "+want, func(ctx context.Context) error {
		return checkVerdict(ctx, t, args, want, text)
	}))
}

// checkVerdict runs the test on the client. It must have the exit status and part in want, such as
// "2 node", and its output must have the text.
func checkVerdict(ctx context.Context, t *testing.T, args, want, text string) error {
	return checkVerdictOn(ctx, t, lab.Client, args, want, text)
}

func checkVerdictOn(ctx context.Context, t *testing.T, host lab.Host, args, want, text string) error {
	line := append([]string{herald.Plugin(root), "test", "-o", "json"}, strings.Fields(args)...)
	command := must.Get(cluster.Command(ctx, host, line...))(t)
	output, failure := command.Output()
	var answer struct {
		Services []struct{ Part, Verdict string }
	}
	if json.Unmarshal(output, &answer) != nil {
		return fmt.Errorf("the output is %q: %w", output, failure)
	}
	got := strings.TrimSpace(fmt.Sprint(command.ProcessState.ExitCode(), " ", answer.Services[0].Part))
	t.Logf("%s: %s", got, answer.Services[0].Verdict)
	if got != want || !strings.Contains(string(output), text) {
		return fmt.Errorf("got %q, want also %q:\n%s", got, text, output)
	}
	return nil
}

func TestKindsOfServices(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	awaitVerdict(ctx, t, "web", "0", "80/TCP over IPv4, 80/TCP over IPv6")
	awaitVerdict(ctx, t, "on-nodes", "0", "")
	awaitVerdict(ctx, t, "dns", "0", "53/UDP")
	awaitVerdict(ctx, t, "ntp", "1", "only TCP and DNS")
	awaitVerdict(ctx, t, "ranges", "1", "exclude this machine")
	awaitVerdict(ctx, t, "wrong-port", "2 application", "no pod accepts connections on port 81")
	awaitVerdict(ctx, t, "--all", "2", "default/wrong-port fails")
	awaitVerdict(ctx, t, "web --as=developer", "0", "you may not create pods/portforward")
}

func TestFaults(t *testing.T) {
	client := []lab.Host{lab.Client}
	nodes := cluster.NodeNames()
	for _, c := range []struct {
		name       string
		hosts      []lab.Host
		hook, rule string
		want       string
	}{
		{"a filter for the IPv6 address", client, "output", "meta nfproto ipv6 tcp dport 80", "2 address"},
		{"the firewall of one node", nodes[1:2], "forward", "iifname eth0", "2 node"},
		{"an imitated NetworkPolicy", nodes, "forward", "oifname cni0 tcp dport 8080", "2 podAccess"},
		{"a blocked tunnel", nodes, "input", "udp dport 8472", "2 podNetwork"},
	} {
		t.Run(c.name, func(t *testing.T) {
			ctx := herald.Begin(t, cluster)
			awaitVerdict(ctx, t, "web", "0", "")
			drop(ctx, t, c.hook, c.rule, c.hosts...)
			must.Succeed(t, checkVerdict(ctx, t, "web", c.want, ""))
		})
	}
}

func TestOutsideTheNetwork(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	awaitVerdict(ctx, t, "web", "0", "")
	drop(ctx, t, "forward", "tcp dport != 6443 tcp flags == syn", lab.Router)
	output, err := cluster.Exec(ctx, lab.Far, herald.Plugin(root), "test", "web")
	if !strings.Contains(fmt.Sprint(err), "exit status 1") || !strings.Contains(output, "may be outside") {
		t.Errorf("got %v:\n%s", err, output)
	}
}

func drop(ctx context.Context, t *testing.T, hook, match string, hosts ...lab.Host) {
	for _, host := range hosts {
		addChain(ctx, t, host, fmt.Sprintf("type filter hook %s priority -10; %s drop", hook, match))
	}
}

// addChain gives a host a chain of nftables until the test ends.
func addChain(ctx context.Context, t *testing.T, host lab.Host, chain string) {
	must.Get(cluster.Exec(ctx, host, "nft", "table inet fault { chain fault { "+chain+"; }; }"))(t)
	t.Cleanup(func() {
		must.Get(cluster.Exec(context.Background(), host, "nft", "delete table inet fault"))(t)
	})
}

func TestWatchShowsAPowerCut(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	awaitVerdict(ctx, t, "web", "0", "")
	address := must.Get(herald.AwaitAddresses(ctx, cluster, "default", "web", 2))(t)[0]
	owner := must.Get(herald.AwaitOwner(ctx, cluster, address, herald.AnyHost))(t)
	watch := must.Get(cluster.Command(ctx, lab.Client,
		herald.Plugin(root), "test", "web", "--watch", "--interval=20ms"))(t)
	lines := bufio.NewScanner(must.Get(watch.StdoutPipe())(t))
	watch.Stderr = watch.Stdout
	must.Succeed(t, watch.Start())
	awaitLine := func(text string) string {
		for lines.Scan() {
			t.Log(lines.Text())
			if strings.Contains(lines.Text(), text) {
				return lines.Text()
			}
		}
		t.Fatalf("no line has %q", text)
		return ""
	}
	awaitLine("Ctrl-C")

	t.Cleanup(func() { must.Succeed(t, cluster.PowerOn(context.Background(), owner)) })
	must.Succeed(t, cluster.Kill(ctx, owner))

	got := awaitLine(address.String() + ": outage of")
	next := must.Get(herald.AwaitOwner(ctx, cluster, address, herald.OtherThan(owner)))(t)
	want := fmt.Sprintf("now announced by %s (layer 2), earlier by %s", next, owner)
	if !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	must.Succeed(t, watch.Process.Signal(os.Interrupt))
	if err := watch.Wait(); watch.ProcessState.ExitCode() != 2 {
		t.Errorf("got %v, want exit status 2", err)
	}
}
