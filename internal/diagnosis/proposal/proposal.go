// Package proposal finds the pools that "kubectl herald init" proposes.
//
// [Propose] groups the networks that the speakers report into LANs (lans.go), and looks for an unused
// range in each (freerange.go) that DHCP does not offer (dhcp.go). Its notes tell the user why,
// and what Herald cannot know.
//
// The package is pure: it asks the network only through the functions in a [Wish].
//
// # Rare cases: Search for free addresses
//
//   - kubectl herald init probes the addresses that it proposes. As root in the nodes' network, it
//     finds machines with ARP and NDP, and asks DHCP. Otherwise, it tries the TCP ports 22, 80 and
//     443, and misses machines with a firewall. --probe=false sends nothing.
package proposal

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"go4.org/netipx"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

// Wish holds what the user asks of a [Proposal].
type Wish struct {
	// Networks get a pool, even if they have one. If it is empty, the main networks of the nodes
	// get one, unless they have one.
	Networks []netip.Prefix
	// Size is the number of addresses in each range. With 0, it depends on the network.
	Size          int
	NodeAddresses bool
	// Own are the addresses of the user's machine.
	Own []netip.Prefix
	Ask AskFunc
	// AskDHCP may be nil.
	AskDHCP AskDHCPFunc
}

// Proposal holds the objects that a cluster lacks to serve Services, and explains them.
type Proposal struct {
	Pools []ProposedPool
	// Present has the existing pools that make a new one needless, and their L2Advertisements.
	Present []lb.ObjectRef
	// Notes are sentences for the user.
	Notes []string
	// Warned means that some of the notes name a fault that the objects do not repair.
	Warned bool
}

// ProposedPool is a new pool with ranges and an L2Advertisement, a new pool with nodeAddresses, or
// only the L2Advertisement for an existing pool.
type ProposedPool struct {
	Name          string
	Ranges        []string
	NodeAddresses bool
	Advertisement string
}

// AwaitedSpeakers returns the Ready nodes whose speakers have not reported their networks yet.
func AwaitedSpeakers(c diagnosis.Cluster) []lb.NodeName {
	nodes := slices.Clone(c.Objects.Voters)
	for _, pod := range c.PodsOf(diagnosis.Speaker) {
		nodes = append(nodes, lb.NodeName(pod.Spec.NodeName))
	}
	return lb.Filter(lb.SortedSet(nodes), func(node lb.NodeName) bool {
		return c.Ready[node] && len(c.Objects.NodeNetworks[node]) == 0
	})
}

// CheckProposable returns an error if Herald is not installed, or if the user cannot read what a
// proposal must avoid.
func CheckProposable(c diagnosis.Cluster) error {
	if slices.Contains(c.Unreadable, diagnosis.Unreadable{Kind: "IPAddressPool", Reason: diagnosis.MissingCRD}) {
		return errors.New("the cluster lacks the CRD of IPAddressPools: install Herald first")
	}
	needed := []string{"Node", "ConfigurationState", "IPAddressPool", "L2Advertisement"}
	missing := slices.DeleteFunc(needed, func(kind string) bool { return !c.Lacks(kind) })
	if len(missing) > 0 {
		return fmt.Errorf("a proposal needs objects that you cannot read: %s", lb.JoinAll(missing))
	}
	return nil
}

// Propose returns pools that fit the networks of the nodes.
func Propose(d *diagnosis.Diagnosis, wish Wish) (Proposal, error) {
	if len(d.Objects.NodeNetworks) == 0 {
		return Proposal{}, fmt.Errorf(`no speaker in namespace %s has reported the networks of its node; "kubectl herald status" shows why`, d.Namespace)
	}
	p := proposer{d: d, wish: wish, taken: takenAddresses(d, wish.Own)}
	var err error
	switch {
	case wish.NodeAddresses:
		err = p.addNodeAddresses()
	case len(wish.Networks) > 0:
		err = p.addWishedNetworks()
	default:
		err = p.addMainNetworks()
	}
	p.addCaveats()
	return p.Proposal, err
}

// proposer builds a Proposal.
type proposer struct {
	Proposal
	d     *diagnosis.Diagnosis
	wish  Wish
	taken *netipx.IPSet
}

func (p *proposer) note(format string, args ...any) {
	p.Notes = append(p.Notes, fmt.Sprintf(format, args...))
}

func (p *proposer) addWishedNetworks() error {
	all := nodeNetworks(p.d)
	var wanted []nodeNetwork
	for _, prefix := range p.wish.Networks {
		i := slices.IndexFunc(all, func(n nodeNetwork) bool { return n.prefix == prefix.Masked() })
		if i < 0 {
			return fmt.Errorf("--network: %s is no network of the nodes that Services can use; these are: %s", prefix, cmp.Or(describeNetworks(all), "none"))
		}
		wanted = append(wanted, all[i])
	}
	lans, unused := groupLANs(wanted, nil)
	for _, l := range lans {
		if _, err := p.addPool(l); err != nil {
			return err
		}
	}
	if len(unused) > 0 {
		p.note("A pool gets one network of each IP family. Run init again for %s.", describeNetworks(unused))
	}
	if len(p.Pools) == 0 {
		return fmt.Errorf("found no free address in %s", describeNetworks(wanted))
	}
	return nil
}

