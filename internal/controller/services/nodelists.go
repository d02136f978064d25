package services

import (
	"context"
	"maps"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
)

// nodeLists has what the leader needs to keep the Services of pools with nodeAddresses up to date.
type nodeLists struct {
	api       client.WithWatch
	endpoints *kube.EndpointStore
	// needed signals that a Service lists nodes. Other clusters do without a watch of EndpointSlices.
	needed wake.Signal
	// troubles returns the nodes to leave out. queuedFor is its result at the last call of enqueueLists.
	troubles  func() map[lb.NodeName]ipam.Trouble
	queuedFor map[lb.NodeName]ipam.Trouble
}

// watchEndpoints runs until ctx ends.
func (s *Writer) watchEndpoints(ctx context.Context) {
	select {
	case <-ctx.Done():
		return
	case <-s.lists.needed:
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		s.lists.endpoints.Run(ctx, s.lists.api)
	}()
	select {
	case <-done:
	case <-s.lists.endpoints.Read:
		s.enqueueOnNodes()
		<-done
	}
}

func (s *Writer) endpointsChanged(key lb.ServiceKey) {
	s.allocator.Change(func(a *ipam.Allocator) {
		if a.IsOnNodes(key) {
			s.Enqueue(key)
		}
	})
}

func (s *Writer) enqueueOnNodes() {
	s.allocator.Change(func(a *ipam.Allocator) {
		for _, key := range a.OnNodes() {
			s.Enqueue(key)
		}
	})
}

// enqueueLists queues the Services that list nodes, if the health of the nodes has changed since the last call.
func (s *Writer) enqueueLists() {
	troubles := s.lists.troubles()
	if !maps.Equal(s.lists.queuedFor, troubles) {
		s.enqueueOnNodes()
	}
	s.lists.queuedFor = troubles
}

// withNodeList sets the addresses and all conditions of a Service that has its ports on nodes, and returns it. It returns nil while the endpoints are unknown.
func (s *Writer) withNodeList(want *corev1.Service, read lb.Service, d lb.Decision) *corev1.Service {
	s.lists.needed.Notify()
	select {
	case <-s.lists.endpoints.Read:
	default:
		return nil
	}
	var list ipam.NodeList
	troubles := s.lists.troubles()
	endpoints := s.lists.endpoints.Of(read.Key)
	s.allocator.Change(func(a *ipam.Allocator) { list = a.ListNodes(read, troubles, endpoints) })
	assigned := addressCondition(d)
	reachable := kube.Condition{Type: kube.Announced, Status: metav1.ConditionTrue, Reason: list.Reason, Message: list.Message}
	if list.Reason != lb.OnNodes {
		reachable.Status = metav1.ConditionFalse
	}
	if len(list.Addresses) == 0 {
		assigned.Status = metav1.ConditionFalse
		assigned.Reason = list.Reason
		assigned.Message = list.Message
	}
	kube.SetNodeAddresses(want, list.Addresses, d.Pool)
	kube.SetConditions(want, assigned, reachable, kube.Condition{Type: kube.AddressConflict})
	return want
}
