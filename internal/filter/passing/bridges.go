package passing

import (
	"slices"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"

	"github.com/herald-lb/herald/internal/net/nft"
)

// With br_netfilter, the rules of a node also see the frames that its bridge only forwards: those
// of virtual machines, and those that a switch floods. The kernel calls them all "for this host",
// so only the MAC address tells them apart.

// arrivesOn matches the packets that are addressed to this node on a link.
func arrivesOn(e Entry) nft.Rule {
	if e.BridgeMAC == nil {
		return all.From(e.Name)
	}
	return all.From(e.Name).DestinationMAC(expr.CmpOpEq, e.BridgeMAC)
}

const (
	// shieldTime outlasts a gap of the owner's link, after which the switch floods no more.
	shieldTime = 10 * time.Second
	// floodGap is the silence after which flooded segments count as a new flood. It is longer than
	// TCP's pauses in the shieldTime.
	floodGap = 15 * time.Second
)

// addBridges keeps kube-proxy from resetting the connections of other nodes.
//
// While the owner's cable is out, the switch floods its segments. kube-proxy takes them for new
// connections, whose pods would answer with a reset. Only its translation shows that a frame is for
// a Service, so the rules come after it, and touch no other machine's traffic.
//
// A client behind the bridge sends such segments, too, if this node has forgotten its connection.
// It needs its reset, so the rules drop only for the shieldTime.
//
// The result has the rules for the chain of unknown packets, which still have their destination.
func (t rules) addBridges(rings []ringRules) (unknown []nft.Rule) {
	isBridge := func(e Entry) bool { return e.BridgeMAC != nil }
	hasBridge := func(r ringRules) bool { return slices.ContainsFunc(r.entries(), isBridge) }
	if !slices.ContainsFunc(rings, hasBridge) {
		return nil
	}
	recent, shielding := t.Flag("foreign"), t.Flag("shielding")
	shield := t.Chain("shield",
		all.Unless(recent).SetFlag(shielding, shieldTime),
		all.SetFlag(recent, floodGap),
		all.While(shielding).Drop(),
	)

	// This set carries "is for a pool" across NAT. A lookup of the original destination would be
	// simpler, but package nftables encodes that in a form that crashes nft(8).
	senders := t.Set(&nftables.Set{Name: "senders", KeyType: t.family.AddressType(), Dynamic: true, HasTimeout: true})
	isPickedUp := all.Status(nft.Translated|nft.Confirmed, nft.Translated).Then(withoutSYN...)
	var translated []nft.Rule
	for _, r := range rings {
		for _, e := range r.entries() {
			if !isBridge(e) {
				continue
			}
			isForOthers := all.From(e.Name).DestinationMAC(expr.CmpOpNeq, e.BridgeMAC)
			isForPool := withoutSYN.Then(isForOthers...).Then(all.AddressIn(t.family.Destination, r.ranges)...)
			unknown = append(unknown, isForPool.LoadAddress(t.family.Source, senders).Update(senders, time.Second))
			isOfSender := isPickedUp.Then(isForOthers...).Then(all.AddressIn(t.family.Source, senders)...)
			translated = append(translated, isOfSender.Then(shield...))
		}
	}
	t.Filter("bridged", nftables.ChainHookPrerouting, nft.AfterNATPriority, translated...)
	return unknown
}
