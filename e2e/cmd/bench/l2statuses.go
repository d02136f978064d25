package main

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

func (t *trial) listL2Statuses(ctx context.Context) (dynamic.ResourceInterface, []unstructured.Unstructured, error) {
	client, err := dynamic.NewForConfig(t.cluster.RESTConfig())
	if err != nil {
		return nil, nil, err
	}
	api := client.Resource(schema.GroupVersionResource{Group: "metallb.io", Version: "v1beta1", Resource: "servicel2statuses"}).Namespace(herald.Namespace)
	list, err := api.List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, nil, err
	}
	return api, list.Items, nil
}

func statusField(o unstructured.Unstructured, name string) string {
	value, _, _ := unstructured.NestedString(o.Object, "status", name)
	return value
}

// reportForSimulated writes the ServiceL2Statuses of the simulated speakers, in place of those of the previous owners.
func (t *trial) reportForSimulated(ctx context.Context, owners map[string]lab.Host) error {
	api, statuses, err := t.listL2Statuses(ctx)
	if err != nil {
		return err
	}
	defer t.progress("the simulated speakers have their status objects")
	return concurrently(len(statuses), func(i int) error {
		o := &statuses[i]
		owner := owners[statusField(*o, "serviceName")]
		if owner.IsNode() {
			return nil
		}
		var created *unstructured.Unstructured
		labels := o.GetLabels()
		labels["metallb.io/node"] = string(owner)
		o.Object["metadata"] = map[string]any{"name": o.GetName()}
		o.SetLabels(labels)
		return steps(
			func() error { return unstructured.SetNestedField(o.Object, string(owner), "status", "node") },
			func() error { return api.Delete(ctx, o.GetName(), metav1.DeleteOptions{}) }, // the node of a status cannot change
			func() (err error) { created, err = api.Create(ctx, o, metav1.CreateOptions{}); return err },
			func() error {
				created.Object["status"] = o.Object["status"]
				_, err := api.UpdateStatus(ctx, created, metav1.UpdateOptions{})
				return err
			},
		)
	})
}

// checkOwners checks that the status of each Service names its owner. If a node is dead, its Services must be on another real node.
func (t *trial) checkOwners(ctx context.Context, owners map[string]lab.Host, dead lab.Host) error {
	_, statuses, err := t.listL2Statuses(ctx)
	if err == nil && len(statuses) != len(owners) {
		err = fmt.Errorf("%d Services have %d ServiceL2Statuses", len(owners), len(statuses))
	}
	for _, o := range statuses {
		service, is := statusField(o, "serviceName"), lab.Host(statusField(o, "node"))
		if first := owners[service]; first == dead && (is == dead || !is.IsNode()) || first != dead && is != first {
			return fmt.Errorf("the status of Service %q names the node %q; its first-ranked node is %q, and the dead node is %q", service, is, first, dead)
		}
	}
	return err
}

func (t *trial) deleteL2Statuses(ctx context.Context) error {
	api, statuses, err := t.listL2Statuses(ctx)
	if err != nil {
		return err
	}
	return concurrently(len(statuses), func(i int) error { return api.Delete(ctx, statuses[i].GetName(), metav1.DeleteOptions{}) })
}
