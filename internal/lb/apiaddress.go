package lb

import (
	"fmt"
	"net/netip"
	"strconv"
	"strings"
)

// The pods that provide the address of the API server are in APIAddressNamespace, and have the
// label APIAddressLabel with the value "true". Their annotation with the same key holds the
// address, because the value of a label cannot hold an IPv6 address.
const (
	APIAddressNamespace = "kube-system"
	APIAddressLabel     = "metallb.io/api-server-address"
)

// APIAddressCommand is the first argument that makes the speaker's program provide the address of
// the API server.
const APIAddressCommand = "api-server-address"

// APIAddressUse describes such an address in messages.
const APIAddressUse = "the address that Herald provides for the API server"

// APIAddressUnknown says why the controller assigns no new addresses: any of them could be that of
// the API server.
const APIAddressUnknown = "cannot read from the pods in kube-system which address the API server has"

// ParseAPIAddress parses an address for the API server.
func ParseAPIAddress(text string) (netip.Addr, error) {
	a, err := netip.ParseAddr(text)
	switch {
	case err != nil:
		return netip.Addr{}, fmt.Errorf("%.60q is not an IP address: want one like 192.168.10.10 or fd00:10::10, without a port or prefix length", text)
	case !a.IsGlobalUnicast() || a.Zone() != "" || a.Is4In6():
		return netip.Addr{}, fmt.Errorf("%.60q cannot be the address of a host in a LAN: want a free unicast address in the network of the nodes", text)
	}
	return a, nil
}

// APIAddressPortUse describes the result of [APIAddressPorts] in NodePool.Reserved.
const APIAddressPortUse = "the address of the API server"

// APIAddressPorts returns the ports of its node that a member with these arguments names. The
// arguments are the one place that is right in each manifest, also in an edited one. A
// containerPort would not do: on the host network, it collides with the hostPort of the program
// behind the port.
func APIAddressPorts(args []string) (ports []Port) {
	protocols := map[string][]string{"api-server-port": {"TCP"}, "extra-ports": {"TCP"}, "gossip-port": {"TCP", "UDP"}, "port": {"TCP"}}
	for i, arg := range args {
		flag, value, joined := strings.Cut(arg, "=")
		if !joined && i+1 < len(args) {
			value = args[i+1]
		}
		for _, protocol := range protocols[strings.TrimLeft(flag, "-")] {
			for field := range strings.FieldsSeq(strings.ReplaceAll(value, ",", " ")) {
				number, err := strconv.ParseUint(field, 10, 16)
				if err == nil && number != 0 {
					ports = append(ports, Port{Protocol: protocol, Number: uint16(number)})
				}
			}
		}
	}
	return ports
}
