package link

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// tunnelTypes are the hardware types of tunnels. WireGuard and TUN devices have the type "none".
var tunnelTypes = []int{unix.ARPHRD_NONE, unix.ARPHRD_PPP, unix.ARPHRD_TUNNEL, unix.ARPHRD_TUNNEL6, unix.ARPHRD_SIT, unix.ARPHRD_IPGRE, unix.ARPHRD_IP6GRE}

// Wireless reports whether a link is wireless. The argument "sys" is the directory of sysfs.
// Drivers that use cfg80211 create the entry "phy80211" there, and older drivers "wireless".
func Wireless(sys, link string) bool {
	return hasEntry(sys, link, "phy80211") || hasEntry(sys, link, "wireless")
}

// Unsteady reports whether short gaps are normal on a link: it is wireless or a tunnel, or all
// links below it are, as with a VLAN on Wi-Fi.
func Unsteady(sys, link string) bool {
	if Wireless(sys, link) || isTunnel(sys, link) {
		return true
	}
	entries, _ := os.ReadDir(filepath.Join(sys, "class/net", link))
	unsteady := false
	for _, entry := range entries {
		lower, isLower := strings.CutPrefix(entry.Name(), "lower_")
		if !isLower {
			continue
		}
		if !Unsteady(sys, lower) {
			return false
		}
		unsteady = true
	}
	return unsteady
}

// isTunnel also finds TAP devices, as those of ZeroTier. They have the type of Ethernet.
func isTunnel(sys, link string) bool {
	text, _ := os.ReadFile(filepath.Join(sys, "class/net", link, "type"))
	kind, _ := strconv.Atoi(strings.TrimSpace(string(text)))
	return slices.Contains(tunnelTypes, kind) || hasEntry(sys, link, "tun_flags")
}

func hasEntry(sys, link, name string) bool {
	_, err := os.Stat(filepath.Join(sys, "class/net", link, name))
	return err == nil
}