func (p *proposer) addMainNetworks() error {
	var main, others []nodeNetwork
	for _, n := range nodeNetworks(p.d) {
		switch {
		case n.isPublicIPv4() && len(p.poolsIn(lan{n})) == 0:
			p.note("%s is public, so its other addresses may not be yours. If they are, add --network %[1]s.", n.prefix)
		case n.isMain():
			main = append(main, n)
		default:
			others = append(others, n)
		}
	}
	lans, unused := groupLANs(main, others)
	served := false
	for _, l := range lans {
		if !l.hasFamily(firstFamily(p.d)) { // most Services have only this family
			unused = append(unused, l...)
			continue
		}
		if p.keepPools(l) {
			served = true
			continue
		}
		added, err := p.addPool(l)
		if err != nil {
			return err
		}
		served = served || added
	}
	if len(unused) > 0 {
		p.note("The nodes are also in %s. For a pool there, add --network and that network.", describeNetworks(unused))
	}
	if served {
		return nil
	}
	p.note("The nodes have no %s network with addresses to spare, as on rented servers with /32 addresses.", lb.FamilyOf(firstFamily(p.d)))
	return p.addNodeAddresses()
}

// firstFamily returns an address of the cluster's primary IP family. The kubelet lists that family
// first.
func firstFamily(d *diagnosis.Diagnosis) netip.Addr {
	for _, n := range d.View.Nodes {
		if len(n.Addresses) > 0 && d.Objects.HasFamily(n.Addresses[0]) {
			return n.Addresses[0]
		}
	}
	if d.Objects.HasFamily(netip.IPv4Unspecified()) {
		return netip.IPv4Unspecified()
	}
	return netip.IPv6Unspecified()
}

func (p *proposer) poolsIn(l lan) []lb.Pool {
	inLAN := func(r lb.Range) bool {
		return slices.ContainsFunc(l, func(n nodeNetwork) bool { return n.prefix.Contains(r.First) })
	}
	return slices.DeleteFunc(slices.Clone(p.d.View.Config.Pools), func(pool lb.Pool) bool { return !slices.ContainsFunc(pool.Ranges, inLAN) })
}

// keepPools notes the existing pools of a LAN, and adds the advertisements that they lack. It
// returns false if there is no pool.
func (p *proposer) keepPools(l lan) bool {
	pools := p.poolsIn(l)
	for _, pool := range pools {
		p.note("IPAddressPool %s exists already, with %s. For another pool, add --network %s.", pool.Name, lb.JoinNames(pool.Describe()), l[0].prefix)
		p.addPresent(pool.Name)
		if p.d.LacksAdvertisement(pool) {
			p.note("No advertisement selects it, so here is one.")
			p.Pools = append(p.Pools, ProposedPool{Name: string(pool.Name), Advertisement: freeName(string(pool.Name), p.hasAdvertisement)})
		}
	}
	return len(pools) > 0
}

func (p *proposer) addPresent(pool lb.PoolName) {
	add := func(kind, name string) {
		ref := lb.ObjectRef{Kind: kind, Namespace: p.d.Namespace, Name: name}
		if !slices.Contains(p.Present, ref) {
			p.Present = append(p.Present, ref)
		}
	}
	add("IPAddressPool", string(pool))
	for _, ad := range p.d.View.Config.L2Advertisements {
		if slices.Contains(ad.Pools, pool) {
			add("L2Advertisement", ad.Name)
		}
	}
}

// addPool returns false if the first network of the LAN has no free address.
func (p *proposer) addPool(l lan) (bool, error) {
	name := freeName("lan", func(name string) bool { return p.hasPool(name) || p.hasAdvertisement(name) })
	pool := ProposedPool{Name: name, Advertisement: name}
	for i, n := range l {
		size := cmp.Or(p.wish.Size, defaultSize(n.prefix))
		found, answers, err := p.findOutsideDHCP(n, size)
		if err != nil {
			return false, err
		}
		if len(found) == 0 {
			p.noteFull(n, answers)
			if i == 0 {
				return false, nil
			}
			continue
		}
		text := rangeOf(found).String()
		pool.Ranges = append(pool.Ranges, text)
		p.note("Pool %s gets %s (%s) in %s, the network of %s.", name, text, diagnosis.Count(len(found), "address", "addresses"), n.prefix, lb.JoinNames(n.nodes()))
		if len(found) < p.wish.Size {
			p.note("  No longer range is free.")
		}
		p.noteAnswers(answers)
		if n.prefix.Addr().Is6() && publicity(n.prefix) > 0 {
			p.note("  If your provider changes this prefix, use spec.followNetwork in place of the range.")
		}
	}
	p.Pools = append(p.Pools, pool)
	return true, nil
}

