package lab

import (
	"context"
	"embed"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/herald-lb/herald/e2e/lab/binaries"
	"github.com/herald-lb/herald/e2e/lab/uml"
)

// IPVS is a value of Options.ProxyMode. The kernel of the machine may lack IPVS, so the programs of
// each node then run in a guest with its own kernel. The node's network namespace has only a bridge
// between the cable and the guest.
const IPVS = "ipvs"

// guestDir is the directory of a guest, as the node and the guest see it.
const guestDir = "/run/lab/node/guest"

//go:embed guest
var guestScripts embed.FS

//go:embed guest/init.sh
var guestInit string

func ensureGuestPackages(ctx context.Context) error {
	if err := uml.Ensure(ctx); err != nil {
		return err
	}
	return binaries.EnsurePackages(ctx, "ipset:ipset")
}

func (l *Lab) isGuest(host Host) bool { return l.guests && host.IsNode() }

func (l *Lab) guestFile(node Host, name string) string {
	return filepath.Join(l.nodeDir(node), "guest", name)
}

// prepareGuest creates the files of a node's guest, and hands the node's cable to it.
func (l *Lab) prepareGuest(ctx context.Context, node Host, strictARP bool) error {
	mac, err := l.NetnsOnly().Exec(ctx, node, "sh", "-ec", bridgeToGuest)
	if err != nil {
		return err
	}
	if err := os.CopyFS(l.nodeDir(node), guestScripts); err != nil {
		return err
	}
	number, _ := node.nodeNumber()
	guest := uml.Guest{
		Init: guestDir + "/init", Dir: "/run", Memory: "1024M",
		Taps: []string{"tap0"}, Number: number, Input: true,
	}
	links := strings.Join(l.families.commands(l.hostLinks(node)), "\n")
	for name, text := range map[string]string{
		"start":      "exec sh " + guestDir + "/boot.sh " + shellWords(guest.Command()),
		"init":       uml.Prelude + guestInit,
		"links":      "link set eth0 address " + mac + links,
		"masquerade": l.guestMasquerade(node),
	} {
		if err := os.WriteFile(l.guestFile(node, name), []byte(text+"\n"), 0o755); err != nil {
			return err
		}
	}
	return l.SetStrictARP(node, strictARP)
}

// bridgeToGuest takes all addresses from eth0, and prints its former MAC address.
const bridgeToGuest = `
mac=$(cat /sys/class/net/eth0/address)
echo 1 >/proc/sys/net/ipv6/conf/all/disable_ipv6
ip -batch - <<END
address flush dev eth0
link set eth0 address 06:${mac#*:}
link add br0 up type bridge mcast_snooping 0 ageing_time 0
tuntap add tap0 mode tap
link set tap0 master br0 up
link set eth0 master br0
END
echo $mac`

// guestMasquerade returns commands for the rules of [masquerade] in iptables.
func (l *Lab) guestMasquerade(node Host) string {
	const rules = `%[1]s-restore <<END
*nat
-A POSTROUTING -s %[2]s -d %[2]s -j RETURN
-A POSTROUTING -s %[2]s -m addrtype ! --dst-type MULTICAST -j MASQUERADE --random-fully
-A POSTROUTING -d %[3]s -j RETURN
-A POSTROUTING -d %[2]s -j MASQUERADE --random-fully
COMMIT
END
`
	v4, v6 := podRangesOf(node)
	return fmt.Sprintf(rules, "iptables", PodsV4, v4) + fmt.Sprintf(rules, "ip6tables", PodsV6, v6)
}

// SetStrictARP sets ipvs.strictARP for the next start of kube-proxy in IPVS mode.
func (l *Lab) SetStrictARP(node Host, on bool) error {
	// A sync keeps a guest busy for seconds, so there are few without a change.
	flags := fmt.Sprintf("--ipvs-strict-arp=%t --ipvs-sync-period=10m", on)
	return os.WriteFile(l.guestFile(node, "proxy-flags"), []byte(flags), 0o644)
}

// awaitGuest waits for the first boot of a node's guest, if it has one.
func (l *Lab) awaitGuest(ctx context.Context, node Host) error {
	if !l.isGuest(node) {
		return nil
	}
	return uml.AwaitBoot(ctx, l.log(string(node)), func() bool {
		_, err := os.Stat(l.guestFile(node, "booted"))
		return err == nil
	})
}

// inGuest returns a command for a node that runs the given command in its guest.
func inGuest(kubeconfig string, args []string) []string {
	return []string{"sh", guestDir + "/exec.sh", "KUBECONFIG=" + kubeconfig + " " + shellWords(args)}
}

func shellWords(words []string) string {
	var quoted []string
	for _, word := range words {
		quoted = append(quoted, "'"+strings.ReplaceAll(word, "'", `'\''`)+"'")
	}
	return strings.Join(quoted, " ")
}
