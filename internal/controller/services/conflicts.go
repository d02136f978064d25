package services

import (
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

// enqueueConflicts queues the conditions of the Services whose conflicts have changed since the
// last call.
func (s *Writer) enqueueConflicts() {
	before, now := s.queuedConflicts, s.conflicts()
	s.queuedConflicts = now
	s.allocator.Change(func(a *ipam.Allocator) {
		for _, addr := range slices.AppendSeq(slices.Collect(maps.Keys(before)), maps.Keys(now)) {
			if before[addr] != now[addr] {
				for _, key := range a.Users(addr) {
					s.enqueueConditions(key)
				}
			}
		}
	})
}

// conflict returns the condition AddressConflict. If a node answers for an address of the Service,
// the condition has no status, so it is absent, but its reason and message describe that problem.
func (s *Writer) conflict(svc lb.Service) kube.Condition {
	c := kube.Condition{Type: kube.AddressConflict}
	s.allocator.Change(func(a *ipam.Allocator) {
		c.Reason, c.Message = a.ConflictOf(svc)
		for _, addr := range svc.Addresses {
			if node := a.NodeWith(addr); node != "" && c.Reason == "" {
				c.Reason, c.Message = lb.NodeMisconfigured, fmt.Sprintf("node %q already answered for the requested address %s: "+
					"remove the address from that node, or its clients will not fail over", node, addr)
			}
		}
	})
	for _, a := range svc.Addresses {
		switch other, exists := s.conflicts()[a]; {
		case exists && other.Node == "":
			c.Reason = lb.AddressInUse
			c.Message = fmt.Sprintf("%s is also used by another machine, with the MAC address %s", a, other.MAC)
		case exists && c.Reason == "":
			c.Reason, c.Message = lb.NodeMisconfigured, fmt.Sprintf("node %q answers for %s, although it runs no speaker: "+
				"if its kube-proxy is in IPVS mode, set ipvs.strictARP to true; otherwise, remove the address from that node", other.Node, a)
		}
	}
	if c.Reason != "" && c.Reason != lb.NodeMisconfigured {
		c.Status = metav1.ConditionTrue
	}
	return c
}

// reportConflict records a warning for a new conflict. If the status of the Service had it already,
// a previous leader has done that.
func (s *serviceReports) reportConflict(svc *corev1.Service, c kube.Condition) {
	before := s.update(svc, func(r *serviceReport) { r.conflict = c.Message })
	shown := meta.FindStatusCondition(svc.Status.Conditions, kube.AddressConflict)
	isShown := shown != nil && shown.Message == c.Message
	isNew := c.Message != "" && c.Message != before.conflict && !isShown
	if !isNew {
		return
	}
	allowed := s.warnings.TryAccept()
	if allowed {
		s.events.Warning(svc, c.Reason, c.Message)
	}
}
