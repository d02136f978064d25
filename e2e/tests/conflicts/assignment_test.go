//go:build e2e

package conflicts

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/arping"
	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// watchShown records every address that the status of a Service shows. Speakers announce no other
// addresses.
func watchShown(ctx context.Context, t *testing.T) (stop func() []netip.Addr) {
	t.Helper()
	watch := must.Get(cluster.Client().CoreV1().Services("default").Watch(ctx, metav1.ListOptions{}))(t)
	var shown []netip.Addr
	var reader sync.WaitGroup
	reader.Go(func() {
		for event := range watch.ResultChan() {
			if svc, ok := event.Object.(*corev1.Service); ok {
				addresses, _ := herald.AddressesOf(svc)
				shown = append(shown, addresses...)
			}
		}
	})
	return func() []netip.Addr {
		watch.Stop()
		reader.Wait()
		return shown
	}
}

// Half of the Services wait for the pool, as after a first installation.
func TestAPoolOfTheWholeNetwork(t *testing.T) {
	ctx := herald.Begin(t, cluster.Lab)
	taken := []netip.Addr{netip.MustParseAddr("192.168.10.0"), netip.MustParseAddr("fd00:10::")}
	for _, host := range slices.DeleteFunc(cluster.Hosts(), func(h lab.Host) bool { return !h.OnLAN() }) {
		taken = append(taken, lab.AddressesOf(host).V4, lab.AddressesOf(host).V6)
	}
	for _, n := range []int{4, 6, 7, 8, 20, 21, 30, 40, 50, 60} {
		v4, v6 := fmt.Sprint("192.168.10.", n), fmt.Sprintf("fd00:10::%x", n)
		occupy(ctx, t, v4, v6)
		taken = append(taken, netip.MustParseAddr(v4), netip.MustParseAddr(v6))
	}
	stop := watchShown(ctx, t)
	var addresses []netip.Addr
	for n := range 50 {
		if cluster.service(ctx, t, fmt.Sprint("whole-", n), "whole"); n != 24 {
			continue
		}
		warning := cluster.pool(ctx, t, "whole", `addresses: [192.168.10.0/24, "fd00:10::/64"]`)
		await(ctx, t, func(context.Context) string { return warning },
			"192.168.10.0 (the network address of 192.168.10.0/24), 192.168.10.1 (the default gateway of a node), 192.168.10.2 (the address of the API server), 192.168.10.11 (the address of node node1)")
	}
	for n := range 50 {
		addresses = append(addresses, cluster.addresses(ctx, t, fmt.Sprint("whole-", n))...)
	}
	for some := range slices.Chunk(addresses, 10) {
		must.Get(herald.StartClients(ctx, cluster.Lab, lab.Client, some))(t).Stop()
	}
	for _, a := range stop() {
		if slices.Contains(taken, a) {
			t.Errorf("a Service has shown %s", a)
		}
	}
	await(ctx, t, cluster.poolStatus("whole"), `"quarantinedAddresses": 25`, `"address": "fd00:10::3c"`, strangerMAC, `"availableIPv4": 187`)
	await(ctx, t, cluster.plugin("pools"), "192.168.10.60", strangerMAC)
	await(ctx, t, cluster.plugin("doctor"), "contains addresses that the cluster needs", "192.168.10.4 is used by "+strangerMAC)
	await(ctx, t, cluster.events("whole"), "other machines use addresses")
	await(ctx, t, cluster.get("services"), "!AddressConflict")
}

func TestAddressesOfTheCluster(t *testing.T) {
	ctx := herald.Begin(t, cluster.Lab)
	const node = `addresses: [192.168.10.13/32, "fd00:10::d/128"]`
	if warning := cluster.pool(ctx, t, "pods", "addresses: [10.244.1.0/28, 10.96.200.0/28]"); !strings.Contains(warning, "of pods: 10.244.1.0/24") {
		t.Errorf("got %s", warning)
	}
	cluster.pool(ctx, t, "node", node)
	cluster.service(ctx, t, "node", "node", requesting("192.168.10.13,fd00:10::d"))
	await(ctx, t, cluster.get("service node"), "192.168.10.13 is the address of node node3", `"reason": "ClusterAddress"`, "!ingress")
	cluster.pool(ctx, t, "node", node+", allowClusterAddresses: true")
	await(ctx, t, cluster.get("service node"), `"ip": "192.168.10.13"`, "!AddressConflict")
	cluster.pool(ctx, t, "node", node)
	await(ctx, t, cluster.get("service node"), `"ip": "192.168.10.13"`, `"reason": "ClusterAddress"`)
}

