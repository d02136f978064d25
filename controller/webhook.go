package main

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	authorization "k8s.io/client-go/kubernetes/typed/authorization/v1"

	"github.com/herald-lb/herald/internal/controller/services"
	"github.com/herald-lb/herald/internal/controller/snapshot"
	"github.com/herald-lb/herald/internal/controller/webhook"
	"github.com/herald-lb/herald/internal/kube/access"
)

// addWebhook adds the admission webhook to the manager. The webhook runs on every replica.
func (w *wiring) addWebhook(ctx context.Context) error {
	mgr, o := w.manager, w.options
	if _, err := mgr.GetCache().GetInformer(ctx, &corev1.Service{}); err != nil {
		return fmt.Errorf("watch services: %w", err)
	}
	settings := o.webhook.ServerOptions
	settings.Restrict = o.TLS.Apply
	settings.Edits = w.snapshots.Edits
	if !o.webhook.disableCertRotation {
		settings.Certificates = webhook.NewCertificates(w.logger, w.direct, types.NamespacedName{Namespace: o.Namespace, Name: o.webhook.secret},
			types.NamespacedName{Namespace: o.Namespace, Name: o.webhook.service}, o.webhook.configuration, w.guard)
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
	source := reviewSource{
		Source:  w.snapshots,
		Reviews: access.NewReviews(reviews),
		Preview: services.Preview{Logger: w.logger, Cache: mgr.GetCache(), Class: o.LoadBalancerClass, Grace: o.grace},
	}
	webhook.Register(server, w.logger, o.Namespace, source, settings.ClientCA != "")
	return mgr.Add(server)
}

// reviewSource provides the cluster state that the webhook needs to check configuration changes.
type reviewSource struct {
	*snapshot.Source
	access.Reviews
	services.Preview
}
