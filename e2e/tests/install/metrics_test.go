//go:build e2e

package install

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"

	authenticationv1 "k8s.io/api/authentication/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// scrapers defines two service accounts. Only "prometheus" has the role that allows reading metrics.
const scrapers = `
apiVersion: v1
kind: ServiceAccount
metadata: {name: prometheus, namespace: default}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: unauthorized, namespace: default}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: prometheus-reads-herald}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "metallb-system:metrics-reader"}
subjects:
- {kind: ServiceAccount, name: prometheus, namespace: default}
`

func TestMetrics(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	if err := cluster.Apply(ctx, scrapers); err != nil {
		t.Fatal(err)
	}
	reachableService(ctx, t, "metrics")
	for endpoint, metric := range endpoints(ctx, t) {
		t.Run(endpoint+" accepts an authorized account", func(t *testing.T) {
			awaitMetric(ctx, t, endpoint, metric)
		})
		t.Run(endpoint+" rejects an account without the role", func(t *testing.T) {
			if status, _ := scrape(ctx, t, endpoint, token(ctx, t, "unauthorized")); status != http.StatusForbidden {
				t.Errorf("got status %d, want 403", status)
			}
		})
		t.Run(endpoint+" rejects a request without a token", func(t *testing.T) {
			if status, _ := scrape(ctx, t, endpoint, ""); status != http.StatusUnauthorized {
				t.Errorf("got status %d, want 401", status)
			}
		})
	}
}

// endpoints returns the metrics endpoints of the controller and of a speaker. It maps each endpoint
// to the start of a line that the endpoint must serve.
func endpoints(ctx context.Context, t *testing.T) map[string]string {
	t.Helper()
	controller := must.Get(herald.LeadingController(ctx, cluster))(t)
	return map[string]string{
		controller.Status.PodIP + ":9120":                      `metallb_allocator_addresses_in_use_total{pool="lan"}`,
		lab.AddressesOf(lab.NodeName(1)).V4.String() + ":9120": "metallb_k8s_client_config_loaded_bool 1",
	}
}

// awaitMetric waits until an endpoint serves a metric. It retries, because a new role binding takes
// a moment to become effective.
func awaitMetric(ctx context.Context, t *testing.T, endpoint, metric string) {
	t.Helper()
	err := herald.Await(ctx, metric+" at "+endpoint, func(ctx context.Context) error {
		status, body := scrape(ctx, t, endpoint, token(ctx, t, "prometheus"))
		if status != http.StatusOK || !strings.Contains(body, "\n"+metric) {
			return fmt.Errorf("got status %d and %d bytes without this metric", status, len(body))
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

func token(ctx context.Context, t *testing.T, account string) string {
	t.Helper()
	answer, err := cluster.Client().CoreV1().ServiceAccounts("default").CreateToken(ctx, account, &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	if err != nil {
		t.Fatal(err)
	}
	return answer.Status.Token
}

func scrape(ctx context.Context, t *testing.T, endpoint, token string) (status int, body string) {
	t.Helper()
	err := herald.Await(ctx, "an answer from "+endpoint, func(ctx context.Context) (err error) { // the process may have just restarted
		status, body, err = herald.GetMetrics(ctx, cluster.DialFrom(lab.Control), endpoint, token)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return status, body
}
