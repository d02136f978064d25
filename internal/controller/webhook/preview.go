package webhook

import (
	"encoding/json"
	"fmt"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

// Preview holds the response that the webhook would give to a change.
type Preview struct {
	// After is the configuration after the change. If there are denials, it is the unchanged
	// configuration.
	After             config.Objects
	Denials, Warnings []string
}

// NewPreview reviews a new version of a configuration object, or the object's deletion if the
// version is nil. Unlike the webhook, it does not warn about Services that lose their addresses,
// about pools that may not work, nor about names that refer to nothing: a later object of the same
// input can repair them.
func NewPreview(objects config.Objects, ref lb.ObjectRef, namespace string, version json.RawMessage) (Preview, error) {
	if ref.Namespace != namespace {
		return Preview{After: objects, Denials: []string{fmt.Sprintf("%s: %s", ref, wrongNamespace(namespace))}}, nil
	}
	c, err := decodeChange(ref, version)
	if err != nil {
		return Preview{}, err
	}
	r := newReview(objects, c)
	if len(r.denials) > 0 {
		return Preview{After: objects, Denials: r.denials, Warnings: r.rangeWarnings()}, nil
	}
	return Preview{After: r.objects, Warnings: append(r.warnings(), r.overlaps()...)}, nil
}

// NewJointPreview reviews many versions at the cost of one review. It finds only the problems of
// the final configuration, and gives no warnings.
func NewJointPreview(objects config.Objects, namespace string, versions map[lb.ObjectRef]json.RawMessage) (Preview, error) {
	out := Preview{After: objects}
	byKind := map[string]map[string]client.Object{}
	for _, k := range kinds {
		byKind[k.name] = map[string]client.Object{}
	}
	for ref, version := range versions {
		c, err := decodeChange(ref, version)
		switch {
		case err != nil:
			return Preview{}, err
		case ref.Namespace != namespace:
			out.Denials = append(out.Denials, fmt.Sprintf("%s: %s", ref, wrongNamespace(namespace)))
		default:
			byKind[ref.Kind][ref.Name] = c.object
		}
	}
	for _, k := range kinds {
		out.After = k.replaceAll(out.After, byKind[k.name])
	}
	_, _, problems := parseBoth(objects, out.After)
	out.Denials = lb.SortedSet(append(out.Denials, problems...))
	if len(out.Denials) > 0 {
		out.After = objects
	}
	return out, nil
}

func decodeChange(ref lb.ObjectRef, version json.RawMessage) (change, error) {
	i := slices.IndexFunc(kinds, func(k kind) bool { return k.name == ref.Kind })
	if i < 0 {
		return change{}, fmt.Errorf("%s is not a configuration kind", ref.Kind)
	}
	c := change{kind: kinds[i], name: ref.Name}
	if version == nil {
		return c, nil
	}
	object, err := c.kind.decode(version)
	if err != nil {
		return change{}, fmt.Errorf("decode %s: %w", ref, err)
	}
	c.object = object
	return c, nil
}

func wrongNamespace(namespace string) string {
	return fmt.Sprintf("resource must be created in %s namespace", namespace)
}
