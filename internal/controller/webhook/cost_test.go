package webhook

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/herald-lb/herald/internal/config"
)

// advertisementsOfOnePool are formats for the advertisement of the pool with a number.
var advertisementsOfOnePool = map[string]string{
	"BGP":         "BGPAdvertisement p%d: {ipAddressPools: [p%[1]d]}",
	"communities": "BGPAdvertisement p%d: {ipAddressPools: [p%[1]d], communities: ['1:%[1]d']}",
	"layer 2":     "L2Advertisement p%d: {ipAddressPools: [p%[1]d]}",
}

// withPools returns a cluster in which each pool has its own advertisement, and each object has its
// last valid version.
func withPools(t testing.TB, count int, advertisement string) (c cluster) {
	for n := range count {
		pool := fmt.Sprintf("IPAddressPool p%d: {addresses: [10.%d.%d.0/28]}", n, n/256, n%256)
		c = c.with(t, pool, fmt.Sprintf(advertisement, n))
	}
	var keeper config.Keeper
	keeper.Parse(c.objects)
	texts := keeper.LastValid(c.objects)
	for ref, object := range c.objects.All() {
		config.SetLastValid(object, texts[ref])
	}
	return c
}

// Allocated bytes stand for work here, because they do not depend on the load of the machine.
func TestAReviewGrowsNoFasterThanTheConfiguration(t *testing.T) {
	for name, advertisement := range advertisementsOfOnePool {
		allocated := func(pools int) uint64 {
			c := withPools(t, pools, advertisement)
			var before, after runtime.MemStats
			runtime.ReadMemStats(&before)
			answer := c.review(t, "metallb-system", "create "+allL2) // affects all pools
			runtime.ReadMemStats(&after)
			if !answer.Allowed {
				t.Fatal(answer.Result.Message)
			}
			return after.TotalAlloc - before.TotalAlloc
		}
		if few, many := allocated(30), allocated(300); many > 12*few {
			t.Errorf("%s: %d bytes beside 30 pools, but %d beside 300", name, few, many)
		}
	}
}

func BenchmarkReview(b *testing.B) {
	for name, advertisement := range advertisementsOfOnePool {
		for _, pools := range []int{200, 2000} {
			b.Run(fmt.Sprintf("%s/%d pools", name, pools), func(b *testing.B) {
				c := withPools(b, pools, advertisement)
				for b.Loop() {
					c.review(b, "metallb-system", "create "+blue)
				}
			})
		}
	}
}
