package lb

import "net"

// MAC is an Ethernet address. Unlike a [net.HardwareAddr], it can be compared, and can be the key
// of a map.
type MAC [6]byte

// MACOf converts a hardware address. The result is zero if that is not an Ethernet address.
func MACOf(a net.HardwareAddr) (m MAC) {
	if len(a) == len(m) {
		m = MAC(a)
	}
	return m
}

// String returns the usual form with colons.
func (m MAC) String() string { return net.HardwareAddr(m[:]).String() }

// MarshalText returns the same as String.
func (m MAC) MarshalText() ([]byte, error) { return []byte(m.String()), nil }

// UnmarshalText parses the result of MarshalText.
func (m *MAC) UnmarshalText(text []byte) error {
	a, err := net.ParseMAC(string(text))
	*m = MACOf(a)
	return err
}
