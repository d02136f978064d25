package conflict

import (
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// If an unknown machine answers, an inquiry also asks for control addresses, whose users are known.
// A machine that answers for a decoy, which nobody has, is a proxy. Otherwise, a machine that
// answers for the address of a node is that node. All other machines are strangers.

const (
	// identityTime is how long this speaker remembers what a machine is. maxIdentities limits these
	// machines.
	identityTime  = 5 * time.Minute
	maxIdentities = 1024
	// maxUnidentified limits the nodes with unknown MAC addresses that an inquiry asks for.
	maxUnidentified = 64
)

// unusedIPv4 is an address for documentation (RFC 5737). A router with proxy ARP and a default
// route answers for it.
var unusedIPv4 = netip.AddrFrom4([4]byte{203, 0, 113, 254})

// identity is what an inquiry has found out about a machine.
type identity struct {
	// node is the node for whose address the machine has answered, or "" if it has answered for a
	// decoy.
	node lb.NodeName
	// until is the time after which a sweep may forget the machine. A new answer prolongs it.
	until Time
}

// machineOf returns the node that has sent a frame, or whether a proxy has. A stand-in gives out
// another MAC address than its own, and so does a bond.
func (d *Detector) machineOf(s Sighting) (node lb.NodeName, proxy bool) {
	node = d.cluster.NodeWith(s.MAC, s.Source)
	if known, exists := d.identities[s.MAC]; exists && node == "" {
		return known.node, known.node == ""
	}
	return node, false
}

// isUnknown reports whether a frame comes from neither a node nor a proxy, as far as the Detector
// knows.
func (d *Detector) isUnknown(s Sighting) bool {
	node, proxy := d.machineOf(s)
	return node == "" && !proxy
}

// identify records that a machine has answered for the address of a node, or for a decoy if the
// node is empty.
func (d *Detector) identify(mac lb.MAC, node lb.NodeName) {
	known, exists := d.identities[mac]
	isProxy := exists && known.node == ""
	switch {
	case isProxy && node != "": // a proxy answers for nodes, too
	case !exists && len(d.identities) == maxIdentities:
	default:
		d.identities[mac] = identity{node, d.now + identityTime}
	}
}

// askWhoAnswers adds the questions that show what the machine is that has answered a query.
func (d *Detector) askWhoAnswers(q *inquiry, sample lb.Query) {
	if q.identifiesOn(sample.Link, sample.Address) {
		return
	}
	q.samples = append(q.samples, sample)
	d.askForDecoys(q, sample)
	d.askForNodes(q, sample)
	if q.pace == lb.Prompt && len(q.addresses) <= lb.SingleService {
		q.pace = lb.Measured
	}
	q.ended = false
	d.relisten = true
	d.due = d.now
}

// identifiesOn reports whether an inquiry asks for control addresses on a link, for the family of
// an address.
func (q *inquiry) identifiesOn(link string, a netip.Addr) bool {
	return slices.ContainsFunc(q.samples, func(o lb.Query) bool { return o.Link == link && o.Address.Is4() == a.Is4() })
}

func (d *Detector) askForDecoys(q *inquiry, sample lb.Query) {
	for _, a := range d.decoysFor(sample) {
		if !d.cluster.HasService(a) && !slices.Contains(q.addresses, a) {
			query := sample
			query.Address = a
			q.controls[a] = ""
			q.add(query)
		}
	}
}

// decoysFor returns addresses that no other machine has. IPv4 has no such address in the network of
// a link, except for that of this node.
func (d *Detector) decoysFor(sample lb.Query) []netip.Addr {
	if sample.Address.Is6() {
		a := sample.Address.As16()
		copy(a[8:], "\xfdHerald!")
		return []netip.Addr{netip.AddrFrom16(a)}
	}
	decoys := []netip.Addr{unusedIPv4}
	for _, n := range d.cluster.Networks() {
		if n.Link == sample.Link && n.Contains(sample.Address) {
			decoys = append(decoys, n.Addr.Addr())
		}
	}
	return decoys
}

func (d *Detector) askForNodes(q *inquiry, sample lb.Query) {
	asked := 0
	for n := range d.cluster.UnidentifiedNodes() {
		if asked == maxUnidentified {
			return
		}
		asked++
		for _, a := range n.Addresses {
			if d.cluster.CanAsk(a, sample.Link) && !slices.Contains(q.addresses, a) {
				q.controls[a] = n.Name
				q.add(lb.Query{Address: a, Link: sample.Link, InUse: true})
			}
		}
	}
}
