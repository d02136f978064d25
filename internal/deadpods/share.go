package deadpods

import (
	"cmp"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// Share limits the result of [ChooseSockets] to what the filter has room for. The Services take
// turns, so that one with many ports takes nothing from those with few.
func Share(chosen []Filtered, ports []lb.ServicePort, room int) (kept []Filtered, cut map[lb.NodeName]Cut) {
	if len(chosen) <= room {
		return chosen, nil
	}
	services := servicesBySocket(ports)
	turns := turnsOf(chosen, services)
	sorted := slices.Clone(chosen)
	slices.SortStableFunc(sorted, func(a, b Filtered) int { return cmp.Compare(turns[a], turns[b]) })
	cut = map[lb.NodeName]Cut{}
	for _, f := range sorted[room:] {
		c := cut[f.Node]
		c.Sockets++
		c.Services = withServices(c.Services, services[f.Socket]...)
		cut[f.Node] = c
	}
	return sorted[:room], cut
}

// Cut is what the filter has no room for, on one dead node.
type Cut struct {
	Sockets  int
	Services []lb.ServiceKey
}

func servicesBySocket(ports []lb.ServicePort) map[lb.Socket][]lb.ServiceKey {
	out := map[lb.Socket][]lb.ServiceKey{}
	for _, p := range ports {
		if !p.Handled {
			continue
		}
		for _, b := range p.Backends {
			out[b.Socket] = withServices(out[b.Socket], p.ID.Service)
		}
	}
	return out
}

// turnsOf numbers the sockets of each Service on each node. A socket of several Services gets the
// lowest number.
func turnsOf(chosen []Filtered, services map[lb.Socket][]lb.ServiceKey) map[Filtered]int {
	type queue struct {
		service lb.ServiceKey
		node    lb.NodeName
	}
	lengths := map[queue]int{}
	turns := map[Filtered]int{}
	for _, f := range chosen {
		turns[f] = len(chosen)
		for _, service := range services[f.Socket] {
			q := queue{service, f.Node}
			turns[f] = min(turns[f], lengths[q])
			lengths[q]++
		}
	}
	return turns
}

// withServices adds to a sorted set.
func withServices(set []lb.ServiceKey, more ...lb.ServiceKey) []lb.ServiceKey {
	for _, key := range more {
		at, found := slices.BinarySearchFunc(set, key, lb.ServiceKey.Compare)
		if !found {
			set = slices.Insert(set, at, key)
		}
	}
	return set
}
