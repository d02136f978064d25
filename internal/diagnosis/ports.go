package diagnosis

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/outlook"
)

// PortName is how proxies match a port of a Service with one of an EndpointSlice.
type PortName struct {
	Service  lb.ServiceKey
	Name     string
	Protocol corev1.Protocol
}

// KnowsPorts reports whether the EndpointSlices show which ports and IP families of a Service are
// served. A placeholder does not, and another proxy than kube-proxy may have other rules.
func (c Cluster) KnowsPorts(key lb.ServiceKey, labels map[string]string) bool {
	_, hasOtherProxy := labels[lb.ProxyNameLabel]
	return !c.Lacks("EndpointSlice") && !hasOtherProxy && !lb.HasPlaceholder(c.Endpoints[key])
}

// portsOf returns the ports of a Service with their endpoints, or nil if these are unknown.
func (c Cluster) portsOf(s Service) (out []outlook.Port) {
	if c.PortEndpoints == nil || !c.KnowsPorts(s.Key, s.Labels) {
		return nil
	}
	for _, p := range s.SpecPorts {
		name := PortName{s.Key, p.Name, cmp.Or(p.Protocol, corev1.ProtocolTCP)}
		port := outlook.Port{Number: p.Port, Protocol: string(name.Protocol), Target: p.Name, Endpoints: c.PortEndpoints[name]}
		if !s.WithoutSelector {
			port.Target = cmp.Or(p.TargetPort.StrVal, p.Name)
		}
		out = append(out, port)
	}
	return out
}

// mayHaveClosedPort reports whether a port of an announced Service lacks some endpoint, or all
// endpoints of an IP family. It then matters who announces which address.
func (c Cluster) mayHaveClosedPort(s Service) bool {
	if s.Announced.Status != metav1.ConditionTrue {
		return false
	}
	for _, p := range c.portsOf(s) {
		for _, a := range s.Addresses {
			serves := func(e lb.Endpoint) bool { return e.Serving && e.IPv6 == a.Is6() }
			if len(p.Endpoints) < len(c.Endpoints[s.Key]) || !slices.ContainsFunc(p.Endpoints, serves) {
				return true
			}
		}
	}
	return false
}

func closedPortRemedy(s Service) string {
	if s.WithoutSelector {
		return "In the EndpointSlices, list ready endpoints, and each port with the name and the protocol that it has in the Service."
	}
	return "Check that the pods are ready, and that each targetPort of the Service is a number, or the name of a port that they all have."
}

// settingNotes names the settings that may fail some clients. Each of them can be intended.
func settingNotes(s Service) (out []Problem) {
	if _, hasOtherProxy := s.Labels[lb.ProxyNameLabel]; hasOtherProxy {
		out = append(out, Problem{
			Message: "kube-proxy ignores the Service, because it has the label " + lb.ProxyNameLabel,
			Remedy:  "Remove the label, unless another proxy serves the Service.",
		})
	}
	if len(s.SourceRanges) > 0 {
		out = append(out, Problem{
			Message: "the source ranges of the Service list only " + lb.JoinNames(s.SourceRanges),
			Remedy:  "If another client gets no answer, add its network to spec.loadBalancerSourceRanges.",
		})
	}
	if s.PublishesNotReady {
		out = append(out, Problem{
			Message: "spec.publishNotReadyAddresses also sends clients to pods that are not ready",
			Remedy:  "If some connections fail, check the pods, or remove the field.",
		})
	}
	return out
}
