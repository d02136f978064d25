package lab

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// The pod network is built like that of flannel. The pods of a node are on the bridge cni0. Each IP
// family has a VXLAN link, with the first address of the node's pod range. For each other host,
// that link has a route, a neighbor and a forwarding entry. The host "control" takes part like a
// node without pods, because the API server connects to webhooks by pod IP.
//
// With Options.RoutedPods, each pod has a link of its own, and the routes to other nodes lead over
// the LAN.

//go:embed podnetwork.sh
var podNetworkScript string

// TunnelPort is the UDP port of VXLAN.
const TunnelPort = 8472

const podBridge = "cni0"

// tunnels has the names of the VXLAN links of a host, and their UDP port.
type tunnels struct {
	v4, v6 string
	port   int
}

func (l *Lab) tunnels() tunnels {
	if l.surroundings.LikeCalico != "" {
		return calicoTunnels
	}
	return tunnels{v4: "flannel.1", v6: "flannel-v6.1", port: TunnelPort}
}

// masquerade has flannel's rules for one IP family: pods leave their network with the address of
// the node, and the answer of a pod on another node returns through the tunnel.
const masquerade = `table %[1]s flannel
flush table %[1]s flannel
table %[1]s flannel {
	chain postrouting {
		type nat hook postrouting priority srcnat
		%[1]s saddr %[2]s %[1]s daddr %[2]s return
		%[1]s saddr %[2]s fib daddr type != multicast masquerade fully-random
		%[1]s daddr %[3]s return
		%[1]s daddr %[2]s masquerade fully-random
	}
}`

// HasRoutedPods reports whether the pod network has no tunnel.
func (l *Lab) HasRoutedPods() bool { return l.routedPods || l.surroundings.LikeCalico == CalicoRouted }

// podNetworkHosts lists the hosts that have an agent.
func (l *Lab) podNetworkHosts() []Host { return append(l.NodeNames(), Control) }

// podNetworkDir returns the directory with the files of a host's agent. On a node it is
// /run/lab/node/pod-network.
func (l *Lab) podNetworkDir(host Host) string {
	if host.IsNode() {
		return filepath.Join(l.nodeDir(host), "pod-network")
	}
	return filepath.Join(l.HostDir(host), "pod-network")
}

// createPodNetwork writes the files of all agents, and connects the hosts that are no nodes. A node
// runs its agent when it boots.
func (l *Lab) createPodNetwork(ctx context.Context) error {
	for _, host := range l.podNetworkHosts() {
		if err := l.writeAgentFiles(host); err != nil {
			return err
		}
	}
	if l.routedPods && slices.ContainsFunc(l.nodes, FarLAN.Has) {
		if err := ip(ctx, namespace(l.Name, Router), l.families.commands(podRoutes(l.nodes))); err != nil {
			return err
		}
	}
	return l.runAgent(ctx, Control)
}

func (l *Lab) runAgent(ctx context.Context, host Host) error {
	_, err := l.NetnsOnly().Exec(ctx, host, "sh", filepath.Join(l.podNetworkDir(host), "agent.sh"))
	return err
}

// agentFiles holds the lines of the files that podnetwork.sh reads.
type agentFiles struct{ tunnels, routes, peers, rules []string }

func (l *Lab) writeAgentFiles(host Host) error {
	dir := l.podNetworkDir(host)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	f := l.tunnelFiles(host)
	if l.HasRoutedPods() {
		f = l.routedFiles(host)
	}
	if l.surroundings.LikeCalico != "" {
		f = l.calicoFiles(host, f)
	}
	if l.isGuest(host) {
		f.rules = nil // see guestMasquerade
	}
	for name, lines := range map[string][]string{"agent.sh": {podNetworkScript}, "tunnels": f.tunnels, "routes": f.routes, "peers": f.peers, "rules": f.rules} {
		var text strings.Builder
		for _, line := range lines {
			text.WriteString(line + "\n")
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text.String()), 0o644); err != nil {
			return err
		}
	}
	return nil
}

