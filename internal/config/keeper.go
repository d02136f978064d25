package config

import (
	"maps"
	"reflect"
	"slices"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
)

// Keeper compiles the objects after each change. While an object is invalid, its last valid version
// stays in use. If that version refers to deleted objects, the Keeper uses their last known content.
//
// The controller stores the last valid version in the object itself: see [Keeper.LastValid]. Every
// process uses the stored version, so a restarted process makes the same decisions as the others.
// The Keeper falls back to the version in its memory in two cases: no version is stored yet for the
// object's current generation, or the installed CRDs lack the field status.lastValid. Passwords are
// never stored: a restarted process takes them from the current BGPPeer and Secret.
//
// A Keeper is not safe for concurrent use.
type Keeper struct {
	lastValid map[lb.ObjectRef]version
	// decoded saves decoding status.lastValid again while it stays the same.
	decoded map[lb.ObjectRef]decodedVersion
	// poolLabels holds the labels of all pools by name, including deleted pools.
	poolLabels map[string]map[string]string
}

// maxDeletedPools limits how many deleted pools a Keeper remembers.
const maxDeletedPools = 1000

// history holds what a Keeper knows about earlier versions of the objects.
type history struct {
	// inUse marks the objects whose spec was already in use. In a conflict, a marked object wins
	// even if the other object is older.
	inUse map[lb.ObjectRef]bool
	// replaced marks the objects whose current spec was replaced by their last valid spec.
	replaced map[lb.ObjectRef]bool
	// references holds the references of each last valid version that is in use.
	references map[lb.ObjectRef]references
	// recordedPools holds the labels of the RecordedPools. Advertisements still select deleted ones,
	// so each of their addresses stays announced until a new pool contains that address.
	recordedPools map[string]map[string]string
}

// Parse is like the package-level function Parse, but keeps last valid versions in use. It returns
// the problems of the current objects, including conflicts with a last valid version.
func (k *Keeper) Parse(o Objects) (lb.Config, []lb.Problem) {
	k.load(o)
	k.rememberPools(o.Pools)
	var problems []lb.Problem
	for {
		replaced := k.replaceInvalid(o, problems)
		c, found, refs := parse(replaced)
		more := union(problems, causes(found, problems, replaced.history))
		if len(more) == len(problems) {
			k.update(o, problems, refs)
			return c, problems
		}
		// An object that conflicts with a last valid version is itself replaced by its last valid
		// version.
		problems = more
	}
}

// OwnProblems returns the problems that the speaker of o.Node reports. It leaves out those of
// BGPPeers and BGPAdvertisements for other nodes. Call it after Parse, with the same objects.
func (k *Keeper) OwnProblems(o Objects, problems []lb.Problem) []lb.Problem {
	elsewhere := objectsOf(problems)
	for ref, object := range o.All() {
		if !elsewhere[ref] {
			continue
		}
		last, wasValid := k.lastValid[ref]
		usesLast := wasValid && o.concernsNode(last.spec)
		elsewhere[ref] = !usesLast && !o.concernsNode(specOf(object).Interface())
	}
	return slices.DeleteFunc(slices.Clone(problems), func(p lb.Problem) bool { return elsewhere[p.Object] })
}

func (k *Keeper) rememberPools(pools []v1beta1.IPAddressPool) {
	if k.poolLabels == nil || len(k.poolLabels) > len(pools)+maxDeletedPools {
		k.poolLabels = map[string]map[string]string{}
	}
	for _, last := range k.lastValid {
		for name, labels := range last.Pools {
			if _, known := k.poolLabels[name]; !known {
				k.poolLabels[name] = labels
			}
		}
	}
	maps.Copy(k.poolLabels, poolLabels(pools))
}

// causes returns the problems that are not known yet, except those that may be a consequence of
// other problems. For example, the problem of a peer may disappear when the last valid version of
// its BFDProfile is used.
func causes(found, known []lb.Problem, h history) []lb.Problem {
	before := sets.New(known...)
	fresh := slices.DeleteFunc(slices.Clone(found), func(p lb.Problem) bool { return h.replaced[p.Object] || before.Has(p) })
	if len(fresh) == 0 {
		return nil
	}
	first := slices.MinFunc(fresh, func(a, b lb.Problem) int { return dependencyOrder(a) - dependencyOrder(b) })
	return slices.DeleteFunc(fresh, func(p lb.Problem) bool { return dependencyOrder(p) > dependencyOrder(first) })
}

// dependencyOrder is higher for kinds that refer to other kinds.
func dependencyOrder(p lb.Problem) int {
	switch p.Object.Kind {
	case bgpAdvertisementKind:
		return 2
	case peerKind:
		return 1
	}
	return 0
}

func union(problems, more []lb.Problem) []lb.Problem {
	all := append(slices.Clone(problems), more...)
	slices.SortFunc(all, compareProblems)
	return slices.Compact(all)
}

// replaceInvalid returns a copy of the objects. In the copy, each object with a problem has its
// last valid spec, if such a spec exists.
func (k *Keeper) replaceInvalid(o Objects, problems []lb.Problem) Objects {
	if len(problems) > 0 { // their specs change below
		o = o.Filter(func(Object) bool { return true })
	}
	o.history = history{
		inUse: map[lb.ObjectRef]bool{}, replaced: map[lb.ObjectRef]bool{}, references: map[lb.ObjectRef]references{},
		recordedPools: map[string]map[string]string{},
	}
	for _, name := range o.RecordedPools {
		o.history.recordedPools[name] = k.poolLabels[name]
	}
	withProblem := objectsOf(problems)
	for ref, object := range o.All() {
		last, ok := k.lastValid[ref]
		if !ok {
			continue
		}
		spec := specOf(object)
		current := spec.Interface()
		// The first comparison is faster. The second also takes an empty list for a missing one.
		unchanged := reflect.DeepEqual(last.spec, current) || equality.Semantic.DeepEqual(last.spec, current)
		invalid := withProblem[ref]
		if invalid {
			spec.Set(reflect.ValueOf(last.spec))
			o.history.references[ref], o.history.replaced[ref] = last.references, !unchanged
		}
		o.history.inUse[ref] = unchanged || invalid
	}
	return o
}

// update remembers the objects that are valid now, and forgets deleted objects.
func (k *Keeper) update(o Objects, problems []lb.Problem, refs references) {
	next, invalid := make(map[lb.ObjectRef]version, len(k.lastValid)), objectsOf(problems)
	for ref, object := range o.All() {
		if !invalid[ref] {
			spec := specOf(object).Interface()
			next[ref] = version{uid: object.GetUID(), spec: spec, references: refs.usedBy(spec)}
		} else if last, ok := k.lastValid[ref]; ok {
			last.Pools = refs.usedBy(last.spec).Pools
			next[ref] = last
		}
	}
	k.lastValid = next
}

// objectsOf returns the objects that have problems. A set keeps lookups fast, because one object
// can have very many problems.
func objectsOf(problems []lb.Problem) map[lb.ObjectRef]bool {
	out := map[lb.ObjectRef]bool{}
	for _, p := range problems {
		out[p.Object] = true
	}
	return out
}
