//go:build e2e

package bgp

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// patientBFD and patientProfile detect a failure after 3 s, so that a busy machine does not end a
// session.
var patientBFD = router.BFD{Interval: 100 * time.Millisecond, Multiplier: 30}

const patientProfile = `apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata: {name: patient}
spec: {transmitInterval: 100, receiveInterval: 100, detectMultiplier: 30}`

// TestBFDWithTTLSecurity shows that routers disagree: with TTL security, BIRD uses single-hop BFD,
// and FRR uses multihop BFD.
func TestBFDWithTTLSecurity(t *testing.T) {
	ctx := testContext(t)
	create(ctx, t, patientProfile)
	for name, r := range map[string]bgpRouter{"ttl-frr": frr, "ttl-bird": bird} {
		configure(ctx, t, r, router.Neighbour{Address: node1.V4, ASN: nodesASN, TTLSecurity: true, BFD: &patientBFD})
		create(ctx, t, externalPeer(name, lab.AddressesOf(r.Host()).V4, "ttlSecurity: true", "bfdProfile: patient", onNode("node1")))
	}
	awaitState(ctx, t, "node1", "ttl-bird", isEstablishedWithBFD)

	awaitFRRBFD(ctx, t, func(s router.BFDSession) bool { return s.MultiHop && !s.Up })
	time.Sleep(3 * time.Second) // both ends send a packet each second
	awaitState(ctx, t, "node1", "ttl-frr", func(s sessionState) error {
		return errors.Join(isEstablished(s), checkEqual("BFD state", s.BFDStatus, "Down"))
	})

	before := awaitSession(ctx, t, frr, node1.V4, established)
	patch(ctx, t, "BGPPeer", "ttl-frr", "spec: {bfdMultiHop: true}")
	awaitState(ctx, t, "node1", "ttl-frr", isEstablishedWithBFD)
	awaitSession(ctx, t, frr, node1.V4, func(s router.Session) error {
		return checkEqual("how often the session was established", s.Ups, before.Ups)
	})
	unplugRouter(ctx, t, lab.Router, "ttl-frr")
}

// TestBFDStrictWithTTLSecurity shows that FRR starts multihop BFD before BGP only if it has an
// update-source.
func TestBFDStrictWithTTLSecurity(t *testing.T) {
	ctx, own := testContext(t), lab.AddressesOf(lab.Router).V4
	create(ctx, t, patientProfile)
	configure(ctx, t, frr, router.Neighbour{Address: node1.V4, ASN: nodesASN, TTLSecurity: true, BFD: &patientBFD})
	create(ctx, t, externalPeer("ttl-strict", own, "ttlSecurity: true", "bfdProfile: patient", "bfdMultiHop: true", "bfdStrict: true", onNode("node1")))
	time.Sleep(3 * time.Second) // the node sends a packet each second
	awaitState(ctx, t, "node1", "ttl-strict", func(s sessionState) error { return checkEqual("BFD state", s.BFDStatus, "Down") })
	sessions, err := frr.BFD(ctx)
	must.Succeed(t, errors.Join(err, checkEqual("number of FRR's BFD sessions", len(sessions), 0)))

	must.Succeed(t, frr.Command(ctx, "configure terminal", "router bgp", fmt.Sprintf("neighbor %s update-source %s", node1.V4, own)))
	awaitState(ctx, t, "node1", "ttl-strict", isEstablishedWithBFD)
}

// awaitFRRBFD waits until FRR has a BFD session with node1 that meets the condition.
func awaitFRRBFD(ctx context.Context, t *testing.T, condition func(router.BFDSession) bool) {
	t.Helper()
	await(ctx, t, "the BFD session of FRR", func(ctx context.Context) error {
		sessions, err := frr.BFD(ctx)
		if !slices.ContainsFunc(sessions, func(s router.BFDSession) bool { return s.Peer == node1.V4 && condition(s) }) {
			return errors.Join(err, fmt.Errorf("the sessions are %+v", sessions))
		}
		return nil
	})
}

// TestBFDWithoutEchoPackets uses a router that sends echo packets, and a node whose firewall drops
// them. The router ends the session again and again, until echoInterval 0 tells it to send none.
func TestBFDWithoutEchoPackets(t *testing.T) {
	ctx := testContext(t)
	addRules(ctx, t, "node1", "table inet filter { chain in { type filter hook prerouting priority 0; udp dport 3785 drop; }; }")
	create(ctx, t, patientProfile)
	echo := patientBFD
	echo.Echo = true
	configure(ctx, t, frr, router.Neighbour{Address: node1.V4, ASN: nodesASN, BFD: &echo})
	create(ctx, t, externalPeer("no-echo", lab.AddressesOf(lab.Router).V4, "bfdProfile: patient", onNode("node1")))
	awaitEvent(ctx, t, "no-echo", "bfdDown", neighborSignaledDown)

	patch(ctx, t, "BFDProfile", "patient", "spec: {echoInterval: 0}")
	await(ctx, t, "a session that lasts", func(ctx context.Context) error {
		awaitState(ctx, t, "node1", "no-echo", isEstablishedWithBFD)
		before := awaitSession(ctx, t, frr, node1.V4, established)
		time.Sleep(3 * echo.Interval * time.Duration(echo.Multiplier)) // three detection times
		return checkEqual("how often the session was established", awaitSession(ctx, t, frr, node1.V4, established).Ups, before.Ups)
	})
}

// addRules loads nftables rules on a host. They must be in the table "inet filter", which is
// deleted after the test.
func addRules(ctx context.Context, t *testing.T, host lab.Host, rules string) {
	t.Helper()
	execIn(ctx, t, host, "nft", rules)
	t.Cleanup(func() { execIn(context.Background(), t, host, "nft", "delete table inet filter") })
}
