//go:build e2e

package admission

import (
	"context"
	"encoding/base64"
	"fmt"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
)

const writePolicy = "metallb-controller-writes"

// accountObjects are a second account with the roles of the controller, as after a change of the
// names, and objects to write to. kubectl reads the status of a Service before it patches it, which
// the controller may not.
const accountObjects = `
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: renamed}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "metallb-system:controller"}
subjects: [{kind: ServiceAccount, name: renamed, namespace: metallb-system}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: renamed, namespace: metallb-system}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: controller}
subjects: [{kind: ServiceAccount, name: renamed, namespace: metallb-system}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: read-status, namespace: default}
rules: [{apiGroups: [""], resources: [services/status], verbs: [get]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: read-status, namespace: default}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: read-status}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: Group, name: "system:serviceaccounts:metallb-system"}]
---
apiVersion: v1
kind: Service
metadata: {name: foreign, namespace: default, annotations: {example.com/a: b}}
spec: {ports: [{port: 80}]}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {name: speaker-elsewhere, namespace: metallb-system}
`

// write is a command of kubectl in Herald's namespace, with its input.
type write struct {
	args  []string
	input string
}

func patch(object, kind, text string) write {
	return write{args: append(strings.Fields("patch "+object), "--type="+kind, "--patch="+text)}
}

// set writes one field.
func set(object, path, value string) write {
	return patch(object, "json", fmt.Sprintf(`[{"op": "add", "path": %q, "value": %s}]`, path, value))
}

func create(manifest string) write {
	return write{args: []string{"create", "--filename=-"}, input: manifest}
}

// try sends the write as a dry run, in the name of a service account.
func (w write) try(ctx context.Context, account string) (string, error) {
	args := []string{"--namespace=" + herald.Namespace, "--as=system:serviceaccount:" + herald.Namespace + ":" + account, "--dry-run=server"}
	return run(cluster.Kubectl(ctx, append(args, w.args...)...), w.input)
}

const (
	webhooks     = "validatingwebhookconfiguration/" + webhookConfiguration
	crd          = "crd/bgppeers.metallb.io"
	conversion   = "/spec/conversion/webhook/clientConfig"
	passwordRole = "role/metallb-bgp-passwords"
	service      = "service/foreign --namespace=default --subresource=status"
	report       = "configurationstate/speaker-elsewhere"
	noOwner      = `[{"apiVersion": "v1", "kind": "Node", "name": "none", "uid": "0"}]`
	otherService = `{"namespace": "default", "name": "foreign"}`
)

// RBAC permits all of these.
var forbiddenWrites = map[string]write{
	"another webhook": set(webhooks, "/webhooks/-",
		`{"name": "a.example.com", "admissionReviewVersions": ["v1"], "sideEffects": "None", "clientConfig": {"service": `+otherService+`}}`),
	"one webhook less":         patch(webhooks, "json", `[{"op": "remove", "path": "/webhooks/0"}]`),
	"a webhook with a URL":     set(webhooks, "/webhooks/0/clientConfig", `{"url": "https://127.0.0.1/"}`),
	"a webhook's Service":      set(webhooks, "/webhooks/5/clientConfig/service/name", `"other"`),
	"a webhook's rules":        set(webhooks, "/webhooks/1/rules/0/resources", `["secrets"]`),
	"a webhook's condition":    set(webhooks, "/webhooks/1/matchConditions", `[{"name": "never", "expression": "false"}]`),
	"an owner of the webhooks": set(webhooks, "/metadata/ownerReferences", noOwner),
	"the conversion's Service": set(crd, conversion+"/service", otherService),
	"a conversion with a URL":  set(crd, conversion, `{"url": "https://127.0.0.1/"}`),
	"no conversion":            set(crd, "/spec/conversion", `{"strategy": "None"}`),
	"the schema":               set(crd, "/spec/versions/1/schema/openAPIV3Schema/properties/spec/properties/other", `{"type": "string"}`),
	"an owner of the CRD":      set(crd, "/metadata/ownerReferences", noOwner),
	"another Secret":           create(`{apiVersion: v1, kind: Secret, metadata: {name: other}}`),
	"a generated name":         create(`{apiVersion: v1, kind: Secret, metadata: {generateName: memberlist}}`),
	"another key":              set("secret/memberlist", "/data/release", `"YQ=="`),
	"another Lease":            create(`{apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: other}}`),
	"all Secrets for speakers": set(passwordRole, "/rules", `[{"apiGroups": [""], "resources": ["secrets"], "verbs": ["get"]}]`),
	"a write for speakers":     set(passwordRole, "/rules", `[{"apiGroups": [""], "resources": ["secrets"], "resourceNames": ["memberlist"], "verbs": ["patch"]}]`),
	"an owner of a Service":    set(service, "/metadata/ownerReferences", noOwner),
	"a label of a Service":     set(service, "/metadata/labels", `{"service.kubernetes.io/service-proxy-name": "none"}`),
	"a request for an address": set(service, "/metadata/annotations/metallb.io~1loadBalancerIPs", `"10.1.0.9"`),
	"one annotation less":      patch(service, "merge", `{"metadata": {"annotations": null}}`),
	"the report of a speaker":  patch(report+" --subresource=status", "merge", `{"status": {"result": "Valid"}}`),
	"a label of a report":      set(report, "/metadata/labels", `{"metallb.io/node-name": "node1"}`),
	"the report of a new node": create(`{apiVersion: metallb.io/v1beta1, kind: ConfigurationState, metadata: {name: speaker-new}}`),
}

