package config

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/lb"
)

// Dangling is a field whose names or selectors refer to nothing. That is no reason to deny the
// object, because the other one may come later.
type Dangling struct {
	Object lb.ObjectRef
	// Kind is the kind of the missing objects.
	Kind string
	// Message names the object and the effect.
	Message, Remedy string
	// Invalidates means that [Parse] reports a problem for the field, too.
	Invalidates bool
	// cause says only what is missing.
	cause string
}

// String returns the message and the remedy.
func (d Dangling) String() string { return d.Message + ". " + d.Remedy }

// Dangling returns the fields that refer to nothing. It leaves out Secrets, which only the speakers
// can read.
func (o Objects) Dangling() []Dangling {
	s := danglingSearch{existing: o.existingNames()}
	selections, refs := o.poolSelections(), references{Pools: poolLabels(o.Pools)}
	for ref := range o.All() {
		if selection, isAdvertisement := selections[ref]; isAdvertisement {
			s.pools(ref, selection, refs)
		}
	}
	for i := range o.Pools {
		pool := &o.Pools[i]
		if allocation := pool.Spec.AllocateTo; allocation != nil && len(o.Namespaces) > 0 {
			s.check(refTo(poolKind, pool), namespacesField, allocation.Namespaces...)
		}
	}
	for i := range o.Peers {
		if peer := &o.Peers[i]; peer.Spec.BFDProfile != "" {
			s.check(refTo(peerKind, peer), profileField, peer.Spec.BFDProfile)
		}
	}
	for i := range o.BGPAdvertisements {
		ad := &o.BGPAdvertisements[i]
		aliases := slices.DeleteFunc(slices.Clone(ad.Spec.Communities), func(text string) bool { return strings.Contains(text, ":") })
		s.check(refTo(bgpAdvertisementKind, ad), communitiesField, aliases...)
		s.check(refTo(bgpAdvertisementKind, ad), peersField, ad.Spec.Peers...)
	}
	return s.found
}

// MissingSecret describes a BGPPeer whose Secret does not exist.
func MissingSecret(peer *v1beta2.BGPPeer) Dangling {
	return secretField.dangling(refTo(peerKind, peer), []string{peer.Spec.PasswordSecret.Name})
}

// namingField is a field with the names of other objects.
type namingField struct {
	path, kind string
	// noun is what a name stands for. effect says what follows while it is missing.
	noun, effect string
	invalidates  bool
}

var (
	poolsField       = namingField{"spec.ipAddressPools", poolKind, poolKind, "it applies only to pools that exist", false}
	peersField       = namingField{"spec.peers", peerKind, peerKind, "it applies only to peers that exist", false}
	namespacesField  = namingField{"spec.serviceAllocation.namespaces", namespaceKind, namespaceKind, "it serves only the other namespaces that it selects", false}
	profileField     = namingField{"spec.bfdProfile", bfdProfileKind, bfdProfileKind, "it opens no session with these settings", true}
	secretField      = namingField{"spec.passwordSecret", "Secret", "Secret", "it opens no session with these settings", true}
	communitiesField = namingField{"spec.communities", communityKind, "community alias", "it advertises no route with these settings", true}
)

const namespaceKind = "Namespace"

// existingNames returns the names that fields can refer to, by kind.
func (o Objects) existingNames() map[string]sets.Set[string] {
	out := map[string]sets.Set[string]{namespaceKind: {}}
	for _, kind := range Kinds() {
		out[kind] = sets.New[string]()
	}
	for ref := range o.All() {
		out[ref.Kind].Insert(ref.Name)
	}
	for _, n := range o.Namespaces {
		out[namespaceKind].Insert(n.Name)
	}
	out[communityKind] = sets.KeySet(wellKnownCommunities)
	for i := range o.Communities {
		for _, alias := range o.Communities[i].Spec.Communities {
			out[communityKind].Insert(alias.Name)
		}
	}
	return out
}

type danglingSearch struct {
	existing map[string]sets.Set[string]
	found    []Dangling
}

func (s *danglingSearch) pools(ref lb.ObjectRef, selection poolSelection, refs references) {
	hasNamedPool := s.existing[poolKind].HasAny(selection.names...)
	if hasNamedPool || len(selection.among(refs)) > 0 {
		s.check(ref, poolsField, selection.names...)
		return
	}
	remedy := "Create a pool."
	switch {
	case len(selection.names) > 0:
		remedy = poolsField.remedy(selection.names)
	case len(selection.selectors) > 0:
		remedy = "Label a pool, or correct spec.ipAddressPoolSelectors."
	}
	message := fmt.Sprintf("%s %s selects no existing IPAddressPool and has no effect", ref.Kind, ref.Name)
	s.found = append(s.found, Dangling{Object: ref, Kind: poolKind, Message: message, Remedy: remedy})
}

func (s *danglingSearch) check(ref lb.ObjectRef, field namingField, names ...string) {
	missing := slices.DeleteFunc(slices.Clone(names), s.existing[field.kind].Has)
	if len(missing) > 0 {
		s.found = append(s.found, field.dangling(ref, missing))
	}
}

func (f namingField) dangling(ref lb.ObjectRef, missing []string) Dangling {
	return Dangling{
		Object: ref, Kind: f.kind, Invalidates: f.invalidates, Remedy: f.remedy(missing),
		Message: fmt.Sprintf("%s %s names the missing %s %s: %s", ref.Kind, ref.Name, f.noun, quoted(missing), f.effect),
		cause:   fmt.Sprintf("the %s %s does not exist", f.noun, quoted(missing)),
	}
}

func (f namingField) remedy(missing []string) string {
	return fmt.Sprintf("Create the %s %s, or correct %s.", f.noun, quoted(missing), f.path)
}

func quoted(names []string) string {
	out := make([]string, len(names))
	for i, name := range names {
		out[i] = fmt.Sprintf("%.253q", name)
	}
	return lb.JoinNames(out)
}

// DanglingAfter returns what dangles because of a change, and all that dangles in the changed objects.
func DanglingAfter(before, after Objects, changed sets.Set[lb.ObjectRef]) []Dangling {
	known := sets.New(before.Dangling()...)
	return slices.DeleteFunc(after.Dangling(), func(d Dangling) bool { return known.Has(d) && !changed.Has(d.Object) })
}
