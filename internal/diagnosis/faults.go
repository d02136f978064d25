package diagnosis

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/outlook"
)

// fault describes a problem of a Service.
type fault struct {
	service lb.ServiceKey
	effect  effect
	reason  string
	message string
	// remedy, if set, replaces the default remedy for the reason.
	remedy string
}

// effect is the impact of a fault on users. The constants are sorted from worst to mildest.
type effect int

const (
	withoutAddress effect = iota
	contested
	unannounced
	failing
	perhapsFailing
	losingAddress
	inConflict
	perhapsUnannounced
	partlyAnnounced
	otherAddress
	invalidRequest
	fewerAddresses
	notDeleted
)

// effectTexts holds the singular and the plural text of each effect.
var effectTexts = map[effect][2]string{
	withoutAddress:     {"has no address", "have no address"},
	contested:          {"is contested", "are contested"},
	unannounced:        {"is not announced", "are not announced"},
	failing:            {"fails clients", "fail clients"},
	perhapsFailing:     {"may fail clients", "may fail clients"},
	losingAddress:      {"is about to lose an address", "are about to lose addresses"},
	inConflict:         {"has an address conflict", "have an address conflict"},
	perhapsUnannounced: {"might not be announced", "might not be announced"},
	partlyAnnounced:    {"is announced only in part", "are announced only in part"},
	otherAddress:       {"does not have the address that it requests", "do not have the address that they request"},
	invalidRequest:     {"keeps its addresses, but has an invalid request", "keep their addresses, but have an invalid request"},
	fewerAddresses:     {"has fewer addresses than it asks for", "have fewer addresses than they ask for"},
	notDeleted:         {"cannot be deleted", "cannot be deleted"},
}

func (f fault) problem() Problem {
	return f.problemWith(fmt.Sprintf("%s %s: %s", f.service, effectTexts[f.effect][0], f.message))
}

func (f fault) problemWith(message string) Problem {
	p := NewProblem(f.reason, message, fmt.Sprintf("kubectl herald why %s -n %s", f.service.Name, f.service.Namespace))
	p.Remedy = cmp.Or(f.remedy, p.Remedy)
	return p
}

// faults returns the faults of all Services, and counts the Services.
func (d *Diagnosis) faults() ([]fault, ServiceCounts) {
	var out []fault
	effects := map[effect]int{}
	external := 0
	for _, s := range d.Services {
		if d.Planner.IsAnnouncedExternally(s.Service, s.Addresses...) {
			external++
		}
		if f := d.faultOf(s); f != nil {
			out = append(out, *f)
			effects[f.effect]++
		}
	}
	return out, ServiceCounts{
		Total: len(d.Services), WithoutAddress: effects[withoutAddress], Unannounced: effects[unannounced],
		Failing: effects[failing], External: external,
	}
}

// faultOf returns what is wrong with a Service, or nil.
func (d *Diagnosis) faultOf(s Service) *fault {
	var f *fault
	switch {
	case s.AwaitsCleanup:
		f = whyNotDeleted(s)
	case s.Rival != "":
		f = whyContested(s)
	case len(s.PublishedAddresses()) == 0:
		f = d.whyNoAddress(s)
	case s.OnNodes:
		f = cmp.Or(d.recordedFault(s), d.whyFailingOnNodes(s), d.whyOtherAddress(s))
	default:
		f = cmp.Or(d.recordedFault(s), d.judgedFault(s), d.whyStaleRoute(s), d.whyLosing(s), d.whyOtherAddress(s), whyConflict(s))
	}
	if f == nil {
		return nil
	}
	f.service = s.Key
	if f.reason == string(lb.NodeNotReady) { // the node's speaker may still work
		f.effect = perhapsUnannounced
	}
	info := lb.Explain(f.reason)
	f.remedy = d.Postpone(cmp.Or(f.remedy, d.remedyFor(s, info.Reason), info.Remedy))
	if outlook.IsFailure(info.Reason) && f.effect == unannounced {
		f.effect = failing
	}
	return f
}

// remedyFor returns a remedy that fits a Service better than the default for the reason, or "".
func (d *Diagnosis) remedyFor(s Service, reason lb.Reason) string {
	switch {
	case reason == lb.AnnounceFailed && d.isOnlyForBGP(s):
		return "Read the logs of these speakers, and the status of the BGPPeers."
	case reason == lb.NoEndpoints && s.WithoutSelector:
		return "The Service has no selector. Add one, or create an EndpointSlice with a ready endpoint and the label kubernetes.io/service-name."
	case reason == lb.NoSpeaker:
		return d.taintRemedy(s)
	}
	return ""
}

