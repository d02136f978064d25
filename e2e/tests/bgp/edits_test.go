//go:build e2e

package bgp

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// Two edits in a row restart the sessions. Each router has a route at all times, and the operator
// hears of the restarts before and after.
func TestNodesTakeTurnsAfterAnEdit(t *testing.T) {
	ctx := testContext(t)
	create(ctx, t, bgpAdvertisement("turns"))
	address := service(ctx, t, "turns")[0]
	forEachRouter(t, func(ctx context.Context, t *testing.T, r bgpRouter, name string) {
		name = "turns-" + name
		peerWithAllNodes(ctx, t, r, name)
		awaitKernel(ctx, t, r.Host(), address, cluster.NodeNames())
		edited := externalPeer(name, lab.AddressesOf(r.Host()).V4, "dualStackAddressFamily: true", "holdTime: 30s")
		awaitOutput(ctx, t, edited, "This change restarts BGP sessions on 3 nodes. Routers drop their routes meanwhile.", herald.Plugin(root), "plan", "-f", "-")
		awaitOutput(ctx, t, edited, "Warning: the change of holdTime restarts the established sessions", "kubectl", "apply", "--dry-run=server", "-f", "-")

		holdTime := 30 * time.Second
		must.Succeed(t, herald.Repeat(t.Logf, time.Second, func() error {
			routeExisted := watchRoute(t, r, address)
			for range 2 {
				holdTime += time.Second
				patch(ctx, t, "BGPPeer", name, fmt.Sprintf("spec: {holdTime: %s}", holdTime))
				awaitSession(ctx, t, r, node1.V4, hasHoldTime(holdTime))
			}
			awaitAllSessions(ctx, t, r, hasHoldTime(holdTime))
			awaitKernel(ctx, t, r.Host(), address, cluster.NodeNames())
			return routeExisted()
		}))
		await(ctx, t, "the restarts in the list of failovers", func(ctx context.Context) error {
			output, err := run(ctx, "", herald.Plugin(root), "failovers")
			for _, node := range cluster.NodeNames() {
				err = errors.Join(err, checkRow(output, name, string(node), "peerChanged"))
			}
			return err
		})
	})
}

// A patch turns on graceful restart. After that, neither an edit nor a new password in the Secret
// breaks a connection.
func TestEditsWithGracefulRestart(t *testing.T) {
	ctx := testContext(t)
	turnOffSecondChance(ctx, t)
	create(ctx, t, bgpAdvertisement("graceful-edits"))
	address := service(ctx, t, "graceful-edits")[0]
	forEachRouter(t, func(ctx context.Context, t *testing.T, r bgpRouter, name string) {
		create(ctx, t, strings.Replace(passwords, "name: password", "name: "+name, 1))
		setPassword(ctx, t, r, "first")
		create(ctx, t, externalPeer(name, lab.AddressesOf(r.Host()).V4, "passwordSecret: {name: "+name+"}"))
		awaitAllSessions(ctx, t, r, established)
		patch(ctx, t, "BGPPeer", name, "spec: {enableGracefulRestart: true}")
		awaitAllSessions(ctx, t, r, func(s router.Session) error {
			return checkEqual("graceful restart", s.Offers(router.GracefulRestart), true)
		})
		open := openThrough(ctx, t, r, address)

		patch(ctx, t, "BGPPeer", name, "spec: {holdTime: 30s}")
		awaitAllSessions(ctx, t, r, hasHoldTime(30*time.Second))
		if broken := open.Broken(); len(broken) > 0 {
			t.Fatalf("a new holdTime broke %d connections: %v", len(broken), broken[0])
		}

		patch(ctx, t, "Secret", name, "stringData: {password: second}")
		for _, node := range cluster.NodeNames() {
			awaitState(ctx, t, node, name, isNotEstablished)
		}
		if broken := open.Broken(); len(broken) > 0 {
			t.Fatalf("a new password in the Secret broke %d connections: %v", len(broken), broken[0])
		}
		changePassword(ctx, t, r, "second")
		awaitAllSessions(ctx, t, r, established)
		awaitRoutes(ctx, t, r, hostPrefix(address), nodeAddresses(), notStale)
		if broken := open.Broken(); r == frr && len(broken) > 0 { // BIRD restarts the protocol, which drops its routes
			t.Errorf("the new password on the router broke %d connections: %v", len(broken), broken[0])
		}
	})
}

