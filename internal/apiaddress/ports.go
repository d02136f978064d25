package apiaddress

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// GossipPort is the default port, TCP and UDP, on which the members find each other and gossip.
const GossipPort = 7947

// MetricsPort returns the default port of the metrics. It depends on the IP family, so that a node
// can run one member for each.
func MetricsPort(address netip.Addr) int {
	if address.Is4() {
		return 7948
	}
	return 7949
}

// maxExtraPorts limits the result of ParsePorts.
const maxExtraPorts = 8

// ParsePorts parses the ports that the address has besides that of the API server. They are
// separated by commas. The result is sorted.
func ParsePorts(text string) (ports []uint16, err error) {
	for field := range strings.FieldsSeq(strings.ReplaceAll(text, ",", " ")) {
		port, err := strconv.ParseUint(field, 10, 16)
		if err != nil || port == 0 {
			return nil, fmt.Errorf("%.20q is not a port from 1 to 65535", field)
		}
		if !slices.Contains(ports, uint16(port)) {
			ports = append(ports, uint16(port))
		}
		if len(ports) > maxExtraPorts {
			return nil, fmt.Errorf("more than %d ports", maxExtraPorts)
		}
	}
	slices.Sort(ports)
	return ports, nil
}
