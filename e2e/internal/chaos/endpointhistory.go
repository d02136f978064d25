package chaos

import (
	"context"
	"slices"
	"sync"
	"time"

	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
)

// endpointHistory records when a Service had no serving endpoint. No node needs to answer for its
// addresses at these times.
type endpointHistory struct {
	log *runLog

	mu          sync.Mutex // guards what is below
	slices      map[string]discoveryv1.EndpointSlice
	noEndpoints map[string][]interval // by the name of the Service
}

// interval is a period of time. It has not ended if end is zero.
type interval struct{ start, end time.Time }

func (i interval) length() time.Duration { return i.end.Sub(i.start) }

func newEndpointHistory(log *runLog) *endpointHistory {
	return &endpointHistory{log: log, slices: map[string]discoveryv1.EndpointSlice{}, noEndpoints: map[string][]interval{}}
}

// watchEndpoints starts to record the EndpointSlices in the namespace default.
func watchEndpoints(ctx context.Context, client kubernetes.Interface, log *runLog) *endpointHistory {
	h := newEndpointHistory(log)
	slices := client.DiscoveryV1().EndpointSlices(metav1.NamespaceDefault)
	go watchObjects(ctx, slices.Watch, func() (string, error) {
		list, err := slices.List(ctx, metav1.ListOptions{})
		if err != nil {
			return "", err
		}
		h.replaceAll(list.Items, time.Now())
		return list.ResourceVersion, nil
	}, func(s *discoveryv1.EndpointSlice, exists bool) { h.update(*s, exists, time.Now()) })
	return h
}

// replaceAll records a list of all existing EndpointSlices.
func (h *endpointHistory) replaceAll(slices []discoveryv1.EndpointSlice, now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	before := h.slices
	h.slices = map[string]discoveryv1.EndpointSlice{}
	for _, s := range slices {
		h.slices[s.Name] = s
	}
	for _, all := range []map[string]discoveryv1.EndpointSlice{before, h.slices} {
		for _, s := range all {
			h.checkService(s.Labels[discoveryv1.LabelServiceName], now)
		}
	}
}

// update records the change or deletion of an EndpointSlice.
func (h *endpointHistory) update(s discoveryv1.EndpointSlice, exists bool, now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.slices, s.Name)
	if exists {
		h.slices[s.Name] = s
	}
	h.checkService(s.Labels[discoveryv1.LabelServiceName], now)
}

// checkService starts an interval when the Service loses its last endpoint, and ends the interval
// when an endpoint returns.
func (h *endpointHistory) checkService(service string, now time.Time) {
	var all []discoveryv1.EndpointSlice
	for _, s := range h.slices {
		all = append(all, s)
	}
	hasEndpoints := len(endpointNodes(all, service)) > 0
	intervals := h.noEndpoints[service]
	open := len(intervals) > 0 && intervals[len(intervals)-1].end.IsZero()
	switch {
	case hasEndpoints && open:
		intervals[len(intervals)-1].end = now
		h.log.debugf("Service %s has endpoints again", service)
	case !hasEndpoints && !open:
		h.noEndpoints[service] = append(intervals, interval{start: now})
		h.log.debugf("Service %s has no endpoints", service)
	}
}

// noEndpointIntervals returns the periods in which a Service had no endpoints, in order.
func (h *endpointHistory) noEndpointIntervals(service string) []interval {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.noEndpoints[service])
}

// discard removes intervals that ended before the given time.
func (h *endpointHistory) discard(before time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for service, intervals := range h.noEndpoints {
		h.noEndpoints[service] = slices.DeleteFunc(intervals, func(i interval) bool { return !i.end.IsZero() && i.end.Before(before) })
	}
}

// subtract returns the parts of an interval that no other interval covers. The other intervals must
// be in order.
func (i interval) subtract(others []interval) (remaining []interval) {
	for _, o := range others {
		if !o.end.IsZero() && !o.end.After(i.start) {
			continue
		}
		if !o.start.Before(i.end) {
			break
		}
		if o.start.After(i.start) {
			remaining = append(remaining, interval{i.start, o.start})
		}
		if o.end.IsZero() || !o.end.Before(i.end) {
			return remaining
		}
		i.start = o.end
	}
	return append(remaining, i)
}
