package main

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/lb"
)

// speakerPods finds the speakers by their pods. It asks the API server each time: older RBAC roles let speakers list pods, but not
// watch them.
type speakerPods struct {
	api       client.Reader
	namespace string
	selector  labels.Selector
}

// installers holds the labels that the manifest and the Helm chart give to speaker pods.
var installers = []labels.Set{
	{"app": "metallb", "component": "speaker"},
	{"app.kubernetes.io/name": "metallb", "app.kubernetes.io/component": "speaker"},
}

// addresses returns the addresses of the speakers, sorted. During a switch between the manifest and the Helm chart, the pods
// have different labels, but must still form one ring.
func (s speakerPods) addresses(ctx context.Context) ([]string, error) {
	selectors := map[string]labels.Selector{s.selector.String(): s.selector} // often a duplicate of a selector below
	for _, installer := range installers {
		selector := labels.SelectorFromSet(installer)
		selectors[selector.String()] = selector
	}
	var out []string
	for _, selector := range selectors {
		// Read from the cache of the API server, and not from etcd. This limits the load: while a speaker is missing, all other speakers list the pods.
		var list corev1.PodList
		err := s.api.List(ctx, &list, client.InNamespace(s.namespace), client.MatchingLabelsSelector{Selector: selector},
			&client.ListOptions{Raw: &metav1.ListOptions{ResourceVersion: "0"}})
		if err != nil {
			return nil, fmt.Errorf("list the speaker pods: %w", err)
		}
		for i := range list.Items {
			if ip := list.Items[i].Status.PodIP; ip != "" {
				out = append(out, ip)
			}
		}
	}
	return lb.SortedSet(out), nil
}