func TestARequestedAddress(t *testing.T) {
	ctx := herald.Begin(t, cluster.Lab)
	cluster.pool(ctx, t, "requested", `addresses: [192.168.10.100-192.168.10.109, "fd00:10::100-fd00:10::109"]`)
	occupy(ctx, t, "192.168.10.105", "fd00:10::106")
	cluster.service(ctx, t, "four", "requested", requesting("192.168.10.105,fd00:10::105"))
	cluster.service(ctx, t, "six", "requested", requesting("192.168.10.106,fd00:10::106"))
	for name, address := range map[string]string{"four": "192.168.10.105", "six": "fd00:10::106"} {
		message := address + " is used by another machine, with the MAC address " + strangerMAC
		await(ctx, t, cluster.get("service "+name), "metallb.io/AddressConflict", message, "!ingress")
		await(ctx, t, cluster.plugin("why", name), message, "QUARANTINED")
	}
	// A Service that asks for such an address later keeps what it has.
	occupy(ctx, t, "192.168.10.108")
	cluster.service(ctx, t, "moves", "requested")
	cluster.wantAddresses(ctx, t, "moves", "192.168.10.100 fd00:10::100")
	cluster.kubectl(ctx, t, "", "annotate", "service", "moves", "metallb.io/loadBalancerIPs=192.168.10.108,fd00:10::108")
	await(ctx, t, cluster.get("service moves"), "192.168.10.108 is used by another machine")
	cluster.wantAddresses(ctx, t, "moves", "192.168.10.100 fd00:10::100")
}

// The Service is created first, and then the old machine gives up the addresses.
func TestACutoverFromAnOldMachine(t *testing.T) {
	ctx := herald.Begin(t, cluster.Lab)
	cluster.pool(ctx, t, "cutover", `addresses: [192.168.10.170/32, "fd00:10::170/128"]`)
	turnOff := occupy(ctx, t, "192.168.10.170", "fd00:10::170")
	cluster.service(ctx, t, "cutover", "cutover", requesting("192.168.10.170,fd00:10::170"))
	await(ctx, t, cluster.get("service cutover"), "is used by another machine")
	time.Sleep(12 * time.Second) // more than the silence that Herald waits for
	await(ctx, t, cluster.get("service cutover"), "is used by another machine", "!ingress")
	turnOff()
	began := time.Now()
	cluster.wantAddresses(ctx, t, "cutover", "192.168.10.170 fd00:10::170")
	t.Logf("the Service has its addresses after %s", time.Since(began))
	must.Get(herald.StartClients(ctx, cluster.Lab, lab.Client, cluster.addresses(ctx, t, "cutover")))(t).Stop()
}

