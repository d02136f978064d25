package proposal

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// AskDHCPFunc asks the DHCP server of an IPv4 network for an address. It maps what was offered,
// which may be another address, to the server. The result is empty if no server could be heard.
type AskDHCPFunc func(network netip.Prefix, address netip.Addr) map[netip.Addr]netip.Addr

// dhcpSample holds what the DHCP server of a network has offered.
type dhcpSample struct {
	network netip.Prefix
	ask     AskDHCPFunc
	offers  map[netip.Addr]netip.Addr
}

// findOutsideDHCP returns the highest free range, or the lowest if DHCP offers an address of the
// highest. A DHCP range that reaches into both most likely covers all that is between them. That
// takes at most four DISCOVERs.
func (p *proposer) findOutsideDHCP(n nodeNetwork, size int) ([]netip.Addr, Answers, error) {
	high, answers := findRange(n, highCandidates(n.prefix, p.taken), size, p.wish.Ask)
	if len(high) == 0 || n.prefix.Addr().Is6() || p.wish.AskDHCP == nil {
		return high, answers, nil
	}
	dhcp := dhcpSample{n.prefix, p.wish.AskDHCP, map[netip.Addr]netip.Addr{}}
	if !p.rejectForDHCP(dhcp, rangeOf(high)) {
		return high, answers, nil
	}
	low, answers := findRange(n, lowCandidates(n.prefix, p.taken), size, p.wish.Ask)
	if len(low) > 0 && !p.rejectForDHCP(dhcp, rangeOf(low)) {
		return low, answers, nil
	}
	return nil, answers, fmt.Errorf("found no range in %s that DHCP leaves free: take %s out of the "+
		"DHCP range in your router, or try a smaller --size", n.prefix, rangeOf(high))
}

// rejectForDHCP returns true, and notes why, if DHCP offers an address of the range.
func (p *proposer) rejectForDHCP(dhcp dhcpSample, r lb.Range) bool {
	dhcp.askForEnds(r)
	offered := dhcp.offeredIn(r)
	if offered.IsValid() {
		p.note("Left out %s, because the DHCP server %s offers %s.", r, dhcp.offers[offered], offered)
	}
	return offered.IsValid()
}

// askForEnds stops at an offer inside the range, and if no server has ever answered.
func (s dhcpSample) askForEnds(r lb.Range) {
	for _, end := range slices.Compact([]netip.Addr{r.First, r.Last}) {
		if s.offeredIn(r).IsValid() {
			return
		}
		maps.Copy(s.offers, s.ask(s.network, end))
		if len(s.offers) == 0 {
			return
		}
	}
}

// offeredIn returns the lowest offered address of a range, or the zero Addr.
func (s dhcpSample) offeredIn(r lb.Range) netip.Addr {
	for _, a := range slices.SortedFunc(maps.Keys(s.offers), netip.Addr.Compare) {
		if r.Contains(a) {
			return a
		}
	}
	return netip.Addr{}
}
