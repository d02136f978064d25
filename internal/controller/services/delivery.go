package services

import (
	"maps"
	"reflect"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/outlook"
	"github.com/herald-lb/herald/internal/plan"
)

// Nodes knows the health of the nodes. It is never older than the latest snapshot.
type Nodes interface {
	// Troubles returns the nodes that lists of nodes leave out for all Services.
	Troubles() map[lb.NodeName]ipam.Trouble
	Survey() outlook.Survey
	// Planner is nil if the snapshot is incomplete.
	Planner() *plan.Planner
	// Now is the time by which the survey counts.
	Now() fitness.Time
}

// nodeView is what [Nodes] shows at one moment.
type nodeView struct {
	troubles map[lb.NodeName]ipam.Trouble
	survey   outlook.Survey
}

// enqueueAffected queues the Services whose status may differ because the health of the nodes has
// changed since the last call.
func (s *Writer) enqueueAffected() {
	before, now := s.queued, nodeView{s.nodes.Troubles(), s.nodes.Survey()}
	s.queued = now
	if now.survey.IsTroubled() {
		s.endpoints.needed.Notify()
	}
	sameSurvey := reflect.DeepEqual(before.survey, now.survey)
	if !sameSurvey || !maps.Equal(before.troubles, now.troubles) {
		s.enqueueOnNodes()
		s.enqueueHomes()
	}
	switch {
	case sameSurvey, before.survey.IsCalm() && now.survey.IsCalm():
	case len(now.survey.Dead) > len(before.survey.Dead): // the verdict has had its pause
		s.queues.Load().conditions.Add(allServices)
	default:
		s.enqueueConditions(allServices)
	}
}

// announcedCondition returns the condition Announced for a verdict.
func announcedCondition(v outlook.Verdict) kube.Condition {
	c := notAnnounced(plan.Unannounced{Reason: v.Reason, Message: v.Message})
	switch {
	case v.Reason == "":
		return notAnnounced(plan.Unannounced(v.Failure))
	case v.IsAnnounced():
		c.Status = metav1.ConditionTrue
	case v.Reason == lb.NodeNotReady:
		c.Status = metav1.ConditionUnknown
	}
	return withFailure(c, v.Failure)
}

// withFailure turns the condition Announced to False if clients fail.
func withFailure(c kube.Condition, f outlook.Failure) kube.Condition {
	if f.Reason == "" {
		return c
	}
	return notAnnounced(plan.Unannounced{Reason: f.Reason, Message: f.Message + "; " + c.Message})
}

// shownFailure returns the condition Announced of a Service if it says that clients fail, or else
// the zero value.
func shownFailure(svc *corev1.Service) kube.Condition {
	c := meta.FindStatusCondition(svc.Status.Conditions, kube.Announced)
	if c == nil || !outlook.IsFailure(lb.Explain(c.Reason).Reason) {
		return kube.Condition{}
	}
	return notAnnounced(plan.Unannounced{Reason: lb.Explain(c.Reason).Reason, Message: c.Message})
}