func TestARefusedRequestCostsNoAddress(t *testing.T) {
	ctx := herald.Begin(t, cluster.Lab)
	const old, next = "192.168.10.140 fd00:10::140", "192.168.10.141 fd00:10::141"
	cluster.pool(ctx, t, "full", `addresses: [192.168.10.140/32, "fd00:10::140/128"]`)
	cluster.pool(ctx, t, "next", `addresses: [192.168.10.141-192.168.10.142, "fd00:10::141-fd00:10::142"]`)
	occupy(ctx, t, "192.168.10.142")
	cluster.service(ctx, t, "running", "full")
	cluster.wantAddresses(ctx, t, "running", old)
	clients := must.Get(herald.StartSlowClients(ctx, cluster.Lab, lab.Client, cluster.addresses(ctx, t, "running")))(t)
	cluster.service(ctx, t, "waiting", "full")
	await(ctx, t, cluster.get("service waiting"), "no available IPs")

	cluster.kubectl(ctx, t, "", "annotate", "service", "running", "metallb.io/address-pool-", "metallb.io/loadBalancerIPs=192.168.10.142,fd00:10::142")
	await(ctx, t, cluster.get("service running"), "192.168.10.142 is used by another machine")
	cluster.wantAddresses(ctx, t, "running", old)
	await(ctx, t, cluster.get("service waiting"), "!ingress")
	for _, report := range clients.Stop() {
		if report.Failed+report.Reset > 0 {
			t.Errorf("%s: %v", report, report.FirstErr)
		}
	}

	cluster.kubectl(ctx, t, "", "annotate", "--overwrite", "service", "running", "metallb.io/loadBalancerIPs=192.168.10.141,fd00:10::141")
	cluster.wantAddresses(ctx, t, "waiting", old)
	cluster.wantAddresses(ctx, t, "running", next)

	for service, addresses := range map[string]string{"running": old, "waiting": next} {
		cluster.kubectl(ctx, t, "", "annotate", "--overwrite", "service", service, "metallb.io/address-pool-", "metallb.io/loadBalancerIPs="+strings.ReplaceAll(addresses, " ", ","))
	}
	await(ctx, t, cluster.get("service running"), `"ip": "192.168.10.140"`, `"ip": "fd00:10::140"`)
	await(ctx, t, cluster.get("service waiting"), `"ip": "192.168.10.141"`, `"ip": "fd00:10::141"`)
}

func TestQuarantineSurvivesARestartAndEnds(t *testing.T) {
	ctx := herald.Begin(t, cluster.Lab)
	cluster.pool(ctx, t, "small", `addresses: [192.168.10.110/32, "fd00:10::110/128"]`)
	release := occupy(ctx, t, "192.168.10.110", "fd00:10::110")
	cluster.service(ctx, t, "small", "small")
	await(ctx, t, cluster.get("service small"), "other machines use 2 of the addresses, and "+strangerMAC)
	since := func() string {
		return cluster.kubectl(ctx, t, "", "get", "-n", herald.Namespace, "ipaddresspool", "small", "-o", "jsonpath={.status.quarantined[*].since}")
	}
	await(ctx, t, cluster.poolStatus("small"), `"quarantinedAddresses": 2`)
	before := since()
	cluster.kubectl(ctx, t, "", "patch", "-n", herald.Namespace, "deployment/controller", "--type=json", "-p",
		`[{"op": "add", "path": "/spec/template/spec/containers/0/args/-", "value": "--quarantine-time=12s"}]`)
	must.Succeed(t, herald.AwaitReady(ctx, cluster.Lab))
	time.Sleep(15 * time.Second) // longer than the quarantine time
	if after := since(); after != before {
		t.Errorf("the quarantine began at %q, and now at %q", before, after)
	}
	release()
	cluster.wantAddresses(ctx, t, "small", "192.168.10.110 fd00:10::110")
	await(ctx, t, cluster.poolStatus("small"), "!quarantined")
	cluster.kubectl(ctx, t, "", "rollout", "undo", "-n", herald.Namespace, "deployment/controller")
	must.Succeed(t, herald.AwaitReady(ctx, cluster.Lab))
}

// Linux does not answer probes as a proxy, but some routers do.
func TestProxyARP(t *testing.T) {
	ctx := herald.Begin(t, cluster.Lab)
	cluster.shell(ctx, t, lab.Router, "sysctl -qw net.ipv4.conf.eth0.proxy_arp=1")
	defer cluster.shell(ctx, t, lab.Router, "sysctl -qw net.ipv4.conf.eth0.proxy_arp=0")
	var responder *arping.Responder
	must.Succeed(t, cluster.Inside(lab.Router, func() (err error) {
		responder, err = arping.NewResponder("eth0")
		return err
	}))
	answering, stop := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		_ = responder.Run(answering, func(a netip.Addr) bool { return !netip.MustParsePrefix("192.168.10.0/24").Contains(a) })
	})
	defer running.Wait()
	defer stop()
	cluster.pool(ctx, t, "proxied", `addresses: [192.168.20.200/30, "fd00:20::200/126"]`)
	cluster.service(ctx, t, "proxied", "proxied")
	cluster.wantAddresses(ctx, t, "proxied", "192.168.20.200 fd00:20::200")
	await(ctx, t, cluster.events("proxied"), "02:4c:41:42:00:01 answers for every address")
	await(ctx, t, cluster.get("service proxied"), `"reason": "Announced"`)
	time.Sleep(3 * time.Second) // no warning may follow
	await(ctx, t, cluster.events("proxied"), "!addressInUse", "!quarantined")
}

