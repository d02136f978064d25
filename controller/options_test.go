package main

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/herald-lb/herald/internal/controller/leader"
	"github.com/herald-lb/herald/internal/controller/webhook"
	"github.com/herald-lb/herald/internal/kube/startup"
	"github.com/herald-lb/herald/internal/process"
)

var comparison = cmp.Options{cmp.AllowUnexported(options{}, webhookOptions{}), cmpopts.IgnoreFields(process.Flags{}, "TLS")}

// defaults returns the options that apply if no flag or environment variable is set.
func defaults() options {
	return options{
		Options:     startup.Options{Flags: process.Flags{MetricsPort: 9120, Namespace: "metallb-system", LogLevel: "info", HealthPort: 17472}},
		lease:       leader.Terms{Duration: 3 * time.Second, RenewDeadline: 2500 * time.Millisecond, RetryPeriod: 450 * time.Millisecond},
		grace:       time.Minute,
		reuseDelay:  5 * time.Minute,
		quarantine:  10 * time.Minute,
		webhookMode: "enabled", removeDeadPods: true, removeDeadBackends: true,
		protectAPIAddress: true, passwordRole: "metallb-bgp-passwords",
		webhook: webhookOptions{
			ServerOptions: webhook.ServerOptions{CertDir: "/tmp/k8s-webhook-server/serving-certs"},
			service:       "metallb-webhook-service", secret: "metallb-webhook-cert", configuration: "metallb-webhook-configuration",
		},
	}
}

func TestOptions(t *testing.T) {
	for name, tc := range map[string]struct {
		env  map[string]string
		args []string
		want func(*options)
	}{
		"defaults": {nil, nil, func(*options) {}},
		"environment variables in MetalLB's manifests": {
			map[string]string{"METALLB_ML_SECRET_NAME": "memberlist", "METALLB_DEPLOYMENT": "controller", "METALLB_POD_NAME": "controller-x"},
			nil,
			func(o *options) {
				o.memberlistSecret, o.deployment, o.PodName = "memberlist", "controller", "controller-x"
			},
		},
		"names from a kustomization": {
			map[string]string{"METALLB_WEBHOOK_CONFIGURATION": "a", "METALLB_WEBHOOK_SERVICE": "b", "METALLB_PASSWORD_ROLE": "c"},
			[]string{"--protect-api-server-address=false"},
			func(o *options) {
				o.webhook.configuration, o.webhook.service, o.passwordRole, o.protectAPIAddress = "a", "b", "c", false
			},
		},
		"flags override environment variables": {
			map[string]string{"METALLB_ML_SECRET_NAME": "memberlist", "METALLB_DEPLOYMENT": "controller"},
			[]string{"--namespace=other", "--ml-secret-name=key", "--deployment=herald"},
			func(o *options) { o.Namespace, o.memberlistSecret, o.deployment = "other", "key", "herald" },
		},
		"every flag": {
			nil,
			[]string{
				"--port=7472", "--namespace=metallb-system", "--ml-secret-name=memberlist", "--deployment=controller", "--pod-name=controller-x",
				"--log-level=debug", "--lb-class=herald", "--webhook-mode=disabled", "--disable-cert-rotation", "--cert-dir=/certs",
				"--cert-service-name=hook", "--webhook-secret=cert", "--webhook-http2", "--webhook-client-ca=/ca.crt", "--health-probe-port=8080",
				"--pprof-bind-address=127.0.0.1:6060", "--tls-min-version=VersionTLS12", "--tls-curve-preferences=29",
				"--tls-cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", "--metrics-cert-dir=/metrics",
				"--lease-duration=15s", "--lease-renew-deadline=10s", "--lease-retry-period=2s",
				"--pool-grace-period=0s", "--address-reuse-delay=1h", "--status-page", "--remove-dead-pods=false",
				"--remove-dead-backends=false",
			},
			func(o *options) {
				o.Flags = process.Flags{
					MetricsPort: 7472, Namespace: "metallb-system", LogLevel: "debug", LoadBalancerClass: "herald", HealthPort: 8080,
					PprofAddress: "127.0.0.1:6060", MetricsCertDir: "/metrics", PodName: "controller-x",
				}
				o.lease = leader.Terms{Duration: 15 * time.Second, RenewDeadline: 10 * time.Second, RetryPeriod: 2 * time.Second}
				o.grace, o.reuseDelay, o.statusPage, o.removeDeadPods = 0, time.Hour, true, false
				o.removeDeadBackends = false
				o.memberlistSecret, o.deployment, o.webhookMode = "memberlist", "controller", "disabled"
				o.webhook = webhookOptions{
					ServerOptions:       webhook.ServerOptions{CertDir: "/certs", HTTP2: true, ClientCA: "/ca.crt"},
					disableCertRotation: true, service: "hook", secret: "cert", configuration: "metallb-webhook-configuration",
				}
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("METALLB_NAMESPACE", "metallb-system")
			for key, value := range tc.env {
				t.Setenv(key, value)
			}
			got, err := parseOptions(tc.args)
			if err != nil {
				t.Fatal(err)
			}
			want := defaults()
			tc.want(&want)
			if diff := cmp.Diff(want, got, comparison); diff != "" {
				t.Errorf("options (-want +got):\n%s", diff)
			}
		})
	}
}

func TestErrorsNameTheOption(t *testing.T) {
	for _, tc := range []struct{ arg, want string }{
		{"--webhook-mode=maybe", "--webhook-mode"},
		{"--ml-secret-name=memberlist", "--deployment"},
		{"--port=70000", "--port"},
		{"--lease-duration=2s", "--lease-duration"},
		{"--tls-min-version=SSL3", "--tls-min-version"},
		{"--disable-cert-rotation=perhaps", "disable-cert-rotation"},
		{"--announce-everything", "announce-everything"},
		{"stray", "stray"},
	} {
		_, err := parseOptions([]string{"--namespace=x", tc.arg})
		if err == nil || !strings.Contains(err.Error(), tc.want) {
			t.Errorf("%s: error %v, want an error that contains %s", tc.arg, err, tc.want)
		}
	}
}
