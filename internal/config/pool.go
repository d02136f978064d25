package config

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"k8s.io/utils/third_party/forked/golang/btree"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
)

const poolKind = "IPAddressPool"

// usedRange is a range of a valid pool, with the text that the user wrote.
type usedRange struct {
	lb.Range
	text string
	pool string
}

// usedRanges holds non-overlapping ranges, sorted by their last address. It is a B-tree, because a
// pool can have 100,000 ranges.
type usedRanges = *btree.BTree[usedRange]

// overlapping returns the first range that overlaps with r, if there is one.
func overlapping(used usedRanges, r lb.Range) (found usedRange, overlaps bool) {
	used.AscendGreaterOrEqual(usedRange{Range: lb.Range{Last: r.First}}, func(next usedRange) bool {
		found, overlaps = next, next.Overlaps(r)
		return false
	})
	return found, overlaps
}

func parsePools(all *report, o Objects) []lb.Pool {
	var pools []lb.Pool
	const degree = 8
	used := btree.New(degree, func(a, b usedRange) bool { return a.Last.Less(b.Last) })
	for _, raw := range byPrecedence(poolKind, o.Pools, o.history.inUse) {
		r := all.forObject(refTo(poolKind, raw))
		pool := parsePool(r, *raw, o.Namespaces)
		pool.Followed = o.parseFollowed(r, *raw, pools)
		if raw.Spec.NodeAddresses != nil {
			pool.Nodes = o.parseNodeAddresses(r, raw.Spec)
		}
		parseRanges(r, &pool, *raw, used)
		if !r.invalid {
			pools = append(pools, pool)
			continue
		}
		for _, unused := range pool.Ranges {
			used.Delete(usedRange{Range: unused})
		}
	}
	for i := range pools {
		addFollowedRanges(&pools[i], used)
	}
	for i := range pools {
		if pools[i].Nodes != nil {
			leaveToRanges(&pools[i], used)
		}
	}
	slices.SortFunc(pools, comparePools)
	return pools
}

// comparePools sorts pools by priority, and then by name. Priority 0 comes last.
func comparePools(a, b lb.Pool) int {
	return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.Name, b.Name))
}

func rank(p lb.Pool) int {
	if p.ServiceAllocation == nil || p.ServiceAllocation.Priority == 0 {
		return math.MaxInt
	}
	return p.ServiceAllocation.Priority
}

func parsePool(r *objectReport, raw v1beta1.IPAddressPool, namespaces []Namespace) lb.Pool {
	pool := lb.Pool{
		Name:          lb.PoolName(raw.Name),
		AutoAssign:    raw.Spec.AutoAssign == nil || *raw.Spec.AutoAssign,
		AvoidBuggyIPs: raw.Spec.AvoidBuggyIPs,
		AnswerPing:    raw.Spec.AnswerPing,
		Routed:        isRouted(&raw),

		AnnouncedExternally:    raw.Spec.AnnouncedExternally,
		AllowClusterAddresses:  raw.Spec.AllowClusterAddresses,
		IgnoreConflicts:        raw.Spec.ConflictDetection == v1beta1.ConflictDetectionDisabled,
		MaxAddressesPerService: int(raw.Spec.MaxAddressesPerService),
	}
	if n := pool.MaxAddressesPerService; n < 0 || n > lb.MaxAddresses {
		r.add("spec.maxAddressesPerService", "%d is not between 1 and %d", n, lb.MaxAddresses)
	}
	if d := raw.Spec.ConflictDetection; !pool.IgnoreConflicts && d != "" && d != v1beta1.ConflictDetectionEnabled {
		r.add("spec.conflictDetection", "%q is neither Enabled nor Disabled", d)
	}
	if raw.Spec.AllocateTo != nil {
		pool.ServiceAllocation = parseServiceAllocation(r, *raw.Spec.AllocateTo, namespaces)
	}
	return pool
}

func parseServiceAllocation(r *objectReport, raw v1beta1.ServiceAllocation, namespaces []Namespace) *lb.ServiceAllocation {
	const field = "spec.serviceAllocation"
	r.checkDuplicates(field+".namespaces", raw.Namespaces)
	selectors := r.selectors(field+".namespaceSelectors", raw.NamespaceSelectors)
	a := &lb.ServiceAllocation{
		Priority:         raw.Priority,
		AnyNamespace:     len(raw.Namespaces) == 0 && len(raw.NamespaceSelectors) == 0,
		Namespaces:       slices.Clone(raw.Namespaces),
		ServiceSelectors: r.selectors(field+".serviceSelectors", raw.ServiceSelectors),
	}
	for _, ns := range namespaces {
		if selectors.Match(ns.Labels) {
			a.Namespaces = append(a.Namespaces, ns.Name)
		}
	}
	a.Namespaces = lb.SortedSet(a.Namespaces)
	return a
}

// parseRanges sets the ranges of the pool, and adds them to the used ranges.
func parseRanges(r *objectReport, pool *lb.Pool, raw v1beta1.IPAddressPool, used usedRanges) {
	if len(raw.Spec.Addresses)+len(raw.Spec.FollowNetwork) == 0 && raw.Spec.NodeAddresses == nil {
		r.add("spec.addresses", "pool %q has no prefixes defined", raw.Name)
	}
	for i, text := range raw.Spec.Addresses {
		field := fmt.Sprintf("spec.addresses[%d]", i)
		parsed, err := ParseRange(text)
		if err != nil {
			r.add(field, "%s", err)
			continue
		}
		if other, overlaps := overlapping(used, parsed); overlaps {
			r.add(field, "CIDR %q in pool %q overlaps with already defined CIDR %q in pool %q%s", text,
				raw.Name, other.text, other.pool, howToMove(raw.Name, other.pool))
			continue
		}
		used.ReplaceOrInsert(usedRange{Range: parsed, text: text, pool: raw.Name})
		pool.Ranges = append(pool.Ranges, parsed)
	}
}

// howToMove returns a hint for users who cause an overlap while they move addresses to another pool.
func howToMove(to, from string) string {
	if to == from {
		return ""
	}
	return fmt.Sprintf("; to move addresses, remove them from pool %q first", from)
}