func TestAMachineThatAnswersForAWholePool(t *testing.T) {
	ctx := herald.Begin(t, cluster.Lab)
	const spec = `addresses: [10.201.0.0/16, "fd00:201::/64"]`
	cluster.shell(ctx, t, lab.Router2, "ip route add local 10.201.0.0/16 dev lo")
	defer cluster.shell(ctx, t, lab.Router2, "ip route delete local 10.201.0.0/16 dev lo")
	cluster.pool(ctx, t, "greedy", spec)
	cluster.service(ctx, t, "greedy", "greedy")
	await(ctx, t, cluster.plugin("why", "greedy"), "no available IPs", strangerMAC, "set conflictDetection to Disabled")
	cluster.pool(ctx, t, "greedy", spec+", conflictDetection: Disabled")
	cluster.addresses(ctx, t, "greedy")
	await(ctx, t, cluster.poolStatus("greedy"), "!quarantined")
}

func TestAFrozenSpeakerDoesNotStopProbes(t *testing.T) {
	ctx := herald.Begin(t, cluster.Lab)
	cluster.pool(ctx, t, "frozen", `addresses: [192.168.10.120-192.168.10.129, "fd00:10::120-fd00:10::129"]`)
	occupy(ctx, t, "192.168.10.120", "fd00:10::120")
	for _, node := range cluster.NodeNames()[:2] {
		speaker := must.Get(herald.Speaker(ctx, cluster.Lab, node))(t)
		must.Succeed(t, herald.Signal(ctx, cluster.Lab, speaker, "STOP"))
		defer func() { must.Succeed(t, herald.Signal(ctx, cluster.Lab, speaker, "CONT")) }()
	}
	cluster.service(ctx, t, "frozen", "frozen")
	cluster.wantAddresses(ctx, t, "frozen", "192.168.10.121 fd00:10::121")
}

// An address without a probe could belong to another machine, and frozen speakers would not
// announce it anyway.
func TestNewServicesWaitWhileAllSpeakersAreFrozen(t *testing.T) {
	ctx := herald.Begin(t, cluster.Lab)
	cluster.pool(ctx, t, "silent", `addresses: [192.168.10.155-192.168.10.159, "fd00:10::155-fd00:10::159"]`)
	occupy(ctx, t, "192.168.10.155", "fd00:10::155")
	signalAll := func(signal string) {
		for _, speaker := range must.Get(herald.Pods(ctx, cluster.Lab, "speaker"))(t) {
			must.Succeed(t, herald.Signal(ctx, cluster.Lab, &speaker, signal))
		}
	}
	signalAll("STOP")
	defer signalAll("CONT")
	cluster.service(ctx, t, "silent", "silent")
	await(ctx, t, cluster.get("service silent"), "no speaker answers", `!"ingress"`)
	await(ctx, t, cluster.events("silent"), "probeFailed")
	signalAll("CONT")
	cluster.wantAddresses(ctx, t, "silent", "192.168.10.156 fd00:10::156")
}

// The node of the second cluster is connected to the second network of the first.
func TestTwoClustersWithTheSamePool(t *testing.T) {
	ctx := herald.Begin(t, cluster.Lab)
	name := cluster.Name + "2"
	t.Cleanup(func() { must.Succeed(t, lab.Down(context.Background(), name)) })
	second := world{must.Get(lab.Up(ctx, lab.Options{Name: name, Nodes: 1, Light: true, Programs: herald.Programs(root)}))(t)}
	must.Succeed(t, cluster.Connect(ctx, lab.LAN2, second.Lab, "node1"))
	second.shell(ctx, t, "node1", "ip address add 192.168.40.31/24 dev eth1; ip address add fd00:40::31/64 dev eth1 nodad")
	must.Succeed(t, setUp(ctx, second.Lab))
	both := []world{cluster, second}
	for _, w := range both {
		w.pool(ctx, t, "twice", `addresses: [192.168.40.200-192.168.40.250, "fd00:40::200-fd00:40::250"]`)
	}
	for n := range 6 {
		w, service := both[n%2], fmt.Sprint("twice-", n)
		if n < 4 {
			w.service(ctx, t, service, "twice")
		} else {
			w.service(ctx, t, service, "twice", withoutPods) // no node announces it, but it keeps its addresses, too
		}
		w.wantAddresses(ctx, t, service, fmt.Sprintf("192.168.40.20%d fd00:40::20%[1]d", n))
		await(ctx, t, w.get("service "+service), "metallb.io/Announced")
	}
	cluster.service(ctx, t, "twice-6", "twice")
	cluster.wantAddresses(ctx, t, "twice-6", "192.168.40.206 fd00:40::206")
	for _, w := range both {
		await(ctx, t, w.get("services"), "!AddressConflict")
	}
}

