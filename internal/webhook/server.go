package webhook

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"strconv"

	"sigs.k8s.io/controller-runtime/pkg/certwatcher"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/webhook"
)

// server is the server of controller-runtime with a limit on connections. Any pod in the cluster can connect to the webhook and could flood it.
type server struct{ *webhook.DefaultServer }

// NewServer returns a server for the webhook.
func NewServer(o webhook.Options) webhook.Server {
	return server{&webhook.DefaultServer{Options: o}}
}

// Start serves the registered handlers until ctx ends.
func (s server) Start(ctx context.Context) error {
	settings := &tls.Config{}
	for _, set := range s.Options.TLSOpts {
		set(settings)
	}
	if settings.GetCertificate == nil {
		files, err := certwatcher.New(filepath.Join(s.Options.CertDir, s.Options.CertName), filepath.Join(s.Options.CertDir, s.Options.KeyName))
		if err != nil {
			return fmt.Errorf("read the webhook certificate: %w", err)
		}
		settings.GetCertificate = files.GetCertificate
		go files.Start(ctx) //nolint:errcheck // it always returns nil
	}
	listener, err := listen(ctx, net.JoinHostPort(s.Options.Host, strconv.Itoa(s.Options.Port)))
	if err != nil {
		return fmt.Errorf("listen for the webhook: %w", err)
	}
	return (&manager.Server{
		Name:     "webhook",
		Listener: tls.NewListener(listener, settings),
		Server: &http.Server{
			Handler:           s.WebhookMux(),
			BaseContext:       func(net.Listener) context.Context { return ctx },
			ReadHeaderTimeout: maxTime,
			WriteTimeout:      2 * maxTime,
			IdleTimeout:       idleTime,
		},
	}).Start(ctx)
}
