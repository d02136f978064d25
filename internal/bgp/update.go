package bgp

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"net/netip"
	"slices"

	"github.com/osrg/gobgp/v4/pkg/packet/bgp"

	"github.com/herald-lb/herald/internal/lb"
)

// encoder encodes routes as UPDATE messages for one connection.
type encoder struct {
	asn        uint32 // this speaker's AS number, as the router sees it
	negotiated negotiated
	nextHops   nextHops
}

// defaultLocalPref is the LOCAL_PREF if no value is configured. All UPDATEs to internal peers must
// have a LOCAL_PREF (RFC 4271, section 5.1.5), and FRR treats routes without it as withdrawn.
const defaultLocalPref = 100

var bothFamilies = []bgp.Family{bgp.RF_IPv4_UC, bgp.RF_IPv6_UC}

func family(p netip.Prefix) bgp.Family {
	if p.Addr().Is4() {
		return bgp.RF_IPv4_UC
	}
	return bgp.RF_IPv6_UC
}

// supports reports whether the route can be sent over the connection.
func (e *encoder) supports(r lb.Route) bool {
	f := family(r.Prefix)
	return e.negotiated.has(f) && e.nextHops.of(f).IsValid() && fitsMessage(r.Attributes)
}

// fitsMessage reports whether the attributes fit into a message. The route of one Service always
// does: see [lb.MaxCommunityBytes]. That of a shared address has the communities of all its Services.
func fitsMessage(a lb.Attributes) bool {
	const reserved = 160 // for the header, one prefix and the attributes of fixed length
	return 6*a.Prepend+a.CommunityBytes() <= maxMessageLength-reserved
}

// updates returns the UPDATEs for withdrawn prefixes, and for new or changed routes. Routes with
// equal attributes share a message.
func (e *encoder) updates(withdrawn []netip.Prefix, changed []lb.Route) updates {
	return func(yield func([]byte, error) bool) {
		for _, f := range bothFamilies {
			prefixes := slices.DeleteFunc(slices.Clone(withdrawn), func(p netip.Prefix) bool { return family(p) != f })
			for chunk := range chunks(prefixes, f, 0) {
				if !yield(withdrawal(f, chunk)) {
					return
				}
			}
		}
		for _, g := range groups(changed) {
			attributes := e.attributes(g.attributes)
			for chunk := range chunks(g.prefixes, g.family, length(attributes)) {
				if !yield(e.announcement(g.family, attributes, chunk)) {
					return
				}
			}
		}
	}
}

// chunks splits prefixes so that each chunk fits into one message together with the path
// attributes. The parameter "attributes" is the length of the path attributes in bytes.
func chunks(prefixes []netip.Prefix, f bgp.Family, attributes int) iter.Seq[[]netip.Prefix] {
	const overhead = 64 // the header, the length fields, and MP_REACH_NLRI with the longest next hop
	perPrefix := 5
	if f == bgp.RF_IPv6_UC {
		perPrefix = 17
	}
	return slices.Chunk(prefixes, max(1, (maxMessageLength-overhead-attributes)/perPrefix))
}

// group is a set of routes with equal attributes.
type group struct {
	family     bgp.Family
	attributes lb.Attributes
	prefixes   []netip.Prefix
}

// groups splits the routes by family and attributes. The groups are in the order of their first routes.
func groups(routes []lb.Route) []*group {
	var all []*group
	byKey := map[string]*group{}
	var last *group
	for _, r := range routes {
		if last == nil || last.family != family(r.Prefix) || !last.attributes.Equal(r.Attributes) {
			key := groupKey(r)
			last = byKey[key]
			if last == nil {
				last = &group{family: family(r.Prefix), attributes: r.Attributes}
				byKey[key] = last
				all = append(all, last)
			}
		}
		last.prefixes = append(last.prefixes, r.Prefix)
	}
	return all
}

func groupKey(r lb.Route) string {
	med := int64(-1)
	if r.MED != nil {
		med = int64(*r.MED)
	}
	return fmt.Sprint(family(r.Prefix), r.LocalPref, med, r.Prepend, r.SentCommunities(), r.LargeCommunities, r.Weight, r.Backup)
}

// attributes returns the path attributes except for the next hop.
func (e *encoder) attributes(a lb.Attributes) []bgp.PathAttributeInterface {
	origin := bgp.BGP_ORIGIN_ATTR_TYPE_IGP
	if a.Backup {
		origin = bgp.BGP_ORIGIN_ATTR_TYPE_INCOMPLETE
	}
	out := append([]bgp.PathAttributeInterface{bgp.NewPathAttributeOrigin(origin)}, e.asPath(a.Prepend)...)
	if a.MED != nil {
		out = append(out, bgp.NewPathAttributeMultiExitDisc(*a.MED))
	}
	if e.negotiated.internal {
		out = append(out, bgp.NewPathAttributeLocalPref(localPref(a)))
	}
	if communities := a.SentCommunities(); len(communities) > 0 {
		values := make([]uint32, len(communities))
		for i, c := range communities {
			values[i] = uint32(c)
		}
		out = append(out, bgp.NewPathAttributeCommunities(values))
	}
	if len(a.LargeCommunities) > 0 {
		values := make([]*bgp.LargeCommunity, len(a.LargeCommunities))
		for i, c := range a.LargeCommunities {
			values[i] = bgp.NewLargeCommunity(c.Global, c.Local1, c.Local2)
		}
		out = append(out, bgp.NewPathAttributeLargeCommunities(values))
	}
	if a.Weight > 0 {
		out = append(out, bgp.NewPathAttributeExtendedCommunities([]bgp.ExtendedCommunityInterface{e.linkBandwidth(a.Weight)}))
	}
	return out
}

