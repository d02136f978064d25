package config

import (
	"encoding/json"
	"maps"
	"reflect"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/lb"
)

// version is an object as it was when it was last valid.
type version struct {
	uid types.UID
	// spec is an IPAddressPoolSpec, L2AdvertisementSpec and so on.
	spec any
	references
}

// storedVersion is the JSON text in status.lastValid.
type storedVersion struct {
	// Generation is the generation that the object had when the controller stored this version.
	Generation int64 `json:"generation"`
	// Spec is absent if the object was never valid.
	Spec any `json:"spec,omitempty"`
	references
}

// LastValid returns the text to store in status.lastValid of each object. Call it after Parse, with
// the same objects. The controller stores the text with [SetLastValid], in the same write as the
// "Valid" condition. If the installed CRDs lack the field, the API server drops the text silently.
func (k *Keeper) LastValid(o Objects) map[lb.ObjectRef]string {
	out := map[lb.ObjectRef]string{}
	for ref, object := range o.All() {
		out[ref] = k.lastValid[ref].text(object.GetGeneration())
	}
	return out
}

// SetLastValid sets status.lastValid. o must be a pointer to an IPAddressPool, L2Advertisement,
// BGPPeer, BGPAdvertisement, BFDProfile or Community.
func SetLastValid(o metav1.Object, text string) { lastValidOf(o).SetString(text) }

// Changed reports whether a change of an object requires a new call of Parse. This is the case if
// the object was edited, if its status.followedNetworks differs, or if its status.lastValid has
// news. The texts in "known", which come from [Keeper.LastValid], are no news.
func Changed(before, after metav1.Object, known map[lb.ObjectRef]string) bool {
	if edited(before, after) || followsOtherNetworks(before, after) {
		return true
	}
	if !IsConfiguration(after) {
		return false
	}
	text := lastValidOf(after).String()
	expected, isKnown := known[refTo(reflect.TypeOf(after).Elem().Name(), after)]
	isExpected := isKnown && text == expected
	return text != lastValidOf(before).String() && !isExpected
}

// IsConfiguration reports whether an object is of one of the [Kinds].
func IsConfiguration(o metav1.Object) bool { return lastValidOf(o).IsValid() }

// IsMarkedInvalid reports whether the status of an object says that its spec is not in use.
func IsMarkedInvalid(o Object) bool {
	conditions := reflect.ValueOf(o).Elem().FieldByName("Status").FieldByName("Conditions")
	return meta.IsStatusConditionFalse(conditions.Interface().([]metav1.Condition), "Valid")
}

// edited reports whether an object was created (before == nil) or deleted (after == nil), or
// whether its spec, its labels or [RoutedAnnotation] differ.
func edited(before, after metav1.Object) bool {
	if before == nil || after == nil || !maps.Equal(before.GetLabels(), after.GetLabels()) {
		return true
	}
	if isRouted(before) != isRouted(after) {
		return true
	}
	// After a gap in a watch, the same generation may belong to a recreated object. After a restore
	// of etcd, it may have another spec.
	if before.GetUID() != after.GetUID() || before.GetGeneration() != after.GetGeneration() {
		return true
	}
	return IsConfiguration(before) && !reflect.DeepEqual(specOf(before).Interface(), specOf(after).Interface())
}

// lastValidOf returns the field status.lastValid, or an invalid Value if the object has no such field.
func lastValidOf(o metav1.Object) reflect.Value {
	status := reflect.ValueOf(o).Elem().FieldByName("Status")
	if !status.IsValid() {
		return status
	}
	return status.FieldByName("LastValid")
}

func specOf(o metav1.Object) reflect.Value { return reflect.ValueOf(o).Elem().FieldByName("Spec") }

// maxStored is the maximum size of status.lastValid in bytes. etcd refuses objects of more than 1.5
// MiB, and an object contains both this field and the spec. A larger version is kept only in the
// memory of each process.
const maxStored = 512 << 10

func (v version) text(generation int64) string {
	stored := storedVersion{Generation: generation, Spec: withoutPassword(v.spec), references: v.references}
	text, _ := json.Marshal(stored)
	if len(text) > maxStored {
		return ""
	}
	return string(text)
}

// withoutPassword replaces the password of a BGPPeer by a placeholder.
func withoutPassword(spec any) any {
	if peer, ok := spec.(v1beta2.BGPPeerSpec); ok {
		peer.Password = lb.Secret(peer.Password).String()
		return peer
	}
	return spec
}

// load replaces the versions in memory with the stored versions. If the controller has not seen the
// current generation of an object yet, the version in memory is newer, and load keeps it.
func (k *Keeper) load(o Objects) {
	next := make(map[lb.ObjectRef]version, len(k.lastValid))
	decoded := make(map[lb.ObjectRef]decodedVersion, len(k.decoded))
	for ref, object := range o.All() {
		remembered, found := k.lastValid[ref]
		inMemory := found && remembered.uid == object.GetUID()
		if inMemory {
			next[ref] = remembered
		}
		stored := k.decoded[ref]
		if stored.uid != object.GetUID() || stored.source != lastValidOf(object).String() {
			stored = readVersion(object)
		}
		if stored.source == "" {
			continue
		}
		decoded[ref] = stored
		memoryIsNewer := stored.generation != object.GetGeneration()
		if inMemory && (memoryIsNewer || o.lacksSecret(stored.spec, remembered.Secrets)) {
			continue
		}
		delete(next, ref)
		if stored.spec != nil {
			next[ref] = stored.withPasswords(remembered, specOf(object).Interface())
		}
	}
	k.lastValid, k.decoded = next, decoded
}

// lacksSecret reports whether a version of a BGPPeer needs a Secret that this process does not
// have. The controller does not read Secrets, so it may store such a version as valid.
func (o Objects) lacksSecret(spec any, remembered map[string]Secret) bool {
	peer, ok := spec.(v1beta2.BGPPeerSpec)
	name := peer.PasswordSecret.Name
	needsSecret := ok && name != "" && o.concernsNode(peer)
	return needsSecret && !remembered[name].usable() && !secretsByName(o.Secrets)[name].usable()
}

// decodedVersion is a storedVersion together with its text, the source.
type decodedVersion struct {
	version
	generation int64
	source     string
}

// readVersion reads the stored version of an object. The result is empty if there is no valid text.
func readVersion(o metav1.Object) decodedVersion {
	source := lastValidOf(o).String()
	// JSON fills this pointer to a nil pointer only if the text has a spec.
	spec := reflect.New(specOf(o).Addr().Type())
	stored := storedVersion{Spec: spec.Interface()}
	if err := json.Unmarshal([]byte(source), &stored); err != nil {
		return decodedVersion{}
	}
	v := version{uid: o.GetUID(), references: stored.references}
	if !spec.Elem().IsNil() {
		v.spec = spec.Elem().Elem().Interface()
	}
	return decodedVersion{v, stored.Generation, source}
}

// withPasswords adds the passwords, because a stored version has none. It takes them from memory
// or, after a restart, from the current spec.
func (v version) withPasswords(remembered version, current any) version {
	v.Secrets = remembered.Secrets
	peer, ok := v.spec.(v1beta2.BGPPeerSpec)
	if !ok || peer.Password == "" {
		return v
	}
	if old, ok := remembered.spec.(v1beta2.BGPPeerSpec); ok && old.Password != "" {
		peer.Password = old.Password
	} else {
		peer.Password = current.(v1beta2.BGPPeerSpec).Password
	}
	v.spec = peer
	return v
}
