//go:build e2e

package secondchance

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// Unless a test says otherwise, its addresses belong to the node "first", and move to "second".
const (
	first  lab.Host = "node1"
	second lab.Host = "node2"
	third  lab.Host = "node3"
)

var allNodes = []lab.Host{first, second, third}

// scene is a healthy cluster in which all nodes pass segments to each other.
type scene struct {
	*testing.T
	ctx context.Context
}

func begin(t *testing.T) scene {
	ctx, cancel := context.WithTimeout(herald.Begin(t, cluster), 3*time.Minute)
	t.Cleanup(cancel)
	must.Succeed(t, herald.AwaitGossip(ctx, cluster, allNodes...))
	must.Succeed(t, herald.AwaitFit(ctx, cluster))
	s := scene{t, ctx}
	s.awaitRing(allNodes...)
	return s
}

// afterwards runs a repair at the end of the test, even if the test's context has ended.
func (s scene) afterwards(repair func(scene)) {
	s.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 3*time.Minute)
		defer cancel()
		repair(scene{s.T, ctx})
	})
}

func (s scene) must(err error) {
	s.Helper()
	must.Succeed(s.T, err)
}

func (s scene) await(what string, check func() error) {
	s.Helper()
	s.must(herald.Await(s.ctx, what, func(context.Context) error { return check() }))
}

func (s scene) shell(host lab.Host, script string) string {
	s.Helper()
	return must.Get(cluster.Exec(s.ctx, host, "sh", "-ec", script))(s.T)
}

func (s scene) kubectl(args ...string) {
	s.Helper()
	if output, err := cluster.Kubectl(s.ctx, args...).CombinedOutput(); err != nil {
		s.Fatalf("kubectl %v: %v: %s", args, err, output)
	}
}

// awaitRing requires a ring for each IP family.
func (s scene) awaitRing(nodes ...lab.Host) {
	s.Helper()
	s.must(herald.AwaitRing(s.ctx, cluster, nodes...))
	for _, node := range nodes {
		s.awaitReport(node, "two rings", func(r herald.SecondChance) bool { return len(r.Hops) == 2 })
	}
}

func (s scene) awaitReport(node lab.Host, what string, wanted func(herald.SecondChance) bool) {
	s.Helper()
	s.await(fmt.Sprintf("%s to report %s", node, what), func() error {
		report, err := herald.SecondChanceOf(s.ctx, cluster, node)
		if err == nil && !wanted(report) {
			return fmt.Errorf("it reports %+v", report)
		}
		return err
	})
}

// The counters of a speaker.
const (
	passedSegments   = "metallb_second_chance_passed_segments_total"
	lapsWithoutTaker = "metallb_second_chance_laps_without_taker_total"
)

// watchCounter returns a function that waits until a counter has grown.
func (s scene) watchCounter(node lab.Host, series string) (awaitGrowth func()) {
	s.Helper()
	before := must.Get(herald.SpeakerMetric(s.ctx, cluster, node, series))(s.T)
	return func() {
		s.Helper()
		hasGrown := func(now float64) bool { return now > before }
		s.must(herald.AwaitSpeakerMetric(s.ctx, cluster, node, series, hasGrown))
	}
}

// replaceSpeakers makes the speakers forget their proofs, and the patience after a false alarm.
func (s scene) replaceSpeakers() {
	s.kubectl("delete", "pods", "--namespace", herald.Namespace, "--selector", "component=speaker")
	s.must(herald.AwaitGossip(s.ctx, cluster, allNodes...))
	s.must(herald.AwaitReady(s.ctx, cluster))
}

// exclude drains a node until the test ends, or calls include.
func (s scene) exclude(node lab.Host) {
	s.afterwards(func(s scene) { s.include(node) })
	s.kubectl("label", "node", string(node), corev1.LabelNodeExcludeBalancers+"=")
}

func (s scene) include(node lab.Host) {
	s.kubectl("label", "node", string(node), corev1.LabelNodeExcludeBalancers+"-")
}

// cutPower kills a node until the test ends, or turns it on.
func (s scene) cutPower(node lab.Host) {
	s.afterwards(func(s scene) {
		s.must(cluster.PowerOn(s.ctx, node))
		s.must(herald.AwaitGossip(s.ctx, cluster, allNodes...))
		s.must(herald.AwaitReady(s.ctx, cluster))
		s.must(cluster.AwaitRollout(s.ctx, "default", "deployment/web"))
	})
	s.must(cluster.Kill(s.ctx, node))
}

// The addresses that the tests have used last. No test uses those of another, because the nodes
// still track its connections.
var (
	lastOnLAN  = lab.Addresses{V4: netip.MustParseAddr("192.168.10.30"), V6: netip.MustParseAddr("fd00:10::30")}
	lastRouted = lab.Addresses{V4: netip.MustParseAddr("198.51.100.1"), V6: netip.MustParseAddr("2001:db8:51::1")}
)

// serveOnLAN creates a dual-stack Service whose candidates have this order.
func (s scene) serveOnLAN(ranking []lab.Host, changes ...func(*corev1.Service)) []netip.Addr {
	s.Helper()
	next := func(address netip.Addr) netip.Addr {
		address = address.Next()
		for !slices.Equal(herald.Ranking(address, allNodes), ranking) {
			address = address.Next()
		}
		return address
	}
	lastOnLAN = lab.Addresses{V4: next(lastOnLAN.V4), V6: next(lastOnLAN.V6)}
	addresses := s.serve(lastOnLAN, changes...)
	must.Get(herald.AwaitOwners(s.ctx, cluster, addresses, herald.Only(ranking[0])))(s.T)
	return addresses
}

// serveOverBGP creates a dual-stack Service that all nodes advertise.
func (s scene) serveOverBGP() []netip.Addr {
	s.Helper()
	lastRouted = lab.Addresses{V4: lastRouted.V4.Next(), V6: lastRouted.V6.Next()}
	addresses := s.serve(lastRouted)
	s.awaitNextHops(addresses, allNodes...)
	return addresses
}

func (s scene) serve(at lab.Addresses, changes ...func(*corev1.Service)) []netip.Addr {
	s.Helper()
	addresses := []netip.Addr{at.V4, at.V6}
	svc := herald.WebService("web-"+strings.ReplaceAll(at.V4.String(), ".", "-"), addresses...)
	for _, change := range changes {
		change(svc)
	}
	services := cluster.Client().CoreV1().Services(svc.Namespace)
	must.Get(services.Create(s.ctx, svc, metav1.CreateOptions{}))(s.T)
	s.afterwards(func(s scene) { s.must(services.Delete(s.ctx, svc.Name, metav1.DeleteOptions{})) })
	for _, node := range allNodes {
		s.awaitProxy(node, addresses)
	}
	return addresses
}

func local(svc *corev1.Service) {
	svc.Spec.ExternalTrafficPolicy = corev1.ServiceExternalTrafficPolicyLocal
}

// awaitProxy waits until kube-proxy has rules for the addresses.
func (s scene) awaitProxy(node lab.Host, addresses []netip.Addr) {
	s.Helper()
	list := "nft list table ip kube-proxy; nft list table ip6 kube-proxy"
	if *proxyMode == "iptables" {
		list = "iptables-save -t nat; ip6tables-save -t nat"
	}
	for _, address := range addresses {
		s.await(fmt.Sprintf("the rules for %s on %s", address, node), func() error {
			_, err := cluster.Exec(s.ctx, node, "sh", "-c", fmt.Sprintf("(%s) | grep -qFw %s", list, address))
			return err
		})
	}
}
