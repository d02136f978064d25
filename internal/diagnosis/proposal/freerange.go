package proposal

import (
	"net/netip"
	"slices"

	"go4.org/netipx"

	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

const (
	// MaxProposed limits the size of a proposed range.
	MaxProposed = 200
	// maxCandidates limits the addresses of a network that are considered, and askedAtOnce those in
	// one question.
	maxCandidates, askedAtOnce = 1024, 32
	// keptForRouters is the number of addresses at each end of a large IPv4 network, the outermost
	// included, that routers often have.
	keptForRouters = 5
)

// Answers is the result of asking a network which addresses are in use.
type Answers struct {
	Used []netip.Addr
	// Method tells people how the addresses were asked. If they were not, it is empty, and Obstacle
	// says why.
	Method, Obstacle string
}

// AskFunc finds out which of some addresses of a network answer. The addresses of nodes in that
// network show whether it can be reached at all.
type AskFunc func(network netip.Prefix, nodes, addresses []netip.Addr) Answers

// takenAddresses returns the addresses that the cluster shows to be in use, or to be promised.
func takenAddresses(d *diagnosis.Diagnosis, own []netip.Prefix) *netipx.IPSet {
	var taken netipx.IPSetBuilder
	for a := range d.Objects.ClusterAddresses(d.View.Config.Peers) {
		taken.Add(a)
	}
	for _, p := range d.Objects.InternalRanges() {
		taken.AddPrefix(p)
	}
	for _, r := range rangesOfPools(d) {
		taken.AddRange(netipx.IPRangeFrom(r.First, r.Last))
	}
	for _, s := range d.Services {
		for _, a := range s.Addresses {
			taken.Add(a)
		}
	}
	for _, r := range d.States {
		for _, c := range r.Conflicts {
			taken.Add(c.Address)
		}
		if r.Links != nil {
			for _, n := range r.Links.Networks {
				taken.Add(n.Addr.Addr())
			}
		}
	}
	for _, p := range own {
		taken.Add(p.Addr())
	}
	set, _ := taken.IPSet() // the set leaves out what is invalid
	return set
}

// rangesOfPools includes the ranges of invalid pools.
func rangesOfPools(d *diagnosis.Diagnosis) (out []lb.Range) {
	for _, p := range d.View.Config.Pools {
		out = append(out, p.Ranges...)
	}
	for i := range d.Objects.Pools {
		for _, text := range d.Objects.Pools[i].Spec.Addresses {
			if r, err := config.ParseRange(text); err == nil {
				out = append(out, r)
			}
		}
	}
	return out
}

func hostBits(network netip.Prefix) int { return network.Addr().BitLen() - network.Bits() }

// highCandidates returns addresses that are not taken, the highest first: DHCP ranges and fixed
// addresses of servers are more often low.
func highCandidates(network netip.Prefix, taken *netipx.IPSet) []netip.Addr {
	return candidates(network, taken, highestCandidate(network), netip.Addr.Prev)
}

// lowCandidates returns addresses that are not taken, the lowest first.
func lowCandidates(network netip.Prefix, taken *netipx.IPSet) []netip.Addr {
	a := network.Addr()
	for range keptAtEnds(network) {
		a = a.Next()
	}
	return candidates(network, taken, a, netip.Addr.Next)
}

func candidates(network netip.Prefix, taken *netipx.IPSet, a netip.Addr, step func(netip.Addr) netip.Addr) (out []netip.Addr) {
	usable := netipx.IPRangeFrom(network.Addr().Next(), highestCandidate(network))
	for range maxCandidates {
		if !usable.Contains(a) {
			break
		}
		if !taken.Contains(a) && !lb.IsBuggyIP(a) {
			out = append(out, a)
		}
		a = step(a)
	}
	return out
}

func highestCandidate(network netip.Prefix) netip.Addr {
	if network.Addr().Is6() && hostBits(network) > 16 { // short to write, and neither SLAAC nor anycast (RFC 2526) uses it
		return netipx.PrefixLastIP(netip.PrefixFrom(network.Addr(), 112))
	}
	a := netipx.PrefixLastIP(network)
	for range keptAtEnds(network) {
		a = a.Prev()
	}
	return a
}

func keptAtEnds(network netip.Prefix) int {
	if hostBits(network) < 7 {
		return 1
	}
	return keptForRouters
}

// defaultSize leaves three quarters of a small network to other machines.
func defaultSize(network netip.Prefix) int {
	const usual = 20
	return min(usual, max(1, 1<<min(hostBits(network), 8)/4))
}

// findRange returns consecutive addresses that do not answer, in the order of "free". If there are
// fewer than "size", it returns as many as possible. It asks no further than it must.
func findRange(n nodeNetwork, free []netip.Addr, size int, ask AskFunc) (best []netip.Addr, all Answers) {
	var run []netip.Addr
	for some := range slices.Chunk(free, askedAtOnce) {
		if all.Obstacle == "" {
			answers := ask(n.prefix, n.nodeAddresses, some)
			answers.Used = append(all.Used, answers.Used...)
			all = answers
		}
		for _, a := range some {
			if slices.Contains(all.Used, a) {
				continue
			}
			if len(run) > 0 && !adjacent(run[len(run)-1], a) {
				run = nil
			}
			run = append(run, a)
			if len(run) > len(best) {
				best = run
			}
			if len(best) == size {
				return best, all
			}
		}
	}
	return best, all
}

func adjacent(a, b netip.Addr) bool { return a.Next() == b || a.Prev() == b }

func rangeOf(run []netip.Addr) lb.Range {
	return lb.Range{First: slices.MinFunc(run, netip.Addr.Compare), Last: slices.MaxFunc(run, netip.Addr.Compare)}
}
