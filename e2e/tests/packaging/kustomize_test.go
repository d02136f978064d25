//go:build e2e

package packaging

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// overlay is the kustomization of a user. It changes the namespace, the names and the labels.
const overlay = `
namespace: lb
namePrefix: edge-
labels: [{pairs: {app: edge, app.kubernetes.io/component: network}, includeSelectors: true}]
resources: [%s]
`

const (
	smallPool = `{apiVersion: metallb.io/v1beta1, kind: IPAddressPool, metadata: {name: lan, namespace: lb}, spec: {addresses: [192.168.10.200-192.168.10.203]}}
---
{apiVersion: metallb.io/v1beta1, kind: L2Advertisement, metadata: {name: lan, namespace: lb}}`
	// memberPod shows the first address of the pool as the address of the API server. It does not
	// run, so no probe can find the address.
	memberPod = `
apiVersion: v1
kind: Pod
metadata:
  name: member
  namespace: kube-system
  labels: {metallb.io/api-server-address: "true"}
  annotations: {metallb.io/api-server-address: 192.168.10.200}
spec: {schedulerName: none, containers: [{name: member, image: none}]}`
	serviceNamed = "{apiVersion: v1, kind: Service, metadata: {name: %s}, spec: {type: LoadBalancer, selector: {app: web}, ports: [{port: 80, targetPort: http}]}}"

	controllerUser = "system:serviceaccount:lb:edge-controller"
	asKustomized   = "--namespace=lb"
)

// kustomized is an installation from the overlay.
type kustomized struct {
	*installation
	dir string
}

func TestGuardsAfterKustomize(t *testing.T) {
	ctx := t.Context()
	k := kustomized{newInstallation(ctx, t), t.TempDir()}
	base := must.Get(filepath.Rel(k.dir, must.Get(filepath.Abs(root+"/config/default"))(t)))(t)
	must.Succeed(t, os.WriteFile(filepath.Join(k.dir, "kustomization.yaml"), fmt.Appendf(nil, overlay, base), 0o600))
	k.apply(ctx, t)
	must.Succeed(t, herald.DeployWeb(ctx, k.Lab, smallPool+"\n"))

	for _, check := range []struct {
		name string
		run  func(context.Context, *testing.T)
	}{
		{"no Service gets the address of the API server", k.keepsTheAPIAddress},
		{"the policy confines the controller, and nobody else", k.confinesTheController},
		{"a speaker writes only the report of its node", k.confinesTheSpeakers},
		{"the webhook and the Role for passwords work", k.keepsWebhookAndPasswordRole},
		{"doctor finds the guards", k.passesDoctor},
		{"without the permission to watch the members, new Services wait", k.waitsWithoutThePermission},
		{"without the policy, no pod is marked", k.marksNothingWithoutThePolicy},
	} {
		t.Run(check.name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 4*time.Minute)
			defer cancel()
			check.run(ctx, t)
		})
	}
}

func (k kustomized) apply(ctx context.Context, t *testing.T) {
	t.Helper()
	k.kubectl(ctx, t, "apply", "--kustomize", k.dir)
	must.Succeed(t, k.AwaitRollout(ctx, "lb", "deployment/edge-controller"))
	must.Succeed(t, k.AwaitRollout(ctx, "lb", "daemonset/edge-speaker"))
}

// await runs kubectl until its output or its error has the texts.
func (k kustomized) await(ctx context.Context, t *testing.T, args []string, texts ...string) {
	t.Helper()
	must.Succeed(t, herald.AwaitTexts(ctx, func(ctx context.Context) string {
		output, _ := k.Kubectl(ctx, args...).CombinedOutput()
		return string(output)
	}, texts...))
}

func (k kustomized) awaitDoctor(ctx context.Context, t *testing.T, texts ...string) {
	t.Helper()
	must.Succeed(t, herald.AwaitTexts(ctx, func(ctx context.Context) string {
		doctor := must.Get(k.Command(ctx, lab.Client, herald.Plugin(root), "doctor", "--herald-namespace=lb", "--kubeconfig", k.Kubeconfig()))(t)
		output, _ := doctor.CombinedOutput() // the exit status is 2 if there is a problem
		return strings.Join(strings.Fields(string(output)), " ")
	}, texts...))
}

func (k kustomized) passesDoctor(ctx context.Context, t *testing.T) {
	k.awaitDoctor(ctx, t, "permissions that it needs ok", "confine Herald's service accounts ok", "gossip port ok", "changes of the configuration ok")
}

var controllerState = []string{"get", "configurationstate/controller", asKustomized, "--output=yaml"}

