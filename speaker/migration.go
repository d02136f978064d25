package main

import (
	"context"
	"errors"

	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/kube/startup"
	"github.com/herald-lb/herald/internal/speaker/migration"
)

// runMigration runs only the second chance, beside the speaker of MetalLB or Herald.
func runMigration(ctx context.Context, l logger, o options) error {
	cached := migration.CacheOptions(o.Namespace)
	mgr, err := o.Manager(ctx, l, kube.Scheme(), cached, "127.0.0.1", func(*ctrl.Options) {})
	if errors.Is(err, context.Canceled) {
		return nil
	}
	if err != nil {
		return err
	}
	settings := o.passing()
	settings.Tunnel = false // the link belongs to the speakers
	ring := migration.New(l, settings, o.Namespace, mgr.GetClient())
	err = errors.Join(mgr.Add(ring), mgr.Add(ring.Loop), mgr.Add(ring.Links), mgr.AddReadyzCheck("passing", ring.Ready))
	if err != nil {
		return err
	}
	return startup.Run(ctx, mgr)
}
