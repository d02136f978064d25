//go:build e2e

package dhcpquery

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/net/nstest"
)

func TestMain(m *testing.M) {
	if !nstest.Inside() { // the namespace reaches no mirror
		setup := exec.Command("../../../tools/setup.sh", "dnsmasq:dnsmasq-base", "kea-dhcp4:kea-dhcp4-server")
		if output, err := setup.CombinedOutput(); err != nil {
			fmt.Fprintf(os.Stderr, "install the DHCP servers: %v\n%s", err, output)
			os.Exit(1)
		}
	}
	nstest.Main(m.Run)
}

func TestDnsmasq(t *testing.T) {
	checkServer(t, "dnsmasq --no-daemon --conf-file=DIR/config", `
port=0
dhcp-authoritative
dhcp-rapid-commit
dhcp-range=192.0.2.100,192.0.2.199
dhcp-leasefile=DIR/leases
`)
}

func TestKea(t *testing.T) {
	const command = "env KEA_PIDFILE_DIR=DIR KEA_LOCKFILE_DIR=DIR KEA_DHCP_DATA_DIR=DIR kea-dhcp4 -c DIR/config"
	checkServer(t, command, `{"Dhcp4": {
"interfaces-config": {"interfaces": ["eth0"], "service-sockets-max-retries": 10},
"lease-database": {"type": "memfile", "name": "DIR/leases"},
"subnet4": [{"id": 1, "subnet": "192.0.2.0/24", "pools": [{"pool": "192.0.2.100-192.0.2.199"}]}],
"loggers": [{"name": "kea-dhcp4", "severity": "DEBUG", "debuglevel": 50, "output_options": [{"output": "stdout"}]}]
}}`)
}

func TestSilenceIsNoError(t *testing.T) {
	nstest.NewNeighbor(t, "lan")
	offers, err := Ask(t.Context(), "lan", []netip.Addr{example.address})
	if len(offers) > 0 || err != nil {
		t.Errorf("offers %v, error %v", offers, err)
	}
}

func TestAnInterruptionIsAnError(t *testing.T) {
	nstest.NewNeighbor(t, "lan")
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := Ask(ctx, "lan", []netip.Addr{example.address}); err == nil {
		t.Error("no error")
	}
}

// checkServer runs a server with the range 192.0.2.100-192.0.2.199. DIR stands for its directory.
func checkServer(t *testing.T, command, config string) {
	t.Helper()
	dir := t.TempDir()
	config = strings.ReplaceAll(config, "DIR/", dir+"/")
	if err := os.WriteFile(filepath.Join(dir, "config"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	router := nstest.NewNeighbor(t, "lan")
	router.IP(t, "address add 192.0.2.1/24 dev eth0")
	stop := router.Start(t, strings.NewReplacer("=DIR", "="+dir, " DIR", " "+dir).Replace(command))

	last, outside := netip.MustParseAddr("192.0.2.199"), netip.MustParseAddr("192.0.2.200")
	offers := awaitOffers(t, example.address, last)
	if offers[example.address] != example.server || offers[last] != example.server {
		t.Errorf("asked for %s and %s, and got %v", example.address, last, offers)
	}
	if offers := awaitOffers(t, outside); offers[outside].IsValid() {
		t.Errorf("%s counts as offered", outside)
	}

	log := stop()
	if !strings.Contains(log, "DHCPDISCOVER") || strings.Contains(log, "DHCPREQUEST") {
		t.Error("the server must log DISCOVERs, and no REQUEST")
	}
	leases, err := os.ReadFile(filepath.Join(dir, "leases"))
	if err != nil || strings.Contains(string(leases), "192.0.2.") {
		t.Errorf("leases %q, error %v", leases, err)
	}
}

// awaitOffers repeats Ask until each DISCOVER gets an offer: the server may still be starting.
func awaitOffers(t *testing.T, addrs ...netip.Addr) map[netip.Addr]netip.Addr {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	for {
		offers, err := Ask(ctx, "lan", addrs)
		if err != nil {
			t.Fatal(err)
		}
		if len(offers) == len(addrs) {
			return offers
		}
	}
}
