package conflict

import (
	"math"
	"net/netip"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// Time is a reading of a monotonic clock. It must be positive, because zero stands for "not set".
type Time = time.Duration

// Never is later than any other Time.
const Never = Time(math.MaxInt64)

// Event is a fact from outside.
type Event interface{ apply(*Detector) }

// Sighting is a frame in which another machine uses an address: ARP with that sender address, or a
// neighbor advertisement.
type Sighting struct {
	// Address is the IP address that the machine uses.
	Address netip.Addr
	// Link names the link of this node on which the frame has arrived.
	Link string
	// MAC is the address that the frame gives out.
	MAC lb.MAC
	// Source is the frame's Ethernet source. It differs from MAC for a stand-in, and for some
	// bonds.
	Source lb.MAC
	// Broadcast means that clients have received the frame, too.
	Broadcast bool
}

// Probe is a request of the controller. It replaces the previous one.
type Probe lb.ProbeRequest

// Asked is the ID of a round whose queries have all left the node.
type Asked uint64

// OwnersChanged means that the result of [Cluster.Watched] may have changed.
type OwnersChanged struct{}

// Released is an address that no Service has any more.
type Released netip.Addr

// Actions is what the caller of [Detector.Step] has to do. The caller may keep all of it.
type Actions struct {
	// Frames says what to send, and what to listen for.
	Frames
	// Notes are the lines that this step adds to the log.
	Notes []Note
	// StatusChanged means that [Detector.Status] has changed.
	StatusChanged bool
	// Next is the time of the next step, if no event comes earlier.
	Next Time
}

// Frames are the actions that need sockets, in the order in which they have to be done.
type Frames struct {
	// Listen replaces the addresses for which the Detector needs the event [Sighting], unless it is
	// nil.
	Listen *lb.Listening
	// Round replaces the previous round, unless it is nil. It asks for the event [Asked].
	Round *lb.Round
	// Queries are not urgent.
	Queries []lb.Query
	// Defend asks for one gratuitous frame for each address.
	Defend []netip.Addr
}

// Note is a line for the log.
type Note struct {
	// Text is a constant message, without values.
	Text string
	// Link names the link that the note is about, or is empty.
	Link string
}

// Status is what a Detector has found.
type Status struct {
	// Conflicts lists the other machines that use watched addresses, sorted by address.
	Conflicts []lb.Conflict
	// Probed answers the last event [Probe].
	Probed lb.ProbeResult
}

// Detector holds what one node knows about other machines that use its addresses. It is not safe
// for concurrent use.
type Detector struct {
	// cluster answers questions about nodes, links and Services. It is the argument of New.
	cluster Cluster
	// now is the time of the last call of Handle or Step.
	now Time
	// due is the time at which Step next has something to do.
	due Time
	// out collects actions until the next Step returns them.
	out Actions
	// status holds the findings. Each change of it sets Actions.StatusChanged.
	status Status

	// watch holds the addresses for which this node looks for conflicts.
	watch watch
	// relisten means that Frames.Listen is out of date.
	relisten bool

	// suspects is sorted by address.
	suspects []*suspect
	// defendAt holds the earliest time of the next defense of each defended address. It outlasts a
	// suspect and a change of the owner.
	defendAt map[netip.Addr]Time

	// probes tracks the controller's last request.
	probes probes
	// released holds the addresses of deleted Services, each with the time at which it is forgotten.
	released map[netip.Addr]Time

	// inquiry is nil unless an inquiry runs, or waits for late answers.
	inquiry *inquiry
	// round is the ID of the last Frames.Round. An event Asked with another ID is ignored.
	round uint64
	// identities holds the machines that inquiries have shown to be nodes or proxies. A sweep
	// forgets expired ones.
	identities map[lb.MAC]identity
}

// New returns a Detector that watches nothing yet.
func New(c Cluster) *Detector {
	return &Detector{
		cluster:    c,
		defendAt:   map[netip.Addr]Time{},
		released:   map[netip.Addr]Time{},
		identities: map[lb.MAC]identity{},
	}
}

// Handle records an event, in the light of what the Cluster says at this moment. The next Step
// returns the actions that follow from it. Before the first Step, Handle asks the Cluster nothing.
func (d *Detector) Handle(now Time, e Event) {
	d.now = now
	e.apply(d)
}

// Step does everything that is due at this time. It has to be called after events, and at the time
// Actions.Next.
func (d *Detector) Step(now Time) Actions {
	d.now = now
	if now >= d.due {
		d.due = Never
		d.updateWatched()
		d.sweep()
		d.runInquiries()
		d.reportProgress()
		d.updateSuspects()
		d.updateListening()
	}
	out := d.out
	out.Next = d.due
	d.out = Actions{}
	return out
}

// Status returns the current findings. The caller must not change them.
func (d *Detector) Status() Status { return d.status }

// wakeAt asks for a step at a time, if that is still to come.
func (d *Detector) wakeAt(t Time) {
	if d.now < t {
		d.due = min(d.due, t)
	}
}

func (d *Detector) note(text, link string) {
	d.out.Notes = append(d.out.Notes, Note{text, link})
}
