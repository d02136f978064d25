//go:build e2e

package reach

import (
	"context"
	"fmt"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// As over BGP, the client's packets pass the router, and the replies do not.
func TestAStatefulFirewallFailsTheTest(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	awaitVerdict(ctx, t, "web", "0", "")
	address := must.Get(herald.AwaitAddresses(ctx, cluster, "default", "web", 2))(t)[0].String()
	drop(ctx, t, "input", "icmp type redirect", lab.Client)
	must.Get(cluster.Exec(ctx, lab.Client, "ip", "route", "add", address, "via", "192.168.10.1"))(t)
	t.Cleanup(func() {
		must.Get(cluster.Exec(context.Background(), lab.Client, "ip", "route", "delete", address))(t)
	})
	awaitVerdict(ctx, t, "web", "0", "")

	drop(ctx, t, "forward", "ct state invalid", lab.Router)

	must.Succeed(t, checkVerdict(ctx, t, "web", "2 address", "stateful firewall"))
}

// Like sshuttle, a rule sends the client's connections to a local program, which accepts them all.
func TestAnImitationOfSshuttleGivesNoVerdict(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	awaitVerdict(ctx, t, "wrong-port", "2 application", "")
	proxy := must.Get(cluster.Listen(ctx, lab.Client, "tcp", "127.0.0.1:12300"))(t)
	defer proxy.Close()

	addChain(ctx, t, lab.Client, "type nat hook output priority -100; "+
		"ip daddr 192.168.10.0/24 tcp dport != 6443 redirect to :12300")

	must.Succeed(t, checkVerdict(ctx, t, "wrong-port", "1", "no pod accepts connections"))
	must.Succeed(t, checkVerdict(ctx, t, "web", "1", "should be closed"))
}

func TestARouterThatRedirectsDNSHidesNoFault(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	awaitVerdict(ctx, t, "dns", "0", "")
	awaitVerdict(ctx, t, "wrong-dns", "2", "")
	must.Succeed(t, checkVerdictOn(ctx, t, lab.Far, "dns", "0", ""))
	resolver := must.Get(herald.AwaitAddresses(ctx, cluster, "default", "dns", 1))(t)[0]

	const redirect = "type nat hook prerouting priority -100; udp dport 53 dnat ip to %s"
	addChain(ctx, t, lab.Router, fmt.Sprintf(redirect, resolver))

	must.Succeed(t, checkVerdictOn(ctx, t, lab.Far, "wrong-dns", "2", "no node passes"))
	must.Succeed(t, checkVerdictOn(ctx, t, lab.Far, "dns", "1", "redirects DNS"))
}
