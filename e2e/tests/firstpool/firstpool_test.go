//go:build e2e

package firstpool

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// This is the short form of TestWithInit, for "make check".
func TestInitProposesAPoolThatWorks(t *testing.T) {
	inEmptyCluster(t, "first Service", func(c cluster) {
		must.Succeed(c.t, herald.InstallLight(c.ctx, c.Lab, root))
		c.await("kubectl herald init | kubectl apply -f -", "exit status 0")
		must.Succeed(c.t, c.Apply(c.ctx, manifests.Service))
		c.awaitAnswers(must.Get(herald.AwaitAddresses(c.ctx, c.Lab, "default", "web", 2))(c.t))
	})
}

func TestWithInit(t *testing.T) {
	file := filepath.Join(t.TempDir(), "pool.yaml")
	var backup []saved
	inEmptyCluster(t, "first Services", func(c cluster) {
		must.Succeed(c.t, herald.InstallLight(c.ctx, c.Lab, root))
		c.await("kubectl herald status", "kubectl herald init")
		c.checkThatInitAvoidsMachines()
		c.run("kubectl herald init > "+file, "cannot see the whole DHCP range")
		if pools := c.run("kubectl get ipaddresspools,l2advertisements --all-namespaces --output name"); pools != "" {
			c.t.Fatalf("init has created %s", pools)
		}
		if output := c.run("kubectl apply -f " + file); strings.Contains(output, "Warning") {
			c.t.Error("the webhook warns about the proposal")
		}
		backup = c.serveAndSave()
		c.run("kubectl herald init | kubectl apply -f -", "IPAddressPool lan exists already", "ipaddresspool.metallb.io/lan unchanged", "l2advertisement.metallb.io/lan unchanged")
		c.checkThatACopiedRangeIsNamed()
	})
	inEmptyCluster(t, "restore", func(c cluster) {
		must.Succeed(c.t, herald.InstallLight(c.ctx, c.Lab, root))
		c.run("kubectl apply -f " + file)
		c.restore(backup)
	})
}

func TestWithOneHelmInstall(t *testing.T) {
	const values = `{"ipAddressPools": {"lan": {"spec": {"addresses": ["192.168.10.200-192.168.10.250", "fd00:10::200-fd00:10::250"], "answerPing": true}}},` +
		` "l2Advertisements": {"lan": {}}}`
	helm := must.Get(herald.NewHelm(t.Context(), root, t.TempDir()))(t)
	install := func(c cluster) {
		must.Get(helm.Run(c.ctx, c.Lab, "install", "herald", root+"/config/charts/herald", "--create-namespace", "--set-json", values))(c.t)
	}
	var backup []saved
	inEmptyCluster(t, "first Services", func(c cluster) {
		install(c)
		backup = c.serveAndSave()
	})
	inEmptyCluster(t, "restore", func(c cluster) {
		install(c)
		c.restore(backup)
	})
}

// checkThatInitAvoidsMachines gives another machine addresses that init would propose. Root and a
// user without privileges must both find them.
func (c cluster) checkThatInitAvoidsMachines() {
	c.t.Helper()
	c.run("kubectl herald init --probe=false", "- 192.168.10.231-192.168.10.250\n", "- fd00:10::ffec-fd00:10::ffff\n", "Not checked")
	must.Get(c.Exec(c.ctx, lab.Router2, "ip", "address", "add", "192.168.10.245/24", "dev", "eth0"))(c.t)
	must.Get(c.Exec(c.ctx, lab.Router2, "ip", "address", "add", "fd00:10::fff0/64", "dev", "eth0", "nodad"))(c.t)
	const ipv4, ipv6 = "- 192.168.10.225-192.168.10.244\n", "- fd00:10::ffdc-fd00:10::ffef\n"
	c.await("kubectl herald init", ipv4, ipv6, "answers ARP on eth0", "answers NDP on eth0")
	c.await("unshare --user --map-user=1000 --map-group=1000 kubectl herald init", ipv4, ipv6, "answers TCP connections")
}

func (c cluster) checkThatACopiedRangeIsNamed() {
	c.t.Helper()
	const (
		objects = `{apiVersion: metallb.io/v1beta1, kind: IPAddressPool, metadata: {name: copied}, spec: {addresses: [192.168.1.240-192.168.1.250]}}
---
{apiVersion: metallb.io/v1beta1, kind: L2Advertisement, metadata: {name: copied}, spec: {ipAddressPools: [copied]}}`
		warning = "IPAddressPool copied has addresses in no node's network"
	)
	c.run("echo '"+objects+"' | kubectl herald plan -n metallb-system -f -", warning)
	c.run("echo '"+objects+"' | kubectl apply -n metallb-system -f -", "Warning: "+warning, "the nodes are in 192.168.10.0/24, fd00:10::/64.")
	c.run("kubectl herald status", "a pool may not work", warning)
	c.await("kubectl herald doctor", "Hint: "+warning)
	c.run("kubectl annotate -n metallb-system ipaddresspool copied metallb.io/routed=true")
	c.run("kubectl herald status", "No problem found.")
}
