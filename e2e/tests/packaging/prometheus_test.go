//go:build e2e

package packaging

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	authenticationv1 "k8s.io/api/authentication/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

const address = "127.0.0.1:9090"

// missingRouter is a BGPPeer without a router. Its session stays down.
const missingRouter = `
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata: {name: fast, namespace: metallb-system}
spec: {}
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: {name: missing, namespace: metallb-system}
spec: {myASN: 64512, peerASN: 64513, peerAddress: 192.168.10.99, bfdProfile: fast}
`

// checkMonitoring starts Prometheus with the ServiceMonitors and rules of the chart, and runs the
// queries of the dashboard.
func checkMonitoring(ctx context.Context, t *testing.T, i *installation) {
	must.Succeed(t, i.Apply(ctx, missingRouter))
	p := startPrometheus(ctx, t, i, "prometheus", "herald")
	step(t, "Prometheus may scrape all controllers and speakers", func(t *testing.T) { p.awaitAllScraped(ctx, t, i) })
	t.Run("each query of the dashboard returns values", func(t *testing.T) {
		for _, panel := range dashboard(ctx, t, i) {
			for _, target := range panel.Targets {
				awaitValues(ctx, t, p, panel.Title, target.Expr)
			}
		}
	})
	t.Run("only the alert for the missing router is pending", func(t *testing.T) {
		awaitRules(ctx, t, p, "MetalLBBGPSessionDown")
	})
}

// checkScraping starts Prometheus with the current monitors and rules, and checks that it scrapes
// all pods.
func checkScraping(ctx context.Context, t *testing.T, i *installation, account, rules string) {
	t.Helper()
	p := startPrometheus(ctx, t, i, account, rules)
	defer p.explain(ctx, t)
	p.awaitAllScraped(ctx, t, i)
	awaitRules(ctx, t, p, "MetalLBBGPSessionDown")
}

// prometheus is a Prometheus server on the control-plane host.
type prometheus struct{ client *http.Client }

// startPrometheus starts Prometheus with all existing monitors and one PrometheusRule. Prometheus
// uses a service account in the namespace "monitoring", and stops when the test ends.
func startPrometheus(ctx context.Context, t *testing.T, i *installation, account, ruleName string) prometheus {
	t.Helper()
	if _, err := exec.LookPath("prometheus"); err != nil {
		t.Fatal("prometheus is not installed: run tools/setup.sh")
	}
	dir := t.TempDir()
	write := func(name string, data []byte) { must.Succeed(t, os.WriteFile(filepath.Join(dir, name), data, 0o600)) }
	configuration := map[string]any{
		"global":         map[string]string{"scrape_interval": "1s", "evaluation_interval": "1s"},
		"rule_files":     []string{"rules.yaml"},
		"scrape_configs": newOperator(ctx, t, i, account).jobs(ctx, t),
	}
	write("prometheus.yaml", must.Get(yaml.Marshal(configuration))(t))
	write("rules.yaml", rules(ctx, t, i, ruleName))

	must.Succeed(t, i.Start(ctx, lab.Control, "prometheus", "prometheus", "--config.file="+filepath.Join(dir, "prometheus.yaml"),
		"--storage.tsdb.path="+filepath.Join(dir, "data"), "--web.listen-address="+address))
	t.Cleanup(func() { must.Succeed(t, i.Stop(lab.Control, "prometheus", syscall.SIGTERM)) })
	return prometheus{&http.Client{Transport: &http.Transport{DialContext: i.DialFrom(lab.Control)}}}
}

// rules returns the rules of a PrometheusRule.
func rules(ctx context.Context, t *testing.T, i *installation, name string) []byte {
	t.Helper()
	spec := i.kubectl(ctx, t, "get", "prometheusrule/"+name, "--namespace", herald.Namespace, "--output", "jsonpath={.spec}")
	return must.Get(yaml.JSONToYAML([]byte(spec)))(t)
}

func serviceAccountToken(ctx context.Context, t *testing.T, i *installation, account string) string {
	t.Helper()
	answer, err := i.Client().CoreV1().ServiceAccounts("monitoring").CreateToken(ctx, account, &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	must.Succeed(t, err)
	return answer.Status.Token
}

// query calls the HTTP API and decodes the data of the response:
// https://prometheus.io/docs/prometheus/latest/querying/api/
func (p prometheus) query(ctx context.Context, path string, data any) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address+"/api/v1/"+path, http.NoBody)
	if err != nil {
		return err
	}
	response, err := p.client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	answer := struct {
		Status, Error string
		Data          any
	}{Data: data}
	if err := json.NewDecoder(response.Body).Decode(&answer); err != nil {
		return err
	}
	if answer.Status != "success" {
		return fmt.Errorf("%s: %s", answer.Status, answer.Error)
	}
	return nil
}