// These are the steps of the page "Replace externalIPs". The node is the one that probes, or
// another one.
func TestARequestedAddressOnANode(t *testing.T) {
	ctx := herald.Begin(t, cluster.Lab)
	cluster.pool(ctx, t, "floating", `addresses: [192.168.10.90-192.168.10.99, "fd00:10::90-fd00:10::99"], autoAssign: false`)
	for i, node := range cluster.NodeNames() {
		name, address := "floating-"+string(node), fmt.Sprint("192.168.10.9", i)
		cluster.shell(ctx, t, node, "ip address add "+address+"/24 dev eth0")
		remove := sync.OnceFunc(func() { cluster.shell(ctx, t, node, "ip address delete "+address+"/24 dev eth0") })
		defer remove()
		cluster.service(ctx, t, name, "floating", requesting(fmt.Sprint(address, ",fd00:10::9", i)))
		await(ctx, t, cluster.get("service "+name), `"reason": "Announced"`, "!AddressConflict")
		await(ctx, t, cluster.events(name), fmt.Sprintf(`node \"%s\" already answered for the requested address %s`, node, address))
		remove()
		must.Get(herald.StartClients(ctx, cluster.Lab, lab.Client, cluster.addresses(ctx, t, name)))(t).Stop()
	}
	await(ctx, t, cluster.poolStatus("floating"), "!quarantined")
}

// Envoy Gateway writes the fixed address of a Gateway into the externalIPs of its Service.
func TestNoOtherServiceGetsAnExternalIP(t *testing.T) {
	ctx := herald.Begin(t, cluster.Lab)
	listing := func(addresses ...string) func(*corev1.Service) {
		return func(svc *corev1.Service) { svc.Spec.ExternalIPs = addresses }
	}
	internal := func(svc *corev1.Service) {
		svc.Spec.Type = corev1.ServiceTypeClusterIP
	}
	cluster.pool(ctx, t, "external", `addresses: [192.168.10.40-192.168.10.44, "fd00:10::e0-fd00:10::e4"]`)
	cluster.service(ctx, t, "wiki", "external", internal, listing("192.168.10.40", "fd00:10::e0"))
	cluster.service(ctx, t, "gateway", "external", listing("192.168.10.42", "192.168.10.41"))
	cluster.wantAddresses(ctx, t, "gateway", "192.168.10.42 fd00:10::e1")
	must.Get(herald.StartClients(ctx, cluster.Lab, lab.Client, cluster.addresses(ctx, t, "gateway")))(t).Stop()
	await(ctx, t, cluster.plugin("why", "gateway"), "does not announce 192.168.10.41", "metallb.io/loadBalancerIPs")

	cluster.service(ctx, t, "second", "external")
	cluster.wantAddresses(ctx, t, "second", "192.168.10.43 fd00:10::e2")

	cluster.kubectl(ctx, t, "", "annotate", "service", "wiki", "metallb.io/loadBalancerIPs=192.168.10.40,fd00:10::e0")
	cluster.kubectl(ctx, t, "", "patch", "service", "wiki", "--patch", `{"spec": {"type": "LoadBalancer"}}`)
	cluster.wantAddresses(ctx, t, "wiki", "192.168.10.40 fd00:10::e0")
	await(ctx, t, cluster.plugin("why", "wiki"), "is announced", "!externalIPs")
}
