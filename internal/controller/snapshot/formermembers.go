package snapshot

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

// memberLife is how long the address and the ports of a member stay reserved without its pod. A pod
// that is replaced is missing for a while, and a Service that took its address or port in that time
// could keep the kubelet from creating the next one.
const memberLife = 2 * time.Minute

// formerMembers remembers the members for the address of the API server.
type formerMembers struct {
	addresses lingering[netip.Addr]
	ports     lingering[lb.Port]
	nodes     lingering[lb.NodeName]
}

// add returns the surroundings with what the members have had within memberLife. It calls "expires"
// when something has just disappeared.
func (f *formerMembers) add(s config.Surroundings, now time.Time, expires func()) config.Surroundings {
	s.APIAddresses = f.addresses.update(s.APIAddresses, now, netip.Addr.Compare, expires)
	s.APIMemberPorts = f.ports.update(s.APIMemberPorts, now, func(a, b lb.Port) int { return cmp.Compare(a.String(), b.String()) }, expires)
	s.APIMemberNodes = f.nodes.update(s.APIMemberNodes, now, cmp.Compare, expires)
	return s
}

// lingering holds values, each with the time at which it disappeared. That time is zero while the
// value is present.
type lingering[T comparable] map[T]time.Time

func (l *lingering[T]) update(present []T, now time.Time, compare func(a, b T) int, expires func()) []T {
	next := lingering[T]{}
	for _, value := range present {
		next[value] = time.Time{}
	}
	for value, gone := range *l {
		switch {
		case slices.Contains(present, value):
		case gone.IsZero():
			next[value] = now
			expires()
		case now.Sub(gone) < memberLife:
			next[value] = gone
		}
	}
	*l = next
	return slices.SortedFunc(maps.Keys(next), compare)
}
