//go:build e2e

package ingress

import (
	"context"
	"fmt"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/ingress"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/patient"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// target is an application behind one of Traefik's Services.
type target struct {
	ingress.Target
	service service
}

func (t target) String() string { return t.Application + " through " + t.service.name }

// targets combines each Service with each kind of route.
func targets() (all []target) {
	for _, s := range services {
		t := ingress.Target{From: lab.Client, Address: patient.Port80(s.address)[0]}
		if s.owner == "" {
			t.From = lab.Far
		}
		for _, application := range []string{"shop", "blog"} {
			t.Application = application
			all = append(all, target{t, s})
		}
	}
	return all
}

// startClients waits until the cluster has recovered from earlier faults, and returns a client for
// each of the targets, in their order. The caller must call Stop.
func startClients(ctx context.Context, t *testing.T) patient.New {
	t.Helper()
	must.Succeed(t, herald.AwaitGossip(ctx, cluster, nodes...))
	must.Succeed(t, ingress.AwaitPods(ctx, cluster))
	must.Succeed(t, herald.AwaitFit(ctx, cluster))
	var announced errgroup.Group
	for _, s := range services {
		announced.Go(func() error { return s.awaitAnnounced(ctx) })
	}
	must.Succeed(t, announced.Wait())
	// A previous owner goes on serving a client that knows its MAC address.
	must.Get(cluster.Exec(ctx, lab.Client, "ip", "neighbour", "flush", "all"))(t)

	var all []ingress.Target
	for _, to := range targets() {
		all = append(all, to.Target)
	}
	return must.Get(ingress.StartClients(ctx, cluster, all, 200*time.Millisecond))(t)
}

func (s service) awaitAnnounced(ctx context.Context) error {
	if s.owner != "" {
		_, err := herald.AwaitOwner(ctx, cluster, s.address, herald.Only(s.owner))
		return err
	}
	return herald.Await(ctx, "routes from all nodes for "+s.name, func(ctx context.Context) error {
		routes, err := router.KernelRoutes(ctx, cluster, lab.Router)
		if err != nil {
			return err
		}
		for _, r := range routes {
			if r.Prefix.Addr() == s.address && len(r.Hosts(cluster)) == len(nodes) {
				return nil
			}
		}
		return fmt.Errorf("the routes are %v", routes)
	})
}
