package lab

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/vishvananda/netlink"
)

// Network is a network of the lab: a switch with a port for each of its hosts.
type Network int

const (
	// LAN connects eth0 of all hosts that are not behind a router. The InternalIPs of the nodes are
	// in this network, and so is the API server. The speakers gossip over this network.
	LAN Network = iota
	// LAN2 connects eth1 of the host "client" and of the nodes on LAN. It exists only if
	// Options.Networks is 2.
	LAN2
	// FarLAN connects eth0 of the host "far" and of the nodes that Options.FarNodes adds. The host
	// "router" connects FarLAN to LAN.
	FarLAN
	// Far2LAN connects eth0 of the host "far2". The host "router2" connects Far2LAN to LAN.
	Far2LAN
	// UplinkA is the cable from eth0 of a node in a [Rack] to leaf a. It has no switch.
	UplinkA
	// UplinkB is the cable from eth1 of such a node to leaf b.
	UplinkB
)

// MaxNetworks is the maximum of Options.Networks.
const MaxNetworks = 2

// segments are the properties of each Network.
var segments = [...]struct {
	bridge string // the switch
	link   string // the name of the link on each host
	number int    // 192.168.NUMBER.0/24 and fd00:NUMBER::/64
	client Host   // the host that is neither a node nor a router
	router Host   // connects the network to LAN; its link to the network is far0
}{
	LAN:     {bridge: "lan", link: "eth0", number: 10, client: Client},
	LAN2:    {bridge: "lan2", link: "eth1", number: 40, client: Client},
	FarLAN:  {bridge: "farlan", link: "eth0", number: 20, client: Far, router: Router},
	Far2LAN: {bridge: "far2lan", link: "eth0", number: 30, client: Far2, router: Router2},
	UplinkA: {link: "eth0", client: Far},
	UplinkB: {link: "eth1", client: Far},
}

// networks lists the networks of a lab for the given value of Options.Networks.
func networks(option int) []Network {
	all := []Network{LAN, FarLAN, Far2LAN}
	if option > 1 {
		all = append(all, LAN2)
	}
	return all
}

// Home returns the network of a host's eth0.
func Home(host Host) Network {
	switch n, _ := host.nodeNumber(); {
	case host.inRack():
		return UplinkA
	case host == Far || n >= firstFarNode:
		return FarLAN
	case host == Far2:
		return Far2LAN
	}
	return LAN
}

// NetworkOf returns the network that contains an address. If no network contains the address, it
// returns LAN, because the routers are on LAN.
func NetworkOf(address netip.Addr) Network {
	for _, n := range []Network{LAN2, FarLAN, Far2LAN} {
		v4, v6 := n.prefixes()
		if v4.Contains(address) || v6.Contains(address) {
			return n
		}
	}
	return LAN
}

// Link returns the name of the link that connects each host to the network.
func (n Network) Link() string { return segments[n].link }

// Client returns the host of the network that is neither a node nor a router.
func (n Network) Client() Host { return segments[n].client }

// Has reports whether a host is in the network.
func (n Network) Has(host Host) bool {
	if n.isUplink() {
		return host.IsNode() && host.inRack()
	}
	if n == LAN2 {
		return host == Client || host.IsNode() && host.OnLAN()
	}
	return n == Home(host)
}

// AddressesOf returns the addresses of a host in this network.
func (n Network) AddressesOf(host Host) Addresses {
	if n.isUplink() {
		return cableOf(host, n).lowerEnd()
	}
	return n.address(numberOf(host))
}

// gateway returns the addresses of the router that connects the network to LAN.
func (n Network) gateway() Addresses { return n.address(1) }

func (n Network) address(number int) Addresses {
	return Addresses{
		V4: netip.MustParseAddr(fmt.Sprintf("192.168.%d.%d", segments[n].number, number)),
		V6: netip.MustParseAddr(fmt.Sprintf("fd00:%d::%x", segments[n].number, number)),
	}
}

func (n Network) prefixes() (v4, v6 netip.Prefix) {
	a := n.address(0)
	return netip.PrefixFrom(a.V4, 24), netip.PrefixFrom(a.V6, 64)
}

// macOf returns the MAC address of a host. Its last byte is the last byte of the IPv4 address, so
// that packet dumps are easy to read.
func (n Network) macOf(host Host) string {
	return fmt.Sprintf("02:4c:41:42:%02x:%02x", int(n), numberOf(host))
}

// port returns the name of the switch port of a host.
func (n Network) port(host Host) string {
	if n == Home(host) || n.isUplink() {
		return string(host)
	}
	return string(host) + "-" + n.Link()
}

// addBridge returns the ip commands for the switch and its ports. Multicast snooping is off,
// because no router sends the queries that snooping needs.
func (n Network) addBridge(lab string, nodes []Host) []string {
	bridge := segments[n].bridge
	commands := []string{
		fmt.Sprintf("link add %s type bridge mcast_snooping 0 forward_delay 0", bridge),
		fmt.Sprintf("link set %s up", bridge),
	}
	if router := segments[n].router; router != "" {
		commands = append(commands,
			fmt.Sprintf("link add %s-far0 type veth peer name far0 netns %s", router, namespace(lab, router)),
			fmt.Sprintf("link set %s-far0 master %s up", router, bridge))
	}
	for _, host := range hosts(nodes) {
		if n.Has(host) {
			commands = append(commands, n.addPort(lab, host)...)
		}
	}
	return commands
}

