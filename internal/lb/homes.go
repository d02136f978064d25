package lb

import (
	"net/netip"
	"slices"
)

// Homes records the node that should announce each address of a Service over layer 2. The address
// that got its home last comes last.
type Homes []AddressOwner

// Of returns the home of an address, or "".
func (h Homes) Of(a netip.Addr) NodeName { return Layer2Verdict{Owners: h}.Owner(a) }

// With returns a copy in which an address has a new home.
func (h Homes) With(a netip.Addr, node NodeName) Homes {
	others := slices.DeleteFunc(slices.Clone(h), func(o AddressOwner) bool { return o.Address == a })
	return append(others, AddressOwner{a, node})
}

// HasSeveral reports whether the Service has more than one address of some IP family.
func (s Service) HasSeveral() bool {
	if len(s.Addresses) == 2 {
		return s.Addresses[0].Is4() == s.Addresses[1].Is4()
	}
	return len(s.Addresses) > 2
}
