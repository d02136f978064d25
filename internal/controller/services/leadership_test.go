package services

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/controller/allocator"
	"github.com/herald-lb/herald/internal/controller/clustertest"
	"github.com/herald-lb/herald/internal/controller/leader"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/outlook"
)

// The result does not depend on the order in which the controller reads the Services.
func TestARestartKeepsEveryAddress(t *testing.T) {
	for seed := range uint64(20) {
		r := rand.New(rand.NewPCG(seed, 0))
		objects := []client.Object{clustertest.Pool("blue", "192.0.2.0/28"), clustertest.Service("early", 0)}
		names := []string{"early"} // this Service is the oldest and the first in the queue, but has no address
		want := map[string]string{"early": ""}
		for i, ip := range r.Perm(16) {
			name, ip := fmt.Sprintf("web-%d", i), fmt.Sprintf("192.0.2.%d", ip)
			objects = append(objects, clustertest.Service(name, 10+i, clustertest.Holding(ip, "blue")))
			names, want[name] = append(names, name), ip+" blue"
		}
		c := newCluster(t, objects...)
		c.reconcileNamed(names...)
		c.WantStatuses(want)
		c.WantWrites(0)
	}
}

func TestAServiceThatMovesAtARestartDoesNotGetTheAddressOfAnother(t *testing.T) {
	c := newCluster(t, clustertest.Pool("blue", "192.0.2.1-192.0.2.2"),
		clustertest.Service("moves", 0, clustertest.Holding("203.0.113.1", "gone")), clustertest.Service("stays", 1, clustertest.Holding("192.0.2.1", "blue")))
	c.lookAtPools()
	c.WantStatuses(map[string]string{"moves": "192.0.2.2 blue", "stays": "192.0.2.1 blue"})
	c.WantWrites(1)
}

func TestANewLeaderKnowsWritesThatItsCacheDoesNotShowYet(t *testing.T) {
	c := newCluster(t, clustertest.Pool("blue", "192.0.2.1-192.0.2.2"), clustertest.Service("served", 0), clustertest.Service("fresh", 1))
	before := c.Service("served")
	c.reconcileNamed("served")
	c.lagging[client.ObjectKeyFromObject(before)] = before
	c.restart()
	c.reconcileNamed("fresh", "served")
	c.WantStatuses(map[string]string{"served": "192.0.2.1 blue", "fresh": "192.0.2.2 blue"})
}

func TestAStandbyDecidesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, clustertest.Pool("blue", "192.0.2.1/32"), clustertest.Service("web", 0))
		stop := c.lead()
		c.reconcileNamed("web")
		c.WantStatuses(map[string]string{"web": "192.0.2.1 blue"})
		stop()
		if c.controller.loaded.Load() != nil {
			t.Error("the allocator keeps its state after this replica stopped leading")
		}
		c.NewEvents()
		c.Writes.Store(0)
		c.Create(clustertest.Service("late", 1))
		c.setAddresses("blue", "192.0.2.1-192.0.2.2")
		c.readCluster()
		c.controller.Enqueue(lb.ServiceKey{Namespace: "default", Name: "late"})
		c.WantWrites(0)
		c.WantEvents()

		defer c.lead()()
		c.WantStatuses(map[string]string{"web": "192.0.2.1 blue", "late": "192.0.2.2 blue"})
	})
}

func TestAStandbyRemembersTheLastValidPools(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, clustertest.Pool("blue", "192.0.2.1/32"), clustertest.Service("web", 0))
		c.readCluster()
		c.setAddresses("blue", "nonsense")
		c.readCluster()
		defer c.lead()()
		c.WantStatuses(map[string]string{"web": "192.0.2.1 blue"})
	})
}

// slowReader delays each List call by more than conditionsPause.
type slowReader struct{ client.Reader }

func (r slowReader) List(ctx context.Context, list client.ObjectList, opts ...client.ListOption) error {
	time.Sleep(2 * conditionsPause)
	return r.Reader.List(ctx, list, opts...)
}

func TestANewLeaderWithManyServicesUpdatesTheirConditions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, append(clustertest.SpeakerOn("node-a"), clustertest.Pool("blue", "192.0.2.1/32"), clustertest.Service("web", 0, clustertest.Holding("192.0.2.1", "blue")))...)
		c.controller.stored, c.announced["web"] = slowReader{c.controller.stored}, []outlook.Announcer{nodeA}
		defer c.lead()()
		c.pause()
		c.wantConditions("web", fromBlue, onNodeA)
	})
}

func TestANewLeaderDoesNotRepeatWarningsAboutDeprecatedAnnotations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, clustertest.Pool("blue", "192.0.2.1/32"), clustertest.Service("web", 0, clustertest.Annotated("metallb.universe.tf/address-pool", "blue")))
		stop := c.lead()
		c.pause()
		if events := c.NewEvents(); !slices.ContainsFunc(events, func(e string) bool { return strings.Contains(e, "deprecated") }) {
			t.Fatalf("events: %q", events)
		}
		stop()
		defer c.lead()()
		c.pause()
		c.WantEvents()
	})
}

// A write fails while the replica has not renewed its Lease in time. The renewal may succeed a
// moment later, so the write must be retried.
func TestAWriteWithoutTheLeaseIsRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, clustertest.Pool("blue", "192.0.2.1/32"), clustertest.Service("web", 0))
		c.RefuseWrites(leader.ErrNotLeading)
		defer c.lead()()
		c.RefuseWrites(nil)
		time.Sleep(time.Second / 10)
		synctest.Wait()
		c.WantStatuses(map[string]string{"web": "192.0.2.1 blue"})
		c.WantEvents(`Normal web: IPAllocated: Assigned IP ["192.0.2.1"]`)
	})
}

func TestARecreatedServiceGetsItsAddressBack(t *testing.T) {
	again := clustertest.Service("web", 2, func(svc *corev1.Service) { svc.UID = "another" })
	const oneLeader, standbyLeads, restarts = "with one leader", "with a new leader, which was on standby", "after a restart of the only controller"
	for _, name := range []string{oneLeader, standbyLeads, restarts} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, clustertest.Pool("blue", "192.0.2.1-192.0.2.9"), clustertest.Service("web", 0), clustertest.Service("api", 1))
				c.restartWith(allocator.Options{ReuseDelay: 5 * time.Minute})
				stop := c.lead()
				c.reconcileNamed("web", "api")
				deleted := c.Service("web")
				c.Remove(deleted)
				replace := func() {
					stop()
					c.restart()
				}
				if name == standbyLeads {
					replace()
				}
				c.controller.ServiceChanged(deleted, nil)
				if name == restarts {
					c.reconcileNamed("web")
					c.writeStatuses()
					replace()
				}
				time.Sleep(4 * time.Minute)
				if name != oneLeader {
					stop = c.lead()
				}
				defer stop()
				c.Create(clustertest.Service("other", 3))
				c.reconcileNamed("other")
				c.Create(again.DeepCopy())
				c.reconcileNamed("web")
				c.WantStatuses(map[string]string{"web": "192.0.2.1 blue", "api": "192.0.2.2 blue", "other": "192.0.2.3 blue"})
			})
		})
	}
}
