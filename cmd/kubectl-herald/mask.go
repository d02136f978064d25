package main

import (
	"fmt"
	"net/netip"
	"regexp"
	"strings"
)

// mask replaces addresses with numbers. The same address always gets the same number.
type mask struct{ numbers map[netip.Addr]int }

func newMask() mask { return mask{numbers: map[netip.Addr]int{}} }

// possibleAddress matches all IPv4 and IPv6 addresses, but also times such as 10:00:00.
var possibleAddress = regexp.MustCompile(`[0-9]+\.[0-9]+\.[0-9]+\.[0-9]+|[0-9a-fA-F]*:[0-9a-fA-F:]*:[0-9a-fA-F]*(\.[0-9]+\.[0-9]+\.[0-9]+)?`)

func (m mask) text(text string) string {
	return possibleAddress.ReplaceAllStringFunc(text, func(match string) string {
		// The match may include a colon before or after the address, as in "fd00::1: no answer". Try with and without these colons.
		for _, colons := range [][2]string{{"", ""}, {"", ":"}, {":", ""}, {":", ":"}} {
			inner, before := strings.CutPrefix(match, colons[0])
			inner, after := strings.CutSuffix(inner, colons[1])
			if addr, err := netip.ParseAddr(inner); before && after && err == nil {
				return colons[0] + m.replacement(addr) + colons[1]
			}
		}
		return match
	})
}

func (m mask) replacement(addr netip.Addr) string {
	if _, known := m.numbers[addr]; !known {
		m.numbers[addr] = len(m.numbers) + 1
	}
	if addr.Is4() {
		return fmt.Sprintf("<IPv4 address %d>", m.numbers[addr])
	}
	return fmt.Sprintf("<IPv6 address %d>", m.numbers[addr])
}
