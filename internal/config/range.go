package config

import (
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"unicode"

	"go4.org/netipx"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
)

// ParseRange parses a CIDR, a range of the form "first-last", or a single address. The CIDR may
// have host bits set. Spaces around the addresses are allowed, and so is each kind of dash.
func ParseRange(text string) (lb.Range, error) {
	r, _, err := parseRange(text)
	return r, err
}

// RangeWarnings names the ranges and host parts that are valid, but may not mean what the user
// thinks, or that MetalLB would refuse.
func RangeWarnings(pool *v1beta1.IPAddressPool) (out []string) {
	check := func(field string, texts []string) {
		for i, text := range texts {
			if _, warning, err := parseRange(text); err == nil && warning != "" {
				out = append(out, fmt.Sprintf("IPAddressPool %s: %s[%d]: %s", pool.Name, field, i, warning))
			}
		}
	}
	check("spec.addresses", pool.Spec.Addresses)
	for i, item := range pool.Spec.FollowNetwork {
		check(fmt.Sprintf("spec.followNetwork[%d].hosts", i), item.Hosts)
	}
	return lb.FirstWarnings(out)
}

func parseRange(text string) (r lb.Range, warning string, err error) {
	clean := lb.TrimBlank(strings.Map(dashToHyphen, text))
	first, last, isRange := strings.Cut(clean, "-")
	single, isSingle := lb.ParseAddress(clean)
	switch {
	case strings.ContainsAny(clean, ",;"):
		return r, "", fmt.Errorf("invalid IP range %q: write each range as an item of the list, without a comma or a semicolon", text)
	case isRange:
		r, err = parseEnds(text, first, last)
		clean = lb.TrimBlank(first) + "-" + lb.TrimBlank(last)
	case isSingle:
		r, clean = lb.Range{First: single, Last: single}, netip.PrefixFrom(single, single.BitLen()).String()
	default:
		r, warning, err = parseCIDR(text, clean)
	}
	if warning == "" && clean != strings.Join(strings.Fields(text), "") {
		warning = fmt.Sprintf("%+q is read as %q; write it that way", text, clean)
	}
	return r, warning, err
}

// dashToHyphen undoes what word processors and web pages do to a hyphen.
func dashToHyphen(r rune) rune {
	if unicode.Is(unicode.Dash, r) {
		return '-'
	}
	return r
}

// parseEnds parses the first and the last address of the range "text".
func parseEnds(text, first, last string) (lb.Range, error) {
	first, last = lb.TrimBlank(first), lb.TrimBlank(last)
	from, ok := lb.ParseAddress(first)
	if !ok {
		return lb.Range{}, fmt.Errorf("invalid IP range %q: invalid start IP %q%s", text, first, lb.AddressHint(first))
	}
	if _, notNumber := strconv.Atoi(last); notNumber == nil {
		return lb.Range{}, fmt.Errorf("invalid IP range %q: invalid end IP %q: write the whole address", text, last)
	}
	to, ok := lb.ParseAddress(last)
	if !ok {
		return lb.Range{}, fmt.Errorf("invalid IP range %q: invalid end IP %q%s", text, last, lb.AddressHint(last))
	}
	if from.BitLen() != to.BitLen() {
		return lb.Range{}, fmt.Errorf("invalid IP range %q: start and end are of different families", text)
	}
	if to.Less(from) {
		return lb.Range{}, fmt.Errorf("invalid IP range %q: start IP %s is after end IP %s", text, from, to)
	}
	return lb.Range{First: from, Last: to}, nil
}

// parseCIDR parses the clean form of "text".
func parseCIDR(text, clean string) (r lb.Range, warning string, err error) {
	p, err := netip.ParsePrefix(clean)
	if err != nil {
		return r, "", fmt.Errorf("invalid CIDR %q%s", text, cidrHint(clean))
	}
	if p.Addr().Is4In6() {
		if p.Bits() < 96 {
			return r, "", fmt.Errorf("invalid CIDR %q: the prefix of an IPv4-mapped address must have at least 96 bits", text)
		}
		p = netip.PrefixFrom(p.Addr().Unmap(), p.Bits()-96)
	}
	all := netipx.RangeOfPrefix(p.Masked())
	if p != p.Masked() {
		warning = fmt.Sprintf("%s has host bits set, and means all of %s; to start at %s, write %[3]s-%s", p, p.Masked(), p.Addr(), all.To())
	}
	return lb.Range{First: all.From(), Last: all.To()}, warning, nil
}

func cidrHint(text string) string {
	address, length, _ := strings.Cut(text, "/")
	if _, isMask := lb.ParseAddress(length); isMask {
		return ": write a prefix length such as /24 instead of the netmask"
	}
	return lb.AddressHint(address)
}
