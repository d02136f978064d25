package members

import (
	"encoding/json"
	"net/netip"
	"time"

	"github.com/go-kit/log/level"
	"github.com/hashicorp/memberlist"
)

// delegate receives memberlist's events and provides this member's metadata. Memberlist holds its own locks while it calls
// the delegate, so no method may block or call memberlist.
type delegate struct {
	ring  *ring
	self  *self
	paths *paths
	// crashed is called when another member reports that a speaker has crashed or hangs. silent is how long that speaker has not answered.
	crashed func(member string, silent time.Duration)
	// send queues a message.
	send func(outgoing)
	// pinger is the argument of [Members.Start]. It may be nil.
	pinger Pinger
}

// NotifyJoin is called when a member has joined.
func (d *delegate) NotifyJoin(n *memberlist.Node) {
	m := memberOf(n)
	d.ring.update(m)
	d.ring.joined.Notify()
	d.ring.changed.Notify()
	level.Info(d.ring.logger).Log("msg", "member joined", "member", m.Name, "addr", m.Addr, "usable", m.Usable)
}

// NotifyUpdate is called when a member has changed its metadata or address.
func (d *delegate) NotifyUpdate(n *memberlist.Node) {
	m := memberOf(n)
	d.ring.update(m)
	d.ring.changed.Notify()
	level.Info(d.ring.logger).Log("msg", "member changed", "member", m.Name, "addr", m.Addr, "usable", m.Usable)
}

// NotifyLeave is called when a member has left or failed. n is the local member only if this speaker is stopping. The local member then stays in
// the list, because it keeps its addresses until other nodes have taken over.
func (d *delegate) NotifyLeave(n *memberlist.Node) {
	if n.Name == d.ring.config.Name {
		return
	}
	d.ring.remove(n.Name)
	d.ring.lost.Notify()
	d.ring.changed.Notify()
	level.Info(d.ring.logger).Log("msg", "member gone", "member", n.Name)
}

func memberOf(n *memberlist.Node) Member {
	m := Member{Name: n.Name, Addr: addrOf(n)}
	m.set(parseMetadata(n.Meta))
	return m
}

func addrOf(n *memberlist.Node) netip.AddrPort {
	addr, _ := netip.AddrFromSlice(n.Addr)
	return netip.AddrPortFrom(addr.Unmap(), n.Port)
}

// NotifyPingComplete is called when a member has answered a probe over UDP.
func (d *delegate) NotifyPingComplete(n *memberlist.Node, _ time.Duration, _ []byte) {
	d.ring.recordAnswer(n.Name)
	d.paths.record(addrOf(n), UDP, true)
}

// silentAfter is a number of unanswered UDP probes. After that many, answers over TCP no longer keep a member alive.
const silentAfter = 3

// isSilent is called when a member did not answer a probe over UDP. If the result is true, memberlist skips the fallback probe over TCP.
// TCP alone must not keep a member alive: without UDP, the member does not learn that others suspect it, and cannot refute the suspicion.
func (d *delegate) isSilent(member string) bool {
	d.ring.mu.Lock()
	addr := d.ring.members[member].Addr
	d.ring.mu.Unlock()
	return d.paths.record(addr, UDP, false) >= silentAfter
}

// NotifyMsg is called with a message that another member sent directly to this member.
func (d *delegate) NotifyMsg(text []byte) {
	var received message
	if json.Unmarshal(text, &received) != nil {
		return
	}
	switch {
	case received.Leaving != "":
		d.ring.recordLeave(received.Leaving, received.Returns)
	case received.Crashed != "":
		d.crashed(received.Crashed, received.Silent)
	case d.pinger == nil:
	case received.Check.IsValid():
		d.pinger.Check(received.Check, func() { d.send(outgoing{message{Works: received.Check}, received.From}) })
	case received.Works.IsValid():
		d.pinger.Refute(received.Works)
	case received.Interrupted.IsValid() && d.pinger.Interrupted(received.Interrupted):
		d.self.interrupted(received.Interrupted)
	}
}

// NodeMeta returns the metadata of this member.
func (d *delegate) NodeMeta(limit int) []byte {
	text, err := json.Marshal(d.self.metadata())
	if err != nil || len(text) > limit {
		return nil
	}
	return text
}

// GetBroadcasts returns no data: members gossip only their metadata.
func (d *delegate) GetBroadcasts(int, int) [][]byte { return nil }

// LocalState returns nothing.
func (d *delegate) LocalState(bool) []byte { return nil }

// MergeRemoteState ignores its arguments.
func (d *delegate) MergeRemoteState([]byte, bool) {}

// AckPayload returns nil: answers to probes carry no extra data.
func (d *delegate) AckPayload() []byte { return nil }
