//go:build e2e

package bgp

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// bfdProfile returns a BFDProfile with intervals of 100 ms, a multiplier of 5, and the given options.
func bfdProfile(name, options string) string {
	return fmt.Sprintf("apiVersion: metallb.io/v1beta1\nkind: BFDProfile\nmetadata: {name: %s}\nspec: {transmitInterval: 100, receiveInterval: 100, detectMultiplier: 5, %s}\n", name, options)
}

// fastBFD configures a router with the same intervals as bfdProfile.
var fastBFD = router.BFD{Interval: 100 * time.Millisecond, Multiplier: 5}

// isEstablishedWithBFD checks that the BGP and BFD sessions are up.
func isEstablishedWithBFD(s sessionState) error {
	return errors.Join(isEstablished(s), checkEqual("BFD state", s.BFDStatus, "Up"))
}

// isDownByBFD checks that BFD has closed the BGP session, with this diagnostic.
func isDownByBFD(diagnostic string) func(sessionState) error {
	return func(s sessionState) error {
		return errors.Join(isDown("bfdDown", "BFD", diagnostic)(s), checkEqual("diagnostic", s.BFDDiagnostic, diagnostic))
	}
}

const (
	detectionTimeExpired = "Control Detection Time Expired"
	echoFailed           = "Echo Function Failed"
	neighborSignaledDown = "Neighbor Signaled Session Down"
)

// TestBFDProfile unplugs the router's cable for each profile. Without BFD, the BGP session would
// end only after the hold time of 90 s.
func TestBFDProfile(t *testing.T) {
	passive := fastBFD
	passive.Passive = true
	for i, row := range []struct {
		name, options string
		router        router.BFD
	}{
		{name: "both active", router: fastBFD},
		{name: "passive node", options: "passiveMode: true", router: fastBFD},
		{name: "passive router", router: passive},
	} {
		t.Run(row.name, func(t *testing.T) {
			create(testContext(t), t, bfdProfile("fast", row.options))
			forEachRouter(t, func(ctx context.Context, t *testing.T, r bgpRouter, name string) {
				name = fmt.Sprintf("%s-%d", name, i) // a new name, so that old events do not match
				configure(ctx, t, r, router.Neighbour{Address: node1.V4, ASN: nodesASN, BFD: &row.router})
				create(ctx, t, externalPeer(name, lab.AddressesOf(r.Host()).V4, "bfdProfile: fast", onNode("node1")))
				awaitState(ctx, t, "node1", name, isEstablishedWithBFD)
				unplugRouter(ctx, t, r.Host(), name)
			})
		})
	}
}

// unplugRouter unplugs the router's cable, waits until BFD detects the failure, and plugs the cable
// in again.
func unplugRouter(ctx context.Context, t *testing.T, r lab.Host, peer string) {
	t.Helper()
	t.Cleanup(func() { must.Succeed(t, cluster.CableIn(context.Background(), r)) })
	must.Succeed(t, cluster.CableOut(ctx, r))
	awaitState(ctx, t, "node1", peer, isDownByBFD(detectionTimeExpired))
	awaitEvent(ctx, t, peer, "bfdDown", detectionTimeExpired)
	must.Succeed(t, cluster.CableIn(ctx, r))
	awaitState(ctx, t, "node1", peer, isEstablishedWithBFD)
}

// TestBFDDaemonDies checks that the BGP session ends when the router's BFD daemon dies, although
// its BGP daemon still works.
func TestBFDDaemonDies(t *testing.T) {
	ctx := testContext(t)
	create(ctx, t, bfdProfile("fast", ""))
	neighbour := router.Neighbour{Address: node1.V4, ASN: nodesASN, BFD: &fastBFD}
	for name, r := range map[string]bgpRouter{"dies": frr, "lives": bird} {
		configure(ctx, t, r, neighbour)
		create(ctx, t, externalPeer(name, lab.AddressesOf(r.Host()).V4, "bfdProfile: fast", onNode("node1")))
		awaitState(ctx, t, "node1", name, isEstablishedWithBFD)
	}

	must.Succeed(t, frr.KillBFD())
	awaitState(ctx, t, "node1", "dies", isDownByBFD(detectionTimeExpired))
	awaitColumns(ctx, t, "dies", "0/1", "node1: BFD: "+detectionTimeExpired)
	awaitState(ctx, t, "node1", "lives", isEstablishedWithBFD)
	must.Succeed(t, frr.StartBFD(ctx))
	configure(ctx, t, frr, neighbour)
	awaitState(ctx, t, "node1", "dies", isEstablishedWithBFD)
}

// TestBFDStrict checks that a session with bfdStrict waits until the router runs BFD.
func TestBFDStrict(t *testing.T) {
	ctx := testContext(t)
	create(ctx, t, bfdProfile("fast", ""))
	configure(ctx, t, frr, router.Neighbour{Address: node1.V4, ASN: nodesASN})
	own := lab.AddressesOf(lab.Router).V4
	create(ctx, t, externalPeer("strict", own, "bfdProfile: fast", "bfdStrict: true", onNode("node1")))
	awaitColumns(ctx, t, "strict", "0/1", "node1: waiting for BFD to come up, because the BGPPeer sets bfdStrict")
	configure(ctx, t, frr, router.Neighbour{Address: node1.V4, ASN: nodesASN, BFD: &fastBFD})
	awaitState(ctx, t, "node1", "strict", isEstablishedWithBFD)
}

