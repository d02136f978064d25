package liveness

import (
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// For doubtTime after a false alarm, the tolerance is at least doubtTolerance. That is also the
// shortest time between two suspicions of a node that only loses some packets.
const (
	doubtTolerance = time.Second
	doubtTime      = time.Minute
)

// doubt is the period after a false alarm, in which this speaker is more patient. Otherwise, a node
// would lose its clients at each hiccup.
type doubt struct{ ends Time }

// renew records a false alarm.
func (d *doubt) renew(now Time) { d.ends = now + doubtTime }

func (d doubt) tolerance(now Time) time.Duration {
	if now < d.ends {
		return doubtTolerance
	}
	return 0
}

// Tolerance returns how long another node may be silent before it counts as failed. A false alarm raises that for a while.
func (t *Tracker) Tolerance(name lb.NodeName) time.Duration {
	if n := t.peer(name); n != nil {
		return t.tolerance(n)
	}
	return 0
}

// tolerance returns how long a node may be silent. A false alarm about its speaker does not count: the kernel answers the pings, also on a
// node that is too busy to run its programs in time.
func (t *Tracker) tolerance(n *node) time.Duration {
	return max(n.details.Tolerance, n.nodeDoubt.tolerance(t.now))
}

// lacksOnlyTunnel reports whether a node is silent in the tunnel of gossip, but has not failed on
// Ethernet. A tunnel belongs to a program, which may restart while the node serves its clients. So
// it gets the same time as a speaker, and no more once the node has lost its clients.
func (t *Tracker) lacksOnlyTunnel(n *node) bool {
	tunnel := n.gossipPath
	if !n.standing.Forwards || tunnel.link != t.own.routed || tunnel.answers() {
		return false
	}
	return slices.ContainsFunc(n.paths, func(p *path) bool {
		return p != tunnel && p.canFail() && p.link.works()
	})
}

// speakerTolerance returns how long a speaker may be silent while its node answers.
func (t *Tracker) speakerTolerance(n *node) time.Duration {
	return max(t.tolerance(n), n.speakerDoubt.tolerance(t.now), t.config.HangTime)
}
