package reach

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/utils/ptr"

	"github.com/herald-lb/herald/internal/lb"
)

// endpoints counts the endpoints that serve one port in one IP family.
type endpoints struct {
	areKnown bool
	count    int
	onNode   map[lb.NodeName]int
}

// assumedEndpoints stands in for a number that is unknown.
const assumedEndpoints = 3

type endpoint struct {
	discoveryv1.Endpoint
	family string
	port   uint16
}

// serving returns the endpoints that get connections to a port. Like kube-proxy, it takes those of
// terminating pods only if no other is ready.
func (in Input) serving(port corev1.ServicePort) []endpoint {
	hasName := func(p discoveryv1.EndpointPort) bool {
		return ptr.Deref(p.Name, "") == port.Name && p.Port != nil
	}
	var ready, terminating []endpoint
	for _, slice := range in.Slices {
		i := slices.IndexFunc(slice.Ports, hasName)
		if i < 0 {
			continue
		}
		for _, e := range slice.Endpoints {
			found := endpoint{e, string(slice.AddressType), uint16(*slice.Ports[i].Port)}
			switch {
			case ptr.Deref(e.Conditions.Ready, true):
				ready = append(ready, found)
			case ptr.Deref(e.Conditions.Serving, false):
				terminating = append(terminating, found)
			}
		}
	}
	if len(ready) == 0 {
		return terminating
	}
	return ready
}

func (in Input) endpointsOf(port corev1.ServicePort, family string) endpoints {
	key := lb.ServiceKey{Namespace: in.Service.Namespace, Name: in.Service.Name}
	if !in.Cluster.KnowsPorts(key, in.Service.Labels) {
		return endpoints{count: assumedEndpoints}
	}
	out := endpoints{areKnown: true, onNode: map[lb.NodeName]int{}}
	for _, e := range in.serving(port) {
		if e.family == family {
			out.count++
			out.onNode[lb.NodeName(ptr.Deref(e.NodeName, ""))]++
		}
	}
	return out
}

func (in Input) podTargets(port corev1.ServicePort) (out []*Target) {
	if in.Cluster.Lacks("EndpointSlice") {
		t := newTarget(Pod, "all", port)
		t.Skip("you may not list EndpointSlices")
		return []*Target{t}
	}
	seen := map[string]bool{}
	for _, e := range in.serving(port) {
		t := newTarget(Pod, lb.JoinNames(e.Addresses), port)
		t.Port = e.port
		t.Wanted = 1
		if e.TargetRef != nil && e.TargetRef.Kind == "Pod" {
			t.Name = e.TargetRef.Name
		} else {
			t.Skip("the endpoint is no pod")
		}
		if port.Protocol != corev1.ProtocolTCP {
			t.Skip("a port-forward carries only TCP")
		}
		if !seen[t.Name] {
			seen[t.Name] = true
			out = append(out, t)
		}
	}
	return out
}
