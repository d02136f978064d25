package services

import (
	"cmp"
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/flowcontrol"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/controller/allocator"
	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/outlook"
	"github.com/herald-lb/herald/internal/plan"
)

const (
	// conditionsPause is the delay between a change and the update of conditions. All changes in
	// this time cause one write. The delay hides the short gap while an address moves to another node.
	conditionsPause = time.Second
	// reportWait is how long a speaker may take to report that it announces a Service which was not
	// announced before. On a busy node, or after a failover, that takes seconds.
	reportWait = 5 * time.Second
	// conditionsPace and conditionsBurst limit the API requests for conditions, per second and in a
	// burst. If all routers fail, the conditions of thousands of Services change at once.
	conditionsPace  = 100
	conditionsBurst = 100
	// The controller usually watches no endpoints, so it polls the endpoints of an unannounced
	// Service. The interval grows from firstRecheck to lastRecheck.
	firstRecheck = 10 * time.Second
	lastRecheck  = 10 * time.Minute
)

// Announcers tracks which nodes announce which Services. The method Of returns false until the
// reports of all speakers have been read.
type Announcers interface {
	Start(ctx context.Context, changed func(lb.ServiceKey), synced func())
	Of(key lb.ServiceKey) ([]outlook.Announcer, bool)
}

// conditions is the worker that updates the conditions of Services while this replica leads. It has
// a separate queue with a limited rate, so it does not delay address assignment.
type conditions struct {
	*Writer
	pace flowcontrol.RateLimiter
	// unannounced holds the Services for which a speaker's report may still arrive, so that their
	// condition has not changed yet. The value is the time at which the controller began to wait.
	unannounced map[lb.ServiceKey]time.Time
	backfill    backfill
}

// update updates the conditions of a Service. If the addresses in the status are out of date, it
// writes nothing, and adds the Service to the address queue.
func (s *conditions) update(ctx context.Context, key lb.ServiceKey) (time.Duration, error) {
	if key == allServices {
		s.allocator.Use(func(a *ipam.Allocator) {
			for _, key := range a.Services() {
				s.queues.Load().conditions.Add(key)
			}
		})
		return 0, nil
	}
	svc, wait, err := s.read(ctx, key)
	if svc == nil || !kube.Handled(svc, s.class) {
		delete(s.unannounced, key)
		s.backfill.forget(key)
		return wait, err
	}
	read, d, want := s.decide(svc)
	if want == nil {
		return 0, nil
	}
	if !kube.SameStatus(svc, want) {
		s.Enqueue(key)
		return 0, nil
	}
	if !allocator.Failed(d) { // forget the last failure, so that reconcile reports it again if it recurs
		s.reports.update(svc, func(r *serviceReport) { r.failure = "" })
	}
	if d.OnNodes { // its conditions are written together with its addresses
		s.reports.announced(svc, shownFailure(svc), false)
		return 0, nil
	}
	announced, again, err := s.announced(ctx, svc, read)
	if err != nil {
		return 0, err
	}
	homes, err := s.homes(ctx, read)
	if err != nil {
		return 0, err
	}
	kube.SetConditions(want, announced)
	shown := kube.SameStatus(svc, want)
	conflict := s.conflict(read)
	kube.SetConditions(want, addressCondition(d), conflict, kube.HomesCondition(homes))
	again = sooner(again, s.backfill.remember(svc, want, d))
	if !kube.SameStatus(svc, want) {
		s.pace.Accept()
		stored, wait, err := s.write(ctx, svc, want)
		if stored == nil {
			return wait, err
		}
		again = sooner(again, wait)
	}
	s.reports.reportConflict(svc, conflict)
	if announced.Type != "" {
		s.reports.announced(svc, announced, shown)
	}
	if planner := s.snapshots.Latest().Planner; planner != nil {
		s.reports.reportAggregation(svc, planner.ExplainAggregation(read))
	}
	return again, nil
}

// announced returns the condition Announced, which names the nodes that announce the Service, or
// the reason why no node does. The condition is empty while the state is not certain.
func (s *conditions) announced(ctx context.Context, svc *corev1.Service, read lb.Service) (now kube.Condition, again time.Duration, err error) {
	if len(read.Addresses) == 0 {
		return notAnnounced(withoutAddress), 0, nil
	}
	grace := s.reports.takeGrace(svc)
	if grace > 0 {
		return now, grace, nil
	}
	by, known := s.announcers.Of(read.Key)
	latest := s.snapshots.Latest()
	planner, survey := s.nodes.Planner(), s.nodes.Survey()
	if latest.Planner == nil || planner == nil || !known {
		return now, 0, nil
	}
	service := plan.ServiceEndpoints{Service: read}
	if survey.IsTroubled() {
		service, known = s.endpoints.of(read)
	}
	if !known && shownFailure(svc).Type != "" { // a new leader cannot tell yet whether it is over
		return now, 0, nil
	}
	cluster := outlook.Cluster{Survey: survey, Config: latest.Config, Sessions: latest.Sessions, Ready: latest.Ready, Planner: planner}
	now = announcedCondition(cluster.Judge(service, nil, by))
	moveMayHelp := survey.AllPodsDead(service.Endpoints).Reason == ""
	if moveMayHelp && getsWorse(svc, now) {
		// While an address moves to another node, there may be no announcer for a moment.
		if s.doubtedFor(read.Key) < conditionsPause {
			return kube.Condition{}, conditionsPause, nil
		}
	}
	if now.Reason != "" {
		delete(s.unannounced, read.Key)
		return now, 0, nil
	}
	why := planner.ExplainUnannounceable(read)
	if why.Reason == "" {
		endpoints, err := s.listEndpoints(ctx, read.Key)
		if err != nil {
			return now, 0, err
		}
		why = planner.ExplainUnannounced(read, endpoints)
		again = recheckPause(svc)
	}
	if why.Reason == lb.AnnounceFailed && mayStillBeReported(svc) {
		if left := reportWait - s.doubtedFor(read.Key); left > 0 {
			return kube.Condition{}, left, nil
		}
	}
	delete(s.unannounced, read.Key)
	return notAnnounced(why), again, nil
}