func (p *proposer) noteFull(n nodeNetwork, a Answers) {
	p.note("%s has no free address.", n.prefix)
	if len(a.Used) > 0 {
		p.note("  All %d that the cluster does not use answer. If a proxy or a firewall answers for them, add --probe=false.", len(a.Used))
	}
}

func (p *proposer) noteAnswers(a Answers) {
	if a.Obstacle != "" {
		p.note("  Not checked whether machines use these addresses: %s.", a.Obstacle)
	} else {
		p.note("  None of them answers %s.", a.Method)
	}
	if len(a.Used) > 0 {
		p.note("  Left out, because they answer: %s.", lb.JoinNames(slices.SortedFunc(slices.Values(a.Used), netip.Addr.Compare)))
	}
}

func (p *proposer) addNodeAddresses() error {
	for _, pool := range p.d.View.Config.Pools {
		if pool.Nodes != nil {
			p.note("IPAddressPool %s exists already, with the addresses of the nodes.", pool.Name)
			p.addPresent(pool.Name)
			return nil
		}
	}
	objects := p.d.Objects
	objects.Pools = []v1beta1.IPAddressPool{{Spec: v1beta1.IPAddressPoolSpec{NodeAddresses: &v1beta1.NodeAddresses{}}}}
	trial, _ := config.Parse(objects)
	nodes := trial.Pools[0].Nodes
	if nodes.Refusal != "" {
		return fmt.Errorf("cannot propose nodeAddresses: %s. %s", nodes.Refusal, lb.UseOtherProxyMode)
	}
	name := freeName("nodes", p.hasPool)
	p.Pools = append(p.Pools, ProposedPool{Name: name, NodeAddresses: true})
	p.note("Pool %s gives Services ports on the nodes' own addresses: %s. It needs no advertisement.", name, lb.JoinNames(trial.Pools[0].Describe()))
	p.note("Whoever may create a Service can then open ports of the nodes. If a node fails, its clients need the address of another node.")
	if nodes.Warning != "" {
		p.note("Warning: %s.", nodes.Warning)
	}
	return nil
}

// addCaveats says what the proposal cannot know, and what else would keep Services from working.
func (p *proposer) addCaveats() {
	withRanges := slices.DeleteFunc(slices.Clone(p.Pools), func(pool ProposedPool) bool { return len(pool.Ranges) == 0 })
	if len(withRanges) > 0 && len(withRanges)+len(p.d.Objects.Pools) > 1 {
		p.note("A Service may get an address from any pool. To choose one, annotate the Service with metallb.io/address-pool.")
	}
	if len(withRanges) > 0 {
		p.note("Herald cannot see the whole DHCP range, or machines that are off. Check in your router that DHCP does not give out these addresses.")
		p.note("Before Herald assigns an address, a node asks again whether a machine uses it.")
		p.note("Most clouds drop packets for addresses that they have not assigned. There, add --node-addresses.")
	}
	if awaited := AwaitedSpeakers(p.d.Cluster); len(awaited) > 0 {
		p.note("The networks of %s are unknown, because their speakers have not reported.", lb.JoinNames(awaited))
	}
	problems, notes := p.d.Problems(), p.d.Notes()
	faults := slices.Concat(problems.ExcludedNodes, problems.InvalidObjects, notes.Dangling)
	addsAddresses := len(withRanges) > 0 || slices.ContainsFunc(p.Pools, func(pool ProposedPool) bool { return pool.NodeAddresses })
	if !addsAddresses {
		faults = slices.Concat(faults, notes.FullPools, notes.Pending)
	}
	for _, problem := range faults {
		p.warn(problem)
	}
	for _, w := range p.d.PoolWarnings() {
		p.warn(diagnosis.Problem{Message: w.Message, Remedy: "Services can still get its addresses: correct or delete it."})
	}
}

func (p *proposer) warn(problem diagnosis.Problem) {
	p.note("Warning: %s. %s", problem.Message, problem.Remedy)
	p.Warned = true
}

func (p *proposer) hasPool(name string) bool {
	return slices.ContainsFunc(p.d.Objects.Pools, func(o v1beta1.IPAddressPool) bool { return o.Name == name }) ||
		slices.ContainsFunc(p.Pools, func(o ProposedPool) bool { return o.Name == name })
}

func (p *proposer) hasAdvertisement(name string) bool {
	return slices.ContainsFunc(p.d.Objects.L2Advertisements, func(o v1beta1.L2Advertisement) bool { return o.Name == name }) ||
		slices.ContainsFunc(p.Pools, func(o ProposedPool) bool { return o.Advertisement == name })
}

// freeName returns a name with which "kubectl apply" changes no existing object.
func freeName(base string, exists func(string) bool) string {
	name := base
	for n := 2; exists(name); n++ {
		name = fmt.Sprintf("%s-%d", base, n)
	}
	return name
}

func describeNetworks(all []nodeNetwork) string {
	var prefixes []netip.Prefix
	for _, n := range all {
		prefixes = append(prefixes, n.prefix)
	}
	return lb.JoinNames(prefixes)
}
