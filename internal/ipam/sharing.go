package ipam

import (
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// sharing contains the conditions under which a Service shares its address. The zero value does not
// share.
type sharing struct {
	key string
	// podSelector is empty unless externalTrafficPolicy is Local. With Local, only nodes with Pods
	// of the Service announce the address, so Services that share an address must select the same
	// Pods.
	podSelector string
	local       bool
	ports       []lb.Port
}

func sharingOf(svc lb.Service) sharing {
	// A Service is kept from sharing an address with itself only by its ports. Kubernetes requires
	// some.
	if svc.Request.SharingKey == "" || len(svc.Ports) == 0 && svc.Request.Count > 1 {
		return sharing{}
	}
	s := sharing{key: svc.Request.SharingKey, local: svc.LocalTraffic, ports: svc.Ports}
	if svc.LocalTraffic {
		s.podSelector = svc.PodSelector
	}
	return s
}

func (s sharing) equal(o sharing) bool {
	return s.key == o.key && s.local == o.local && s.podSelector == o.podSelector && slices.Equal(s.ports, o.ports)
}

// conflict returns why two Services cannot have the same address, or "".
func (s sharing) conflict(o sharing) string {
	switch {
	case s.key == "" && o.key == "":
		return "the address is in use and not shared"
	case s.key == "" || o.key == "":
		return "the address is in use and not shared: only one of the Services has a sharing key"
	case s.key != o.key:
		return "the sharing keys differ"
	case s.podSelector != o.podSelector && s.local != o.local:
		return "one has externalTrafficPolicy Local, and the other Cluster"
	case s.podSelector != o.podSelector:
		return "with externalTrafficPolicy Local, both Services need the same selector"
	}
	for _, p := range s.ports {
		if slices.Contains(o.ports, p) {
			return "both use port " + p.String()
		}
	}
	return ""
}

// users lists the Services that have the same address.
type users []user

type user struct {
	key lb.ServiceKey
	sharing
}

// noService stands for a Service that has no address yet, in calls of users.conflict.
var noService lb.ServiceKey

// conflict returns a Service in u that cannot share its address with the given Service. It also
// returns the reason. If several Services conflict, it returns the first by name.
func (u users) conflict(key lb.ServiceKey, s sharing) (other lb.ServiceKey, why string) {
	for _, o := range u {
		if o.key == key {
			continue
		}
		if c := s.conflict(o.sharing); c != "" && (why == "" || o.key.Compare(other) < 0) {
			other, why = o.key, c
		}
	}
	return other, why
}

// accept reports whether a Service without an address can share the address of the Services in u.
func (u users) accept(s sharing) bool {
	_, why := u.conflict(noService, s)
	return why == ""
}

// sharedAddresses are the addresses in use under one sharing key.
type sharedAddresses struct {
	addrs map[netip.Addr]struct{}
	// ports holds, for each port, the number of addresses on which the port is in use.
	ports map[lb.Port]int
}

func newSharedAddresses() *sharedAddresses {
	return &sharedAddresses{addrs: map[netip.Addr]struct{}{}, ports: map[lb.Port]int{}}
}

func (a *sharedAddresses) add(addr netip.Addr, s sharing) {
	a.addrs[addr] = struct{}{}
	for _, p := range s.ports {
		a.ports[p]++
	}
}

// remove removes the ports that one Service uses on an address.
func (a *sharedAddresses) remove(addr netip.Addr, s sharing, lastUser bool) {
	for _, p := range s.ports {
		a.ports[p]--
		if a.ports[p] == 0 {
			delete(a.ports, p)
		}
	}
	if lastUser {
		delete(a.addrs, addr)
	}
}

// full reports whether one of the ports of s is in use on every address. Without this check,
// thousands of Services with the same port and key would each search all addresses.
func (a *sharedAddresses) full(s sharing) bool {
	return slices.ContainsFunc(s.ports, func(p lb.Port) bool { return a.ports[p] == len(a.addrs) })
}