func (l *Lab) routedFiles(host Host) agentFiles {
	neighbors := slices.DeleteFunc(l.NodeNames(), func(node Host) bool { return node == host || Home(node) != Home(host) })
	return agentFiles{routes: l.families.commands(podRoutes(neighbors))}
}

// podRoutes returns the ip commands for routes to the pods of nodes, without a tunnel.
func podRoutes(nodes []Host) (commands []string) {
	for _, node := range nodes {
		v4, v6 := podRangesOf(node)
		via := AddressesOf(node)
		commands = append(commands, fmt.Sprintf("route replace %s via %s", v4, via.V4), fmt.Sprintf("route replace %s via %s", v6, via.V6))
	}
	return commands
}

func (l *Lab) tunnelFiles(host Host) (f agentFiles) {
	t := l.tunnels()
	for _, link := range l.families.choose(t.v4, t.v6) {
		own := l.tunnelEndOf(host, link)
		if link == t.v6 {
			f.rules = append(f.rules, fmt.Sprintf(masquerade, "ip6", PodsV6, own.pods))
		} else {
			f.rules = append(f.rules, fmt.Sprintf(masquerade, "ip", PodsV4, own.pods))
		}
		f.tunnels = append(f.tunnels, l.tunnelSettings(host, own))
		f.routes = append(f.routes, fmt.Sprintf("address replace %s dev %s", own.pods.Addr(), link), "link set "+link+" up")
		for _, other := range l.podNetworkHosts() {
			if other == host {
				continue
			}
			peer := l.tunnelEndOf(other, link)
			f.routes = append(f.routes,
				fmt.Sprintf("neighbour replace %s lladdr %s dev %s nud permanent", peer.pods.Addr(), peer.mac, link),
				fmt.Sprintf("route replace %s via %s dev %s onlink", peer.pods, peer.pods.Addr(), link))
			f.peers = append(f.peers, peer.forwardingEntry())
		}
	}
	return f
}

// tunnelSettings returns the arguments of "ip link add" for a VXLAN link of a host.
func (l *Lab) tunnelSettings(host Host, own tunnelEnd) string {
	vxlan := fmt.Sprintf("type vxlan id 1 dstport %d nolearning", l.tunnels().port)
	if l.fabric == FabricLoopback && host.IsNode() {
		// The tunnel may use either uplink, so it cannot take its MTU from one of them.
		return fmt.Sprintf("%s address %s mtu %d %s local %s", own.link, own.mac, l.podMTU(), vxlan, own.outer)
	}
	settings := fmt.Sprintf("%s address %s %s dev eth0", own.link, own.mac, vxlan)
	if own.outer.Is6() {
		settings += " local " + own.outer.String()
	}
	return settings
}

// tunnelEnd is the VXLAN link of one host.
type tunnelEnd struct {
	link, mac string
	pods      netip.Prefix
	outer     netip.Addr // the address of the host
}

func (l *Lab) tunnelEndOf(host Host, link string) tunnelEnd {
	outer := AddressesOf(host)
	if host.inRack() {
		outer = l.InternalIPsOf(host)
	}
	n, _ := host.nodeNumber()
	v4, v6 := podRangesOf(host)
	if link == l.tunnels().v6 {
		return tunnelEnd{link: link, mac: fmt.Sprintf("02:50:4f:44:06:%02x", n), pods: v6, outer: outer.V6}
	}
	return tunnelEnd{link: link, mac: fmt.Sprintf("02:50:4f:44:04:%02x", n), pods: v4, outer: outer.V4}
}

// forwardingEntry returns the bridge(8) command with which another host sends to this end.
func (e tunnelEnd) forwardingEntry() string {
	return fmt.Sprintf("fdb replace %s dev %s dst %s self permanent", e.mac, e.link, e.outer)
}

