//go:build e2e

package bonds

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// connectRouters connects the routers of the lab to the guest's switch1, through bridges on the
// control host. VLAN 104 is for a VRF. It has the same IPv4 network as VLAN 100, so a speaker that
// ignores the VRF reaches the wrong router.
func connectRouters(ctx context.Context, l *lab.Lab) error {
	for _, c := range []struct {
		router       lab.Host
		link, v4, v6 string
	}{
		{lab.Router, "untagged", "192.168.40.1/24", "fd00:40::1/64"},
		{lab.Router, "vlan100", "192.168.100.1/24", "fd00:100::1/64"},
		{lab.Router2, "vlan104", "192.168.100.1/24", "fd00:104::1/64"},
	} {
		if err := l.AddLink(ctx, lab.Control, c.router, c.link); err != nil {
			return err
		}
		_, bridgeErr := l.Exec(ctx, lab.Control, "sh", "-ec", `ip link add br-$0 type bridge mcast_snooping 0
			echo 1 >/proc/sys/net/ipv6/conf/br-$0/disable_ipv6
			ip tuntap add tap-$0 mode tap
			for port in tap-$0 $0; do ip link set $port master br-$0 up; done
			ip link set br-$0 up`, c.link)
		_, addressErr := l.Exec(ctx, c.router, "sh", "-ec", "ip address add $1 dev $0; ip address add $2 dev $0", c.link, c.v4, c.v6)
		if err := errors.Join(bridgeErr, addressErr); err != nil {
			return err
		}
	}
	return nil
}

const (
	nodesASN  = 64512
	routerASN = 64513
	// routed is the network of the pool that the nodes advertise over BGP.
	routed = 51
)

// patient is the router's side of the BFDProfile with that name. Both detect a failure after 4 s,
// because the guest is slow.
var patient = &router.BFD{Interval: 200 * time.Millisecond, Multiplier: 20, Echo: true}

// startFRR runs FRR on a host until the test ends.
func startFRR(ctx context.Context, t *testing.T, host lab.Host, neighbours ...router.Neighbour) *router.FRR {
	t.Helper()
	frr := router.NewFRR(cluster, host)
	t.Cleanup(func() { must.Succeed(t, frr.Kill()) })
	must.Succeed(t, frr.Start(ctx, router.Config{ASN: routerASN, Neighbours: neighbours}))
	return frr
}

// neighbour returns the router's configuration for a node with BFD and both IP families.
func neighbour(address string) router.Neighbour {
	return router.Neighbour{Address: netip.MustParseAddr(address), ASN: nodesASN, DualStack: true, BFD: patient}
}

const heraldAPI = "/apis/metallb.io/%s/namespaces/" + herald.Namespace + "/%s"

// createPeer creates a BGPPeer with both IP families for some nodes, and deletes it after the test.
// The options are fields of its spec.
func createPeer(ctx context.Context, t *testing.T, name, nodes, options string) {
	t.Helper()
	if !strings.Contains(options, "myASN") {
		options += fmt.Sprintf(", myASN: %d", nodesASN)
	}
	must.Succeed(t, cluster.Apply(ctx, fmt.Sprintf(`apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: {name: %s, namespace: %s}
spec: {peerASN: %d, dualStackAddressFamily: true, nodeSelectors: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [%s]}]}], %s}
`, name, herald.Namespace, routerASN, nodes, options)))
	t.Cleanup(func() {
		request := cluster.Client().CoreV1().RESTClient().Delete().AbsPath(fmt.Sprintf(heraldAPI, "v1beta2", "bgppeers"), name)
		must.Succeed(t, request.Do(context.Background()).Error())
	})
}

// awaitSession waits until a node reports a state of its session that meets the condition.
func awaitSession(ctx context.Context, t *testing.T, node lab.Host, peer string, condition func(v1beta1.BGPSessionStateStatus) bool) {
	t.Helper()
	await(ctx, t, fmt.Sprintf("the session of %s with %s", node, peer), func(ctx context.Context) error {
		var states v1beta1.BGPSessionStateList
		text, err := cluster.Client().CoreV1().RESTClient().Get().AbsPath(fmt.Sprintf(heraldAPI, "v1beta1", "bgpsessionstates")).DoRaw(ctx)
		if err := errors.Join(err, json.Unmarshal(text, &states)); err != nil {
			return err
		}
		for _, state := range states.Items {
			if s := state.Status; s.Node == string(node) && s.BGPPeer == peer {
				if !condition(s) {
					return fmt.Errorf("it is %+v", s)
				}
				return nil
			}
		}
		return errors.New("it has no BGPSessionState")
	})
}

// await limits each wait to a minute. That is less than the hold time, so a session that ends in
// time has not just timed out.
func await(ctx context.Context, t *testing.T, what string, check func(context.Context) error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	must.Succeed(t, herald.Await(ctx, what, check))
}

func isUp(s v1beta1.BGPSessionStateStatus) bool { return s.BGPStatus == "Established" }

func isUpWithBFD(s v1beta1.BGPSessionStateStatus) bool { return isUp(s) && s.BFDStatus == "Up" }

func isDown(message string) func(v1beta1.BGPSessionStateStatus) bool {
	return func(s v1beta1.BGPSessionStateStatus) bool { return !isUp(s) && strings.Contains(s.Message, message) }
}

// awaitNextHops waits until the router's routes to the addresses have exactly these next hops, not
// counting link-local ones.
func awaitNextHops(ctx context.Context, t *testing.T, frr *router.FRR, addresses []netip.Addr, wanted ...string) {
	t.Helper()
	slices.Sort(wanted)
	await(ctx, t, fmt.Sprintf("the next hops %v on %s", wanted, frr.Host()), func(ctx context.Context) error {
		routes, err := frr.Routes(ctx)
		var got []string
		for _, r := range routes {
			for _, hop := range r.NextHops {
				if slices.Contains(addresses, r.Prefix.Addr()) && !hop.IsLinkLocalUnicast() {
					got = append(got, hop.String())
				}
			}
		}
		if slices.Sort(got); !slices.Equal(got, wanted) {
			return errors.Join(err, fmt.Errorf("they are %v", got))
		}
		return err
	})
}

// bfdStall is the stall that can end a session with the BFD profile "patient", which allows 4 s.
const bfdStall = 3 * time.Second

// lasts returns an error if a session of the router ends during an action, or before BFD could have
// detected a failure.
func lasts(ctx context.Context, t *testing.T, frr *router.FRR, action func()) error {
	t.Helper()
	before, err := frr.Sessions(ctx)
	must.Succeed(t, err)
	action()
	time.Sleep(patient.Interval*time.Duration(patient.Multiplier) + time.Second)
	after, err := frr.Sessions(ctx)
	must.Succeed(t, err)
	if !slices.EqualFunc(before, after, func(a, b router.Session) bool { return b.Established && a.Ups == b.Ups }) {
		return fmt.Errorf("the sessions were %+v, and are %+v", before, after)
	}
	return nil
}
