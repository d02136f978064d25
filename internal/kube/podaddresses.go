package kube

import (
	"context"
	"net/netip"
	"slices"

	discoveryv1 "k8s.io/api/discovery/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/config"
)

// The addresses of pods come from the first sampledSlices EndpointSlices, and there are at most
// sampledPods of them.
const sampledSlices, sampledPods = 100, 1000

// addPodAddresses sets the addresses of some pods. It keeps the former ones if it cannot read.
func addPodAddresses(ctx context.Context, s *config.Surroundings, api client.Reader) {
	var list discoveryv1.EndpointSliceList
	if api.List(ctx, &list, client.Limit(sampledSlices)) != nil {
		return
	}
	var pods []netip.Addr
	for _, slice := range list.Items {
		for _, e := range slice.Endpoints {
			if e.TargetRef != nil && e.TargetRef.Kind == "Pod" {
				pods = append(pods, parseable(e.Addresses)...)
			}
		}
	}
	pods = pods[:min(len(pods), sampledPods)]
	slices.SortFunc(pods, netip.Addr.Compare)
	s.PodAddresses = slices.Compact(pods)
}
