package main

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strings"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/lab"
)

// podNetwork is a kind of pod network that the lab imitates.
type podNetwork struct {
	name   string
	calico lab.CalicoMode
}

var (
	likeFlannel = podNetwork{name: "flannel"}
	likeCalico  = podNetwork{name: "Calico", calico: lab.CalicoVXLAN}
)

// lingeringPod takes an app and a node. It serves for a minute after its deletion.
const lingeringPod = `---
apiVersion: v1
kind: Pod
metadata: {name: %[1]s-%[2]s, labels: {app: %[1]s}}
spec:
  nodeName: %[2]s
  terminationGracePeriodSeconds: 65
  containers:
  - name: web
    image: lab.herald/web:1
    env: [{name: NODE_NAME, value: %[2]s}]
    ports: [{name: http, containerPort: 8080}]
    readinessProbe: {httpGet: {path: /, port: http}, periodSeconds: 1, timeoutSeconds: 10, failureThreshold: 10}
    lifecycle: {preStop: {sleep: {seconds: 60}}}
`

// newRingCluster returns a cluster with the app "web" on some of its nodes.
func (t *trial) newRingCluster(
	ctx context.Context, network podNetwork, nodes int, withPod ...lab.Host,
) (*patientCluster, error) {
	options := lab.Options{Light: true, Nodes: nodes, LikeCalico: network.calico}
	if err := t.install(ctx, options, manifests.Pool); err != nil {
		return nil, err
	}
	return t.withoutServices(), t.addPods(ctx, "web", withPod...)
}

// addPods returns when all pods of the app are ready.
func (t *trial) addPods(ctx context.Context, app string, nodes ...lab.Host) error {
	var pods strings.Builder
	for _, node := range nodes {
		fmt.Fprintf(&pods, lingeringPod, app, node)
	}
	if err := t.apply(ctx, pods.String()); err != nil {
		return err
	}
	return t.kubectl(ctx, "wait pods --for condition=Ready --timeout 1m --selector app="+app)
}

// awaitRing waits until each node has proven its hops to all others.
func (t *trial) awaitRing(ctx context.Context) error {
	if err := herald.AwaitGossip(ctx, t.cluster, t.cluster.NodeNames()...); err != nil {
		return err
	}
	return herald.AwaitRing(ctx, t.cluster, t.cluster.NodeNames()...)
}

func (t *trial) macOf(node lab.Host) (mac string, err error) {
	err = t.cluster.Inside(node, func() error {
		link, err := net.InterfaceByName(lab.LAN.Link())
		if err == nil {
			mac = link.HardwareAddr.String()
		}
		return err
	})
	return mac, err
}

// enterAt makes the client send its packets for an address to a node, as if the address had moved
// there. The client then ignores announcements.
func (t *trial) enterAt(ctx context.Context, node lab.Host, address netip.Addr) error {
	mac, err := t.macOf(node)
	if err != nil {
		return err
	}
	_, err = t.cluster.Exec(ctx, lab.Client,
		"ip", "neighbour", "replace", address.String(), "dev", lab.LAN.Link(), "lladdr", mac)
	return err
}

// awaitClientLeaves waits until the client no longer sends to a node for any of the addresses.
func (t *trial) awaitClientLeaves(ctx context.Context, node lab.Host, addresses []netip.AddrPort) error {
	mac, err := t.macOf(node)
	if err != nil {
		return err
	}
	return herald.Await(ctx, "the client to leave "+string(node), func(ctx context.Context) error {
		for _, a := range addresses {
			entry, err := t.cluster.Exec(ctx, lab.Client, "ip", "neighbour", "show", a.Addr().String())
			if err != nil {
				return err
			}
			if strings.Contains(entry, mac) {
				return fmt.Errorf("it has the entry %s", entry)
			}
		}
		return nil
	})
}
