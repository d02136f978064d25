package chartvalues

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/controller/webhook"
	"github.com/herald-lb/herald/internal/lb"
)

// plan leads from the objects of a cluster to the values.
type plan struct {
	existing config.Objects
	values   []value
	// conflicting has the objects that the webhook denies until others have changed, such as a pool
	// with a new name and the old range.
	conflicting map[lb.ObjectRef]bool
	// removed has the objects whose values are gone.
	removed []removal
	// replaced has the values whose objects exist.
	replaced []lb.ObjectRef
}

// removal is an object that a Job has created, and that the values no longer have.
type removal struct {
	ref    lb.ObjectRef
	object config.Object
	// inTheWay is true if the values are invalid beside the object.
	inTheWay bool
}

// newPlan fails if the values name an object of somebody else, or if the configuration would be
// invalid in the end.
func newPlan(existing config.Objects, values []value, secret string) (plan, error) {
	p := plan{existing: existing, values: values, conflicting: map[lb.ObjectRef]bool{}}
	var removed []lb.ObjectRef
	for ref, object := range existing.All() {
		i := slices.IndexFunc(values, func(v value) bool { return v.ref == ref })
		switch {
		case i >= 0 && object.GetLabels()[ownerLabel] != secret:
			return p, fmt.Errorf("%s: %s exists and does not belong to this release. To hand it over: kubectl label --namespace %s %s.metallb.io/%s %s=%s",
				values[i].path, ref, ref.Namespace, strings.ToLower(ref.Kind), ref.Name, ownerLabel, secret)
		case i >= 0:
			p.replaced = append(p.replaced, ref)
		case isCreatedByJob(object, secret):
			removed = append(removed, ref)
			p.removed = append(p.removed, removal{ref: ref, object: object})
		}
	}
	for _, v := range values {
		_, denial := after(existing, v.ref, v.json)
		p.conflicting[v.ref] = denial != nil
	}
	for i := range p.removed {
		others := slices.Concat(p.replaced, removed[:i], removed[i+1:])
		p.removed[i].inTheWay = checkResult(existing, values, others, nil) != nil
	}
	return p, checkResult(existing, values, p.replaced, removed)
}

// isCreatedByJob reports whether nobody but a Job has set the label of the release. A user has set
// it on a copy of an object, and on an object that was handed over. The API server records who sets
// a field, and a copy does not inherit that record.
func isCreatedByJob(object config.Object, secret string) bool {
	var managers []string
	for _, entry := range object.GetManagedFields() {
		if managesLabel(entry) {
			managers = append(managers, entry.Manager)
		}
	}
	return object.GetLabels()[ownerLabel] == secret && slices.Equal(managers, []string{fieldManager})
}

func managesLabel(entry metav1.ManagedFieldsEntry) bool {
	var fields struct {
		Metadata struct {
			Labels map[string]any `json:"f:labels"`
		} `json:"f:metadata"`
	}
	if entry.FieldsV1 == nil || json.Unmarshal(entry.FieldsV1.GetRawBytes(), &fields) != nil {
		return false
	}
	_, found := fields.Metadata.Labels["f:"+ownerLabel]
	return found
}

// checkResult reviews the values beside the objects that do not belong to the release.
func checkResult(objects config.Objects, values []value, replaced, removed []lb.ObjectRef) (err error) {
	for _, ref := range slices.Concat(replaced, removed) {
		objects, _ = after(objects, ref, nil) // only a BFDProfile in use stays, and the loops below review it
	}
	for _, v := range values {
		objects, err = after(objects, v.ref, v.json)
		if err != nil {
			return fmt.Errorf("%s: %w", v.path, err)
		}
	}
	for _, ref := range removed {
		objects, err = after(objects, ref, nil)
		if err != nil {
			return fmt.Errorf("the values no longer have %s: %w", ref, err)
		}
	}
	return nil
}

// after returns the objects after a change, or the unchanged objects and the denial of the webhook.
// A version of nil deletes the object.
func after(objects config.Objects, ref lb.ObjectRef, version []byte) (config.Objects, error) {
	preview, err := webhook.NewPreview(objects, ref, ref.Namespace, version)
	if err != nil {
		return objects, err
	}
	if len(preview.Denials) > 0 {
		return objects, errors.New(strings.Join(preview.Denials, "; "))
	}
	return preview.After, nil
}
