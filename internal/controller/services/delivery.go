package services

import (
	"fmt"
	"maps"
	"net/netip"
	"reflect"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/controller/snapshot"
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

// enqueueAffected queues the Services whose status may differ because the health of the nodes has changed since the last call.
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

// delivered returns the condition Announced of a Service that has announcers, some of which live.
func delivered(s *snapshot.Snapshot, survey outlook.Survey, svc plan.ServiceEndpoints, by []Announcer) kube.Condition {
	addresses := svc.Service.Addresses
	if survey.IsCalm() {
		return announcedBy(s, by, addresses)
	}
	var entrances []outlook.Entrance
	used := map[lb.NodeName]bool{}
	unfit := map[lb.NodeName]string{}
	for _, a := range addresses {
		e := entranceOf(s, by, a)
		avoided := survey.Unfit(svc, e)
		maps.Copy(unfit, avoided)
		e.Nodes = slices.DeleteFunc(e.Nodes, func(node lb.NodeName) bool { return avoided[node] != "" })
		for _, node := range e.Nodes {
			used[node] = true
		}
		entrances = append(entrances, e)
	}
	maps.DeleteFunc(unfit, func(node lb.NodeName, _ string) bool { return used[node] })
	serving := slices.DeleteFunc(slices.Clone(by), func(a Announcer) bool { return unfit[a.Node] != "" })
	c := announcedBy(s, serving, addresses)
	if c.Status == metav1.ConditionFalse {
		return c
	}
	c.Message += describeLastChoice(unfit)
	return withFailure(c, survey.Failure(svc, entrances))
}

// entranceOf returns the nodes that clients of an address can reach.
func entranceOf(s *snapshot.Snapshot, by []Announcer, address netip.Addr) outlook.Entrance {
	e := outlook.Entrance{Address: address}
	for i, a := range by {
		carries := func(peer lb.PeerName) bool { return s.Config.Carries(peer, address) }
		hasWay := len(a.Peers) == 0 || slices.ContainsFunc(a.Peers, carries) && allDown(s, by[i:i+1], address) == ""
		if hasWay && !a.Skips(address) && s.Ready[a.Node] {
			e.Nodes = append(e.Nodes, a.Node)
		}
	}
	return e
}

func describeLastChoice(unfit map[lb.NodeName]string) string {
	if len(unfit) == 0 {
		return ""
	}
	byCause := map[string][]lb.NodeName{}
	for node, cause := range unfit {
		byCause[cause] = append(byCause[cause], node)
	}
	var texts []string
	for _, cause := range slices.Sorted(maps.Keys(byCause)) {
		texts = append(texts, fmt.Sprintf("%s (%s)", lb.JoinNames(lb.SortedSet(byCause[cause])), cause))
	}
	return "; only the last choice: " + strings.Join(texts, ", ")
}

// withFailure turns the condition Announced to False if clients fail.
func withFailure(c kube.Condition, f outlook.Failure) kube.Condition {
	if f.Reason == "" {
		return c
	}
	return notAnnounced(plan.Unannounced{Reason: f.Reason, Message: f.Message + "; " + c.Message})
}

// shownFailure returns the condition Announced of a Service if it says that clients fail, or else the zero value.
func shownFailure(svc *corev1.Service) kube.Condition {
	c := meta.FindStatusCondition(svc.Status.Conditions, kube.Announced)
	if c == nil || !outlook.IsFailure(lb.Explain(c.Reason).Reason) {
		return kube.Condition{}
	}
	return notAnnounced(plan.Unannounced{Reason: lb.Explain(c.Reason).Reason, Message: c.Message})
}
