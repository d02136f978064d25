//go:build e2e

package firstpool

import (
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/binaries"
)

func TestBesideADHCPServer(t *testing.T) {
	must.Succeed(t, binaries.EnsurePackages(t.Context(), "dnsmasq:dnsmasq-base"))
	file := filepath.Join(t.TempDir(), "pool.yaml")
	const doctor = "kubectl herald doctor --from-lan eth0 | tr -s ' '; (exit $PIPESTATUS)"
	inEmptyCluster(t, "dnsmasq", func(c cluster) {
		must.Succeed(c.t, herald.InstallLight(c.ctx, c.Lab, root))

		stop := c.startDHCP("192.168.10.100,192.168.10.249") // the default of OpenWrt
		c.await("kubectl herald init > "+file, "Left out 192.168.10.231-192.168.10.250", "exit status 0")
		c.run("kubectl herald init --probe=false", "- 192.168.10.231-192.168.10.250\n")
		c.run("kubectl apply -f " + file)
		c.await(doctor, "DHCP offers is outside the pools ok", "exit status 0")
		stop()

		c.await(doctor, "no offer came, which proves nothing", "exit status 0")

		c.startDHCP("192.168.10.2,192.168.10.254")
		c.await(doctor, "IPAddressPool lan overlaps the DHCP range: the server 192.168.10.1", "exit status 2")
		c.await("kubectl herald init --network 192.168.10.0/24", "that DHCP leaves free", "exit status 1")
	})
}

// startDHCP runs dnsmasq on the router. When it stops, it must have no lease.
func (c cluster) startDHCP(addresses string) (stop func()) {
	c.t.Helper()
	leases := filepath.Join(c.t.TempDir(), "leases")
	server := must.Get(c.Command(c.ctx, lab.Router, "dnsmasq", "--no-daemon", "--conf-file=/dev/null",
		"--port=0", "--dhcp-range="+addresses, "--dhcp-leasefile="+leases))(c.t)
	server.Stderr = c.t.Output()
	must.Succeed(c.t, server.Start())
	stop = sync.OnceFunc(func() {
		_ = server.Process.Kill()
		_ = server.Wait()
		if text := must.Get(os.ReadFile(leases))(c.t); len(text) > 0 {
			c.t.Errorf("the server has leases:\n%s", text)
		}
	})
	c.t.Cleanup(stop)
	return stop
}
