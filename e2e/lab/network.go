package lab

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// netnsDir is the directory in which ip-netns(8) stores named namespaces.
const netnsDir = "/run/netns"

func netnsFile(namespace string) string { return filepath.Join(netnsDir, namespace) }

// createNetwork creates all network namespaces, and connects each host to the bridges of its networks.
func (l *Lab) createNetwork(ctx context.Context) error {
	if err := ip(ctx, "", l.addNamespaces()); err != nil {
		return err
	}
	for _, host := range append(l.Hosts(), lanHost) {
		if err := setSysctls(namespace(l.Name, host), host); err != nil {
			return err
		}
	}
	for _, n := range networks(l.networks) {
		if err := ip(ctx, lanNamespace(l.Name), n.addBridge(l.Name, l.nodes)); err != nil {
			return err
		}
	}
	for _, host := range l.Hosts() {
		if err := ip(ctx, namespace(l.Name, host), l.families.commands(l.hostLinks(host))); err != nil {
			return fmt.Errorf("%s: %w", host, err)
		}
	}
	return nil
}

func (l *Lab) addNamespaces() (commands []string) {
	for _, ns := range l.namespaces() {
		commands = append(commands, "netns add "+ns)
	}
	return commands
}

func (l *Lab) namespaces() []string {
	all := []string{lanNamespace(l.Name)}
	for _, host := range l.Hosts() {
		all = append(all, namespace(l.Name, host))
	}
	return all
}

// hostLinks returns the ip commands for the addresses and routes of a host.
func (l *Lab) hostLinks(host Host) []string {
	commands := []string{"link set lo up"}
	if host.inRack() { // see createFabric
		return commands
	}
	for _, n := range l.networksOf(host) {
		commands = append(commands, setUpLink(n.Link(), n.AddressesOf(host))...)
	}
	for _, n := range []Network{FarLAN, Far2LAN} {
		switch router := segments[n].router; {
		case host == router:
			commands = append(commands, setUpLink("far0", n.gateway())...)
		case n.Has(host):
			commands = append(commands, defaultRoutes(n.gateway())...)
		case host.OnLAN():
			v4, v6 := n.prefixes()
			commands = append(commands, routesTo(v4, v6, AddressesOf(router))...)
		}
	}
	if host.OnLAN() && !host.IsRouter() {
		commands = append(commands, defaultRoutes(AddressesOf(Router))...)
	}
	return commands
}

// setUpLink returns the ip commands that enable a link and give it addresses.
func setUpLink(link string, own Addresses) []string {
	return []string{
		fmt.Sprintf("link set %s up", link),
		fmt.Sprintf("address add %s/24 dev %s", own.V4, link),
		fmt.Sprintf("address add %s/64 dev %s nodad", own.V6, link),
	}
}

// AddLink connects two hosts directly, outside the LAN. Both ends have the same name and only
// link-local addresses.
func (l *Lab) AddLink(ctx context.Context, a, b Host, link string) error {
	other := namespace(l.Name, b)
	err := ip(ctx, namespace(l.Name, a), []string{
		fmt.Sprintf("link add %s type veth peer name %s netns %s", link, link, other),
		fmt.Sprintf("link set %s up", link),
	})
	return errors.Join(err, ip(ctx, other, []string{fmt.Sprintf("link set %s up", link)}))
}

// Connect connects a host of another lab to a network of this lab. The new link has no address.
func (l *Lab) Connect(ctx context.Context, network Network, other *Lab, host Host) error {
	const port = "other"
	err := l.setPort(ctx, network, host,
		fmt.Sprintf("link add %s type veth peer name %s netns %s", port, network.Link(), namespace(other.Name, host)),
		fmt.Sprintf("link set %s master %s up", port, segments[network].bridge))
	return errors.Join(err, ip(ctx, namespace(other.Name, host), []string{"link set " + network.Link() + " up"}))
}

func defaultRoutes(via Addresses) []string {
	return routesTo(netip.PrefixFrom(netip.IPv4Unspecified(), 0), netip.PrefixFrom(netip.IPv6Unspecified(), 0), via)
}