// TestBFDAdminDown checks that the BGP session stays up when the router signals the BFD state
// AdminDown. This state does not mean that the path is down (RFC 5882, section 3.2).
func TestBFDAdminDown(t *testing.T) {
	ctx := testContext(t)
	slow := router.BFD{Interval: 100 * time.Millisecond, Multiplier: 100} // a busy machine must not end the session
	create(ctx, t, strings.Replace(bfdProfile("slow", ""), "detectMultiplier: 5", "detectMultiplier: 100", 1))
	configure(ctx, t, frr, router.Neighbour{Address: node1.V4, ASN: nodesASN, BFD: &slow})
	create(ctx, t, externalPeer("admin-down", lab.AddressesOf(lab.Router).V4, "bfdProfile: slow", onNode("node1")))
	awaitState(ctx, t, "node1", "admin-down", isEstablishedWithBFD)
	before := awaitSession(ctx, t, frr, node1.V4, established)

	must.Succeed(t, frr.Command(ctx, "configure terminal", "bfd", "profile "+slow.Profile(), "shutdown"))
	awaitState(ctx, t, "node1", "admin-down", func(s sessionState) error {
		return errors.Join(isEstablished(s), checkEqual("BFD state", s.BFDStatus, "Down"), checkEqual("diagnostic", s.BFDDiagnostic, neighborSignaledDown))
	})
	must.Succeed(t, frr.Command(ctx, "configure terminal", "bfd", "profile "+slow.Profile(), "no shutdown"))
	awaitState(ctx, t, "node1", "admin-down", isEstablishedWithBFD)
	awaitSession(ctx, t, frr, node1.V4, func(s router.Session) error {
		return checkEqual("how often the session was established", s.Ups, before.Ups)
	})
}

// TestBFDEcho checks that echo packets detect a router that does not forward packets. BIRD does not
// support echo.
func TestBFDEcho(t *testing.T) {
	ctx := testContext(t)
	create(ctx, t, bfdProfile("echo", "echoMode: true, echoInterval: 50"))
	echo := fastBFD
	echo.Echo = true
	configure(ctx, t, frr, router.Neighbour{Address: node1.V4, ASN: nodesASN, BFD: &echo})
	create(ctx, t, externalPeer("echo", lab.AddressesOf(lab.Router).V4, "bfdProfile: echo", onNode("node1")))
	awaitState(ctx, t, "node1", "echo", isEstablishedWithBFD)

	setForwarding := func(ctx context.Context, value string) {
		execIn(ctx, t, lab.Router, "sysctl", "--quiet", "--write", "net.ipv4.ip_forward="+value)
	}
	t.Cleanup(func() { setForwarding(context.Background(), "1") })
	setForwarding(ctx, "0")
	awaitState(ctx, t, "node1", "echo", isDownByBFD(echoFailed))
	awaitEvent(ctx, t, "echo", "bfdDown", echoFailed)
	setForwarding(ctx, "1")
	awaitState(ctx, t, "node1", "echo", isEstablishedWithBFD)
}

// TestBFDMultiHop uses routers behind other routers (RFC 5883). BIRD sends packets with a TTL of
// 64, so they arrive with a TTL of 63. The default of minimumTtl is 254, so the BFDProfile for BIRD
// needs another value.
func TestBFDMultiHop(t *testing.T) {
	farFRR, farBIRD := router.NewFRR(cluster, lab.Far), router.NewBIRD(cluster, lab.Far2)
	t.Cleanup(func() { must.Succeed(t, errors.Join(farFRR.Kill(), farBIRD.Kill())) })
	neighbour := router.Neighbour{Address: node1.V4, ASN: nodesASN, MultiHop: true, BFD: &fastBFD}
	for name, row := range map[string]struct {
		router interface {
			bgpRouter
			Start(context.Context, router.Config) error
		}
		via     lab.Host
		options string
	}{"frr": {farFRR, lab.Router, ""}, "bird": {farBIRD, lab.Router2, "minimumTtl: 63"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ctx := testContext(t)
			must.Succeed(t, row.router.Start(ctx, router.Config{ASN: routerASN, Neighbours: []router.Neighbour{neighbour}}))
			create(ctx, t, bfdProfile("far-"+name, row.options))
			create(ctx, t, externalPeer("far-"+name, lab.AddressesOf(row.router.Host()).V4, "ebgpMultiHop: true", "bfdProfile: far-"+name, onNode("node1")))
			awaitState(ctx, t, "node1", "far-"+name, isEstablishedWithBFD)
			if row.options != "" {
				checkMinimumTTL(ctx, t, "far-"+name, row.options)
			}
			unplugRouter(ctx, t, row.via, "far-"+name)
		})
	}
}

// checkMinimumTTL checks that the BFD session ends while minimumTtl is too high.
func checkMinimumTTL(ctx context.Context, t *testing.T, name, working string) {
	t.Helper()
	patch(ctx, t, "BFDProfile", name, "spec: {minimumTtl: 254}")
	awaitState(ctx, t, "node1", name, isDownByBFD(detectionTimeExpired))
	patch(ctx, t, "BFDProfile", name, "spec: {"+working+"}")
	awaitState(ctx, t, "node1", name, isEstablishedWithBFD)
}
