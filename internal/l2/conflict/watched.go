package conflict

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

const (
	// sweepInterval is the time between two queries for a watched address. Without them, a machine
	// that only answers clients would stay unnoticed.
	sweepInterval = 2 * time.Minute
	// The watched addresses are updated watchDelay after a change, so that a failover does not wait
	// for that, and at most once in watchPause.
	watchDelay = 100 * time.Millisecond
	watchPause = 500 * time.Millisecond
)

// watch holds the addresses that this node watches.
type watch struct {
	// addresses holds the addresses that this node owns or keeps, sorted, as of the last update.
	addresses []netip.Addr
	// reserved is the part of the addresses that has no owner, sorted.
	reserved []netip.Addr
	// updateAt is the time of the next update, or 0 if no owner has changed since the last.
	updateAt Time
	// updatedAt is the time of the last update. The next one waits for the watchPause.
	updatedAt Time
	// sweepAt is the time of the next queries for all addresses.
	sweepAt Time
}

func (w *watch) has(a netip.Addr) bool { return isIn(w.addresses, a) }

func isIn(sorted []netip.Addr, a netip.Addr) bool {
	_, found := slices.BinarySearchFunc(sorted, a, netip.Addr.Compare)
	return found
}

func (OwnersChanged) apply(d *Detector) {
	w := &d.watch
	if w.updateAt == 0 {
		w.updateAt = max(d.now+watchDelay, w.updatedAt+watchPause)
		d.wakeAt(w.updateAt)
	}
}

// updateWatched reads the watched addresses if that is due. It asks once for each address that is
// new, or that this node has begun to own.
func (d *Detector) updateWatched() {
	w := &d.watch
	if w.updateAt == 0 || d.now < w.updateAt {
		d.wakeAt(w.updateAt)
		return
	}
	owned, reserved := d.cluster.Watched()
	all := slices.Concat(owned, reserved)
	slices.SortFunc(all, netip.Addr.Compare)
	slices.SortFunc(reserved, netip.Addr.Compare)
	for _, a := range all {
		gotOwner := isIn(w.reserved, a) && !isIn(reserved, a)
		if !w.has(a) || gotOwner {
			d.askLater(a)
		}
	}
	if !slices.Equal(all, w.addresses) || !slices.Equal(reserved, w.reserved) {
		d.relisten = true
	}
	w.addresses = all
	w.reserved = reserved
	w.updateAt = 0
	w.updatedAt = d.now
}

// sweep asks for all watched addresses, and forgets what has expired, if that is due.
func (d *Detector) sweep() {
	w := &d.watch
	if len(w.addresses)+len(d.released)+len(d.identities) == 0 {
		return
	}
	if d.now >= w.sweepAt {
		d.askLater(w.addresses...)
		maps.DeleteFunc(d.identities, func(mac lb.MAC, i identity) bool { return d.now >= i.until && !d.inquiry.hasAnswerOf(mac) })
		maps.DeleteFunc(d.released, func(_ netip.Addr, until Time) bool { return d.now >= until })
		w.sweepAt = d.now + sweepInterval
	}
	d.wakeAt(w.sweepAt)
}

// askLater asks once for watched addresses, when their links have nothing more urgent to send.
func (d *Detector) askLater(addresses ...netip.Addr) {
	for _, a := range addresses {
		d.out.Queries = append(d.out.Queries, d.queriesFor(a, true)...)
	}
}

// updateListening listens for the watched addresses, and for those of the inquiry.
func (d *Detector) updateListening() {
	if !d.relisten {
		return
	}
	d.relisten = false
	addresses := slices.Clone(d.watch.addresses)
	if d.inquiry != nil {
		for _, o := range d.inquiry.questions {
			addresses = append(addresses, o.Address)
		}
	}
	slices.SortFunc(addresses, netip.Addr.Compare)
	d.out.Listen = &lb.Listening{Addresses: addresses, Reserved: d.watch.reserved}
}