// The controller's other writes have their tests where it runs.
var permittedWrites = map[string]write{
	"the caBundle of a webhook": set(webhooks, "/webhooks/0/clientConfig/caBundle", `"YQ=="`),
	"no caBundle in the CRD":    patch(crd, "json", `[{"op": "remove", "path": "`+conversion+`/caBundle"}]`),
	"the gossip key":            set("secret/memberlist", "/data/secretkey", `"YQ=="`),
	"a password for speakers":   set(passwordRole, "/rules", `[{"apiGroups": [""], "resources": ["secrets"], "resourceNames": ["a"], "verbs": ["get", "watch"]}]`),
	"no password for speakers":  patch(passwordRole, "merge", `{"rules": null}`),
	"the pool of a Service":     set(service, "/metadata/annotations/metallb.io~1ip-allocated-from-pool", `"blue"`),
	"remembered addresses":      set(service, "/metadata/annotations/herald-lb.io~1last-addresses", `"a"`),
	"a request for a probe":     patch(report, "merge", `{"spec": {}, "metadata": {"annotations": {"metallb.io/probe": "1 10.1.0.1"}}}`),
}

func TestTheAccountOfTheController(t *testing.T) {
	ctx := testContext(t)
	must.Succeed(t, cluster.Apply(ctx, accountObjects))
	t.Cleanup(func() { must.Succeed(t, cluster.Delete(context.WithoutCancel(ctx), accountObjects)) })
	awaitOutput(ctx, t, "get secret/memberlist", "Opaque")

	for _, account := range []string{"controller", "renamed"} {
		t.Run("the policy confines "+account, func(t *testing.T) {
			for name, w := range permittedWrites {
				if output, err := w.try(ctx, account); err != nil {
					t.Errorf("%s: %s", name, output)
				}
			}
			for name, w := range forbiddenWrites {
				if output, _ := w.try(ctx, account); !strings.Contains(output, "denied request: Herald may ") {
					t.Errorf("%s: the policy has not refused it: %s", name, output)
				}
			}
			// Admission comes before the test whether the name is free.
			token := create(`{apiVersion: v1, kind: Secret, type: kubernetes.io/service-account-token,
				metadata: {name: memberlist, annotations: {kubernetes.io/service-account.name: speaker}}}`)
			if output, _ := token.try(ctx, account); !strings.Contains(output, "only Secrets of the type Opaque") {
				t.Errorf("a token under the name of its own Secret: %s", output)
			}
		})
	}

	t.Run("the API server has no warning about the policy", func(t *testing.T) {
		awaitOutput(ctx, t, "get validatingadmissionpolicy/"+writePolicy+" --output=jsonpath={.status}", "observedGeneration", "!warning")
	})

	t.Run("the controller works under the policy", func(t *testing.T) { restartFromNothing(ctx, t, "!guardMissing") })

	t.Run("without the policy, the controller works and reports it", func(t *testing.T) {
		awaitOutput(ctx, t, "delete validatingadmissionpolicybinding/"+writePolicy, "deleted")
		for name, w := range forbiddenWrites {
			must.Succeed(t, herald.Await(ctx, name, func(ctx context.Context) error {
				if output, err := w.try(ctx, "controller"); err != nil {
					return fmt.Errorf("something else refuses it: %s", output)
				}
				return nil
			}))
		}
		restartFromNothing(ctx, t, "controller-writes")
		must.Succeed(t, cluster.ApplyFile(ctx, herald.Manifest(root)))
		awaitOutput(ctx, t, controllerState, "poolReconcilerValid", "!guardMissing")
	})
}

const controllerState = "get configurationstate/controller --output=jsonpath={.status.conditions}"

// restartFromNothing has new replicas create all their objects, and assign an address. Their
// ConfigurationState must show a text.
func restartFromNothing(ctx context.Context, t *testing.T, text string) {
	t.Helper()
	const web = `{apiVersion: v1, kind: Service, metadata: {name: web, namespace: metallb-system}, spec: {type: LoadBalancer, ports: [{port: 80}]}}`
	scale(ctx, t, 0)
	awaitOutput(ctx, t, "delete --ignore-not-found secret/memberlist secret/"+secretName+" lease/metallb-controller configurationstate/controller", "deleted")
	must.Succeed(t, cluster.Apply(ctx, web))
	scale(ctx, t, 2)
	must.Succeed(t, awaitWebhook(ctx))
	awaitOutput(ctx, t, "get service/web --output=yaml", "ip: 10.", "ip-allocated-from-pool")
	awaitOutput(ctx, t, "get secret/memberlist", "Opaque")
	awaitOutput(ctx, t, "get "+crd+" --output=jsonpath={.spec.conversion}", base64.StdEncoding.EncodeToString(caBundle(ctx, t)))
	awaitOutput(ctx, t, controllerState, "poolReconcilerValid", text)
	must.Succeed(t, cluster.Delete(ctx, web))
}

// awaitOutput runs a command of kubectl in Herald's namespace, as [herald.AwaitTexts] does.
func awaitOutput(ctx context.Context, t *testing.T, command string, texts ...string) {
	t.Helper()
	must.Succeed(t, herald.AwaitTexts(ctx, func(ctx context.Context) string {
		output, _ := run(cluster.Kubectl(ctx, strings.Fields("--namespace="+herald.Namespace+" "+command)...), "") // the output has the error
		return output
	}, texts...))
}
