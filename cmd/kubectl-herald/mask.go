package main

import (
	"fmt"
	"net/netip"
	"regexp"
	"strings"

	"github.com/herald-lb/herald/internal/lb"
)

// mask replaces addresses with numbers. The same address always gets the same number.
type mask map[netip.Addr]int

// possibleAddress matches all IPv4 and IPv6 addresses, but also times such as 10:00:00.
var possibleAddress = regexp.MustCompile(`[0-9]+\.[0-9]+\.[0-9]+\.[0-9]+|[0-9a-fA-F]*:[0-9a-fA-F:]*:[0-9a-fA-F]*(\.[0-9]+\.[0-9]+\.[0-9]+)?`)

// maxParts is the maximum number of colon-separated parts in an address. "::2:3:4:5:6:7:8" has nine
// parts, of which two are empty.
const maxParts = 9

func (m mask) text(text string) string { return possibleAddress.ReplaceAllStringFunc(text, m.match) }

// match replaces the addresses in a string that possibleAddress matched. Colons may join an address
// to other text, as in "fd00::1: no answer" or "2001:db8:0:1:2:3:4:5:179". So the function splits
// the string at its colons and tries to parse each run of parts, the longest first.
func (m mask) match(match string) string {
	parts := strings.Split(match, ":")
	var out []string
	for len(parts) > 0 {
		used, text := 1, parts[0]
		for n := min(maxParts, len(parts)); n > 0; n-- {
			if addr, err := netip.ParseAddr(strings.Join(parts[:n], ":")); err == nil {
				used, text = n, m.replacement(addr)
				break
			}
		}
		out = append(out, text)
		parts = parts[used:]
	}
	return strings.Join(out, ":")
}

func (m mask) replacement(addr netip.Addr) string {
	if _, known := m[addr]; !known {
		m[addr] = len(m) + 1
	}
	return fmt.Sprintf("<%s address %d>", lb.FamilyOf(addr), m[addr])
}