// cniPlugin returns the settings of the CNI plugin, without those for addresses.
func (l *Lab) cniPlugin() string {
	if l.HasRoutedPods() {
		return `"type": "ptp"`
	}
	mtu := l.podMTU()
	if l.surroundings.LikeCalico != "" {
		return fmt.Sprintf(`"type": "ptp", "mtu": %d`, mtu)
	}
	return fmt.Sprintf(`"type": "bridge", "bridge": %q, "isGateway": true, "hairpinMode": true, "mtu": %d`, podBridge, mtu)
}

// podMTU leaves room for the headers of VXLAN.
func (l *Lab) podMTU() int {
	if l.families == IPv4Only {
		return 1450
	}
	return 1430
}

// MoveTunnel tells the other hosts that a node has another IPv4 address. A host that boots uses the
// original address again.
func (l *Lab) MoveTunnel(ctx context.Context, node Host, to netip.Addr) error {
	end := l.tunnelEndOf(node, l.tunnels().v4)
	end.outer = to
	var failures error
	for _, host := range l.podNetworkHosts() {
		if host != node {
			_, err := l.NetnsOnly().Exec(ctx, host, strings.Fields("bridge "+end.forwardingEntry())...)
			failures = errors.Join(failures, err)
		}
	}
	return failures
}

// DelayPodNetwork makes the agent of a node start late after each boot. Until then the node reaches
// no pods of other nodes, and starts only pods with hostNetwork. Its Node is Ready all the same.
func (l *Lab) DelayPodNetwork(node Host, delay time.Duration) error {
	if err := l.checkNode(node); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(l.podNetworkDir(node), "delay"), fmt.Append(nil, delay.Seconds()), 0o644)
}

// StopPodNetwork stops the agent of a node. The pod network goes on working until the node loses power.
func (l *Lab) StopPodNetwork(node Host) error {
	if err := l.checkNode(node); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(l.podNetworkDir(node), "stopped"), nil, 0o644)
}

var errGuestPodNetwork = errors.New("the lab cannot change the pod network of a running guest")

// FailPodNetwork stops the agent of a node, and removes the node's tunnels and routes to the pods
// of other nodes.
func (l *Lab) FailPodNetwork(ctx context.Context, node Host) error {
	if l.isGuest(node) {
		return errGuestPodNetwork
	}
	if err := l.StopPodNetwork(node); err != nil {
		return err
	}
	return l.removePodRoutes(ctx, node)
}

// StartPodNetwork reverts DelayPodNetwork, StopPodNetwork and FailPodNetwork. On a running node, it
// runs the agent.
func (l *Lab) StartPodNetwork(ctx context.Context, node Host) error {
	if l.isGuest(node) {
		return errGuestPodNetwork
	}
	if err := l.checkNode(node); err != nil {
		return err
	}
	dir := l.podNetworkDir(node)
	if err := errors.Join(os.RemoveAll(filepath.Join(dir, "delay")), os.RemoveAll(filepath.Join(dir, "stopped"))); err != nil {
		return err
	}
	if _, running := l.firstProcess(node); !running {
		return nil
	}
	if err := l.runAgent(ctx, node); err != nil {
		return err
	}
	_, err := l.Exec(ctx, node, "mkdir", "-p", "/run/pod-network")
	return err
}

func (l *Lab) removePodRoutes(ctx context.Context, node Host) error {
	_, err := l.NetnsOnly().Exec(ctx, node, "sh", "-ec", `
for link in $1; do [ ! -e /sys/class/net/$link ] || ip link delete $link; done
ip -4 route show root $2 | awk '/ via / { print "route delete", $1 }' | ip -batch -
ip -6 route show root $3 | awk '/ via / { print "route delete", $1 }' | ip -batch -`, "sh", l.tunnels().v4+" "+l.tunnels().v6, PodsV4, PodsV6)
	return err
}
