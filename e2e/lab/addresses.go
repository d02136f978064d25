package lab

import (
	"fmt"
	"net/netip"
)

// The address plan. All labs use the same addresses: a lab is connected neither to other labs nor
// to the machine's network.
//
//	192.168.10.0/24, fd00:10::/64    the LAN: router .1, control plane .2, router2 .3, client .5, nodes from .11
//	192.168.20.0/24, fd00:20::/64    behind router: far .2, nodes from .111
//	192.168.30.0/24, fd00:30::/64    behind router2: far2 .2
//	192.168.40.0/24, fd00:40::/64    the second LAN, if there is one: client .5, nodes from .11
//	100.64.0.0/24, fd00:64::/64      the VPN, if there is one: control plane .2, nodes from .11
//	10.244.N.0/24, fd00:244:0:N::/64 the pods of node N
//	10.96.0.0/16, fd00:96::/112      cluster IPs of Services
//
// In each network with nodes, the addresses .200 to .250 are free for pools, for example
// fd00:10::200 to fd00:10::250.
const (
	PodsV4 = "10.244.0.0/16"
	PodsV6 = "fd00:244::/48"

	ServicesV4 = "10.96.0.0/16"
	ServicesV6 = "fd00:96::/112"

	// PoolV4 and PoolV6 are ranges on the LAN that no host uses.
	PoolV4 = "192.168.10.200-192.168.10.250"
	PoolV6 = "fd00:10::200-fd00:10::250"
)

// MaxNodes and MaxFarNodes keep the addresses of nodes below the ranges for pools.
const (
	MaxNodes    = firstFarNode - 1
	MaxFarNodes = 50
)

// Addresses are the IPv4 and the IPv6 address of a host.
type Addresses struct {
	V4, V6 netip.Addr
}

// podRangesOf returns the pod CIDRs of a node. The host "control" has the number 0.
func podRangesOf(host Host) (v4, v6 netip.Prefix) {
	node, _ := host.nodeNumber()
	return netip.MustParsePrefix(fmt.Sprintf("10.244.%d.0/24", node)),
		netip.MustParsePrefix(fmt.Sprintf("fd00:244:0:%x::/64", node))
}

// AddressesOf returns the addresses of a host's eth0.
func AddressesOf(host Host) Addresses { return Home(host).AddressesOf(host) }

// IsAddressOf reports whether an address is on eth0 of a node, or in its pod range. Source NAT on
// the node chooses such an address: towards pods, that of the tunnel or of the bridge.
func IsAddressOf(node Host, address netip.Addr) bool {
	own := AddressesOf(node)
	v4, v6 := podRangesOf(node)
	return address == own.V4 || address == own.V6 || v4.Contains(address) || v6.Contains(address)
}

// numberOf returns the last byte of the IPv4 addresses of a host.
func numberOf(host Host) int {
	switch host {
	case Router:
		return 1
	case Control, Far, Far2:
		return 2
	case Router2:
		return 3
	case Client:
		return 5
	}
	n, _ := host.nodeNumber()
	return 10 + n
}

// firstServiceAddresses returns the cluster IPs of the Service "kubernetes". They are the first
// addresses of their ranges.
func firstServiceAddresses() Addresses {
	return Addresses{
		V4: netip.MustParsePrefix(ServicesV4).Addr().Next(),
		V6: netip.MustParsePrefix(ServicesV6).Addr().Next(),
	}
}
