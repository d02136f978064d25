//go:build e2e

package interop

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// root is the root directory of the repository.
const root = "../../.."

// TestPages runs the documentation as it is written, timers included: Herald's objects on the page
// "Routers", and the configuration and the commands on the page of each router. A client behind the
// router must be served again after each of the faults.
func TestPages(t *testing.T) {
	l := newCluster(t)
	for _, p := range []struct {
		page   string
		router forwarder
	}{
		{"frr", router.NewFRR(l, lab.Router)},
		{"bird", router.NewBIRD(l, lab.Router)},
		{"openbgpd", router.NewForwardingOpenBGPD(l, lab.Router)},
	} {
		t.Run(p.page, func(t *testing.T) {
			s := newSite(t, l, p.router, codeBlocks(t, p.page, "text")[0], objectsFor(t, p.page))
			s.checkCommands(t, codeBlocks(t, p.page, "sh")[0])
			for _, f := range faults {
				t.Run(f.name, func(t *testing.T) { s.checkRecovery(t, f) })
			}
		})
	}
	t.Run("bird without error wait time", func(t *testing.T) { testHoldDown(t, l) })
}

// testHoldDown makes a common mistake of the page on BIRD, and checks what Herald tells the operator.
func testHoldDown(t *testing.T, l *lab.Lab) {
	ctx := herald.Begin(t, l)
	mistake := regexp.MustCompile(`error wait time .*;`).ReplaceAllString(codeBlocks(t, "bird", "text")[0], "")
	s := newSite(t, l, router.NewBIRD(l, lab.Router), mistake, objectsFor(t, "bird"))
	must.Succeed(t, s.dropFrames(ctx))
	peers := func(ctx context.Context) string {
		output, _ := l.Kubectl(ctx, "get", "bgppeers", "--namespace", herald.Namespace, "--output", "jsonpath={.items[*].status}").CombinedOutput()
		return string(output)
	}
	must.Succeed(t, herald.AwaitTexts(ctx, peers, "BFD: ", "may be holding the session down", "!ttlSecurity", "!neighbor"))
	t.Log(peers(ctx))
}

// newCluster creates a cluster of light nodes with Herald and a web server.
func newCluster(t *testing.T) *lab.Lab {
	const name = "pages"
	t.Cleanup(func() { must.Succeed(t, lab.Down(context.Background(), name)) })
	l := must.Get(lab.Up(t.Context(), lab.Options{Name: name, Light: true, Programs: herald.Programs(root)}))(t)
	must.Succeed(t, herald.InstallLight(t.Context(), l, root))
	must.Succeed(t, herald.DeployWeb(t.Context(), l, manifests.ServiceBGP))
	return l
}

// objectsFor returns the objects on the page "Routers", with the change that the page of a router
// asks for.
func objectsFor(t *testing.T, page string) string {
	t.Helper()
	objects := codeBlocks(t, "_index", "yaml")[0]
	change := regexp.MustCompile("in\\s+the\\s+BGPPeer,\\s+replace\\s+`(\\w+: \\w+)`\\s+by\\s+`(.*?)`").FindStringSubmatch(readPage(t, page))
	if change == nil {
		return objects
	}
	if !strings.Contains(objects, change[1]) {
		t.Fatalf("page %s replaces %q, which the page Routers does not have", page, change[1])
	}
	return strings.Replace(objects, change[1], change[2], 1)
}

// codeBlocks returns the code blocks in the given language from a router's documentation page.
func codeBlocks(t *testing.T, page, language string) (blocks []string) {
	t.Helper()
	for _, found := range regexp.MustCompile("(?ms)^```"+language+"\n(.*?)^```$").FindAllStringSubmatch(readPage(t, page), -1) {
		blocks = append(blocks, found[1])
	}
	if blocks == nil {
		t.Fatalf("page %s has no code block in the language %s", page, language)
	}
	return blocks
}

func readPage(t *testing.T, page string) string {
	t.Helper()
	return string(must.Get(os.ReadFile(root + "/website/content/docs/how-to/routers/" + page + ".md"))(t))
}

