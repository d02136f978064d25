package kube

import (
	"context"
	"encoding/json"

	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// SliceController is the manager of the EndpointSlices that Kubernetes derives from pods.
const SliceController = "endpointslice-controller.k8s.io"

// PatchOperation is a part of a JSON patch. Unlike a merge patch, that keeps the fields of an
// endpoint that this program does not know.
type PatchOperation struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Value any    `json:"value"`
}

// PatchSlice applies a JSON patch. It does not change its argument "slice".
func PatchSlice(ctx context.Context, c client.Client, slice *discoveryv1.EndpointSlice, operations []PatchOperation, options ...client.PatchOption) error {
	patch, err := json.Marshal(operations)
	if err != nil {
		return err
	}
	answer := &discoveryv1.EndpointSlice{}
	answer.Namespace = slice.Namespace
	answer.Name = slice.Name
	return c.Patch(ctx, answer, client.RawPatch(types.JSONPatchType, patch), options...)
}
