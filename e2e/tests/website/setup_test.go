//go:build e2e

package website

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/herald-lb/herald/e2e/internal/registry"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// setUp creates what the pages expect their readers to have: a registry, sudo, networks, a router,
// applications, and the CRDs of Argo CD, Flux and the Prometheus operator.
func setUp(ctx context.Context, l *lab.Lab) error {
	if err := registry.Start(ctx, l, root); err != nil {
		return err
	}
	if err := l.AddCommand(lab.Client, "sudo", "env"); err != nil {
		return err
	}
	for _, tool := range gitOpsTools {
		if err := tool.define(ctx, l); err != nil {
			return err
		}
	}
	if err := addNetworks(ctx, l); err != nil {
		return err
	}
	if err := startRouter(ctx, l); err != nil {
		return err
	}
	for name, port := range applications {
		if err := l.Apply(ctx, fmt.Sprintf(application, name, port)); err != nil {
			return err
		}
	}
	if err := l.Apply(ctx, apiServer); err != nil {
		return err
	}
	return l.Apply(ctx, definition("ServiceMonitor")+definition("PrometheusRule"))
}

func definition(kind string) string {
	name := strings.ToLower(kind)
	return fmt.Sprintf(`---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: %[1]ss.monitoring.coreos.com}
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: {kind: %[2]s, plural: %[1]ss, singular: %[1]s}
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]
`, name, kind)
}

// applications are the reader's own, with their ports. The lab's web server imitates them, and also
// listens on port 80. The application "web" comes from the page Start.
var applications = map[string]int{"mail": 25, "dns": 53, "downloads": 8080, "ingress": 8000}

const application = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: %[1]s}
spec:
  selector: {matchLabels: {app: %[1]s}}
  template:
    metadata: {labels: {app: %[1]s}}
    spec:
      containers:
      - name: server
        image: nginx
        env: [{name: PORT, value: "%[2]d"}]
        ports: [{name: http, containerPort: %[2]d}]
`

// apiServer stands in for the static pods of kubeadm, which a drain skips, too. The suite "kubeadm"
// has the real ones.
const apiServer = `
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: kube-apiserver, namespace: kube-system}
spec:
  selector: {matchLabels: {component: kube-apiserver}}
  template:
    metadata: {labels: {component: kube-apiserver}}
    spec:
      containers: [{name: server, image: nginx, env: [{name: PORT, value: "6443"}]}]
`

// addNetworks gives the LAN the public prefix of the page IPv6, and the DMZ of Several networks.
func addNetworks(ctx context.Context, l *lab.Lab) error {
	for i, host := range append(l.NodeNames(), lab.Client, lab.Router) {
		address := fmt.Sprintf("2001:db8:1::%d/64", i+1)
		_, err := l.Exec(ctx, host, "ip", "address", "add", address, "dev", "eth0", "nodad")
		if err != nil {
			return err
		}
	}
	_, err := l.Exec(ctx, lab.Router, "ip", "route", "add", "203.0.113.0/28", "dev", "eth0")
	if err != nil {
		return err
	}
	// A static route imitates a network plugin that advertises a pool.
	_, err = l.Exec(ctx, lab.Router, "ip", "route", "add", "192.0.2.0/24", "via", "192.168.10.11")
	if err != nil {
		return err
	}
	_, err = l.Exec(ctx, lab.Client, "kubectl", "label", "node", "node1", "network=dmz")
	return err
}

// startRouter starts FRR with the configuration of its page.
func startRouter(ctx context.Context, l *lab.Lab) error {
	text, err := os.ReadFile(root + "/website/content/docs/how-to/routers/frr.md")
	if err != nil {
		return err
	}
	_, config, _ := strings.Cut(string(text), "```text\n")
	config, _, _ = strings.Cut(config, "```")
	return router.NewFRR(l, lab.Router).Start(ctx, router.Config{Text: config})
}