func (k kustomized) keepsTheAPIAddress(ctx context.Context, t *testing.T) {
	available := []string{"get", "ipaddresspool/lan", asKustomized, "--output=jsonpath=available {.status.availableIPv4}"}
	k.await(ctx, t, available, "available 4")
	must.Succeed(t, k.Apply(ctx, memberPod))
	k.await(ctx, t, available, "available 3")
	must.Succeed(t, k.Apply(ctx, fmt.Sprintf(serviceNamed, "web")))
	got := must.Get(herald.AwaitAddresses(ctx, k.Lab, "default", "web", 1))(t)
	if got[0].String() != "192.168.10.201" {
		t.Errorf("the Service has %v, want the address after that of the API server", got)
	}
	must.Get(herald.AwaitOwners(ctx, k.Lab, got, herald.AnyHost))(t)
}

func (k kustomized) podOf(ctx context.Context, t *testing.T, namespace, selector, node string) string {
	t.Helper()
	return k.kubectl(ctx, t, "get", "pods", "--namespace", namespace, "--selector", selector, "--field-selector=spec.nodeName="+node, "--output=jsonpath={.items[0].metadata.name}")
}

func (k kustomized) confinesTheController(ctx context.Context, t *testing.T) {
	k.kubectl(ctx, t, "create", "clusterrole", "readiness-gates", "--verb=get,patch", "--resource=pods/status")
	k.kubectl(ctx, t, "create", "clusterrolebinding", "readiness-gates", "--clusterrole=readiness-gates", "--serviceaccount=default:gates")
	k.kubectl(ctx, t, "create", "clusterrolebinding", "operator", "--clusterrole=cluster-admin", "--serviceaccount=default:operator")
	pod := k.podOf(ctx, t, "default", "app=web", "node1")
	for user, wantRefusal := range map[string]bool{
		controllerUser:                           true,
		"system:serviceaccount:default:gates":    false,
		"system:serviceaccount:default:operator": false,
		"":                                       false, // the administrator
	} {
		client := k.clientWith(t, func(c *rest.Config) { c.Impersonate.UserName = user })
		must.Succeed(t, herald.Await(ctx, fmt.Sprintf("the answer to user %q", user), func(ctx context.Context) error {
			_, err := client.CoreV1().Pods("default").Patch(ctx, pod, types.MergePatchType, []byte(`{"metadata": {"labels": {"app": "other"}}}`), dryRun, "status")
			return wantAnswer(err, wantRefusal, "Herald may not change the metadata")
		}))
	}
}

func (k kustomized) confinesTheSpeakers(ctx context.Context, t *testing.T) {
	pod := k.podOf(ctx, t, "lb", "component=speaker", "node1")
	token := k.kubectl(ctx, t, "create", "token", "edge-speaker", asKustomized, "--bound-object-kind=Pod", "--bound-object-name", pod)
	k.await(ctx, t, []string{"get", "configurationstates", asKustomized}, "speaker-node1", "speaker-node2", "controller")
	states := k.clientWith(t, func(c *rest.Config) {
		c.CertData, c.KeyData, c.CertFile, c.KeyFile, c.BearerToken = nil, nil, "", "", token
	}).CoreV1().RESTClient()
	const (
		report     = `{"status": {"errorSummary": "forged"}}`
		otherLabel = `{"metadata": {"labels": {"metallb.io/node-name": "node2"}}}`
		newState   = `{"apiVersion": "metallb.io/v1beta1", "kind": "ConfigurationState", "metadata": {"name": "z", "labels": {"metallb.io/node-name": "node2"}}}`
	)
	for _, c := range []struct {
		verb, path, body string
		wantRefusal      bool
	}{
		{"PATCH", "speaker-node1/status", report, false},
		{"PATCH", "speaker-node2/status", report, true},
		{"PATCH", "controller/status", report, true},
		{"PATCH", "speaker-node1", otherLabel, true},
		{"POST", "", newState, true},
		{"DELETE", "speaker-node2", "", true},
		{"DELETE", "speaker-node1", "", false},
	} {
		request := states.Verb(c.verb).AbsPath("/apis/metallb.io/v1beta1/namespaces/lb/configurationstates", c.path).Param("dryRun", metav1.DryRunAll).Body([]byte(c.body))
		if c.verb == "PATCH" {
			request.SetHeader("Content-Type", string(types.MergePatchType))
		}
		if err := wantAnswer(request.Do(ctx).Error(), c.wantRefusal, "only the ConfigurationState of its own node"); err != nil {
			t.Errorf("%s %s: %v", c.verb, c.path, err)
		}
	}
}