// doubtedFor returns the time since the first call for a Service whose condition has to change.
func (s *conditions) doubtedFor(key lb.ServiceKey) time.Duration {
	if s.unannounced[key].IsZero() {
		s.unannounced[key] = time.Now()
	}
	return time.Since(s.unannounced[key])
}

// mayStillBeReported reports whether a Service has only just become one that nodes can announce.
func mayStillBeReported(svc *corev1.Service) bool {
	shown := meta.FindStatusCondition(svc.Status.Conditions, kube.Announced)
	return shown == nil || shown.Status == metav1.ConditionFalse && shown.Reason != lb.AnnounceFailed.InCamelCase()
}

// getsWorse reports whether the condition Announced stops being True, or begins to miss an address.
func getsWorse(svc *corev1.Service, now kube.Condition) bool {
	shown := meta.FindStatusCondition(svc.Status.Conditions, kube.Announced)
	if shown == nil || shown.Status != metav1.ConditionTrue {
		return false
	}
	losesOne := now.Reason == lb.PartlyAnnounced && shown.Reason != now.Reason.InCamelCase()
	return now.Status != metav1.ConditionTrue || losesOne
}

// recheckPause returns how long the Service has been unannounced, but at least firstRecheck and at
// most lastRecheck. The pause therefore doubles with each check of the endpoints.
func recheckPause(svc *corev1.Service) time.Duration {
	c := meta.FindStatusCondition(svc.Status.Conditions, kube.Announced)
	if c == nil || c.Status != metav1.ConditionFalse {
		return firstRecheck
	}
	return min(max(time.Since(c.LastTransitionTime.Time), firstRecheck), lastRecheck)
}

func (s *conditions) listEndpoints(ctx context.Context, key lb.ServiceKey) ([]lb.Endpoint, error) {
	s.pace.Accept()
	var list discoveryv1.EndpointSliceList
	err := s.stored.List(ctx, &list, client.InNamespace(key.Namespace), client.MatchingLabels{discoveryv1.LabelServiceName: key.Name})
	if err != nil {
		return nil, fmt.Errorf("list EndpointSlices: %w", err)
	}
	return kube.Endpoints(list.Items), nil
}

// predict returns the conditions to write together with the addresses. If the last snapshot shows
// that no node can announce the Service, predict sets the condition Announced to False immediately.
// The next update of the conditions corrects a wrong prediction.
func (s *Writer) predict(svc *corev1.Service, read lb.Service, d lb.Decision) []kube.Condition {
	address := addressCondition(d)
	if len(d.Addresses) > 0 && d.Reason == lb.IPKept { // another program has changed the status
		return []kube.Condition{address}
	}
	if len(d.Addresses) == 0 {
		return []kube.Condition{address, notAnnounced(withoutAddress)}
	}
	if planner := s.nodes.Planner(); planner != nil {
		read.Addresses = d.Addresses
		read.Pool, read.OtherPools = d.Pool, d.OtherPools
		if why := planner.ExplainUnannounceable(read); why.Reason != "" && why.Reason != lb.NoPool {
			s.reports.update(svc, func(r *serviceReport) { r.unannounced = predicted })
			return []kube.Condition{address, notAnnounced(why)}
		}
	}
	if meta.IsStatusConditionTrue(svc.Status.Conditions, kube.Announced) && !read.OnNodes {
		return []kube.Condition{address} // the new address will be announced, too
	}
	return []kube.Condition{address, {Type: kube.Announced}}
}

func addressCondition(d lb.Decision) kube.Condition {
	note := d.Message
	if d.Reason == lb.IPAllocated {
		note = ""
	}
	c := kube.Condition{Type: kube.AddressAssigned, Status: metav1.ConditionTrue, Reason: lb.IPAllocated}
	switch {
	case d.OnNodes:
		c.Message = kube.NodeAssignmentMessage(d.Pool, note)
	case len(d.Addresses) > 0:
		c.Message = kube.AssignmentMessage(d, note)
	default:
		c.Status = metav1.ConditionFalse
		c.Reason = lb.ClearAssignment
		c.Message = cmp.Or(note, "waiting for another Service to release the address")
	}
	if allocator.Failed(d) {
		c.Reason = d.Reason
	}
	return c
}

func notAnnounced(why plan.Unannounced) kube.Condition {
	return kube.Condition{Type: kube.Announced, Status: metav1.ConditionFalse, Reason: why.Reason, Message: why.Message}
}

var withoutAddress = plan.Unannounced{Reason: lb.NoAddress, Message: "the Service has no address"}
