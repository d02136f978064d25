package config_test

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

// state is one state of the objects, with the expected result.
type state struct {
	pools []v1beta1.IPAddressPool
	// inUse holds the first address of each pool that is in use.
	inUse      map[lb.PoolName]string
	incomplete bool
	// invalid names the objects that have a problem.
	invalid []string
}

func TestLastValidVersionOfPools(t *testing.T) {
	blue, green := pool("blue", "192.0.2.0/24"), pool("green", "198.51.100.0/24")
	typo := pool("blue", "192.0.2.0/33")
	both := map[lb.PoolName]string{"blue": "192.0.2.0", "green": "198.51.100.0"}
	younger := func(p v1beta1.IPAddressPool) v1beta1.IPAddressPool { return with(p, created(time.Hour)) }

	for name, states := range map[string][]state{
		"the last valid version is used while the pool is invalid, even if other pools change": {
			{pools: []v1beta1.IPAddressPool{blue, green}, inUse: both},
			{pools: []v1beta1.IPAddressPool{typo, green}, inUse: both, invalid: []string{"blue"}},
			{pools: []v1beta1.IPAddressPool{typo, pool("green", "203.0.113.0/24")}, inUse: map[lb.PoolName]string{"blue": "192.0.2.0", "green": "203.0.113.0"}, invalid: []string{"blue"}},
		},
		"the last valid version is used until the pool is corrected": {
			{pools: []v1beta1.IPAddressPool{blue}, inUse: map[lb.PoolName]string{"blue": "192.0.2.0"}},
			{pools: []v1beta1.IPAddressPool{typo}, inUse: map[lb.PoolName]string{"blue": "192.0.2.0"}, invalid: []string{"blue"}},
			{pools: []v1beta1.IPAddressPool{pool("blue", "203.0.113.0/24")}, inUse: map[lb.PoolName]string{"blue": "203.0.113.0"}},
			{pools: []v1beta1.IPAddressPool{typo}, inUse: map[lb.PoolName]string{"blue": "203.0.113.0"}, invalid: []string{"blue"}},
		},
		"the last valid version is dropped with the pool, and is not used for a new pool of the same name": {
			{pools: []v1beta1.IPAddressPool{blue, green}, inUse: both},
			{pools: []v1beta1.IPAddressPool{typo, green}, inUse: both, invalid: []string{"blue"}},
			{pools: []v1beta1.IPAddressPool{green}, inUse: map[lb.PoolName]string{"green": "198.51.100.0"}},
			{pools: []v1beta1.IPAddressPool{typo, green}, inUse: map[lb.PoolName]string{"green": "198.51.100.0"}, invalid: []string{"blue"}, incomplete: true},
		},
		"the last valid version is unknown after a restart if it was not stored": {
			{pools: []v1beta1.IPAddressPool{typo, green}, inUse: map[lb.PoolName]string{"green": "198.51.100.0"}, invalid: []string{"blue"}, incomplete: true},
			{pools: []v1beta1.IPAddressPool{blue, green}, inUse: both},
		},
		"the last valid version is used if the changed pool overlaps an older pool": {
			{pools: []v1beta1.IPAddressPool{blue, younger(green)}, inUse: both},
			{pools: []v1beta1.IPAddressPool{blue, younger(pool("green", "198.51.100.0/24", "192.0.2.128/25"))}, inUse: both, invalid: []string{"green"}},
		},
		"the last valid version is used if the changed pool overlaps a newer pool": {
			{pools: []v1beta1.IPAddressPool{blue, younger(green)}, inUse: both},
			{pools: []v1beta1.IPAddressPool{pool("blue", "192.0.2.0/24", "198.51.100.128/25"), younger(green)}, inUse: both, invalid: []string{"blue"}},
			{pools: []v1beta1.IPAddressPool{pool("blue", "192.0.2.0/24", "198.51.100.128/25")}, inUse: map[lb.PoolName]string{"blue": "192.0.2.0"}},
		},
		"a new pool that overlaps a last valid version is not used": {
			{pools: []v1beta1.IPAddressPool{blue}, inUse: map[lb.PoolName]string{"blue": "192.0.2.0"}},
			{
				pools: []v1beta1.IPAddressPool{typo, younger(pool("red", "192.0.2.0/28"))},
				inUse: map[lb.PoolName]string{"blue": "192.0.2.0"}, invalid: []string{"blue", "red"}, incomplete: true,
			},
		},
		"a changed pool that overlaps a last valid version falls back to its own last valid version": {
			{pools: []v1beta1.IPAddressPool{blue, younger(green)}, inUse: both},
			{pools: []v1beta1.IPAddressPool{typo, younger(pool("green", "192.0.2.0/28"))}, inUse: both, invalid: []string{"blue", "green"}},
			{pools: []v1beta1.IPAddressPool{younger(pool("green", "192.0.2.0/28"))}, inUse: map[lb.PoolName]string{"green": "192.0.2.0"}},
		},
	} {
		t.Run(name, func(t *testing.T) {
			var keeper config.Keeper
			for i, m := range states {
				c, problems := keeper.Parse(config.Objects{Pools: m.pools})
				m.check(t, i, c, problems)
			}
		})
	}
}

