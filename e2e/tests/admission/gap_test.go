//go:build e2e

package admission

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
)

// Without the webhook, the API server accepts invalid changes. The test sends invalid changes
// continuously, to detect even a short outage.
func TestTheWebhookIsAlwaysAvailable(t *testing.T) {
	ctx := testContext(t)
	t.Cleanup(func() { scale(context.WithoutCancel(ctx), t, 2) })
	clients, err := dynamic.NewForConfig(rest.CopyConfig(cluster.RESTConfig()))
	must.Succeed(t, err)

	check := func(name string, replicas int, change func(*testing.T, *attempts)) {
		t.Run(name, func(t *testing.T) {
			// If Kubernetes stalls for two seconds, the API server calls a replica that has stopped.
			must.Succeed(t, herald.Repeat(t.Logf, 2*time.Second, func() error {
				scale(ctx, t, replicas)
				attempts := startAttempts(ctx, clients)
				change(t, attempts)
				return attempts.end()
			}))
		})
	}
	check("during a rolling update", 2, func(t *testing.T, _ *attempts) { restart(ctx, t) })
	check("after the first replica has started", 0, func(t *testing.T, attempts *attempts) {
		scale(ctx, t, 1)
		must.Succeed(t, awaitWebhook(ctx))
		must.Succeed(t, herald.Await(ctx, "100 denials", func(context.Context) error {
			if n := attempts.denials.Load(); n < 100 {
				return fmt.Errorf("%d denials", n)
			}
			return nil
		}))
	})
	check("while a replica is added and one is removed", 1, func(t *testing.T, _ *attempts) {
		scale(ctx, t, 2)
		scale(ctx, t, 1)
	})
}

// restart replaces all replicas, and waits until the old ones have stopped.
func restart(ctx context.Context, t *testing.T) {
	t.Helper()
	if output, err := run(cluster.Kubectl(ctx, "rollout", "restart", "--namespace", herald.Namespace, "deployment/controller"), ""); err != nil {
		t.Fatalf("kubectl rollout restart: %s", output)
	}
	scale(ctx, t, 2)
}

// attempts is a loop that keeps trying to create a pool that overlaps with an existing pool.
type attempts struct {
	stop     context.CancelFunc
	stopped  chan struct{}
	denials  atomic.Int64
	accepted []time.Duration // when each accepted attempt happened, counted from the first denial
	errors   []error         // errors other than denials
}

// startAttempts starts the loop. The caller must stop it with [attempts.end].
func startAttempts(ctx context.Context, clients dynamic.Interface) *attempts {
	ctx, stop := context.WithCancel(ctx)
	t := &attempts{stop: stop, stopped: make(chan struct{})}
	pools := clients.Resource(schema.GroupVersionResource{Group: "metallb.io", Version: "v1beta1", Resource: "ipaddresspools"}).Namespace(herald.Namespace)
	go func() {
		defer close(t.stopped)
		t.run(ctx, pools)
	}()
	return t
}

func (t *attempts) run(ctx context.Context, pools dynamic.ResourceInterface) {
	pool := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "metallb.io/v1beta1", "kind": "IPAddressPool", "metadata": map[string]any{"name": "overlapping"},
		"spec": map[string]any{"addresses": []any{"10.1.0.128/25"}},
	}}
	var first time.Time
	for ctx.Err() == nil {
		_, err := pools.Create(ctx, pool, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
		switch {
		case ctx.Err() != nil:
		case err == nil && !first.IsZero():
			t.accepted = append(t.accepted, time.Since(first))
		case err == nil:
		case strings.Contains(err.Error(), overlaps):
			t.denials.Add(1)
			if first.IsZero() {
				first = time.Now()
			}
		default:
			t.errors = append(t.errors, err)
		}
	}
}

// end stops the attempts. It returns an error in three cases: an attempt was accepted after the
// first denial, an attempt failed unexpectedly, or no attempt was denied.
func (t *attempts) end() error {
	t.stop()
	<-t.stopped
	if denials := t.denials.Load(); len(t.accepted) > 0 || len(t.errors) > 0 || denials == 0 {
		return fmt.Errorf("%d attempts denied; %d accepted, at %v after the first denial; errors: %v", denials, len(t.accepted), t.accepted, t.errors)
	}
	return nil
}
