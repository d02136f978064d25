package kube

import (
	"context"
	"net/netip"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/kube/access"
	"github.com/herald-lb/herald/internal/lb"
)

var apiAddressPods = []client.ListOption{client.InNamespace(lb.APIAddressNamespace), client.MatchingLabels{lb.APIAddressLabel: "true"}}

// APIAddressPods returns the pods that provide an address for the API server, by that address.
func APIAddressPods(ctx context.Context, api client.Reader) (map[netip.Addr][]corev1.Pod, error) {
	var pods corev1.PodList
	err := api.List(ctx, &pods, apiAddressPods...)
	out := map[netip.Addr][]corev1.Pod{}
	for _, pod := range pods.Items {
		if a, err := lb.ParseAPIAddress(pod.Annotations[lb.APIAddressLabel]); err == nil {
			out[a] = append(out[a], pod)
		}
	}
	return out, err
}

// WatchAPIAddressPods calls a function whenever such a pod appears or disappears, until ctx ends.
// It calls setDenied with true if RBAC forbids the watch, and with false when the watch is open.
func WatchAPIAddressPods(ctx context.Context, api client.WithWatch, changed func(), setDenied func(bool)) {
	access.Follow(ctx, access.Selected(api, &corev1.PodList{}, apiAddressPods...), time.Second, access.Follower{
		Event: func(e watch.Event) error {
			if e.Type == watch.Added || e.Type == watch.Deleted {
				changed()
			}
			return nil
		},
		Opened: func() { setDenied(false) },
		Denied: func() { setDenied(true) },
	})
}