// linkBandwidth returns the community from which routers derive weights (RFC 10005). The community
// is transitive, because routers ignore non-transitive communities from external peers.
func (e *encoder) linkBandwidth(weight int) bgp.ExtendedCommunityInterface {
	const unit = 125_000 // 1 Mbit/s in bytes per second. FRR uses the same unit for one path
	bandwidth := math.Float32bits(float32(weight) * unit)
	return bgp.NewTwoOctetAsSpecificExtended(bgp.EC_SUBTYPE_LINK_BANDWIDTH, twoOctetASN(e.asn), bandwidth, true)
}

// localPref returns the LOCAL_PREF for internal peers. It is 0 for routes with the community
// GRACEFUL_SHUTDOWN. Routers lower the preference of these routes only if they come from external
// peers, so the speaker must set the 0 itself (RFC 8326, section 4).
func localPref(a lb.Attributes) uint32 {
	if slices.Contains(a.SentCommunities(), lb.GracefulShutdown) {
		return 0
	}
	return cmp.Or(a.LocalPref, defaultLocalPref)
}

// asPath returns AS_PATH. It adds AS4_PATH if needed for a router without 4-octet AS numbers (RFC
// 6793, section 4.2.2). The path is empty for internal peers, because a router would treat its own
// AS number in the path as a loop.
func (e *encoder) asPath(prepend int) []bgp.PathAttributeInterface {
	if e.negotiated.internal {
		return []bgp.PathAttributeInterface{bgp.NewPathAttributeAsPath(nil)}
	}
	const maxSegment = 255 // RFC 4271, section 4.3
	var path []bgp.AsPathParamInterface
	var path4 []*bgp.As4PathParam
	for asns := range slices.Chunk(slices.Repeat([]uint32{e.asn}, 1+prepend), maxSegment) {
		segment := bgp.NewAs4PathParam(bgp.BGP_ASPATH_ATTR_TYPE_SEQ, asns)
		path4 = append(path4, segment)
		if e.negotiated.fourOctetASN {
			path = append(path, segment)
		} else {
			path = append(path, bgp.NewAsPathParam(bgp.BGP_ASPATH_ATTR_TYPE_SEQ, slices.Repeat([]uint16{twoOctetASN(e.asn)}, len(asns))))
		}
	}
	out := []bgp.PathAttributeInterface{bgp.NewPathAttributeAsPath(path)}
	if !e.negotiated.fourOctetASN && e.asn > 0xffff {
		out = append(out, bgp.NewPathAttributeAs4Path(path4))
	}
	return out
}

// twoOctetASN returns the AS number, or AS_TRANS if the number does not fit into two octets (RFC 6793).
func twoOctetASN(asn uint32) uint16 {
	if asn > 0xffff {
		return bgp.AS_TRANS
	}
	return uint16(asn)
}

// announcement returns one UPDATE. IPv4 prefixes with an IPv4 next hop use the fields of RFC 4271.
// All other prefixes use MP_REACH_NLRI (RFC 4760, RFC 8950).
func (e *encoder) announcement(f bgp.Family, attributes []bgp.PathAttributeInterface, prefixes []netip.Prefix) ([]byte, error) {
	routes, err := nlri(prefixes)
	if err != nil {
		return nil, err
	}
	hop := *e.nextHops.of(f)
	if hop.Is4() && f == bgp.RF_IPv4_UC {
		nextHop, err := bgp.NewPathAttributeNextHop(hop)
		if err != nil {
			return nil, err
		}
		return bgp.NewBGPUpdateMessage(nil, byType(append([]bgp.PathAttributeInterface{nextHop}, attributes...)), routes).Serialize()
	}
	hops := []netip.Addr{hop.WithZone("")}
	if f == bgp.RF_IPv6_UC && e.nextHops.linkLocal.IsValid() {
		hops = append(hops, e.nextHops.linkLocal)
	}
	reach, err := bgp.NewPathAttributeMpReachNLRI(f, routes, hops...)
	if err != nil {
		return nil, err
	}
	// MP_REACH_NLRI should be the first attribute (RFC 7606, section 5.1).
	return bgp.NewBGPUpdateMessage(nil, append([]bgp.PathAttributeInterface{reach}, byType(attributes)...), nil).Serialize()
}

// byType sorts the attributes as RFC 4271, section 5, recommends.
func byType(attributes []bgp.PathAttributeInterface) []bgp.PathAttributeInterface {
	slices.SortFunc(attributes, func(a, b bgp.PathAttributeInterface) int { return cmp.Compare(a.GetType(), b.GetType()) })
	return attributes
}

func withdrawal(f bgp.Family, prefixes []netip.Prefix) ([]byte, error) {
	routes, err := nlri(prefixes)
	if err != nil {
		return nil, err
	}
	if f == bgp.RF_IPv4_UC {
		return bgp.NewBGPUpdateMessage(routes, nil, nil).Serialize()
	}
	unreach, err := bgp.NewPathAttributeMpUnreachNLRI(f, routes)
	if err != nil {
		return nil, err
	}
	return bgp.NewBGPUpdateMessage(nil, []bgp.PathAttributeInterface{unreach}, nil).Serialize()
}

func nlri(prefixes []netip.Prefix) ([]bgp.PathNLRI, error) {
	out := make([]bgp.PathNLRI, len(prefixes))
	for i, p := range prefixes {
		n, err := bgp.NewIPAddrPrefix(p)
		if err != nil {
			return nil, fmt.Errorf("prefix %s: %w", p, err)
		}
		out[i] = bgp.PathNLRI{NLRI: n}
	}
	return out, nil
}

func length(attributes []bgp.PathAttributeInterface) int {
	n := 0
	for _, a := range attributes {
		n += a.Len()
	}
	return n
}
