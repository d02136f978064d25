package passing

import (
	"net/netip"

	"github.com/google/nftables"

	"github.com/herald-lb/herald/internal/net/nft"
)

// Role tells the two tables apart that a node has during a migration.
type Role struct {
	table    string
	priority nftables.ChainPriority
	// endTTL marks the end of a lap: see rules.go.
	endTTL int
	// tag marks the segments that this process makes.
	tag nft.Tag
	// commandPort is a UDP port on the loopback address that no program uses.
	commandPort uint16
	// probeSources are addresses for documentation (RFC 5737, RFC 3849).
	probeSources map[nft.Family]netip.Addr
	// endsWithProcess means that no successor needs the table.
	endsWithProcess bool
}

var (
	// ForSpeaker is the role of the filter in a speaker's pod.
	ForSpeaker = Role{
		table: "herald-second-chance", priority: nft.EarlyPriority, endTTL: OfferTTL + 1, tag: 1, commandPort: 9,
		probeSources: sources("192.0.2.112", "2001:db8::112"),
	}
	// ForMigration comes first, because only its ring has the nodes of MetalLB. Its lap ends with a TTL
	// at which the other table begins one. So a node that only the speakers' ring has loses nothing.
	ForMigration = Role{
		table: "herald-migration", priority: nft.EarlyPriority - 1, endTTL: ForSpeaker.endTTL + MaxRingNodes,
		tag: 2, commandPort: 8,
		probeSources: sources("192.0.2.113", "2001:db8::113"), endsWithProcess: true,
	}
)

func sources(v4, v6 string) map[nft.Family]netip.Addr {
	return map[nft.Family]netip.Addr{nft.IPv4: netip.MustParseAddr(v4), nft.IPv6: netip.MustParseAddr(v6)}
}
