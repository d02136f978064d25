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

// planReports derives the ServiceL2Statuses of the simulated speakers from those of the previous owners.
func (t *trial) planReports(ctx context.Context, owners map[string]lab.Host) error {
	_, statuses, err := t.listL2Statuses(ctx)
	for _, o := range statuses {
		owner := owners[statusField(o, "serviceName")]
		if owner.IsNode() {
			continue
		}
		labels := o.GetLabels()
		labels["metallb.io/node"] = string(owner)
		o.Object["metadata"] = map[string]any{"name": o.GetName()}
		o.SetLabels(labels)
		if err := unstructured.SetNestedField(o.Object, string(owner), "status", "node"); err != nil {
			return err
		}
		t.bulk.reports = append(t.bulk.reports, o)
	}
	return err
}

// reportForSimulated writes the planned statuses that are missing. On a busy machine, a real speaker may take over for a moment and delete one.
func (t *trial) reportForSimulated(ctx context.Context) error {
	if len(t.bulk.reports) == 0 {
		return nil
	}
	api, statuses, err := t.listL2Statuses(ctx)
	if err != nil {
		return err
	}
	nodes := map[string]string{}
	for _, o := range statuses {
		nodes[o.GetName()] = statusField(o, "node")
	}
	return concurrently(len(t.bulk.reports), func(i int) error {
		o := &t.bulk.reports[i]
		node, exists := nodes[o.GetName()]
		if node == statusField(*o, "node") {
			return nil
		}
		if exists { // the node of a status cannot change
			if err := api.Delete(ctx, o.GetName(), metav1.DeleteOptions{}); err != nil {
				return err
			}
		}
		created, err := api.Create(ctx, o, metav1.CreateOptions{})
		if err != nil {
			return err
		}
		created.Object["status"] = o.Object["status"]
		_, err = api.UpdateStatus(ctx, created, metav1.UpdateOptions{})
		return err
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
		first := owners[service]
		correct := is == first
		if first == dead {
			correct = is != dead && is.IsNode()
		}
		if !correct {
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