// forwarder is a router that forwards the packets of clients.
type forwarder interface {
	target
	Stop(context.Context) error
}

// bfdRouter is a router with BFD.
type bfdRouter interface {
	BFD(context.Context) ([]router.BFDSession, error)
}

// site is a cluster with a router, and a Service whose clients are behind that router.
type site struct {
	lab       *lab.Lab
	router    forwarder
	config    router.Config
	addresses []netip.Addr
}

// newSite starts the router, applies Herald's objects, and waits for the routes. The router runs
// until the test ends.
func newSite(t *testing.T, l *lab.Lab, r forwarder, config, objects string) *site {
	s := &site{lab: l, router: r, config: router.Config{Text: config}}
	t.Cleanup(func() { must.Succeed(t, r.Stop(context.Background())) })
	ctx := herald.Begin(t, l)
	must.Succeed(t, r.Start(ctx, s.config))
	must.Succeed(t, l.Apply(ctx, objects))
	s.addresses = must.Get(herald.AwaitAddresses(ctx, l, "default", "routed", 2))(t)
	must.Succeed(t, s.awaitRouter(ctx, l.NodeNames()))
	return s
}

// checkCommands runs the commands that a page gives for checking the result. Each must show the
// first node.
func (s *site) checkCommands(t *testing.T, commands string) {
	for command := range strings.Lines(commands) {
		await(t, "the result of "+command, func(ctx context.Context) error {
			output, err := s.lab.Exec(ctx, lab.Router, "sh", "-c", command)
			if err == nil && !strings.Contains(output, "192.168.10.11") {
				err = fmt.Errorf("the output is\n%s", output)
			}
			return err
		})
	}
}

// awaitRouter waits until the router has routes from exactly these nodes, forwards by these routes,
// and watches the nodes if it has BFD.
func (s *site) awaitRouter(ctx context.Context, nodes []lab.Host) error {
	return herald.Await(ctx, fmt.Sprintf("the router to use %v", nodes), func(ctx context.Context) error {
		for _, a := range s.addresses {
			if err := s.checkRoutes(ctx, a, nodes); err != nil {
				return err
			}
		}
		return s.checkBFD(ctx, nodes)
	})
}

func (s *site) checkRoutes(ctx context.Context, address netip.Addr, nodes []lab.Host) error {
	routes, err := s.router.Routes(ctx)
	var from []lab.Host
	for _, r := range router.RoutesTo(routes, netip.PrefixFrom(address, address.BitLen())) {
		neighbour, _ := netip.ParseAddr(r.From)
		node, _ := s.lab.HostAt(neighbour)
		from = append(from, node)
	}
	if err != nil || !slices.Equal(from, nodes) {
		return errors.Join(err, fmt.Errorf("%s has routes from %v", address, from))
	}
	wanted := len(nodes)
	if _, onlyBest := s.router.(*router.ForwardingOpenBGPD); onlyBest {
		wanted = 1
	}
	hops, err := s.nextHops(ctx, address)
	if err != nil || len(hops) != wanted {
		return errors.Join(err, fmt.Errorf("%s has the next hops %v", address, hops))
	}
	return nil
}

// nextHops returns the nodes to which the kernel of the router sends the packets for an address.
func (s *site) nextHops(ctx context.Context, address netip.Addr) ([]lab.Host, error) {
	routes, err := router.KernelRoutes(ctx, s.lab, lab.Router)
	for _, r := range routes {
		if r.Prefix.Addr() == address {
			return r.Hosts(s.lab), nil
		}
	}
	return nil, errors.Join(err, fmt.Errorf("the kernel has no route to %s", address))
}

func (s *site) checkBFD(ctx context.Context, nodes []lab.Host) error {
	r, hasBFD := s.router.(bfdRouter)
	if !hasBFD {
		return nil
	}
	sessions, err := r.BFD(ctx)
	up := slices.DeleteFunc(slices.Clone(sessions), func(s router.BFDSession) bool { return !s.Up })
	if err != nil || len(up) != len(nodes) {
		return errors.Join(err, fmt.Errorf("the BFD sessions are %+v", sessions))
	}
	return nil
}
