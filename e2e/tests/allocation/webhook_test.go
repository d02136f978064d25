//go:build e2e

package allocation

import (
	"crypto/tls"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"k8s.io/client-go/util/cert"

	"github.com/herald-lb/herald/e2e/lab"
)

// TestWebhookFlags checks the webhook flags that existing Deployments use.
func TestWebhookFlags(t *testing.T) {
	const (
		defaultName = "metallb-webhook-service.metallb-system.svc"
		// The controller's Role allows updates only to the Secret with the default name. A test
		// case with another Secret needs admin permissions.
		admin = true
	)
	f := newFixture(t)
	dir := certificateDir(t, "given.example.com")
	for _, c := range []struct {
		name     string
		args     []string
		admin    bool
		want     string // DNS name of the certificate, or empty if the webhook is disabled
		protocol string
	}{
		{"no flags", nil, !admin, defaultName, "http/1.1"},
		{"HTTP/2", []string{"--webhook-http2"}, !admin, defaultName, "h2"},
		{"disabled", []string{"--webhook-mode=disabled"}, !admin, "", ""},
		{"webhook only", []string{"--webhook-mode=onlywebhook"}, !admin, defaultName, "http/1.1"},
		{"existing certificate", []string{"--disable-cert-rotation", "--cert-dir=" + dir}, !admin, "given.example.com", "http/1.1"},
		{"custom Service and Secret names", []string{"--cert-service-name=hook", "--webhook-secret=hook-cert"}, admin, "hook.metallb-system.svc", "http/1.1"},
	} {
		f.subtest(c.name, func(f *fixture) {
			start := ControllerOptions{Kubeconfig: controllerKubeconfig, Args: c.args}
			if c.admin {
				start.Kubeconfig = env.Lab.Kubeconfig()
			}
			defer startSecond(f.ctx, f.T, start).Stop()
			f.await("the webhook", func() error { // a ready controller may not have its certificate yet
				if name, protocol := f.webhookCertificate(); name != c.want || protocol != c.protocol {
					return fmt.Errorf("got a certificate for %q and protocol %q, want %q and %q", name, protocol, c.want, c.protocol)
				}
				return nil
			})
		})
	}
}

// webhookCertificate returns the DNS name of the webhook's certificate and the negotiated protocol,
// or empty strings if the webhook is disabled.
func (f *fixture) webhookCertificate() (name, protocol string) {
	f.Helper()
	connection, err := env.Lab.Dial(f.ctx, lab.Client, "tcp", "127.0.0.1:9443")
	if err != nil {
		return "", ""
	}
	client := tls.Client(connection, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2", "http/1.1"}})
	defer client.Close()
	f.noError(client.HandshakeContext(f.ctx))
	state := client.ConnectionState()
	return strings.Join(state.PeerCertificates[0].DNSNames, " "), state.NegotiatedProtocol
}

// certificateDir creates a directory with tls.crt and tls.key, like a mounted Secret.
func certificateDir(t *testing.T, name string) string {
	t.Helper()
	certificate, key, err := cert.GenerateSelfSignedCertKey(name, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	for file, content := range map[string][]byte{"tls.crt": certificate, "tls.key": key} {
		if err := os.WriteFile(filepath.Join(dir, file), content, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}