func routesTo(v4, v6 netip.Prefix, via Addresses) []string {
	return []string{
		fmt.Sprintf("route add %s via %s", v4, via.V4),
		fmt.Sprintf("route add %s via %s", v6, via.V6),
	}
}

// setSysctls sets the kernel parameters of a host. Duplicate address detection is off, because it
// delays new addresses by a second or more. The switches have no addresses, so that they answer no
// requests.
func setSysctls(ns string, host Host) error {
	settings := []string{"ipv6/conf/all/accept_dad=0", "ipv6/conf/default/accept_dad=0"}
	if host == lanHost {
		settings = append(settings, "ipv6/conf/all/disable_ipv6=1")
	}
	if host.IsRouter() || host.IsLeaf() || host.IsNode() {
		settings = append(settings, "ipv4/ip_forward=1", "ipv6/conf/all/forwarding=1", "ipv6/conf/default/forwarding=1")
	}
	if host.IsRouter() || host.IsLeaf() {
		settings = append(settings, hashSettings(host)...)
	}
	if host.IsLeaf() { // its ports go down when a cable is out
		settings = append(settings, "ipv6/conf/all/keep_addr_on_down=1")
	}
	if host.inRack() && host.IsNode() {
		settings = append(settings, "ipv4/conf/all/ignore_routes_with_linkdown=1", "ipv6/conf/all/ignore_routes_with_linkdown=1")
	}
	if host.inRack() || host == Spine { // an answer may take another way than its request
		settings = append(settings, "ipv4/conf/all/rp_filter=0", "ipv4/conf/default/rp_filter=0")
	}
	return writeSysctls(ns, settings)
}

// writeSysctls writes settings like ipv4/ip_forward=1 in a network namespace.
func writeSysctls(ns string, settings []string) error {
	return inNamespace(ns, func() error {
		for _, setting := range settings {
			name, value, _ := strings.Cut(setting, "=")
			if err := os.WriteFile("/proc/sys/net/"+name, []byte(value), 0); err != nil {
				return err
			}
		}
		return nil
	})
}

// DisableIPv6 turns IPv6 off on the node's links to the networks of the lab. The kernel then
// removes the IPv6 addresses and routes of these links. Pods keep their IPv6 addresses.
func (l *Lab) DisableIPv6(ctx context.Context, node Host) error { return l.setIPv6(ctx, node, false) }

// EnableIPv6 reverts DisableIPv6.
func (l *Lab) EnableIPv6(ctx context.Context, node Host) error { return l.setIPv6(ctx, node, true) }

func (l *Lab) setIPv6(ctx context.Context, node Host, on bool) error {
	if err := l.checkNode(node); err != nil {
		return err
	}
	disabled := map[bool]int{true: 0, false: 1}[on]
	var settings []string
	for _, n := range l.networksOf(node) {
		settings = append(settings, fmt.Sprintf("ipv6/conf/%s/disable_ipv6=%d", n.Link(), disabled))
	}
	if err := writeSysctls(namespace(l.Name, node), settings); err != nil || !on {
		return err
	}
	if err := ip(ctx, namespace(l.Name, node), IPv6Only.commands(l.hostLinks(node))); err != nil {
		return err
	}
	return l.runAgent(ctx, node)
}

// ip runs a batch of ip(8) commands, in a network namespace unless ns is empty.
func ip(ctx context.Context, ns string, commands []string) error {
	args := []string{"-batch", "-"}
	if ns != "" {
		args = append([]string{"-n", ns}, args...)
	}
	command := exec.CommandContext(ctx, "ip", args...)
	command.Stdin = strings.NewReader(strings.Join(commands, "\n") + "\n")
	var output bytes.Buffer
	command.Stdout, command.Stderr = &output, &output
	if err := command.Run(); err != nil {
		return fmt.Errorf("ip %s: %w: %s", strings.Join(args, " "), err, strings.TrimSpace(output.String()))
	}
	return nil
}
