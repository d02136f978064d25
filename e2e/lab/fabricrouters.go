package lab

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"syscall"
	"text/template"

	"github.com/vishvananda/netlink"
)

// The AS numbers of the fabric. Both leaves of a rack have the number [Rack.ASN].
const (
	SpineASN = 64600
	NodesASN = 64512
)

// ASN returns the AS number of the rack's leaves.
func (r Rack) ASN() int { return SpineASN + int(r) }

//go:embed fabric.conf
var fabricConf string

var fabricTemplates = template.Must(template.New("").Parse(fabricConf))

// fabricDaemons lists the daemons of a router of the fabric, in start order.
var fabricDaemons = []string{"zebra", "staticd", "bfdd", "bgpd"}

func (l *Lab) startFabricRouters(ctx context.Context) error {
	for _, router := range append(Leaves(), Spine) {
		config, err := l.fabricConfig(router)
		if err != nil {
			return err
		}
		if err := l.SaveFRRConfig(router, config); err != nil {
			return err
		}
	}
	if err := l.startFabricRouter(ctx, Spine); err != nil {
		return err
	}
	return forAll(Leaves(), func(leaf Host) error { return l.startLeaf(ctx, leaf) })
}

// fabricConfig returns the configuration of FRR on the spine or a leaf.
func (l *Lab) fabricConfig(router Host) (string, error) {
	type port struct {
		Name           Host
		Node, Loopback Addresses
	}
	var ports []port
	name := "spine"
	values := map[string]any{"SpineASN": SpineASN, "NodesASN": NodesASN, "Own": AddressesOf(router)}
	if router.IsLeaf() {
		for _, c := range cablesBelow(router) {
			ports = append(ports, port{c.lower, c.lowerEnd(), loopbackOf(c.lower)})
		}
		name = "leaf"
		values["ASN"] = RackOf(router).ASN()
		values["Spine"] = cableOf(router, UplinkA).upperEnd()
		values["Ports"] = ports
		values["Loopbacks"] = l.fabric == FabricLoopback
	}
	var text strings.Builder
	err := fabricTemplates.ExecuteTemplate(&text, name, values)
	return text.String(), err
}

// startFabricRouter starts FRR with its saved configuration.
func (l *Lab) startFabricRouter(ctx context.Context, router Host) error {
	for _, daemon := range fabricDaemons {
		// A real router has its own CPU, so a busy cluster must not delay its BFD packets.
		if err := l.StartFRRDaemon(ctx, router, FRRDaemon{Name: daemon, Nice: -15}); err != nil {
			return err
		}
	}
	return l.LoadFRRConfig(ctx, router)
}

// startLeaf returns when the leaf has its default routes from the spine.
func (l *Lab) startLeaf(ctx context.Context, leaf Host) error {
	if err := l.startFabricRouter(ctx, leaf); err != nil {
		return err
	}
	for _, address := range l.families.addresses(AddressesOf(Control)) {
		if err := l.awaitRoute(ctx, leaf, address); err != nil {
			return err
		}
	}
	return nil
}

func (l *Lab) awaitRoute(ctx context.Context, router Host, address string) error {
	err := poll(ctx, func(context.Context) (bool, error) {
		err := inNamespace(namespace(l.Name, router), func() error {
			_, err := netlink.RouteGet(net.ParseIP(address))
			return err
		})
		return err == nil, nil
	})
	if err != nil {
		return fmt.Errorf("wait for a route from %s to %s: %w", router, address, err)
	}
	return nil
}

// KillLeaf cuts the power of a top-of-rack router. The spine and its nodes lose the carrier.
func (l *Lab) KillLeaf(ctx context.Context, leaf Host) error {
	if err := l.checkLeaf(leaf); err != nil {
		return err
	}
	commands := []string{"link set eth0 down"}
	for _, node := range RackOf(leaf).Nodes() {
		commands = append(commands, fmt.Sprintf("link set %s down", node))
	}
	failures := ip(ctx, namespace(l.Name, leaf), commands)
	for _, daemon := range fabricDaemons {
		failures = errors.Join(failures, l.Stop(leaf, daemon, syscall.SIGKILL))
	}
	return failures
}

// PowerOnLeaf reverts KillLeaf. Like a real router with a link-up delay, the leaf enables the ports
// of its nodes only when it has routes.
func (l *Lab) PowerOnLeaf(ctx context.Context, leaf Host) error {
	if err := l.checkLeaf(leaf); err != nil {
		return err
	}
	if !l.leafRuns(leaf) {
		if err := ip(ctx, namespace(l.Name, leaf), []string{"link set eth0 up"}); err != nil {
			return err
		}
		if err := l.startLeaf(ctx, leaf); err != nil {
			return err
		}
	}
	var commands []string
	for _, node := range RackOf(leaf).Nodes() {
		_, running := l.firstProcess(node)
		hasNoCluster := l.client == nil
		if running || hasNoCluster {
			commands = append(commands, fmt.Sprintf("link set %s up", node))
		}
	}
	return ip(ctx, namespace(l.Name, leaf), commands)
}

func (l *Lab) leafRuns(leaf Host) bool {
	zebra, err := l.program(leaf, fabricDaemons[0])
	return err == nil && zebra.Alive()
}

func (l *Lab) checkLeaf(leaf Host) error {
	if l.fabric == "" || !leaf.IsLeaf() {
		return fmt.Errorf("lab %s has no leaf %q; a lab with a fabric has %s", l.Name, leaf, join(Leaves()))
	}
	return nil
}

// KillRack cuts the power of a rack's leaves and nodes.
func (l *Lab) KillRack(ctx context.Context, rack Rack) error {
	if err := l.checkRack(rack); err != nil {
		return err
	}
	if err := forAll(rack.Leaves(), func(leaf Host) error { return l.KillLeaf(ctx, leaf) }); err != nil {
		return err
	}
	return forAll(rack.Nodes(), func(node Host) error { return l.Kill(ctx, node) })
}

// PowerOnRack reverts KillRack, and waits until the nodes are Ready.
func (l *Lab) PowerOnRack(ctx context.Context, rack Rack) error {
	if err := l.checkRack(rack); err != nil {
		return err
	}
	if err := forAll(rack.Leaves(), func(leaf Host) error { return l.PowerOnLeaf(ctx, leaf) }); err != nil {
		return err
	}
	return forAll(rack.Nodes(), func(node Host) error { return l.PowerOn(ctx, node) })
}

func (l *Lab) checkRack(rack Rack) error {
	if l.fabric == "" || !slices.Contains(Racks, rack) {
		return fmt.Errorf("lab %s has no rack %d; a lab with a fabric has %d", l.Name, rack, Racks)
	}
	return nil
}

// forAll runs a function for all hosts at the same time.
func forAll(hosts []Host, run func(Host) error) error {
	failures := make([]error, len(hosts))
	var running sync.WaitGroup
	for i, host := range hosts {
		running.Go(func() { failures[i] = run(host) })
	}
	running.Wait()
	return errors.Join(failures...)
}
