package diagnosis

import (
	"slices"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report"
)

// whyContested returns a fault if another program overwrites the status of a Service.
func whyContested(s Service) *fault {
	if s.Rival == "" {
		return nil
	}
	return &fault{
		service: s.Key,
		effect:  contested,
		reason:  string(lb.StatusContested),
		message: s.Rival + " keeps changing the status",
		remedy: "Stop that program, or give the Service a loadBalancerClass that only one load balancer handles. " +
			"This report ends five minutes later.",
	}
}

// rivalNotes returns the signs that further nodes answer for these addresses. The status of a
// Service names only one of them.
func (d *Diagnosis) rivalNotes(addresses []Address) []Problem {
	if !slices.ContainsFunc(addresses, func(a Address) bool { return a.Layer2 != "" }) {
		return nil
	}
	notes := d.ReportedProblems(lb.SpeakersUnreachable, lb.StatusContested)
	if slices.ContainsFunc(addresses, func(a Address) bool { return a.Address.Is4() }) {
		notes = append(notes, d.StrictARPProblems()...)
	}
	return notes
}

// rivalProblems returns the traces that other load balancers have left on Services.
func (d *Diagnosis) rivalProblems() []Problem {
	var faults []fault
	for _, s := range d.Services {
		if f := whyContested(s); f != nil {
			faults = append(faults, *f)
		}
	}
	return append(serviceProblems(faults), d.stuckDeletions()...)
}

// StrictARPProblems names the nodes whose kernels answer for all IPv4 addresses of Services.
func (d *Diagnosis) StrictARPProblems() []Problem {
	nodes := d.nodesReporting(func(r report.Node) bool { return r.NonStrictARP })
	if len(nodes) == 0 {
		return nil
	}
	return []Problem{{
		Message: "kube-proxy runs in IPVS mode without strictARP on " + lb.JoinNames(nodes) +
			", so the kernel answers ARP for every address",
		Reason: string(lb.NodeMisconfigured),
		Remedy: "Set ipvs.strictARP to true in the configuration of kube-proxy, and restart it on all nodes.",
	}}
}
