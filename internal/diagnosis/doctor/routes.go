package doctor

import (
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

// unreadRoutes has the common kinds of routes that the controller does not read, by a CRD that
// shows them. OpenShift serves its Routes without a CRD of their own.
var unreadRoutes = map[string]string{
	"httpproxies.projectcontour.io":            "HTTPProxy",
	"ingresscontrollers.operator.openshift.io": "Route",
	"ingressroutes.traefik.containo.us":        "IngressRoute",
	"ingressroutes.traefik.io":                 "IngressRoute",
	"tcproutes.gateway.networking.k8s.io":      "TCPRoute",
	"tlsroutes.gateway.networking.k8s.io":      "TLSRoute",
	"virtualservices.networking.istio.io":      "VirtualService",
}

// routeHints names the kinds of routes whose backends get no marks. An operator who has annotated
// a Service needs no hint.
func routeHints(d *diagnosis.Diagnosis, s Surroundings) []diagnosis.Problem {
	var kinds []string
	for _, crd := range s.CRDs {
		if kind := unreadRoutes[crd.Name]; kind != "" {
			kinds = append(kinds, kind)
		}
	}
	if len(kinds) == 0 || !d.ReadsRoutes() || d.HasDeadPodsOptIn {
		return nil
	}
	return []diagnosis.Problem{{
		Message: "Herald does not read routes of the kind " + lb.JoinAll(lb.SortedSet(kinds)) +
			", so the pods of a dead node get their requests until Kubernetes notices",
		Remedy: `If you use such routes, annotate their backend Services with metallb.io/remove-dead-pods: "true". ` +
			`For a StatefulSet, read "Dead pods" in the documentation first.`,
	}}
}