// explain logs the alerts if the test has failed.
func (p prometheus) explain(ctx context.Context, t *testing.T) {
	t.Helper()
	if !t.Failed() {
		return
	}
	var alerts struct {
		Alerts []struct{ Labels map[string]string }
	}
	err := p.query(ctx, "alerts", &alerts)
	var contested struct {
		Result []struct{ Metric map[string]string }
	}
	err = errors.Join(err, p.query(ctx, "query?query=metallb_k8s_client_contested_objects", &contested))
	t.Logf("alerts %+v, contested objects %+v: %v", alerts, contested, err)
}

// awaitAllScraped waits until the targets are exactly the pods, and all of them are up.
func (p prometheus) awaitAllScraped(ctx context.Context, t *testing.T, i *installation) {
	t.Helper()
	must.Succeed(t, herald.Await(ctx, "all pods to be scraped", func(ctx context.Context) error {
		var data struct {
			ActiveTargets []struct {
				ScrapeURL, Health, LastError string
				Labels                       map[string]string
			}
		}
		if err := p.query(ctx, "targets?state=active", &data); err != nil {
			return err
		}
		var scraped []string
		for _, target := range data.ActiveTargets {
			if target.Health == "up" && target.Labels["job"] != "" {
				scraped = append(scraped, "pod/"+target.Labels["pod"])
			}
		}
		slices.Sort(scraped)
		pods := strings.Fields(i.kubectl(ctx, t, "get", "pods", "--namespace", herald.Namespace, "--sort-by=.metadata.name", "--output", "name"))
		if !slices.Equal(scraped, pods) || len(scraped) != len(data.ActiveTargets) {
			return fmt.Errorf("pods %v, targets %+v", pods, data.ActiveTargets)
		}
		return nil
	}))
}

type panel struct {
	Title   string
	Targets []struct{ Expr string }
}

// dashboard returns the panels in the ConfigMap of the chart.
func dashboard(ctx context.Context, t *testing.T, i *installation) []panel {
	t.Helper()
	text := i.kubectl(ctx, t, "get", "configmap/herald-dashboard", "--namespace", herald.Namespace, "--output", `jsonpath={.data.herald\.json}`)
	var d struct{ Panels []panel }
	must.Succeed(t, json.Unmarshal([]byte(text), &d))
	return d.Panels
}

// variables replaces the variables of the dashboard by their defaults, like Grafana.
var variables = strings.NewReplacer("$job", ".*", "$pool", ".*", "$node", ".*", "$__rate_interval", "1m", "$__interval", "1m")

// awaitValues waits until a query returns values. A rate requires two scrapes.
func awaitValues(ctx context.Context, t *testing.T, p prometheus, title, expr string) {
	t.Helper()
	must.Succeed(t, herald.Await(ctx, title, func(ctx context.Context) error {
		var data struct{ Result []any }
		if err := p.query(ctx, "query?query="+url.QueryEscape(variables.Replace(expr)), &data); err != nil {
			return err
		}
		if len(data.Result) == 0 {
			return fmt.Errorf("no values for %s", expr)
		}
		return nil
	}))
}

// awaitRules waits until Prometheus has evaluated all rules, and only the given alert is pending or
// firing.
func awaitRules(ctx context.Context, t *testing.T, p prometheus, alert string) {
	t.Helper()
	must.Succeed(t, herald.Await(ctx, "evaluation of the rules", func(ctx context.Context) error {
		var data struct {
			Groups []struct {
				Rules []struct{ Name, Health, LastError, State string }
			}
		}
		if err := p.query(ctx, "rules", &data); err != nil {
			return err
		}
		if len(data.Groups) != 1 || len(data.Groups[0].Rules) < 7 {
			return fmt.Errorf("groups %+v", data.Groups)
		}
		for _, r := range data.Groups[0].Rules {
			if r.Health != "ok" || (r.State != "inactive") != (r.Name == alert) {
				return fmt.Errorf("%+v", r)
			}
		}
		return nil
	}))
}
