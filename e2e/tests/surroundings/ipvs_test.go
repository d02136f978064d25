//go:build e2e

package surroundings

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// TestIPVSWithoutStrictARP has only IPv4, which halves the work of kube-proxy.
func TestIPVSWithoutStrictARP(t *testing.T) {
	l := startLab(t, lab.Options{ProxyMode: lab.IPVS, NoStrictARP: true, Families: lab.IPv4Only})
	ctx := herald.Begin(t, l)
	nodes := router.NodeNeighbours(l, router.Neighbour{ASN: 64512})
	must.Succeed(t, router.NewFRR(l, lab.Router).Start(ctx, router.Config{ASN: 64513, Neighbours: nodes}))
	must.Succeed(t, herald.InstallLight(ctx, l, root))
	must.Succeed(t, l.Apply(ctx, onlyBGP+"---\n"+web))
	s := &story{lab: l}
	s.create(ctx, t, herald.WebService("routed"))
	s.routed = must.Get(herald.AwaitAddresses(ctx, l, "default", "routed", 1))(t)
	must.Succeed(t, errors.Join(s.awaitNextHops(ctx, 2), s.awaitAnswers(ctx)))

	t.Run("BGP alone raises no alarm", func(t *testing.T) {
		time.Sleep(20 * time.Second) // speakers check every 15 s, and a good result leaves no trace
		must.Succeed(t, s.awaitHealth(ctx))
	})

	t.Run("layer 2 asks for strictARP until it is set", func(t *testing.T) {
		must.Succeed(t, l.Apply(ctx, manifests.Pool))
		svc := herald.WebService("lan")
		svc.Annotations["metallb.io/address-pool"] = "lan"
		s.create(ctx, t, svc)
		s.awaitPlugin(ctx, t, "Set ipvs.strictARP to true", "status")
		for _, node := range l.NodeNames() {
			must.Succeed(t, errors.Join(l.SetStrictARP(node, true), restartProxy(ctx, l, node)))
		}
		must.Succeed(t, s.awaitHealth(ctx))
	})

	t.Run("no Service gets the address of a node", func(t *testing.T) {
		const warning = "even with spec.allowClusterAddresses"
		file := filepath.Join(t.TempDir(), "pool.yaml")
		must.Succeed(t, os.WriteFile(file, []byte(poolWithNode2), 0o644))
		s.awaitPlugin(ctx, t, warning, "plan", "-f", file)
		output := must.Get(l.Kubectl(ctx, "apply", "-f", file).CombinedOutput())(t)
		if !strings.Contains(string(output), warning) {
			t.Errorf("the webhook does not warn: %s", output)
		}
		s.create(ctx, t, herald.WebService("own", lab.AddressesOf("node2").V4))
		must.Succeed(t, herald.AwaitTexts(ctx, func(ctx context.Context) string {
			status, _ := s.kubectl(ctx, "get", "service/own", "--namespace=default", "-o=jsonpath={.status}")
			return status
		}, "kube-proxy is in IPVS mode", `!"ip"`))
		s.awaitPlugin(ctx, t, "Use a pool with free addresses", "why", "own")
		must.Succeed(t, s.awaitAnswers(ctx))
	})
}

// awaitPlugin waits until a command of the plugin prints a text, whatever its exit code is.
func (s *story) awaitPlugin(ctx context.Context, t *testing.T, text string, args ...string) {
	t.Helper()
	command := append([]string{herald.Plugin(root)}, args...)
	must.Succeed(t, await(ctx, text, func(ctx context.Context) error {
		output, err := s.lab.Exec(ctx, lab.Control, command...)
		if !strings.Contains(strings.Join(strings.Fields(output), " "), text) {
			return errors.Join(err, fmt.Errorf("got %s", output))
		}
		t.Logf("kubectl herald %s\n%s", args[0], output)
		return nil
	}))
}

const onlyBGP = `apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: {name: router, namespace: metallb-system}
spec: {myASN: 64512, peerASN: 64513, peerAddress: 192.168.10.1}
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: routed, namespace: metallb-system}
spec: {addresses: [198.51.100.1-198.51.100.50]}
---
apiVersion: metallb.io/v1beta1
kind: BGPAdvertisement
metadata: {name: routed, namespace: metallb-system}
spec: {ipAddressPools: [routed]}
`

const poolWithNode2 = `apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: own, namespace: metallb-system}
spec: {addresses: [192.168.10.12/32], autoAssign: false, allowClusterAddresses: true}
`
