package diagnosis

import (
	"slices"
	"strings"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report"
)

// rivalOf returns the program that the controller has found to overwrite a Service's status, or "".
func rivalOf(s Service) string {
	if s.Assigned == nil {
		return ""
	}
	for part := range strings.SplitSeq(s.Assigned.Message, "; ") {
		if rival, found := strings.CutSuffix(part, report.KeepsChangingStatus); found {
			return rival
		}
	}
	return ""
}

// whyContested returns a fault if another program overwrites the status of a Service.
func whyContested(s Service) *fault {
	rival := rivalOf(s)
	if rival == "" {
		return nil
	}
	return &fault{
		service: s.Key,
		effect:  contested,
		reason:  string(lb.StatusContested),
		message: rival + report.KeepsChangingStatus,
		remedy: "Stop that program, or give the Service a loadBalancerClass that only one load balancer handles. " +
			"This report ends five minutes later.",
	}
}

// rivalNotes returns the signs that further nodes answer for these addresses. The status of a Service names only one of them.
func (d *Diagnosis) rivalNotes(addresses []Address) []Problem {
	if !slices.ContainsFunc(addresses, func(a Address) bool { return a.Layer2 != "" }) {
		return nil
	}
	notes := d.ReportedProblems(lb.SpeakersUnreachable, lb.StatusContested)
	if slices.ContainsFunc(addresses, func(a Address) bool { return a.Address.Is4() }) {
		notes = append(notes, d.summarizeReports(lb.NodeMisconfigured, d.withoutStrictARP())...)
	}
	return notes
}

// withoutStrictARP returns the reports of kernels that answer for all IPv4 addresses of Services.
func (d *Diagnosis) withoutStrictARP() []string {
	return d.reported(lb.NodeMisconfigured, "ipvs.strictARP")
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

// LacksStrictARP reports whether the kernel of some node answers for all IPv4 addresses of Services.
func (d *Diagnosis) LacksStrictARP() bool { return len(d.withoutStrictARP()) > 0 }
