package plan

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// Homes returns the homes that the controller should record for the Service with index i in a
// group: see [AddressIndex.Group].
//
//   - An address without a home gets its present owner, and so does one whose home is no candidate
//     any more. A home that only ranks lower stays.
//   - An address gets another home if that spreads the addresses better, or equally well on a more
//     preferred node.
//   - No other address changes its owner by the new record.
//
// Nothing changes while the speaker of a home restarts, because the clients are still there. isAway
// tells that from a node that has failed or lost its speaker for good.
func (p *Planner) Homes(group []ServiceEndpoints, i int, isAway func(lb.NodeName) bool) lb.Homes {
	svc := group[i].Service
	if !NeedsHomes(svc) {
		return nil
	}
	planner := p.forHomes()
	restarts := func(home lb.AddressOwner) bool {
		return !lb.InSorted(planner.eligible, home.Node) && !isAway(home.Node) && !p.Excludes(home.Node)
	}
	if slices.ContainsFunc(svc.Homes, restarts) {
		return svc.Homes
	}
	pl := placement{planner: planner, group: planner.eligibilities(group), index: i, homes: svc.Homes}
	pl.owners = pl.ownersWith(svc.Homes)
	if !svc.HasSeveral() && slices.Equal(pl.ownersWith(nil), pl.owners) {
		return nil
	}
	pl.followOwners()
	pl.balance()
	pl.keepOwners()
	return pl.homes
}

// forHomes returns a planner for the time when all speakers spread addresses. It leaves out the
// nodes that have not reported their networks yet.
func (p *Planner) forHomes() *layer2Planner {
	planner, view := p.layer2Planner, *p.view
	view.OneOwner = false
	planner.view = &view
	if len(p.metalLB) < len(p.eligible) {
		planner.eligible = slices.DeleteFunc(slices.Clone(p.eligible), func(n lb.NodeName) bool { return lb.InSorted(p.metalLB, n) })
	}
	planner.metalLB = nil
	return &planner
}

// placement works out the homes of one Service.
type placement struct {
	planner *layer2Planner
	group   []eligibility
	index   int
	// owners is where the addresses should be announced now. "homes" is the new record.
	owners, homes lb.Homes
}

func (pl *placement) service() *lb.Service { return &pl.group[pl.index].Service }

// ownersWith returns the owners that the speakers elect with a record.
func (pl *placement) ownersWith(homes lb.Homes) lb.Homes {
	pl.service().Homes = homes
	return ownersAt(pl.service().Addresses, pl.planner.elect(pl.group))
}

// followOwners drops the addresses that the Service no longer has, and makes the owner the home
// where there is no other.
func (pl *placement) followOwners() {
	removed := func(home lb.AddressOwner) bool { return !slices.Contains(pl.service().Addresses, home.Address) }
	pl.homes = slices.DeleteFunc(slices.Clone(pl.homes), removed)
	for _, o := range pl.owners {
		home := pl.homes.Of(o.Address)
		_, isCandidate := find(candidatesAt(o.Address, pl.group).nodes, home)
		if home != o.Node && (!isCandidate || pl.followsOlder(o.Address)) {
			pl.homes = pl.homes.With(o.Address, o.Node)
		}
	}
}

// followsOlder reports whether an older Service decides about the owner of an address.
func (pl *placement) followsOlder(a netip.Addr) bool {
	return slices.ContainsFunc(pl.group, func(s eligibility) bool {
		return lb.CompareAge(&s.Service, pl.service()) < 0 && slices.Contains(s.Service.Addresses, a)
	})
}

// balance moves addresses until no move is an improvement.
func (pl *placement) balance() {
	for {
		move, exists := pl.nextMove()
		if !exists {
			return
		}
		pl.owners = pl.owners.With(move.Address, move.Node)
		pl.homes = pl.homes.With(move.Address, move.Node)
	}
}

// nextMove takes an address from the node that has the most. It prefers one that is away from its
// home, and then the one that has moved last.
func (pl *placement) nextMove() (move lb.AddressOwner, exists bool) {
	urgency := func(home lb.AddressOwner) int {
		node := pl.owners.Of(home.Address)
		others := loadsOf(pl.owners, home.Address)[node]
		if node != home.Node {
			return 2*others + 1
		}
		return 2 * others
	}
	order := slices.Clone(pl.homes)
	slices.SortStableFunc(order, func(a, b lb.AddressOwner) int { return cmp.Compare(urgency(a), urgency(b)) })
	for _, home := range slices.Backward(order) {
		if node := pl.betterOwner(home.Address); node != "" {
			return lb.AddressOwner{Address: home.Address, Node: node}, true
		}
	}
	return move, false
}

// betterOwner returns a node that has fewer other addresses than the owner of an address, or as
// many and a higher weight. It returns "" if there is none.
func (pl *placement) betterOwner(a netip.Addr) lb.NodeName {
	among := candidatesAt(a, pl.group)
	from, hasOwner := find(among.nodes, pl.owners.Of(a))
	if !hasOwner || pl.followsOlder(a) {
		return ""
	}
	loads := loadsOf(pl.owners, a)
	to, _ := find(among.nodes, leastLoaded(pl.service().Addresses[0], among, loads).node)
	if loads[to.node] < loads[from.node] || to.score > from.score {
		return to.node
	}
	return ""
}

// keepOwners gives an address that is away from its home a new one, if the changes of the other
// homes would move it.
func (pl *placement) keepOwners() {
	for range pl.owners {
		elected := pl.ownersWith(pl.homes)
		i := slices.IndexFunc(pl.owners, func(o lb.AddressOwner) bool { return elected.Of(o.Address) != o.Node })
		if i < 0 {
			return
		}
		pl.homes = pl.homes.With(pl.owners[i].Address, pl.owners[i].Node)
	}
}

func find(among []candidate, node lb.NodeName) (_ candidate, found bool) {
	i := slices.IndexFunc(among, func(c candidate) bool { return c.node == node })
	if i < 0 {
		return candidate{}, false
	}
	return among[i], true
}