// isOnlyForBGP reports whether no L2Advertisement selects a pool of the Service, so that no
// interface can be at fault.
func (d *Diagnosis) isOnlyForBGP(s Service) bool {
	return d.complete && !slices.ContainsFunc(s.Addresses, func(a netip.Addr) bool {
		return len(d.advertisements[d.View.PoolOf(s.Service, a)].Layer2) > 0
	})
}

// whyLosing returns why a Service keeps an address only for the grace period, or nil.
func (d *Diagnosis) whyLosing(s Service) *fault {
	why := d.allocator.WhyLosing(s.Service)
	if why == "" || !d.complete {
		return nil
	}
	remedy := "To keep the address, undo the change before the grace period for pool changes ends, by default after a minute."
	if regained := d.allocator.Regained(s.Service); len(regained) > 0 {
		remedy = fmt.Sprintf("Wait for the grace period, by default a minute. The Service then gets its former address %s back, if that is free.", regained[0])
	}
	return &fault{effect: losingAddress, reason: string(lb.ClearAssignment), message: why, remedy: remedy}
}

func (d *Diagnosis) whyNoAddress(s Service) *fault {
	if c := s.Assigned; c != nil && c.Status == metav1.ConditionFalse {
		return &fault{effect: withoutAddress, reason: c.Reason, message: ipam.WithoutPrefix(s.Key, c.Message), remedy: d.allocationRemedy(s)}
	}
	waiting := &fault{
		effect: withoutAddress, message: "the controller has not assigned an address yet",
		remedy: "Wait a few seconds; then check the controller pods.",
	}
	if d.oldConditions {
		waiting.message = "no controller pod is Ready"
		waiting.remedy = checkController
	}
	if !d.complete {
		return waiting
	}
	decision := d.allocator.Preview(s.Service)
	if decision.Assigned() {
		return waiting
	}
	return &fault{
		effect: withoutAddress, reason: string(decision.Reason),
		message: ipam.WithoutPrefix(s.Key, decision.Message), remedy: ipam.Remedy(decision.Cause),
	}
}

// whyOtherAddress returns why the address of a Service differs from the requested address, or nil.
func (d *Diagnosis) whyOtherAddress(s Service) *fault {
	if s.Assigned == nil {
		return nil
	}
	f := &fault{effect: otherAddress, reason: s.Assigned.Reason, message: ipam.WithoutPrefix(s.Key, s.Note)}
	switch {
	case s.lacksSome():
		f.effect = fewerAddresses
	case s.lacksRequiredFamily():
		f.effect = fewerAddresses
	case !s.AllocationFailed() && lb.Explain(s.Assigned.Reason).Reason != lb.LoadBalancerFailed:
		return nil
	case s.Request.InvalidReason != "":
		f.effect = invalidRequest
	}
	f.remedy = d.allocationRemedy(s)
	return f
}

// maxCauses limits the number of Problems with the same effect and reason.
const maxCauses = 8

// serviceProblems returns one Problem for each group of Services with the same effect and cause. A
// cause is the message of a fault. If a reason has more than maxCauses causes, the rarest causes
// are merged into one Problem.
func serviceProblems(faults []fault) []Problem {
	slices.SortStableFunc(faults, func(a, b fault) int {
		return cmp.Or(cmp.Compare(a.effect, b.effect), cmp.Compare(a.reason, b.reason), a.service.Compare(b.service))
	})
	type kind struct {
		effect effect
		reason string
	}
	var out []Problem
	for _, same := range groupBy(faults, func(f fault) kind { return kind{f.effect, f.reason} }) {
		causes := groupBy(same, func(f fault) string { return f.message })
		if len(causes) > maxCauses {
			slices.SortStableFunc(causes, func(a, b []fault) int { return cmp.Compare(len(b), len(a)) })
			rest := slices.Concat(causes[maxCauses-1:]...)
			rest[0].message = "the causes differ"
			rest[0].remedy = `Run "kubectl herald why SERVICE" for each of them.`
			causes = append(causes[:maxCauses-1], rest)
		}
		for _, services := range causes {
			out = append(out, problemOf(services))
		}
	}
	return out
}

// problemOf merges faults that have the same cause into one Problem.
func problemOf(same []fault) Problem {
	first := same[0]
	if len(same) == 1 {
		return first.problem()
	}
	names := make([]lb.ServiceKey, len(same))
	for i, f := range same {
		names[i] = f.service
	}
	return first.problemWith(fmt.Sprintf("%d Services %s (%s): %s", len(same), effectTexts[first.effect][1], lb.JoinNames(names), first.message))
}
