package lab

import (
	"fmt"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Host is the name of a host: node1 to nodeN on the LAN, node101 and higher behind the host
// "router", a node or a leaf of a [Rack], or one of the constants below.
type Host string

// Hosts that are not nodes.
const (
	Control Host = "control" // etcd and the control plane
	Client  Host = "client"  // a client on the LAN
	Router  Host = "router"  // the default gateway of the LAN
	Far     Host = "far"     // a client behind Router
	Router2 Host = "router2" // a second router on the LAN
	Far2    Host = "far2"    // a client behind Router2
)

// DefaultName is the name of a lab if no name is given.
const DefaultName = "herald"

// The lab's name is part of the names of network namespaces, directories and control groups.
var validName = regexp.MustCompile(`^[a-z][a-z0-9]{0,19}$`)

func checkName(name string) error {
	if !validName.MatchString(name) {
		return fmt.Errorf("invalid lab name %q: use up to 20 lower-case letters and digits, starting with a letter", name)
	}
	return nil
}

// NodeName returns the name of a node; the first has the number 1.
func NodeName(number int) Host { return Host("node" + strconv.Itoa(number)) }

// nodeNumber is the inverse of NodeName.
func (h Host) nodeNumber() (int, bool) {
	digits, ok := strings.CutPrefix(string(h), "node")
	n, err := strconv.Atoi(digits)
	return n, ok && err == nil && n > 0 && NodeName(n) == h
}

// IsNode reports whether the host is a Kubernetes node.
func (h Host) IsNode() bool {
	_, ok := h.nodeNumber()
	return ok
}

// IsRouter reports whether the host is one of the two routers.
func (h Host) IsRouter() bool { return h == Router || h == Router2 }

// OnLAN reports whether the host is on the LAN and not behind a router.
func (h Host) OnLAN() bool { return Home(h) == LAN }

// hosts lists all hosts of a lab with these nodes.
func hosts(nodes []Host) []Host {
	all := slices.Concat([]Host{Router, Router2, Control, Client}, nodes, []Host{Far, Far2})
	if slices.ContainsFunc(nodes, Host.inRack) {
		all = append(all, Leaves()...)
	}
	return all
}

// firstFarNode is the number of the first node behind the host "router".
const firstFarNode = 101

// nodeNames lists the nodes on the LAN, then the nodes behind the host "router".
func nodeNames(onLAN, far int) (names []Host) {
	for n := range onLAN {
		names = append(names, NodeName(1+n))
	}
	for n := range far {
		names = append(names, NodeName(firstFarNode+n))
	}
	return names
}

// HostAt returns the host that has the given address: an address from the address plan, or an IPv6
// link-local address.
func (l *Lab) HostAt(address netip.Addr) (Host, bool) {
	for _, host := range l.Hosts() {
		own := AddressesOf(host)
		if address == own.V4 || address == own.V6 || (host.OnLAN() && address.WithZone("") == linkLocal(host)) {
			return host, true
		}
	}
	return "", false
}

// linkLocal returns the address that the kernel derives from the MAC address (RFC 4291, appendix A).
func linkLocal(host Host) netip.Addr {
	return netip.MustParseAddr(fmt.Sprintf("fe80::4c:41ff:fe42:%x", AddressesOf(host).V4.As4()[3]))
}

// namespace returns the name of a host's network namespace.
func namespace(lab string, host Host) string { return lab + "-" + string(host) }

// lanHost is the name of the namespace with the bridges.
const lanHost Host = "lan"

// lanNamespace returns the name of the namespace that contains only the bridges. Each bridge is the
// switch of one network.
func lanNamespace(lab string) string { return namespace(lab, lanHost) }
