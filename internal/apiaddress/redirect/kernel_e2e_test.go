//go:build e2e

package redirect

import (
	"net/netip"
	"os/exec"
	"testing"

	"github.com/herald-lb/herald/internal/net/nstest"
)

func TestMain(m *testing.M) { nstest.Main(m.Run) }

func TestTheSavedRedirectLoadsBeforeItsLinkExists(t *testing.T) {
	nstest.IP(t, "link set lo up")
	nstest.IP(t, "link add br0 up type bridge")
	for address, node := range map[string]string{"10.0.0.100": "10.0.0.1", "fd00::100": "fd00::1"} {
		r, err := Open(Config{
			Address: netip.MustParseAddr(address), To: netip.MustParseAddr(node), Link: "br0", Ports: []uint16{6443},
		})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = r.Close() })
	}
	saved, err := exec.CommandContext(t.Context(), "nft", "list", "ruleset").Output()
	if err != nil {
		t.Fatal(err)
	}
	nstest.LoadAtBoot(t, string(saved))
}
