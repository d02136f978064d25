//go:build e2e

package bgp

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// TestFaultyRouters checks that faulty routers affect neither the speaker nor its session with FRR.
func TestFaultyRouters(t *testing.T) {
	ctx := testContext(t)
	o := openFrom(scriptedAddress(0))
	shortHoldTime := o
	shortHoldTime.HoldTime = 3 * time.Second
	wrongASN := o
	wrongASN.ASN = 64999
	scripts := []struct {
		name   string
		script router.Script
	}{
		{"no OPEN", router.NoOpen},
		{"no KEEPALIVE", router.NoKeepalive(o)},
		{"hanging", router.Hanging(shortHoldTime)},
		{"resetting connections", router.ResettingConnections},
		{"refusing the OPEN", router.RefusingOpen(router.Notification{Code: router.OpenError, Subcode: router.BadPeerAS})},
		{"closing established sessions", router.ClosingWhenEstablished(o, router.Notification{Code: router.UpdateError, Subcode: 1, Data: []byte("nonsense")})},
		{"wrong ASN", router.WellBehaved(wrongASN)},
		{"random data", router.RandomData(1)},
		{"random data when established", router.RandomDataWhenEstablished(o, 2)},
		{"invalid messages", router.InvalidMessages(o, 3)},
	}
	configure(ctx, t, frr, router.Neighbour{Address: node1.V4, ASN: nodesASN})
	create(ctx, t, externalPeer("good", lab.AddressesOf(lab.Router).V4, onNode("node1")))
	create(ctx, t, bgpAdvertisement("good"))
	service(ctx, t, "good")
	before := awaitSession(ctx, t, frr, node1.V4, established)
	restarts, err := herald.Restarts(ctx, cluster)
	must.Succeed(t, err)

	var peers []*router.Peer
	for i, s := range scripts {
		peers = append(peers, startScriptedPeer(ctx, t, lab.Client, scriptedAddress(i), s.script))
		create(ctx, t, externalPeer(fmt.Sprintf("bad-%d", i), scriptedAddress(i), onNode("node1")))
	}
	await(ctx, t, "connections to each router", func(context.Context) error {
		for i, p := range peers {
			// The first three routers keep their connection open until the speaker times out.
			if seen := len(p.Connections()); seen < 1 || (i > 2 && seen < 3) {
				return fmt.Errorf("%s: %d", scripts[i].name, seen)
			}
		}
		return nil
	})
	checkUnaffected(ctx, t, before, restarts)
}

func checkUnaffected(ctx context.Context, t *testing.T, before router.Session, restarts int) {
	t.Helper()
	after := awaitSession(ctx, t, frr, node1.V4, established)
	if after.Ups != before.Ups || after.Downs != before.Downs {
		t.Errorf("the session with FRR was reset: it is now %+v, and was %+v", after, before)
	}
	now, err := herald.Restarts(ctx, cluster)
	must.Succeed(t, err)
	if now != restarts {
		t.Errorf("the number of container restarts is now %d, and was %d", now, restarts)
	}
}

// TestMillionRoutesReceived checks that the speaker does not store the routes that it receives from
// a router.
func TestMillionRoutesReceived(t *testing.T) {
	ctx := testContext(t)
	configure(ctx, t, frr, router.Neighbour{Address: node1.V4, ASN: nodesASN})
	create(ctx, t, externalPeer("good", lab.AddressesOf(lab.Router).V4, onNode("node1")))
	before := awaitSession(ctx, t, frr, node1.V4, established)
	restarts, err := herald.Restarts(ctx, cluster)
	must.Succeed(t, err)
	memory := residentMemory(ctx, t, "node1")

	const routes = 1_000_000
	sender := startScriptedPeer(ctx, t, lab.Client, scriptedAddress(0), router.SendingRoutes(openFrom(scriptedAddress(0)), routes))
	create(ctx, t, externalPeer("million", scriptedAddress(0), onNode("node1")))
	awaitState(ctx, t, "node1", "million", isEstablished)
	create(ctx, t, bgpAdvertisement("million", "peers: [million]"))
	address := service(ctx, t, "million")[0]
	await(ctx, t, "the route from the speaker, while the router sends", func(context.Context) error {
		return checkEqual("number", countAnnouncements(t, sender.Last(), hostPrefix(address)), 1)
	})
	await(ctx, t, "all routes to be sent", func(context.Context) error { return checkEqual("idle state", sender.Last().Idle(), true) })
	checkUnaffected(ctx, t, before, restarts)
	await(ctx, t, "the speaker to release the memory", func(ctx context.Context) error {
		// A stored route would take at least 100 bytes.
		if now := residentMemory(ctx, t, "node1"); now-memory > routes*50 {
			return fmt.Errorf("it grew from %d to %d bytes", memory, now)
		}
		return nil
	})
}

// residentMemory returns the resident memory of the speaker in bytes (VmRSS of proc(5)).
func residentMemory(ctx context.Context, t *testing.T, node lab.Host) int {
	t.Helper()
	pod, err := herald.Speaker(ctx, cluster, node)
	must.Succeed(t, err)
	memory, err := herald.ReadMemory(ctx, cluster, pod)
	must.Succeed(t, err)
	return memory.Resident
}
