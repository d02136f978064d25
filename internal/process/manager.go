package process

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"strconv"
	"time"

	"github.com/go-kit/log"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/herald-lb/herald/internal/kube/transport"
	"github.com/herald-lb/herald/internal/process/logging"
)

// shutdownTimeout is how long the manager waits for its runnables to stop.
const shutdownTimeout = 3 * time.Second

// Manager returns a manager with the endpoints that the flags enable. The health endpoints listen on healthHost, or on all addresses if
// healthHost is empty. The function "set" may change the manager's options. Manager also redirects the logs of libraries to l. It waits
// until the API server answers, and returns the error of ctx if that ends first.
func (f *Flags) Manager(ctx context.Context, l log.Logger, scheme *runtime.Scheme, objects cache.Options, healthHost string, set func(*ctrl.Options)) (ctrl.Manager, error) {
	logr := logging.Logr(l, f.LogLevel)
	ctrl.SetLogger(logr)
	klog.SetLogger(logr)
	f.TLS.warn(l)

	cfg, err := ctrl.GetConfig()
	if err != nil {
		return nil, fmt.Errorf("find the API server: %w", err)
	}
	cfg = transport.Config(cfg, l, f.ServerLeft, cmp.Or(f.Detour, &transport.Detour{}))
	if err := transport.AwaitAPIServer(ctx, l, cfg); err != nil {
		return nil, err
	}
	o := ctrl.Options{
		Scheme:                  scheme,
		Logger:                  logr,
		Cache:                   objects,
		NewCache:                cache.New,
		MapperProvider:          newMapper,
		Metrics:                 f.metrics(),
		HealthProbeBindAddress:  net.JoinHostPort(healthHost, strconv.Itoa(f.HealthPort)),
		PprofBindAddress:        f.PprofAddress,
		GracefulShutdownTimeout: new(shutdownTimeout),
	}
	set(&o)
	o.NewCache = transport.RetryingCache(o.NewCache)
	mgr, err := ctrl.NewManager(cfg, o)
	if err != nil {
		return nil, fmt.Errorf("create the manager: %w", err)
	}
	return mgr, mgr.AddHealthzCheck("ping", healthz.Ping)
}

// metrics returns the options of the HTTPS metrics endpoint. A client needs the RBAC permission "get" for the path that it requests.
func (f *Flags) metrics() metricsserver.Options {
	if f.MetricsPort == 0 {
		return metricsserver.Options{BindAddress: "0"}
	}
	return metricsserver.Options{
		BindAddress:    net.JoinHostPort("", strconv.Itoa(f.MetricsPort)),
		SecureServing:  true,
		FilterProvider: newMetricsAuth,
		CertDir:        f.MetricsCertDir,
		TLSOpts:        []func(*tls.Config){f.TLS.Apply, limitHandshakes},
	}
}
