package allocator

import (
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/controller/clustertest"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

func poolsOf(t *testing.T, addresses ...string) lb.Config {
	t.Helper()
	c, problems := config.Parse(config.Objects{Pools: []v1beta1.IPAddressPool{*clustertest.Pool("blue", addresses...)}})
	if len(problems) > 0 {
		t.Fatal(problems)
	}
	return c
}

func TestALoadWakesTheServicesThatGetAnAddress(t *testing.T) {
	a := New(Options{})
	var woken []lb.ServiceKey
	a.OnOutdated(func(key lb.ServiceKey) { woken = append(woken, key) })
	pools := poolsOf(t, "192.0.2.1/32")
	gone, web := kube.Service(clustertest.Service("gone", 0)), kube.Service(clustertest.Service("web", 1))
	a.Prepare(pools, nil)
	a.Remove(lb.Service{Key: gone.Key})
	a.Load(pools, nil, []lb.Service{gone, web})
	if got := lb.JoinAddresses(a.Addresses(web.Key)); got != "192.0.2.1" {
		t.Errorf("the remaining Service has %q", got)
	}
	if !slices.Contains(woken, web.Key) || slices.Contains(woken, gone.Key) {
		t.Errorf("woken: %v", woken)
	}
	a.Reset()
	if a.IsLoaded() {
		t.Error("the allocator is loaded after a reset")
	}
}

func TestOnlyANewLeaderAndRemovedAddressesStartTheGracePeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := New(Options{Grace: time.Minute})
		for _, step := range []struct {
			name, addresses string
			outdated        bool
			grace           time.Duration
		}{
			{"a new leader", "192.0.2.0/28", true, time.Minute},
			{"the period ends", "192.0.2.0/28", true, 0},
			{"nothing changes", "192.0.2.0/28", false, 0},
			{"the pool grows", "192.0.2.0/24", true, 0},
			{"the pool shrinks", "192.0.2.0/28", true, time.Minute},
		} {
			pools := poolsOf(t, step.addresses)
			outdated, grace := a.Prepare(pools, nil)
			if outdated != step.outdated || grace != step.grace {
				t.Errorf("%s: outdated %t and grace %s, want %t and %s", step.name, outdated, grace, step.outdated, step.grace)
			}
			a.Load(pools, nil, nil)
			time.Sleep(time.Minute)
		}
	})
}

func TestAServiceDeletedDuringAListCallGetsNoAddress(t *testing.T) {
	a := New(Options{})
	blue := lb.Config{Pools: []lb.Pool{{Name: "blue", AutoAssign: true, Ranges: []lb.Range{{First: netip.MustParseAddr("192.0.2.1"), Last: netip.MustParseAddr("192.0.2.1")}}}}}
	a.Prepare(blue, nil)
	listed := kube.Service(clustertest.Service("deleted", 0))
	a.Remove(lb.Service{Key: listed.Key})
	a.Load(blue, nil, []lb.Service{listed})
	if got := a.Decide(kube.Service(clustertest.Service("new", 1))); len(got.Addresses) != 1 {
		t.Errorf("the next Service gets %+v, want the address of the deleted Service", got)
	}
}
