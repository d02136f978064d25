package nodecheck

import (
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/net/link"
)

// nodeSettings are the kernel settings of this node that decide whether announced addresses work. A
// setting that cannot be read counts as correct.
type nodeSettings struct {
	// links holds the settings of each usable link, by name.
	links map[string]linkSettings
	// forwarding6 is net.ipv6.conf.all.forwarding.
	forwarding6 bool
	// reversePathDrops is the number of packets that rp_filter has dropped.
	reversePathDrops int
	route            router
}

// linkSettings are the settings of one link. The kernel uses the higher value of conf/all and
// conf/LINK for arp_ignore, arp_announce and rp_filter (Linux,
// Documentation/networking/ip-sysctl.rst).
type linkSettings struct {
	arpIgnore, arpAnnounce, rpFilter int
	forwarding                       bool
	wireless, promiscuous            bool
	bridge                           bridgeSettings
}

// bridgeSettings say whether the packet filter of this node sees the IPv4 and IPv6 packets that
// pass a bridge (module br_netfilter). It is the zero value for other links.
type bridgeSettings struct {
	filters4, filters6 bool
	ports              int
}

func (b bridgeSettings) filters(addr netip.Addr) bool {
	return addr.Is4() && b.filters4 || addr.Is6() && b.filters6
}

// readNodeSettings reads the settings from /proc and /sys in the directory root, which is "/"
// except in tests.
func readNodeSettings(root string, links []lb.Link) nodeSettings {
	settings := nodeSettings{
		links:            map[string]linkSettings{},
		forwarding6:      readSysctl(root, "net/ipv6/conf/all/forwarding", 1) != 0,
		reversePathDrops: readCounter(root, "IPReversePathFilter"),
		route:            kernelRouter(links),
	}
	for _, l := range links {
		if l.ARP || l.NDP {
			settings.links[l.Name] = readLinkSettings(root, l.Name)
		}
	}
	return settings
}

func readLinkSettings(root, name string) linkSettings {
	ipv4 := func(of, setting string, fallback int) int {
		return readSysctl(root, "net/ipv4/conf/"+of+"/"+setting, fallback)
	}
	effective := func(setting string, fallback int) int {
		return max(ipv4("all", setting, fallback), ipv4(name, setting, fallback))
	}
	return linkSettings{
		arpIgnore:   effective("arp_ignore", 1),
		arpAnnounce: effective("arp_announce", 2),
		rpFilter:    effective("rp_filter", 0),
		forwarding:  ipv4(name, "forwarding", 1) != 0,
		wireless:    link.Wireless(filepath.Join(root, "sys"), name),
		promiscuous: readNumber(filepath.Join(root, "sys/class/net", name, "flags"), 0)&unix.IFF_PROMISC != 0,
		bridge:      readBridgeSettings(root, name),
	}
}

func readBridgeSettings(root, link string) bridgeSettings {
	ports, _ := os.ReadDir(filepath.Join(root, "sys/class/net", link, "brif"))
	if len(ports) == 0 {
		return bridgeSettings{}
	}
	filters := func(program string) bool {
		return readSysctl(root, "net/bridge/bridge-nf-call-"+program, 0) != 0 ||
			readNumber(filepath.Join(root, "sys/class/net", link, "bridge/nf_call_"+program), 0) != 0
	}
	return bridgeSettings{filters4: filters("iptables"), filters6: filters("ip6tables"), ports: len(ports)}
}

// readCounter reads /proc/net/netstat, in which each line of names is followed by a line of their
// values.
func readCounter(root, name string) int {
	text, _ := os.ReadFile(filepath.Join(root, "proc/net/netstat"))
	column := -1
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		if column >= 0 && column < len(fields) {
			n, _ := strconv.Atoi(fields[column])
			return n
		}
		column = slices.Index(fields, name)
	}
	return 0
}

func readSysctl(root, name string, fallback int) int {
	return readNumber(filepath.Join(root, "proc/sys", name), fallback)
}

func readNumber(path string, fallback int) int {
	text, err := os.ReadFile(path)
	if err != nil {
		return fallback
	}
	n, err := strconv.ParseInt(strings.TrimSpace(string(text)), 0, 64)
	if err != nil {
		return fallback
	}
	return int(n)
}
