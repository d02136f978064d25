package deadpods

import (
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// Pod is a ready pod on a dead node.
type Pod struct {
	UID string
	// Replaceable means that a ReplicaSet or a DaemonSet controls the pod. Other pods may have an operator that reacts to their readiness.
	Replaceable bool
}

// Service is a Service of any type, with its endpoints of one IP family.
type Service struct {
	Key lb.ServiceKey
	// Handled means that Herald is the load balancer of the Service.
	Handled bool
	// OptsIn and OptsOut come from an annotation.
	OptsIn, OptsOut bool
	// Ready are the ready endpoints.
	Ready []Endpoint
}

// Endpoint is an endpoint of a Service. Both fields may be empty.
type Endpoint struct {
	PodUID string
	Node   lb.NodeName
}

// Choose returns the pods to take out, by UID, each with its Services that Herald handles. "services" must hold all Services of the pods.
//
// Readiness belongs to a pod, so one Service can protect the pod: by opting out, or by having no ready endpoint on a node that is not suspected.
func Choose(pods []Pod, services []Service, suspected []lb.NodeName) map[string][]lb.ServiceKey {
	type findings struct {
		services           []lb.ServiceKey
		permitted, blocked bool
	}
	all := make(map[string]*findings, len(pods))
	for _, p := range pods {
		all[p.UID] = &findings{permitted: p.Replaceable}
	}
	for _, s := range services {
		survives := slices.ContainsFunc(s.Ready, func(e Endpoint) bool { return !slices.Contains(suspected, e.Node) })
		for _, e := range s.Ready {
			f := all[e.PodUID]
			if f == nil {
				continue
			}
			f.blocked = f.blocked || s.OptsOut || !survives
			if s.Handled && !slices.Contains(f.services, s.Key) {
				f.services, f.permitted = append(f.services, s.Key), f.permitted || s.OptsIn
			}
		}
	}
	chosen := map[string][]lb.ServiceKey{}
	for uid, f := range all {
		if len(f.services) > 0 && f.permitted && !f.blocked {
			chosen[uid] = f.services
		}
	}
	return chosen
}
