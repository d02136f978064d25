package patient

import (
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/herald-lb/herald/e2e/lab"
)

// Connection is what the client of one open connection has seen.
type Connection struct {
	// Kind says what the client does.
	Kind Kind
	// Address is where the client has connected to.
	Address netip.AddrPort
	// Node runs the pod.
	Node lab.Host
	// Source is the address that the pod sees.
	Source netip.Addr
	// Ended is when the client noticed the end, or zero. An idle one notices at its next request.
	Ended time.Time
	// Err says how the connection ended, or is nil.
	Err error

	answers []answer
}

// answer is a response, or a line for a receive-only client.
type answer struct {
	// began is when the client sent the request, or the server the line.
	began time.Time
	// arrived is when the client had read it.
	arrived time.Time
}

// Through reports whether the connection enters the cluster at the node, which shows in kube-proxy's
// source NAT. This works only if externalTrafficPolicy is Cluster.
func (c Connection) Through(node lab.Host) bool { return lab.IsAddressOf(node, c.Source) }

// Reset reports whether a TCP reset has ended the connection.
func (c Connection) Reset() bool {
	return errors.Is(c.Err, syscall.ECONNRESET) || errors.Is(c.Err, syscall.EPIPE)
}

// Wait returns how long after a fault the connection ended, or else first worked. If it has done
// neither, it hangs.
func (c Connection) Wait(fault time.Time) (wait time.Duration, hangs bool) {
	if c.Err != nil {
		return c.Ended.Sub(fault), false
	}
	for _, a := range c.answers {
		if a.began.After(fault) {
			return a.arrived.Sub(fault), false
		}
	}
	return 0, true
}

// Connections are what several clients have seen.
type Connections []Connection

// Where returns the connections that match.
func (all Connections) Where(matches func(Connection) bool) Connections {
	var some Connections
	for _, c := range all {
		if matches(c) {
			some = append(some, c)
		}
	}
	return some
}

// To returns the connections to pods on the node.
func (all Connections) To(node lab.Host) Connections {
	return all.Where(func(c Connection) bool { return c.Node == node })
}

// OfKind returns the connections of one kind of client.
func (all Connections) OfKind(kind Kind) Connections {
	return all.Where(func(c Connection) bool { return c.Kind == kind })
}

// Ended returns the connections that have ended.
func (all Connections) Ended() Connections {
	return all.Where(func(c Connection) bool { return c.Err != nil })
}

// Hanging returns the connections that have neither ended nor worked since a fault. Idle ones are
// among them until Wake is called.
func (all Connections) Hanging(fault time.Time) Connections {
	return all.Where(func(c Connection) bool {
		_, hangs := c.Wait(fault)
		return hangs
	})
}

// Waits returns the result of Wait for each connection that does not hang, the shortest first.
func (all Connections) Waits(fault time.Time) []time.Duration {
	var waits []time.Duration
	for _, c := range all {
		wait, hangs := c.Wait(fault)
		if !hangs {
			waits = append(waits, wait)
		}
	}
	slices.Sort(waits)
	return waits
}

// LongestDelay returns the longest time that an answer or a line took, among those that arrived
// after a fault. It says nothing about connections that hang.
func (all Connections) LongestDelay(fault time.Time) time.Duration {
	var longest time.Duration
	for _, c := range all {
		for _, a := range c.answers {
			if a.arrived.After(fault) {
				longest = max(longest, a.arrived.Sub(a.began))
			}
		}
	}
	return longest
}

// String counts the connections that are alike, as in "3 busy to 192.0.2.1:80 (pod on node1, from
// 10.244.2.0, open)".
func (all Connections) String() string {
	counts := map[string]int{}
	for _, c := range all {
		state := "open"
		switch {
		case c.Reset():
			state = "reset"
		case c.Err != nil:
			state = c.Err.Error()
		}
		counts[fmt.Sprintf("%s to %s (pod on %s, from %s, %s)", c.Kind, c.Address, c.Node, c.Source, state)]++
	}
	var groups []string
	for _, group := range slices.Sorted(maps.Keys(counts)) {
		groups = append(groups, fmt.Sprint(counts[group], " ", group))
	}
	return strings.Join(groups, "; ")
}
