package nodefailure

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/deadpods"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

// configurationStates lists the configurationStates of all processes.
func configurationStates(ctx context.Context, api client.Reader, namespace string) ([]v1beta1.ConfigurationState, error) {
	var states v1beta1.ConfigurationStateList
	if err := api.List(ctx, &states, kube.FromWatchCache(), client.InNamespace(namespace)); err != nil {
		return nil, fmt.Errorf("list the configurationStates: %w", err)
	}
	return states.Items, nil
}

// podsOn lists the pods of a node in all namespaces.
func podsOn(ctx context.Context, api client.Reader, node lb.NodeName) ([]corev1.Pod, error) {
	var pods corev1.PodList
	if err := api.List(ctx, &pods, kube.FromWatchCache(), client.MatchingFields{"spec.nodeName": string(node)}); err != nil {
		return nil, fmt.Errorf("list the pods of node %s: %w", node, err)
	}
	return pods.Items, nil
}

// servicesIn returns all Services of a namespace by name, without keys and endpoints. It returns
// nil if none of them is in the scope.
func servicesIn(ctx context.Context, cache client.Reader, namespace string, inScope scope) (map[string]deadpods.Service, error) {
	var services corev1.ServiceList
	if err := cache.List(ctx, &services, client.InNamespace(namespace), client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("list the Services of namespace %s: %w", namespace, err)
	}
	known := map[string]deadpods.Service{}
	anyInScope := false
	for i := range services.Items {
		svc := &services.Items[i]
		s := deadpods.Service{InScope: inScope(svc)}
		s.FollowsPods = followsPods(svc)
		s.OptsIn, s.OptsOut, _ = kube.DeadPodsChoice(svc)
		known[svc.Name] = s
		anyInScope = anyInScope || s.InScope
	}
	if !anyInScope {
		return nil, nil
	}
	return known, nil
}

// followsPods reports whether Kubernetes makes an endpoint of the Service ready only while its pod is.
func followsPods(svc *corev1.Service) bool {
	return len(svc.Spec.Selector) > 0 && !svc.Spec.PublishNotReadyAddresses
}

// withEndpoints returns the result of servicesIn with the ready endpoints.
func withEndpoints(ctx context.Context, api client.Reader, namespace string, known map[string]deadpods.Service) ([]deadpods.Service, error) {
	all, err := slicesIn(ctx, api, namespace)
	if err != nil {
		return nil, err
	}
	var out []deadpods.Service
	positions := map[serviceFamily]int{}
	for _, slice := range all {
		family := familyOf(&slice)
		i, exists := positions[family]
		if !exists {
			i = len(out)
			positions[family] = i
			out = append(out, known[family.service])
			out[i].Key = lb.ServiceKey{Namespace: namespace, Name: family.service}
		}
		out[i].Ready = appendReady(out[i].Ready, slice.Endpoints)
	}
	return out, nil
}

// serviceFamily names the endpoints of one IP family of a Service.
type serviceFamily struct {
	service string
	family  discoveryv1.AddressType
}

func familyOf(slice *discoveryv1.EndpointSlice) serviceFamily {
	return serviceFamily{slice.Labels[discoveryv1.LabelServiceName], slice.AddressType}
}

// slicesIn lists the EndpointSlices of a namespace.
func slicesIn(ctx context.Context, api client.Reader, namespace string) ([]discoveryv1.EndpointSlice, error) {
	var list discoveryv1.EndpointSliceList
	if err := api.List(ctx, &list, kube.FromWatchCache(), client.InNamespace(namespace)); err != nil {
		return nil, fmt.Errorf("list the EndpointSlices of namespace %s: %w", namespace, err)
	}
	return list.Items, nil
}

func appendReady(out []deadpods.Endpoint, endpoints []discoveryv1.Endpoint) []deadpods.Endpoint {
	for _, e := range endpoints {
		if e.Conditions.Ready != nil && !*e.Conditions.Ready {
			continue
		}
		var ready deadpods.Endpoint
		if e.NodeName != nil {
			ready.Node = lb.NodeName(*e.NodeName)
		}
		if e.TargetRef != nil {
			ready.PodUID = string(e.TargetRef.UID)
		}
		out = append(out, ready)
	}
	return out
}