// addPort returns the ip commands that create the port of a host, and the host's link.
func (n Network) addPort(lab string, host Host) []string {
	return []string{
		fmt.Sprintf("link add %s type veth peer name %s netns %s address %s", n.port(host), n.Link(), namespace(lab, host), n.macOf(host)),
		fmt.Sprintf("link set %s master %s up", n.port(host), segments[n].bridge),
	}
}

// AddInterface recreates a host's link to LAN2 after DeleteInterface.
func (l *Lab) AddInterface(ctx context.Context, host Host) error {
	if err := l.setPort(ctx, LAN2, host, LAN2.addPort(l.Name, host)...); err != nil {
		return err
	}
	return ip(ctx, namespace(l.Name, host), setUpLink(LAN2.Link(), LAN2.AddressesOf(host)))
}

// AddPort gives a host a link to a network that it is not a part of. The link is down, and has no
// address.
func (l *Lab) AddPort(ctx context.Context, network Network, host Host) error {
	return ip(ctx, lanNamespace(l.Name), network.addPort(l.Name, host))
}

// DeleteInterface deletes a host's link to LAN2, as if the host had no network card for LAN2.
func (l *Lab) DeleteInterface(ctx context.Context, host Host) error {
	return l.setPort(ctx, LAN2, host, "link delete "+LAN2.port(host))
}

// CableIn connects the cable of a host's eth0.
func (l *Lab) CableIn(ctx context.Context, host Host) error { return l.PlugIn(ctx, Home(host), host) }

// CableOut disconnects the cable of a host's eth0.
func (l *Lab) CableOut(ctx context.Context, host Host) error { return l.Unplug(ctx, Home(host), host) }

// PlugIn connects the cable of a host to a network. A leaf without power gives no carrier.
func (l *Lab) PlugIn(ctx context.Context, network Network, host Host) error {
	isUplink := network.isUplink() && slices.Contains(l.networksOf(host), network)
	if isUplink && !l.leafRuns(network.portOwner(host)) {
		return nil
	}
	return l.setPort(ctx, network, host, "link set "+network.port(host)+" up")
}

// Unplug disconnects the cable of a host from a network. It sets the port of the switch down, and
// the host's link loses its carrier.
func (l *Lab) Unplug(ctx context.Context, network Network, host Host) error {
	return l.setPort(ctx, network, host, "link set "+network.port(host)+" down")
}

// Isolate makes the switch drop all packets from and to a host. The host's link keeps its carrier,
// as with a wrong VLAN on the port, or with a switch that has crashed.
func (l *Lab) Isolate(ctx context.Context, network Network, host Host) error {
	if network.isUplink() {
		return fmt.Errorf("isolate %s: the uplinks of the fabric have no switch", host)
	}
	return l.setPort(ctx, network, host, "link set "+network.port(host)+" nomaster")
}

// Unisolate reverts Isolate.
func (l *Lab) Unisolate(ctx context.Context, network Network, host Host) error {
	if network.isUplink() {
		return nil
	}
	return l.setPort(ctx, network, host, fmt.Sprintf("link set %s master %s", network.port(host), segments[network].bridge))
}

// IsolateFor isolates eth0 of a host for a short time, and returns how long that has lasted at most.
// It starts no program, which could take longer than the gap.
func (l *Lab) IsolateFor(host Host, gap time.Duration) (lasted time.Duration, err error) {
	err = inNamespace(lanNamespace(l.Name), func() error {
		port, err := netlink.LinkByName(Home(host).port(host))
		if err != nil {
			return fmt.Errorf("find the port of %s: %w", host, err)
		}
		began := time.Now()
		if err := netlink.LinkSetNoMaster(port); err != nil {
			return err
		}
		time.Sleep(gap - time.Since(began))
		err = netlink.LinkSetMasterByIndex(port, port.Attrs().MasterIndex)
		lasted = time.Since(began)
		return err
	})
	return lasted, err
}

// setPort runs ip commands for the switch port of a host.
func (l *Lab) setPort(ctx context.Context, network Network, host Host, commands ...string) error {
	if !slices.Contains(l.Hosts(), host) || !slices.Contains(l.networksOf(host), network) {
		return fmt.Errorf("lab %s has no host %q in network %s; it has %s", l.Name, host, segments[network].bridge, join(l.Hosts()))
	}
	return ip(ctx, namespace(l.Name, network.portOwner(host)), commands)
}

// portOwner returns the switch or the leaf that has the port of a host.
func (n Network) portOwner(host Host) Host {
	if n.isUplink() {
		return RackOf(host).Leaf(n)
	}
	return lanHost
}

// networksOf lists the networks of a host, starting with the network of eth0.
func (l *Lab) networksOf(host Host) []Network {
	all := networks(l.networks)
	if l.fabric != "" {
		all = append(all, uplinks...)
	}
	return slices.DeleteFunc(all, func(n Network) bool { return !n.Has(host) })
}

// forAllNetworks calls PlugIn or Unplug for each network of a node.
func (l *Lab) forAllNetworks(ctx context.Context, node Host, change func(context.Context, Network, Host) error) error {
	for _, n := range l.networksOf(node) {
		if err := change(ctx, n, node); err != nil {
			return err
		}
	}
	return nil
}
