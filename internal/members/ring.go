package members

import (
	"maps"
	"math"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/go-kit/log"
	"github.com/hashicorp/memberlist"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/wake"
)

// Member is a speaker as gossip sees it.
type Member struct {
	// Name is the name of the member's node.
	Name string
	// Addr is the address that the member listens on.
	Addr netip.AddrPort
	// Usable reports whether the member can announce addresses.
	Usable bool
	// Networks lists the networks in which the member announces. Nil means that the networks are unknown, as with MetalLB.
	Networks []lb.Network
	// ProxyDown means that kube-proxy has failed on the member's node.
	ProxyDown bool
}

// LastSeen records when and how a member was last seen.
type LastSeen struct {
	// Time is when the member last answered a probe from this speaker, or joined. It is zero for a
	// member that was never seen.
	Time time.Time
	// Failed is the estimated time of the member's failure. It may be much later than Time: in a large ring, a member probes each of the other
	// members only rarely. It is zero while the member is alive.
	Failed time.Time
	// Left reports whether the member sent a leave message. A member that is gone without this message has failed.
	Left bool
	// Returns is true if the member has left and expects a new speaker to start on its node.
	Returns bool
	// Hangs means that the speaker did not answer pings, although its node did. Other processes of the node may hang, too.
	Hangs bool
}

// ring holds what this speaker knows about all members.
type ring struct {
	logger  log.Logger
	config  *memberlist.Config
	changed wake.Signal // the result of Alive, Absent or Ready may have changed
	joined  wake.Signal // a member has joined
	lost    wake.Signal // a member has left or failed
	// restartTime is Config.RestartTime.
	restartTime time.Duration

	// mu guards all fields below, and the state of this member in the [self] struct. Do not call memberlist while holding mu:
	// memberlist calls the delegate with its own locks held, and the delegate takes mu.
	mu sync.Mutex
	// members holds the members that gossip considers alive, including this member.
	members  map[string]Member
	lastSeen map[string]LastSeen
	absent   map[string]absence
	// busy records when each member was last wrongly reported as crashed or hung.
	busy map[string]time.Time
	// replaced is the value that [ring.Replaced] returns.
	replaced bool
	crashes  Crashes
}

func newRing(logger log.Logger, config *memberlist.Config) *ring {
	return &ring{
		logger:   logger,
		config:   config,
		changed:  wake.New(),
		joined:   wake.New(),
		lost:     wake.New(),
		members:  map[string]Member{},
		lastSeen: map[string]LastSeen{},
		absent:   map[string]absence{},
		busy:     map[string]time.Time{},
	}
}

// Changed signals that Alive, Absent or Ready may have changed.
func (r *ring) Changed() <-chan struct{} { return r.changed }

// LastSeen returns when and how a member was last seen.
func (r *ring) LastSeen(name string) LastSeen {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.lastSeen[name]
}

// LastHeard returns when any other member was last seen.
func (r *ring) LastHeard() time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	var last time.Time
	for name, seen := range r.lastSeen {
		if name != r.config.Name && seen.Time.After(last) {
			last = seen.Time
		}
	}
	return last
}

// Replaced reports whether other nodes have taken over the addresses of this node since the last call. That happens if this speaker did not answer,
// or had lost contact with all other speakers.
func (r *ring) Replaced() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	replaced := r.replaced
	r.replaced = false
	return replaced
}

// update records a member that gossip considers alive.
func (r *ring) update(m Member) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if _, known := r.members[m.Name]; !known {
		seen, seenBefore := r.lastSeen[m.Name]
		alone := len(r.members) < 2
		// If this speaker was alone and a member that seemed to have failed is back, each of the two has announced all addresses in the meantime.
		r.replaced = r.replaced || alone && seenBefore && !seen.Left && m.Usable
		r.lastSeen[m.Name] = LastSeen{Time: time.Now(), Left: seen.Left}
	}
	if seen := r.lastSeen[m.Name]; m.Usable { // until the member is usable, Left describes the previous speaker of its node
		seen.Left = false
		r.lastSeen[m.Name] = seen
	}
	r.members[m.Name] = m
	if a, absent := r.absent[m.Name]; absent && m.Usable {
		delete(r.absent, m.Name)
	} else if absent {
		a.unconfirmed = false
		r.absent[m.Name] = a
	}
}

// remove records that a member has left or failed.
func (r *ring) remove(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	m, seen := r.members[name], r.lastSeen[name]
	if seen.Failed = time.Now().Add(-r.detectionTime()); seen.Failed.Before(seen.Time) {
		seen.Failed = seen.Time
	}
	r.lastSeen[name] = seen
	delete(r.members, name)
	delete(r.busy, name)
	if m.Usable && (!seen.Left || seen.Returns) {
		r.recordAbsence(m)
	}
}

// detectionTime returns how long gossip needs to notice a failure: at most two probe intervals until a probe has failed, plus the time that
// memberlist gives a suspect member to answer. The caller holds the lock.
func (r *ring) detectionTime() time.Duration {
	suspicion := float64(r.config.SuspicionMult) * max(1, math.Log10(float64(len(r.members))))
	return time.Duration((2 + suspicion) * float64(r.config.ProbeInterval))
}

// recordAnswer records that a member has answered.
func (r *ring) recordAnswer(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	seen := r.lastSeen[name]
	seen.Time, seen.Hangs = time.Now(), false
	r.lastSeen[name] = seen
}

// othersServe reports whether another member announces in a network. The other member's link may have a different name. The caller holds the lock.
func (r *ring) othersServe(network lb.Network) bool {
	same := func(n lb.Network) bool { return n.Masked().Addr == network.Addr }
	for _, m := range r.members {
		if m.Name != r.config.Name && m.Usable && (m.Networks == nil || slices.ContainsFunc(m.Networks, same)) {
			return true
		}
	}
	return false
}

// others returns all members that gossip knows, except this member.
func (r *ring) others() []Member {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.DeleteFunc(slices.Collect(maps.Values(r.members)), func(o Member) bool { return o.Name == r.config.Name })
}
