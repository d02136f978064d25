package lab

import "fmt"

// The bits of fib_multipath_hash_fields (Documentation/networking/ip-sysctl.rst in Linux).
const (
	hashSource      = 0x01
	hashDestination = 0x02
	hashProtocol    = 0x04
	hashPorts       = 0x30
)

// hashSettings returns the sysctls that make a router choose among equal routes by the headers of a
// packet, as a real one does.
//
// Policy 1 would use the hash that the packet has already. A veth link keeps the hash of the
// sender's socket, which changes with each timeout. So a repeated SYN would avoid a dead next hop.
// Policy 3 always reads the headers.
func hashSettings(router Host) []string {
	fields := hashSource | hashDestination | hashProtocol | hashPorts
	// All routers of a lab share the seed of one kernel. With equal fields, a leaf would get only
	// flows with similar hashes from the spine, and send them all to one node.
	if router.IsLeaf() {
		fields &^= hashProtocol
	}
	// Real leaves of one rack do not agree on the node of a flow, either.
	if router.IsLeaf() && router == RackOf(router).Leaf(UplinkB) {
		fields &^= hashDestination
	}
	var settings []string
	for _, family := range []string{"ipv4", "ipv6"} {
		settings = append(settings,
			fmt.Sprintf("%s/fib_multipath_hash_fields=%d", family, fields),
			family+"/fib_multipath_hash_policy=3")
	}
	return settings
}
