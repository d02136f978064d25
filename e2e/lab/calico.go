package lab

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// CalicoMode selects an imitation of Calico 3.31. No program of Calico runs. The lab has:
//
//   - a link for each pod, and Calico's routes;
//   - pods outside the spec.podCIDRs of their Node;
//   - the condition NetworkUnavailable;
//   - a second kind BGPPeer;
//   - a mesh of BIRDs on port 179, which carries no routes;
//   - pods that accept only the ports of the web server and of Herald, as with default deny;
//   - on light nodes, a DaemonSet calico-node without processes.
type CalicoMode string

// The values of Options.LikeCalico.
const (
	CalicoRouted CalicoMode = "routed" // without a tunnel
	CalicoVXLAN  CalicoMode = "vxlan"
)

// CalicoTunnelPort is the UDP port of VXLAN with CalicoVXLAN.
const CalicoTunnelPort = 4789

const meshDaemon = "calico-bird"

var calicoTunnels = tunnels{v4: "vxlan.calico", v6: "vxlan-v6.calico", port: CalicoTunnelPort}

// calicoRules has natOutgoing and the policy for one IP family. A node always reaches its own pods.
const calicoRules = `table %[1]s calico
flush table %[1]s calico
table %[1]s calico {
	chain postrouting {
		type nat hook postrouting priority srcnat
		%[1]s saddr %[2]s %[1]s daddr != %[2]s fib daddr type != multicast masquerade fully-random
	}
	chain forward {
		type filter hook forward priority filter
		ct state established,related accept
		meta l4proto { tcp, udp } th dport { 8080, 9120, 9443 } accept
		oifname "veth*" drop
	}
}`

const calicoCRD = `
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: bgppeers.crd.projectcalico.org}
spec:
  group: crd.projectcalico.org
  scope: Cluster
  names: {kind: BGPPeer, plural: bgppeers}
  versions:
  - name: v1
    served: true
    storage: true
    schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
`

const calicoDaemonSet = `
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: calico-node, namespace: kube-system}
spec:
  selector: {matchLabels: {k8s-app: calico-node}}
  template:
    metadata: {labels: {k8s-app: calico-node}}
    spec:
      hostNetwork: true
      tolerations: [{operator: Exists}]
      containers:
      - name: calico-node
        image: lab.herald/calico/node:imitation
        readinessProbe: {exec: {command: [/bin/calico-node, -felix-ready, -bird-ready]}}
`

// StopCalico imitates the end of the pod calico-node, as in an update: BIRD ends, and the Node gets
// the condition NetworkUnavailable. The node goes on forwarding.
func (l *Lab) StopCalico(ctx context.Context, node Host) error {
	if err := l.checkCalico(node); err != nil {
		return err
	}
	if err := l.Stop(node, meshDaemon, syscall.SIGKILL); err != nil {
		return err
	}
	return l.setNetworkUnavailable(ctx, node, corev1.ConditionTrue, "CalicoIsDown")
}

// StartCalico reverts StopCalico.
func (l *Lab) StartCalico(ctx context.Context, node Host) error {
	if err := l.checkCalico(node); err != nil {
		return err
	}
	if err := l.startMesh(ctx, node); err != nil {
		return err
	}
	return l.setNetworkUnavailable(ctx, node, corev1.ConditionFalse, "CalicoIsUp")
}

func (l *Lab) checkCalico(node Host) error {
	if l.surroundings.LikeCalico == "" {
		return fmt.Errorf("lab %s does not imitate Calico", l.Name)
	}
	return l.checkNode(node)
}

func (l *Lab) setNetworkUnavailable(ctx context.Context, node Host, status corev1.ConditionStatus, reason string) error {
	patch := fmt.Appendf(nil, `{"status": {"conditions": [
		{"type": "NetworkUnavailable", "status": %q, "reason": %q, "lastTransitionTime": %q}]}}`,
		status, reason, time.Now().Format(time.RFC3339))
	_, err := l.client.CoreV1().Nodes().PatchStatus(ctx, string(node), patch)
	return err
}

// startMesh starts a BIRD that listens on all addresses, and peers with each other node.
func (l *Lab) startMesh(ctx context.Context, node Host) error {
	if daemon, err := l.program(node, meshDaemon); err != nil || daemon.Alive() {
		return err
	}
	var config strings.Builder
	fmt.Fprintf(&config, "log stderr all;\nrouter id %s;\nprotocol device {}\n", AddressesOf(node).V4)
	for _, peer := range l.nodes {
		if peer != node {
			fmt.Fprintf(&config, "protocol bgp %s { local as 64512; neighbor %s as 64512; %s; }\n",
				peer, l.addressOf(peer), l.families.choose("ipv4", "ipv6")[0])
		}
	}
	base := filepath.Join(l.podNetworkDir(node), "bird")
	if err := os.WriteFile(base+".conf", []byte(config.String()), 0o644); err != nil {
		return err
	}
	return l.NetnsOnly().Start(ctx, node, meshDaemon, "bird", "-f", "-c", base+".conf", "-s", base+".ctl")
}

// installCalico creates the objects and the conditions of the imitation.
func (l *Lab) installCalico(ctx context.Context) error {
	for _, node := range l.nodes {
		if err := l.StartCalico(ctx, node); err != nil {
			return err
		}
	}
	if l.light {
		return l.Apply(ctx, calicoCRD+"---"+calicoDaemonSet)
	}
	return l.Apply(ctx, calicoCRD)
}

// calicoFiles replaces the rules of an agent, and adds Calico's further routes: a blackhole for the
// host's own range, and a host route to each far end of a tunnel. Without one, the routes are BIRD's.
func (l *Lab) calicoFiles(host Host, f agentFiles) agentFiles {
	if l.surroundings.LikeCalico == CalicoRouted {
		for i := range f.routes {
			f.routes[i] += " proto bird"
		}
	}
	f.rules = l.families.choose(fmt.Sprintf(calicoRules, "ip", PodsV4), fmt.Sprintf(calicoRules, "ip6", PodsV6))
	for _, link := range l.families.choose(calicoTunnels.v4, calicoTunnels.v6) {
		for _, other := range l.podNetworkHosts() {
			pods := l.tunnelEndOf(other, link).pods
			switch {
			case other == host:
				f.routes = append(f.routes, fmt.Sprintf("route replace blackhole %s", pods))
			case l.surroundings.LikeCalico == CalicoVXLAN:
				f.routes = append(f.routes, fmt.Sprintf("route replace %s dev %s", pods.Addr(), link))
			}
		}
	}
	return f
}

// podCIDRsOf returns the spec.podCIDRs of a Node. Calico ignores them, so in its imitation they are
// ranges that no pod uses.
func (l *Lab) podCIDRsOf(node Host) []string {
	if l.surroundings.LikeCalico != "" {
		n, _ := node.nodeNumber()
		node = NodeName(MaxNodes + n)
	}
	v4, v6 := podRangesOf(node)
	return l.families.choose(v4.String(), v6.String())
}
