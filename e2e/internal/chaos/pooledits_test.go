package chaos

import (
	"math/rand/v2"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

// The webhook rejects pools that have the same address, so an edit must remove an address from its
// old pool first.
func TestEditedPoolsNeverOverlap(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 0))
	for range 1000 {
		before, next := randomLayout(random), randomLayout(random)
		stays, added := 0, 0
		_ = before.each(next, func(pool int, now, remaining, after []int) error {
			for _, address := range remaining {
				if !slices.Contains(now, address) || !slices.Contains(after, address) {
					t.Errorf("%v to %v: address %d is listed as remaining in pool %d, but is not in that pool in both layouts", before, next, address, pool)
				}
			}
			for _, address := range after {
				if next[address] != pool {
					t.Errorf("%v to %v: pool %d gets address %d", before, next, pool, address)
				}
			}
			stays, added = stays+len(remaining), added+len(after)-len(remaining)
			return nil
		})
		if stays+added != editedAddresses {
			t.Errorf("%v to %v: %d addresses stay and %d move, want %d in total", before, next, stays, added, editedAddresses)
		}
	}
}

// The Service requests a different IPv6 address, but the same IPv4 address.
func TestRenumberedServiceKeepsIPv4(t *testing.T) {
	before := versionOf("a", renumberedService, "192.168.14.1 fd00:14::1", requesting(renumbering[0].request))
	for addresses, violations := range map[string]int{"192.168.14.1 fd00:14:1::1": 0, "fd00:14:1::1": 1, "192.168.14.2 fd00:14:1::1": 1} {
		h := emptyHistory()
		after := versionOf("a", renumberedService, addresses, requesting(renumbering[1].request))
		for _, svc := range []*corev1.Service{&before, &after} {
			h.update(svc)
		}
		if got, losses := h.collect(); len(got) != violations || len(losses) > 0 {
			t.Errorf("%s: got %q and %d losses, want %d violations", addresses, got, len(losses), violations)
		}
	}
}
