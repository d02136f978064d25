package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/go-kit/log/level"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	authorization "k8s.io/client-go/kubernetes/typed/authorization/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/controller/webhook"
	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/kube/access"
	"github.com/herald-lb/herald/internal/kube/status"
	"github.com/herald-lb/herald/internal/lb"
)

// addWebhook adds the admission webhook to the manager. The webhook runs on every replica.
func addWebhook(ctx context.Context, mgr ctrl.Manager, direct client.WithWatch, guard *status.Guard, snapshots *snapshots, logger logger, o options) error {
	if _, err := mgr.GetCache().GetInformer(ctx, &corev1.Service{}); err != nil {
		return fmt.Errorf("watch services: %w", err)
	}
	settings := o.webhook.ServerOptions
	settings.Restrict = o.TLS.Apply
	if !o.webhook.disableCertRotation {
		settings.Certificates = webhook.NewCertificates(logger, direct, types.NamespacedName{Namespace: o.Namespace, Name: o.webhook.secret},
			types.NamespacedName{Namespace: o.Namespace, Name: o.webhook.service}, o.webhook.configuration, guard)
		if err := errors.Join(mgr.AddReadyzCheck("webhook", settings.Certificates.Ready), mgr.Add(settings.Certificates)); err != nil {
			return err
		}
	}
	server, err := webhook.NewServer(settings)
	if err != nil {
		return fmt.Errorf("--webhook-client-ca: %w", err)
	}
	reviews, err := authorization.NewForConfigAndClient(mgr.GetConfig(), mgr.GetHTTPClient())
	if err != nil {
		return fmt.Errorf("set up access reviews: %w", err)
	}
	source := reviewSource{snapshots: snapshots, Reviews: access.NewReviews(reviews), options: o}
	webhook.Register(server, logger, o.Namespace, source, settings.ClientCA != "")
	return mgr.Add(server)
}

// reviewSource provides the cluster state that the webhook needs to check configuration changes.
type reviewSource struct {
	*snapshots
	access.Reviews
	options options
}

// Objects returns the configuration of the latest snapshot. If the configuration has changed since that snapshot, Objects reads the cache,
// because waiting for the next snapshot would slow down "kubectl apply". If "fresh" is true, Objects reads from the API server. The webhook sets
// "fresh" before it denies a change.
func (w reviewSource) Objects(ctx context.Context, fresh bool) (config.Objects, error) {
	w.edited.Store(new(time.Now()))
	latest, source := w.latest.Load(), client.Reader(w.cache)
	switch {
	case fresh || latest == nil || !latest.complete:
		source = w.stored
	case latest.poolChanges == w.poolChanges.Load() && latest.otherChanges == w.otherChanges.Load():
		return latest.objects, nil
	}
	objects, err := kube.Configuration(ctx, source, w.namespace, "")
	if latest != nil {
		objects.Surroundings = latest.objects.Surroundings
	}
	return objects, err
}

// Losing returns the sorted list of Services that would lose an address if the configuration "after" replaced "before". It also returns
// the grace period during which they keep the address.
func (w reviewSource) Losing(ctx context.Context, before, after lb.Config) (losers []lb.ServiceKey, grace time.Duration) {
	var list corev1.ServiceList
	if err := w.cache.List(ctx, &list, client.UnsafeDisableDeepCopy); err != nil {
		level.Error(w.logger).Log("msg", "cannot list Services; the webhook cannot warn about Services that would lose their addresses", "error", err)
		return nil, 0
	}
	var holders []lb.Service
	for i := range list.Items {
		if svc := kube.Service(&list.Items[i]); kube.Handled(&list.Items[i], w.options.LoadBalancerClass) && svc.Holds() {
			holders = append(holders, svc)
		}
	}
	if ipam.Removes(before.Pools, after.Pools) {
		grace = w.options.grace
	}
	return ipam.Losers(after.Pools, after.PoolsIncomplete, holders), grace
}