func (m state) check(t *testing.T, i int, c lb.Config, problems []lb.Problem) {
	t.Helper()
	inUse := map[lb.PoolName]string{}
	for _, p := range c.Pools {
		inUse[p.Name] = p.Ranges[0].First.String()
	}
	var invalid []string
	for _, p := range problems {
		invalid = append(invalid, p.Object.Name)
	}
	if diff := cmp.Diff(m.inUse, inUse); diff != "" {
		t.Errorf("state %d: in use (-want +got):\n%s", i, diff)
	}
	if diff := cmp.Diff(m.invalid, invalid, byValue); diff != "" {
		t.Errorf("state %d: with problems (-want +got):\n%s%v", i, diff, problems)
	}
	if c.PoolsIncomplete != m.incomplete {
		t.Errorf("state %d: pools incomplete: %t, want %t", i, c.PoolsIncomplete, m.incomplete)
	}
}

func TestLastValidVersionOfL2Advertisements(t *testing.T) {
	nodes := []lb.Node{node("a", "zone=z1"), node("b", "zone=z2")}
	good := l2("lan", v1beta1.L2AdvertisementSpec{NodeSelectors: selecting("zone=z1")})
	bad := l2("lan", v1beta1.L2AdvertisementSpec{NodeSelectors: invalidSelector()})

	var keeper config.Keeper
	keeper.Parse(config.Objects{Nodes: nodes, L2Advertisements: []v1beta1.L2Advertisement{good}})
	nodes = append(nodes, node("c", "zone=z1"))
	c, problems := keeper.Parse(config.Objects{Nodes: nodes, L2Advertisements: []v1beta1.L2Advertisement{bad}})

	want := []lb.L2Advertisement{{Name: "lan", Nodes: []lb.NodeName{"a", "c"}}}
	if diff := cmp.Diff(want, c.L2Advertisements, byValue); diff != "" {
		t.Errorf("the last valid version with the current nodes (-want +got):\n%s", diff)
	}
	if len(problems) != 1 || problems[0].Field != "spec.nodeSelectors[0]" {
		t.Errorf("problems %v, want one problem, in spec.nodeSelectors[0]", problems)
	}
	if c, _ := keeper.Parse(config.Objects{Nodes: nodes}); len(c.L2Advertisements) != 0 {
		t.Errorf("the deleted advertisement is still in use: %v", c.L2Advertisements)
	}
}

func TestInvalidAdvertisementDoesNotMakePoolsIncomplete(t *testing.T) {
	bad := l2("lan", v1beta1.L2AdvertisementSpec{NodeSelectors: invalidSelector()})
	c, problems := config.Parse(config.Objects{Pools: []v1beta1.IPAddressPool{pool("blue", "192.0.2.0/24")}, L2Advertisements: []v1beta1.L2Advertisement{bad}})
	if c.PoolsIncomplete || len(problems) != 1 {
		t.Errorf("pools incomplete: %t, problems: %v", c.PoolsIncomplete, problems)
	}
}

// Services may still have addresses of a deleted pool. These addresses stay announced. All nodes
// must elect the same owner, so the advertisements must select the same pools in a running process
// and in a restarted process.
func TestAdvertisementsStillSelectDeletedPools(t *testing.T) {
	blue, green := pool("blue", "192.0.2.0/24"), pool("green", "198.51.100.0/24")
	blue.Labels = labels("zone=lan")
	var controller config.Keeper
	o := store(&controller, config.Objects{
		Pools: []v1beta1.IPAddressPool{blue, green}, RecordedPools: []string{"blue", "green"},
		L2Advertisements: []v1beta1.L2Advertisement{
			l2("all", v1beta1.L2AdvertisementSpec{}),
			l2("by-label", v1beta1.L2AdvertisementSpec{IPAddressPoolSelectors: selecting("zone=lan")}),
			l2("by-name", v1beta1.L2AdvertisementSpec{IPAddressPools: []string{"blue"}}),
			l2("others", v1beta1.L2AdvertisementSpec{IPAddressPools: []string{"green"}}),
		},
	})
	var running config.Keeper
	running.Parse(o)
	o.Pools = []v1beta1.IPAddressPool{green}
	var restartedController config.Keeper
	for step, o := range []config.Objects{o, store(&restartedController, o)} {
		for name, keeper := range map[string]*config.Keeper{"running": &running, "restarted": {}} {
			c, _ := keeper.Parse(o)
			got := map[string][]lb.PoolName{}
			for _, ad := range c.L2Advertisements {
				got[ad.Name] = ad.Pools
			}
			want := map[string][]lb.PoolName{"all": {"blue", "green"}, "by-label": {"blue"}, "by-name": {"blue"}, "others": {"green"}}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("step %d: pools of the advertisements in a %s process (-want +got):\n%s", step, name, diff)
			}
		}
	}

	o.RecordedPools = []string{"green"}
	o = store(&controller, o)
	if text := o.L2Advertisements[1].Status.LastValid; strings.Contains(text, "blue") {
		t.Errorf("the deleted pool is still stored, although no Service has an address from it: %s", text)
	}
}