func (k kustomized) keepsWebhookAndPasswordRole(ctx context.Context, t *testing.T) {
	const overlapping = "{apiVersion: metallb.io/v1beta1, kind: IPAddressPool, metadata: {name: overlapping, namespace: lb}, spec: {addresses: [192.168.10.201/32]}}"
	must.Succeed(t, herald.AwaitDenial(ctx, k.Lab, overlapping, "overlaps with already defined CIDR"))

	const peer = `{apiVersion: v1, kind: Secret, type: kubernetes.io/basic-auth, metadata: {name: router-password, namespace: lb}, stringData: {password: x}}
---
{apiVersion: metallb.io/v1beta2, kind: BGPPeer, metadata: {name: router, namespace: lb}, spec: {myASN: 64512, peerASN: 64513, peerAddress: 192.168.10.1, passwordSecret: {name: router-password}}}`
	must.Succeed(t, k.Apply(ctx, peer))
	k.await(ctx, t, []string{"auth", "can-i", "get", "secret/router-password", asKustomized, "--as=system:serviceaccount:lb:edge-speaker"}, "yes")
	k.await(ctx, t, []string{"get", "bgppeers.v1beta1.metallb.io", "router", asKustomized}, "192.168.10.1") // needs the webhook for conversions
	must.Succeed(t, k.Delete(ctx, peer))
}

func (k kustomized) waitsWithoutThePermission(ctx context.Context, t *testing.T) {
	k.kubectl(ctx, t, "delete", "clusterrolebinding", "edge-metallb-system:api-server-address")
	k.kubectl(ctx, t, "delete", "pods", asKustomized, "--selector=component=controller") // an open watch outlasts its permission
	k.await(ctx, t, controllerState, "guardMissing", "api-server-address")
	k.awaitDoctor(ctx, t, "RBAC does not allow the controller to watch pods")

	must.Succeed(t, k.Apply(ctx, fmt.Sprintf(serviceNamed, "new")))
	k.await(ctx, t, []string{"get", "service/new", "--output=jsonpath={.status}"}, "which address the API server has", "!ingress")
	k.await(ctx, t, []string{"get", "service/web", "--output=jsonpath={.status}"}, "192.168.10.201")

	k.apply(ctx, t)
	k.await(ctx, t, []string{"get", "service/new", "--output=jsonpath={.status.loadBalancer}"}, "192.168.10.202")
	k.await(ctx, t, controllerState, "poolReconcilerValid", "!guardMissing")
}

func (k kustomized) marksNothingWithoutThePolicy(ctx context.Context, t *testing.T) {
	// The speakers must lose a node that has no controller, so that the leader stays the same.
	controllers := k.kubectl(ctx, t, "get", "pods", asKustomized, "--selector=component=controller", "--output=jsonpath={.items[*].spec.nodeName}")
	var victim lab.Host
	for _, node := range k.NodeNames() {
		if !strings.Contains(controllers, string(node)) {
			victim = node
		}
	}
	pod := k.podOf(ctx, t, "default", "app=web", string(victim))
	ready := []string{"get", "pod", pod, fmt.Sprintf(`--output=jsonpath={.status.conditions[?(@.type=="%s")]}`, corev1.PodReady)}
	removeThePolicy := func() {
		k.kubectl(ctx, t, "delete", "validatingadmissionpolicybinding", "edge-metallb-dead-pods")
		k.awaitDoctor(ctx, t, "marks no pods of dead nodes")
	}

	removeThePolicy()
	must.Succeed(t, k.Isolate(ctx, lab.Home(victim), victim))
	k.await(ctx, t, controllerState, "guardMissing", "dead-pods")
	if got := k.kubectl(ctx, t, ready...); strings.Contains(got, "HeraldNodeSilent") {
		t.Errorf("the pod is marked: %s", got)
	}
	must.Succeed(t, k.Unisolate(ctx, lab.Home(victim), victim))
	k.await(ctx, t, []string{"get", "configurationstates", asKustomized, "--output=yaml"}, "answers again", "!is silent")

	k.apply(ctx, t)
	k.await(ctx, t, controllerState, "poolReconcilerValid", "!guardMissing")
	must.Succeed(t, k.Isolate(ctx, lab.Home(victim), victim))
	k.await(ctx, t, ready, "HeraldNodeSilent")

	removeThePolicy()
	must.Succeed(t, k.Unisolate(ctx, lab.Home(victim), victim))
	k.await(ctx, t, ready, `"True"`)
}

// wantAnswer returns nil if a request was accepted, or refused with a text, as wanted.
func wantAnswer(err error, wantRefusal bool, text string) error {
	switch {
	case !wantRefusal:
		return err
	case err == nil:
		return fmt.Errorf("accepted, want the refusal %q", text)
	case !strings.Contains(err.Error(), text):
		return err
	}
	return nil
}

var dryRun = metav1.PatchOptions{DryRun: []string{metav1.DryRunAll}}

// clientWith returns a client with other credentials than the administrator's.
func (k kustomized) clientWith(t *testing.T, change func(*rest.Config)) *kubernetes.Clientset {
	t.Helper()
	config := k.RESTConfig()
	change(config)
	return must.Get(kubernetes.NewForConfig(config))(t)
}
