package diagnosis

import (
	"fmt"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// Unhandled is a Service of type LoadBalancer that Herald does not handle.
type Unhandled struct {
	lb.Service
	// Class is its loadBalancerClass.
	Class string
	// Why says why Herald ignores it.
	Why string
}

// unservedNotes names the Services to which no load balancer has given an address.
func (d *Diagnosis) unservedNotes() []Problem {
	var messages []string
	for _, s := range d.Unhandled {
		if len(s.Unassigned) == 0 && !s.Foreign {
			messages = append(messages, fmt.Sprintf("%s has no address, and Herald does not handle it: %s", s.Key, s.Why))
		}
	}
	slices.Sort(messages)
	return summarize(messages, NewProblem(string(lb.NotLoadBalancer), "", ""))
}

// abandonedProblems names the Services that Herald has stopped handling, and that still show the
// address which it gave them.
func (d *Diagnosis) abandonedProblems() []Problem {
	var messages []string
	for _, s := range d.Unhandled {
		handlesIt := func(i Installation) bool { return i.Namespace != d.Namespace && i.Class == s.Class }
		if s.Pool == "" || len(s.Unassigned) == 0 || slices.ContainsFunc(d.Installations, handlesIt) {
			continue
		}
		messages = append(messages, fmt.Sprintf("%s still shows %s from pool %s, but Herald no longer handles or announces it: %s",
			s.Key, lb.JoinAddresses(s.Unassigned), s.Pool, s.Why))
	}
	slices.Sort(messages)
	p := NewProblem(string(lb.NotLoadBalancer), "", "")
	p.Remedy = "Undo the change of Herald's loadBalancerClass, or create the Service again with that class. " +
		"If another load balancer serves it now, remove its annotation metallb.io/ip-allocated-from-pool."
	return summarize(messages, p)
}
