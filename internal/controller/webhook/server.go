package webhook

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"strconv"

	"k8s.io/client-go/util/cert"
	"sigs.k8s.io/controller-runtime/pkg/certwatcher"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/webhook"
)

// ServerOptions are the settings of the server.
type ServerOptions struct {
	// Certificates provides the certificate. If it is nil, the server reads tls.crt and tls.key
	// from CertDir.
	Certificates *Certificates
	CertDir      string
	// ClientCA is the path of a file with the CA certificates of clients. If the path is empty,
	// clients are not verified.
	ClientCA string
	HTTP2    bool
	// Restrict sets the permitted versions, cipher suites and protocols.
	Restrict func(*tls.Config)
	// Edits is the method of the [Cluster].
	Edits func() int64
}

// server adds a connection limit to controller-runtime's webhook server. Any pod in the cluster can
// connect to the webhook and could flood it.
type server struct {
	*webhook.DefaultServer
	settings *tls.Config
	edits    func() int64
}

// NewServer returns a server for the webhook. It fails if it cannot read ClientCA.
func NewServer(o ServerOptions) (webhook.Server, error) {
	settings := &tls.Config{}
	o.Restrict(settings)
	if o.HTTP2 {
		settings.NextProtos = append([]string{"h2"}, settings.NextProtos...)
	}
	if o.Certificates != nil {
		settings.GetCertificate = o.Certificates.Get
	}
	if o.ClientCA != "" {
		trusted, err := cert.NewPool(o.ClientCA)
		if err != nil {
			return nil, err
		}
		settings.ClientCAs, settings.ClientAuth = trusted, tls.VerifyClientCertIfGiven
	}
	return server{&webhook.DefaultServer{Options: webhook.Options{CertDir: o.CertDir}}, settings, o.Edits}, nil
}

// Start serves the registered handlers until ctx ends.
func (s server) Start(ctx context.Context) error {
	if s.settings.GetCertificate == nil {
		files, err := certwatcher.New(filepath.Join(s.Options.CertDir, s.Options.CertName), filepath.Join(s.Options.CertDir, s.Options.KeyName))
		if err != nil {
			return fmt.Errorf("read the webhook certificate: %w", err)
		}
		s.settings.GetCertificate = files.GetCertificate
		go files.Start(ctx) //nolint:errcheck // it always returns nil
	}
	listener, err := listen(ctx, net.JoinHostPort(s.Options.Host, strconv.Itoa(s.Options.Port)))
	if err != nil {
		return fmt.Errorf("listen for the webhook: %w", err)
	}
	listener.limits.edits = s.edits
	return (&manager.Server{
		Name:     "webhook",
		Listener: tls.NewListener(listener, s.settings),
		Server: &http.Server{
			Handler:           s.WebhookMux(),
			BaseContext:       func(net.Listener) context.Context { return ctx },
			ReadHeaderTimeout: maxTime,
			WriteTimeout:      2 * maxTime,
			IdleTimeout:       idleTime,
		},
	}).Start(ctx)
}
