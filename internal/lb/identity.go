package lb

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// ServiceKey is the namespace and the name of a Service.
type ServiceKey struct {
	Namespace string
	Name      string
}

// String returns "namespace/name", the form in logs, metrics and events.
func (k ServiceKey) String() string { return k.Namespace + "/" + k.Name }

// Compare sorts by namespace, then by name.
func (k ServiceKey) Compare(o ServiceKey) int {
	if c := strings.Compare(k.Namespace, o.Namespace); c != 0 {
		return c
	}
	return strings.Compare(k.Name, o.Name)
}

// NodeName is the name of a Kubernetes Node. The node's speaker uses this name in memberlist.
type NodeName string

// PoolName is the name of an IPAddressPool.
type PoolName string

// SortedSet sorts the values and removes duplicates, both in place.
func SortedSet[T cmp.Ordered](values []T) []T {
	slices.Sort(values)
	return slices.Compact(values)
}

// maxNames is the number of names that a message shows from a long list.
const maxNames = 5

// InSorted reports whether a sorted list has a value.
func InSorted[T cmp.Ordered](sorted []T, value T) bool {
	_, found := slices.BinarySearch(sorted, value)
	return found
}

// Filter returns a new slice with the values to keep, or nil if there are none.
func Filter[T any](values []T, keep func(T) bool) (kept []T) {
	for _, v := range values {
		if keep(v) {
			kept = append(kept, v)
		}
	}
	return kept
}

// SetList stores a list in a map. It deletes the key of an empty list, so that the map does not grow.
func SetList[K comparable, V any](m map[K][]V, key K, list []V) {
	if len(list) == 0 {
		delete(m, key)
	} else {
		m[key] = list
	}
}

// JoinNames lists names for a message: "node-a, node-b". For a long list, it returns the first five
// names and a count: "and 7 more".
func JoinNames[N any](names []N) string {
	first, more := FirstNames(names)
	if more == 0 {
		return JoinAll(first)
	}
	return fmt.Sprintf("%s and %d more", JoinAll(first), more)
}

// FirstNames returns the names that JoinNames lists, and the number of the others.
func FirstNames[N any](names []N) (first []N, more int) {
	more = len(names) - maxNames
	if more <= 1 { // "and 1 more" would not be shorter than the name itself
		return names, 0
	}
	return names[:maxNames], more
}

// JoinAll is like JoinNames, but never shortens the list.
func JoinAll[N any](names []N) string {
	return join(names, ", ", func(name N) string { return fmt.Sprint(name) })
}

func join[T any](values []T, separator string, text func(T) string) string {
	texts := make([]string, len(values))
	for i, v := range values {
		texts[i] = text(v)
	}
	return strings.Join(texts, separator)
}
