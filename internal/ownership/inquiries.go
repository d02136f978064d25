package ownership

import (
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// An inquiry finds out which machines use some addresses. It also asks for addresses whose owners are known, to find out what these machines are:
// a machine that answers for the address of a node is that node, unless it answers for a decoy, too. Only one inquiry runs at a time.

const (
	// An inquiry sends its queries several times, and ends after inquiryTime. RFC 5227 waits for seconds, but a new Service must not.
	queryRounds = 3
	queryPause  = 50 * time.Millisecond
	inquiryTime = 160 * time.Millisecond
	// lateTime is how long answers still count after an inquiry. Machines that save power on a wireless network need several beacons.
	lateTime = 2 * time.Second
	// identityTime is how long this speaker remembers what a machine is. maxIdentities limits these machines.
	identityTime  = 5 * time.Minute
	maxIdentities = 1024
	// maxStrangers limits the nodes with unknown MAC addresses that an inquiry asks for.
	maxStrangers = 64
)

// Probe is a request of the controller.
type Probe lb.ProbeRequest

type inquiry struct {
	// id is that of the controller's request, or 0.
	id        uint64
	addresses []netip.Addr
	// owners maps the further addresses to their nodes. A decoy has none.
	owners  map[netip.Addr]lb.NodeName
	queries []lb.Query
	rounds  int
	began   Time
	ended   bool
	// answers holds up to two machines for each of the addresses: a proxy may answer besides the real user.
	answers []Sighting
}

// identity is what an inquiry has found out about a machine. If node is empty, the machine is a proxy.
type identity struct {
	node  lb.NodeName
	until Time
}

func (e Probe) apply(m *Machine) { m.conflicts.request, m.conflicts.due = e, m.now }

// beginInquiry begins an inquiry, unless this node could not hear the answers for one of the addresses.
func (m *Machine) beginInquiry(id uint64, addresses []netip.Addr) {
	q := &inquiry{id: id, addresses: addresses, owners: map[netip.Addr]lb.NodeName{}, began: m.now}
	var samples []lb.Query // one for each link and family
	for _, a := range addresses {
		queries := m.queriesFor(a, id == 0)
		if len(queries) == 0 && id != 0 {
			return // the controller asks another speaker
		}
		q.queries = append(q.queries, queries...)
		for _, query := range queries {
			if !slices.ContainsFunc(samples, func(o lb.Query) bool { return o.Link == query.Link && o.Address.Is4() == a.Is4() }) {
				samples = append(samples, query)
			}
		}
	}
	for _, sample := range samples {
		m.askForDecoys(q, sample)
		if id == 0 || len(m.conflicts.released) > 0 {
			m.askForNodes(q, sample)
		}
	}
	m.conflicts.inquiry, m.conflicts.relisten = q, true
}

// queriesFor returns a query for each working link on which another machine may have an address.
func (m *Machine) queriesFor(a netip.Addr, inUse bool) (out []lb.Query) {
	for _, name := range m.planner.ProbeLinks(a) {
		if slices.ContainsFunc(m.own.links, func(l *link) bool { return l.Name == name && l.works() }) {
			out = append(out, lb.Query{Address: a, Link: name, InUse: inUse})
		}
	}
	return out
}

// unusedIPv4 is an address for documentation (RFC 5737). A router with proxy ARP and a default route answers for it.
var unusedIPv4 = netip.AddrFrom4([4]byte{203, 0, 113, 254})

// askForDecoys adds addresses that no other machine has. IPv4 has no such address in the network of a link, except for that of this node.
func (m *Machine) askForDecoys(q *inquiry, like lb.Query) {
	decoys := []netip.Addr{unusedIPv4}
	for _, n := range m.me.standing.carries {
		if n.Link == like.Link && n.Contains(like.Address) {
			decoys = append(decoys, n.Addr.Addr())
		}
	}
	if like.Address.Is6() {
		a := like.Address.As16()
		copy(a[8:], "\xfdHerald!")
		decoys = []netip.Addr{netip.AddrFrom16(a)}
	}
	for _, like.Address = range decoys {
		if m.addresses.all[like.Address] == nil && !slices.Contains(q.addresses, like.Address) {
			q.owners[like.Address], q.queries = "", append(q.queries, like)
		}
	}
}

// askForNodes adds the addresses of the nodes whose speakers may not have told their current MAC addresses.
func (m *Machine) askForNodes(q *inquiry, like lb.Query) {
	strangers := 0
	for _, n := range m.cluster.View.Nodes {
		if p := m.peer(n.Name); n.Name == m.me.Name || p != nil && p.details.Links != nil && p.standing.speaks && p.member && p.gossipPath.answers() {
			continue
		}
		if strangers++; strangers > maxStrangers {
			return
		}
		for _, a := range n.Addresses {
			if query := (lb.Query{Address: a, Link: like.Link, InUse: true}); !slices.Contains(q.queries, query) {
				q.owners[a], q.queries = n.Name, append(q.queries, query)
			}
		}
	}
}

// inquire sends the queries that are due, and ends the inquiry. It returns the time of the next step of the inquiry.
func (m *Machine) inquire(q *inquiry) Time {
	if next := q.began + Time(q.rounds)*queryPause; q.rounds < queryRounds {
		if m.now >= next { // if this process runs late, the answers still get their time
			q.began, q.rounds, m.out.Queries = q.began+m.now-next, q.rounds+1, append(m.out.Queries, q.queries...)
			return m.inquire(q)
		}
		return next
	}
	if end := q.began + inquiryTime; m.now < end {
		return end
	}
	if q.ended = true; q.id != 0 {
		m.answerRequest(q)
	} else {
		m.judgeSuspects(q)
	}
	return m.now
}

// hear records an answer to an inquiry.
func (m *Machine) hear(q *inquiry, s Sighting) {
	if node, known := q.owners[s.Address]; known {
		m.identify(s.MAC, node)
		return
	}
	others := 0
	for _, o := range q.answers {
		if o.Address == s.Address {
			if others++; o.MAC == s.MAC || others == 2 {
				return
			}
		}
	}
	if q.id == 0 || !slices.ContainsFunc(q.queries, func(o lb.Query) bool { return o.Address == s.Address && o.Link == s.Link }) {
		return
	}
	if q.answers = append(q.answers, s); q.ended {
		m.answerRequest(q)
	}
}

func (m *Machine) identify(mac MAC, node lb.NodeName) {
	all := m.conflicts.identities
	if known, exists := all[mac]; exists && known.node == "" && node != "" || !exists && len(all) == maxIdentities {
		return
	}
	all[mac] = identity{node, m.now + identityTime}
}

// machineOf returns the node that has sent a frame, or whether a proxy has. A stand-in gives out another MAC address than its own, and so does a bond.
func (m *Machine) machineOf(s Sighting) (name lb.NodeName, proxy bool) {
	m.eachNode(func(n *node) {
		if n.hasMAC(s.MAC) || n.hasMAC(s.Source) {
			name = n.Name
		}
	})
	if known, exists := m.conflicts.identities[s.MAC]; exists && name == "" {
		return known.node, known.node == ""
	}
	return name, false
}

func (n *node) hasMAC(mac MAC) bool {
	return slices.ContainsFunc(n.details.Links, func(l Link) bool { return l.MAC == mac }) || slices.Contains(n.details.Ports, mac) ||
		slices.ContainsFunc(n.neighbors, func(o lb.Neighbor) bool { return MACOf(o.MAC) == mac })
}

// answerRequest sets the result for the controller. A node can have more addresses than Kubernetes knows. But its answer does not count if a Service
// has just had the address: its speaker, or its kube-proxy in IPVS mode, may not know of the change yet.
func (m *Machine) answerRequest(q *inquiry) {
	result, answers := lb.ProbeResult{ID: q.id}, slices.Clone(q.answers)
	for _, l := range m.own.links { // the kernel does not answer its own node
		for _, p := range l.Addrs {
			if slices.Contains(q.addresses, p.Addr()) {
				answers = append(answers, Sighting{Address: p.Addr(), MAC: MACOf(l.MAC)})
			}
		}
	}
	for _, s := range answers {
		_, released := m.conflicts.released[s.Address]
		switch node, proxy := m.machineOf(s); {
		case proxy:
			result.Proxies = lb.SortedSet(append(result.Proxies, s.MAC.String()))
		case node != "" && (released || m.addresses.all[s.Address] != nil):
		case !slices.ContainsFunc(result.Used, func(c lb.Conflict) bool { return c.Address == s.Address }):
			result.Used = append(result.Used, lb.Conflict{Address: s.Address, MAC: s.MAC.String(), Node: node})
		}
	}
	m.conflicts.result, m.out.StatusChanged = result, true
}
