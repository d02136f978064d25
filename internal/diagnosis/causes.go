package diagnosis

import (
	"cmp"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/lb"
)

// AllocationFailed reports whether the controller could not give the Service the address that it
// needs or requests.
func (s Service) AllocationFailed() bool {
	return s.Assigned != nil && lb.Explain(s.Assigned.Reason).Reason == lb.AllocationFailed
}

// lacksSome reports whether the Service has only some of several addresses that it asks for.
func (s Service) lacksSome() bool {
	return s.Assigned != nil && lb.Explain(s.Assigned.Reason).Reason == lb.AdditionalAssignFailed && s.Request.AsksForSeveral()
}

// lacksRequiredFamily reports whether a Service with RequireDualStack has an address of only one
// family.
func (s Service) lacksRequiredFamily() bool {
	return s.Assigned != nil && lb.Explain(s.Assigned.Reason).Reason == lb.AdditionalAssignFailed && s.FamilyPolicy == lb.RequireDualStack
}

// allocationRemedy returns the remedy for the cause of a failed allocation, or "". A condition has
// no field for the cause, so there are three sources, the best first:
//
//  1. The controller's event. Kubernetes deletes it after an hour.
//  2. The allocator of this package. It needs the whole configuration, and knows nothing about
//     probes that are under way.
//  3. The wording of the message.
func (d *Diagnosis) allocationRemedy(s Service) string {
	if !s.AllocationFailed() && !s.lacksSome() {
		return ""
	}
	cause := d.failures[failureKey{types.UID(s.UID), s.Note}]
	if cause == "" && d.complete {
		cause = d.allocator.CauseFor(s.Service)
	}
	return ipam.Remedy(cmp.Or(cause, ipam.GuessCause(s.Assigned.Message)))
}

// failureKey names a failed allocation. The event and the condition have the same message, whatever
// its wording. Events with other messages are about earlier failures.
type failureKey struct {
	service types.UID
	message string
}

// recordedFailures returns the causes that the events show.
func recordedFailures(events ...[]corev1.Event) map[failureKey]lb.Cause {
	out := map[failureKey]lb.Cause{}
	for _, list := range events {
		for i := range list {
			e := &list[i]
			if e.Reason != string(lb.AllocationFailed) && e.Reason != string(lb.AdditionalAssignFailed) {
				continue
			}
			if failure := factsOf(e).AllocationFailure; failure != nil {
				key := failureKey{e.InvolvedObject.UID, e.Message}
				out[key] = cmp.Or(out[key], failure.Cause)
			}
		}
	}
	return out
}
