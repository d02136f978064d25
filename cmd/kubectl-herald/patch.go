package main

import (
	"encoding/json"

	jsonpatch "github.com/evanphx/json-patch/v5"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/jsonmergepatch"
	"k8s.io/apimachinery/pkg/util/strategicpatch"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// applyPatch returns the patch that "kubectl apply" sends for a stored object, and the patched
// object. Like kubectl, it merges the lists of built-in kinds by key, and replaces the lists of
// custom resources.
func applyPatch(stored, o *unstructured.Unstructured) (client.Patch, json.RawMessage, error) {
	current, err := stored.MarshalJSON()
	if err != nil {
		return nil, nil, err
	}
	applied, err := o.MarshalJSON()
	if err != nil {
		return nil, nil, err
	}
	if builtIn, err := scheme.Scheme.New(o.GroupVersionKind()); err == nil {
		return strategicPatch(lastApplied(stored), applied, current, builtIn)
	}
	patch, err := jsonmergepatch.CreateThreeWayJSONMergePatch(lastApplied(stored), applied, current)
	if err != nil {
		return nil, nil, err
	}
	patched, err := jsonpatch.MergePatch(current, patch)
	return client.RawPatch(types.MergePatchType, patch), patched, err
}

func strategicPatch(last, applied, current []byte, kind any) (client.Patch, json.RawMessage, error) {
	keys, err := strategicpatch.NewPatchMetaFromStruct(kind)
	if err != nil {
		return nil, nil, err
	}
	patch, err := strategicpatch.CreateThreeWayMergePatch(last, applied, current, keys, true)
	if err != nil {
		return nil, nil, err
	}
	patched, err := strategicpatch.StrategicMergePatchUsingLookupPatchMeta(current, patch, keys)
	return client.RawPatch(types.StrategicMergePatchType, patch), patched, err
}

// lastApplied returns what kubectl applied last, or nil. It omits the status, or the patch would
// remove the stored status.
func lastApplied(stored *unstructured.Unstructured) []byte {
	var last unstructured.Unstructured
	if last.UnmarshalJSON([]byte(stored.GetAnnotations()[corev1.LastAppliedConfigAnnotation])) != nil {
		return nil
	}
	delete(last.Object, "status")
	text, _ := last.MarshalJSON() // cannot fail for decoded JSON
	return text
}
