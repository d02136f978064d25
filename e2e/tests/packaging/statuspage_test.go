//go:build e2e

package packaging

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// viewer permits the service account "prometheus-k8s" to open the status page. The account
// "prometheus" may only scrape metrics.
const viewer = `
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: viewer}
rules:
- {nonResourceURLs: [/herald/*], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: viewer}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: viewer}
subjects:
- {kind: ServiceAccount, name: prometheus-k8s, namespace: monitoring}
`

// checkStatusPage opens the status pages of each controller replica.
func checkStatusPage(ctx context.Context, t *testing.T, i *installation) {
	must.Succeed(t, i.Apply(ctx, viewer))
	permitted, scraper := serviceAccountToken(ctx, t, i, "prometheus-k8s"), serviceAccountToken(ctx, t, i, "prometheus")
	pods := must.Get(i.Client().CoreV1().Pods(herald.Namespace).List(ctx, metav1.ListOptions{LabelSelector: "app.kubernetes.io/component=controller"}))(t)
	for _, pod := range pods.Items {
		page := fmt.Sprintf("https://%s:9120/herald/", pod.Status.PodIP)
		for _, expected := range []struct {
			url, token string
			status     int
			text       string
		}{
			{page, permitted, http.StatusOK, `<a href="why?service=default%2Fweb">default/web</a>`},
			{page + "why?service=default/web", permitted, http.StatusOK, "Last events"},
			{page, scraper, http.StatusForbidden, "has no RBAC permission to get this path"},
			{page, "", http.StatusUnauthorized, "token required"},
		} {
			must.Succeed(t, herald.Await(ctx, "the status page", func(ctx context.Context) error { // a new role binding takes effect after a moment
				status, text, err := herald.Get(ctx, i.DialFrom(lab.Control), expected.url, expected.token)
				if err == nil && (status != expected.status || !strings.Contains(text, expected.text) || strings.Contains(text, "Not read")) {
					err = fmt.Errorf("%s: got status %d, want %d with %q:\n%s", expected.url, status, expected.status, expected.text, text)
				}
				return err
			}))
		}
	}
}
