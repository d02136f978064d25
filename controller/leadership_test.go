package main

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

	"github.com/herald-lb/herald/internal/controller/leader"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

// The result does not depend on the order in which the controller reads the Services.
func TestARestartKeepsEveryAddress(t *testing.T) {
	for seed := range uint64(20) {
		r := rand.New(rand.NewPCG(seed, 0))
		objects := []client.Object{pool("blue", "192.0.2.0/28"), service("early", 0)}
		names := []string{"early"} // this Service is the oldest and the first in the queue, but has no address
		want := map[string]string{"early": ""}
		for i, ip := range r.Perm(16) {
			name, ip := fmt.Sprintf("web-%d", i), fmt.Sprintf("192.0.2.%d", ip)
			objects = append(objects, service(name, 10+i, holding(ip, "blue")))
			names, want[name] = append(names, name), ip+" blue"
		}
		c := newCluster(t, objects...)
		c.reconcileNamed(names...)
		c.wantStatuses(want)
		c.wantWrites(0)
	}
}

func TestAServiceThatMovesAtARestartDoesNotGetTheAddressOfAnother(t *testing.T) {
	c := newCluster(t, pool("blue", "192.0.2.1-192.0.2.2"),
		service("moves", 0, holding("203.0.113.1", "gone")), service("stays", 1, holding("192.0.2.1", "blue")))
	c.lookAtPools()
	c.wantStatuses(map[string]string{"moves": "192.0.2.2 blue", "stays": "192.0.2.1 blue"})
	c.wantWrites(1)
}

func TestANewLeaderKnowsWritesThatItsCacheDoesNotShowYet(t *testing.T) {
	c := newCluster(t, pool("blue", "192.0.2.1-192.0.2.2"), service("served", 0), service("fresh", 1))
	before := c.service("served")
	c.reconcileNamed("served")
	c.lagging[client.ObjectKeyFromObject(before)] = before
	c.restart()
	c.reconcileNamed("fresh", "served")
	c.wantStatuses(map[string]string{"served": "192.0.2.1 blue", "fresh": "192.0.2.2 blue"})
}

func TestAStandbyDecidesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, pool("blue", "192.0.2.1/32"), service("web", 0))
		stop := c.lead()
		c.reconcileNamed("web")
		c.wantStatuses(map[string]string{"web": "192.0.2.1 blue"})
		stop()
		if c.controller.loaded.Load() != nil {
			t.Error("the allocator keeps its state after this replica stopped leading")
		}
		c.newEvents()
		c.writes.Store(0)
		c.create(service("late", 1))
		c.setAddresses("blue", "192.0.2.1-192.0.2.2")
		c.readCluster()
		c.controller.enqueue(lb.ServiceKey{Namespace: "default", Name: "late"})
		c.wantWrites(0)
		c.wantEvents()

		defer c.lead()()
		c.wantStatuses(map[string]string{"web": "192.0.2.1 blue", "late": "192.0.2.2 blue"})
	})
}

func TestAStandbyRemembersTheLastValidPools(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, pool("blue", "192.0.2.1/32"), service("web", 0))
		c.readCluster()
		c.setAddresses("blue", "nonsense")
		c.readCluster()
		defer c.lead()()
		c.wantStatuses(map[string]string{"web": "192.0.2.1 blue"})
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
		c := newCluster(t, append(speakerOn("node-a"), pool("blue", "192.0.2.1/32"), service("web", 0, holding("192.0.2.1", "blue")))...)
		c.controller.stored, c.announced["web"] = slowReader{c.controller.stored}, []kube.Announcer{nodeA}
		defer c.lead()()
		c.pause()
		c.wantConditions("web", fromBlue, onNodeA)
	})
}

func TestANewLeaderDoesNotRepeatWarningsAboutDeprecatedAnnotations(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, pool("blue", "192.0.2.1/32"), service("web", 0, annotated("metallb.universe.tf/address-pool", "blue")))
		stop := c.lead()
		c.pause()
		if events := c.newEvents(); !slices.ContainsFunc(events, func(e string) bool { return strings.Contains(e, "deprecated") }) {
			t.Fatalf("events: %q", events)
		}
		stop()
		defer c.lead()()
		c.pause()
		c.wantEvents()
	})
}

// A write fails while the replica has not renewed its Lease in time. The renewal may succeed a moment later, so the write must be retried.
func TestAWriteWithoutTheLeaseIsRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, pool("blue", "192.0.2.1/32"), service("web", 0))
		c.refuseWrites(leader.ErrNotLeading)
		defer c.lead()()
		c.refuseWrites(nil)
		time.Sleep(time.Second / 10)
		synctest.Wait()
		c.wantStatuses(map[string]string{"web": "192.0.2.1 blue"})
		c.wantEvents(`Normal web: IPAllocated: Assigned IP ["192.0.2.1"]`)
	})
}

func TestARecreatedServiceGetsItsAddressBack(t *testing.T) {
	again := service("web", 2, func(svc *corev1.Service) { svc.UID = "another" })
	const oneLeader, standbyLeads, restarts = "with one leader", "with a new leader, which was on standby", "after a restart of the only controller"
	for _, name := range []string{oneLeader, standbyLeads, restarts} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, pool("blue", "192.0.2.1-192.0.2.9"), service("web", 0), service("api", 1))
				c.restartWith(allocatorOptions{ReuseDelay: 5 * time.Minute})
				stop := c.lead()
				c.reconcileNamed("web", "api")
				deleted := c.service("web")
				c.remove(deleted)
				replace := func() {
					stop()
					c.restart()
				}
				if name == standbyLeads {
					replace()
				}
				c.controller.serviceChanged(deleted, nil)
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
				c.create(service("other", 3))
				c.reconcileNamed("other")
				c.create(again.DeepCopy())
				c.reconcileNamed("web")
				c.wantStatuses(map[string]string{"web": "192.0.2.1 blue", "api": "192.0.2.2 blue", "other": "192.0.2.3 blue"})
			})
		})
	}
}
