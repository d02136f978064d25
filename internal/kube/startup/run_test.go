package startup

import (
	"context"
	"net/http"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	ctrl "sigs.k8s.io/controller-runtime"
	ctrlcache "sigs.k8s.io/controller-runtime/pkg/cache"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"
)

// A manager that is stopped before its caches are filled never returns, and keeps a core busy. If
// Run waited for the manager, the process would run until the kubelet kills it at the end of the
// grace period.
func TestRunEndsWithoutAnAPIServer(t *testing.T) {
	t.Parallel()
	mgr, err := ctrl.NewManager(&rest.Config{Host: "http://127.0.0.1:1"}, ctrl.Options{
		Scheme: scheme.Scheme, Metrics: metricsserver.Options{BindAddress: "0"}, GracefulShutdownTimeout: new(shutdownTimeout),
		MapperProvider: func(*rest.Config, *http.Client) (meta.RESTMapper, error) {
			known := meta.NewDefaultRESTMapper(nil)
			known.Add(corev1.SchemeGroupVersion.WithKind("Pod"), meta.RESTScopeNamespace)
			return known, nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	if _, err := mgr.GetCache().GetInformer(ctx, &corev1.Pod{}, ctrlcache.BlockUntilSynced(false)); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error)
	go func() { ended <- Run(ctx, mgr) }()
	time.AfterFunc(100*time.Millisecond, stop)
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