// The router ends all sessions when it gets a new password. No node then waits for its turn, so
// none has a restart to report.
func TestTheRouterGetsTheNewPasswordFirst(t *testing.T) {
	forEachRouter(t, func(ctx context.Context, t *testing.T, r bgpRouter, name string) {
		name = "first-" + name
		setPassword(ctx, t, r, "first")
		create(ctx, t, externalPeer(name, lab.AddressesOf(r.Host()).V4, "password: first"))
		awaitAllSessions(ctx, t, r, established)
		changePassword(ctx, t, r, "second")
		for _, node := range cluster.NodeNames() {
			awaitState(ctx, t, node, name, isDown("passwordSuspected"))
		}
		patch(ctx, t, "BGPPeer", name, "spec: {password: second}")
		for _, node := range cluster.NodeNames() {
			awaitState(ctx, t, node, name, isEstablished)
		}
		events := must.Get(run(ctx, "", "kubectl", "get", "events", "--field-selector", "involvedObject.name="+name))(t)
		if strings.Contains(events, "peerChanged") {
			t.Errorf("the events are:\n%s", events)
		}
	})
}

func setPassword(ctx context.Context, t *testing.T, r bgpRouter, password string) {
	t.Helper()
	configure(ctx, t, r, router.NodeNeighbours(cluster, router.Neighbour{ASN: nodesASN, Password: password})...)
}

// changePassword changes only the password. Configure would replace FRR's whole BGP instance.
func changePassword(ctx context.Context, t *testing.T, r bgpRouter, password string) {
	t.Helper()
	if r != frr {
		setPassword(ctx, t, r, password)
		return
	}
	commands := []string{"configure terminal", "router bgp"}
	for _, node := range nodeAddresses() {
		commands = append(commands, fmt.Sprintf("neighbor %s password %s", node, password))
	}
	must.Succeed(t, frr.Command(ctx, commands...))
}

func awaitAllSessions(ctx context.Context, t *testing.T, r bgpRouter, check func(router.Session) error) {
	t.Helper()
	for _, node := range nodeAddresses() {
		awaitSession(ctx, t, r, node, check)
	}
}

func hasHoldTime(want time.Duration) func(router.Session) error {
	return func(s router.Session) error { return checkEqual("hold time", s.HoldTime, want) }
}

func isNotEstablished(s sessionState) error {
	return checkEqual("established flag", s.BGPStatus == "Established", false)
}

// watchRoute watches the kernel of a router. The result reports an error if the IPv4 route has been
// deleted since. A change of its next hops only replaces the route.
func watchRoute(t *testing.T, r bgpRouter, address netip.Addr) (routeExisted func() error) {
	t.Helper()
	watch := must.Get(router.WatchKernelRoutes(cluster, r.Host()))(t)
	t.Cleanup(watch.Stop)
	return func() error {
		for _, e := range watch.Events() {
			if e.Prefix == hostPrefix(address) && e.Deleted {
				return fmt.Errorf("the router had no route at %s", e.At)
			}
		}
		return nil
	}
}

// openThrough opens connections from the client behind a router, as soon as the router has routes
// from all nodes.
func openThrough(ctx context.Context, t *testing.T, r bgpRouter, address netip.Addr) *herald.Connections {
	t.Helper()
	far := map[lab.Host]lab.Host{lab.Router: lab.Far, lab.Router2: lab.Far2}[r.Host()]
	awaitKernel(ctx, t, r.Host(), address, cluster.NodeNames())
	awaitProxies(ctx, t, address)
	open := must.Get(herald.OpenConnections(ctx, cluster, far, []netip.Addr{address}, 30))(t)
	t.Cleanup(func() { open.Stop() })
	return open
}

// run runs kubectl or the plugin in Herald's namespace, and returns all output.
func run(ctx context.Context, input string, command ...string) (string, error) {
	c, err := cluster.Command(ctx, lab.Control, append(slices.Clone(command), "--namespace", herald.Namespace)...)
	if err != nil {
		return "", err
	}
	c.Stdin = strings.NewReader(input)
	output, err := c.CombinedOutput()
	return string(output), err
}

// awaitOutput waits until a command succeeds, and prints a text.
func awaitOutput(ctx context.Context, t *testing.T, input, want string, command ...string) {
	t.Helper()
	await(ctx, t, fmt.Sprintf("%q", want), func(ctx context.Context) error {
		output, err := run(ctx, input, command...)
		if err != nil || !strings.Contains(output, want) {
			return errors.Join(fmt.Errorf("the output is:\n%s", output), err)
		}
		return nil
	})
}

// checkRow checks that one line of a table has all these cells.
func checkRow(table string, cells ...string) error {
	for line := range strings.Lines(table) {
		isMissing := func(cell string) bool { return !slices.Contains(strings.Fields(line), cell) }
		if !slices.ContainsFunc(cells, isMissing) {
			return nil
		}
	}
	return fmt.Errorf("no row has %q:\n%s", cells, table)
}
