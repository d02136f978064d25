//go:build e2e

package gitops

import (
	"context"
	"errors"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/standin"
)

// webApplication manages the Service. Without selfHeal, a difference would remain visible.
const webApplication = `
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: web, namespace: argocd}
spec:
  project: default
  source: {repoURL: "https://git.example.org/cluster.git", targetRevision: main, path: web}
  destination: {server: "https://kubernetes.default.svc", namespace: default}
  syncPolicy: {automated: {}}
`

// peerWithPassword makes the controller write into a Role that Argo CD manages. It selects no node.
const peerWithPassword = `
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: {name: router}
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: 192.168.10.1
  passwordSecret: {name: password}
  nodeSelectors: [{matchLabels: {rack: none}}]
---
apiVersion: v1
kind: Secret
metadata: {name: password}
type: kubernetes.io/basic-auth
stringData: {password: open-sesame}
`

func TestArgoCDWithTheManifest(t *testing.T) {
	ctx, a := newArgoCD(t)
	runLifeCycle(ctx, a, manifestApplications(t), a.repository.putManifest)
}

func TestArgoCDWithTheChart(t *testing.T) {
	ctx, a := newArgoCD(t)
	runLifeCycle(ctx, a, chartApplications(t), a.repository.putChart)
}

// runLifeCycle installs, changes and removes Herald. putHerald writes it into the repository.
func runLifeCycle(ctx context.Context, a argoCD, applications string, putHerald func(images string)) {
	putHerald(goodImages)
	a.repository.write("web/service.yaml", manifests.Service)
	a.repository.write("herald-config/peer.yaml", peerWithPassword)
	a.repository.commit("Install Herald")
	must.Succeed(a.t, a.Apply(ctx, applications+"---"+webApplication))
	a.await(ctx, "herald", isHealthy)
	a.await(ctx, "herald-config", isHealthy)
	a.checkPodSecurity(ctx)

	// Herald writes into the Service, and into its own webhook, CRD, Secret and Role.
	role := passwordRoleVersion(ctx, a)
	checkWeb := staysSynced(ctx, a, "web")
	checkHerald := staysSynced(ctx, a, "herald")
	a.keepsServing(ctx, func() { renamePool(ctx, a) })
	checkHerald()
	a.keepsServing(ctx, func() { revertBadImages(ctx, a, putHerald) })
	checkWeb()
	if passwordRoleVersion(ctx, a) != role {
		a.t.Error("a sync has changed the speakers' permission to read passwords")
	}

	a.t.Log("Delete the advertisement by hand")
	a.kubectl(ctx, "delete", "--namespace", herald.Namespace, "l2advertisement/lan")
	a.kubectl(ctx, "wait", "--namespace", herald.Namespace, "l2advertisement/lan", "--for=create", "--timeout=3m")
	address := a.awaitServed(ctx)

	a.t.Log("Delete the Application, and create it again")
	a.keepsConfiguration(ctx, func() { a.deleteWithCascade(ctx, "herald") })
	left := a.kubectl(ctx, "get", "--namespace", herald.Namespace, "daemonsets,deployments")
	if left != "" {
		a.t.Errorf("the deletion has left\n%s", left)
	}
	must.Succeed(a.t, a.Apply(ctx, applications))
	a.await(ctx, "herald", isHealthy)
	if now := a.awaitServed(ctx); now != address {
		a.t.Errorf("the Service had %s, and has %s", address, now)
	}
}

// staysSynced returns a check that an Application is still Synced, and has needed no other sync.
func staysSynced(ctx context.Context, a argoCD, name string) (check func()) {
	before := a.await(ctx, name, isHealthy).Status.OperationState
	return func() {
		if after := a.await(ctx, name, isHealthy).Status.OperationState; after != before {
			a.t.Errorf("Argo CD has synced %s again: %+v", name, after)
		}
	}
}

// passwordRoleVersion waits until the speakers may read the password.
func passwordRoleVersion(ctx context.Context, a argoCD) string {
	return a.kubectl(ctx, "wait", "--namespace", herald.Namespace, "role/metallb-bgp-passwords",
		"--for=jsonpath={.rules[0].resourceNames[0]}=password", "--timeout=3m",
		"--output=jsonpath={.metadata.resourceVersion}")
}

func renamePool(ctx context.Context, a argoCD) {
	renamed := replace(a.t, firstPool(a.t), "name: lan", "name: home")
	a.repository.write("herald-config/pool.yaml", replace(a.t, renamed, "- lan", "- home"))
	a.repository.commit("Rename the pool")
	a.await(ctx, "herald-config", isHealthy)
	const inNewPool = `--for=jsonpath={.metadata.annotations.metallb\.io/ip-allocated-from-pool}=home`
	a.kubectl(ctx, "wait", "service/web", inNewPool, "--timeout=3m")
}

func revertBadImages(ctx context.Context, a argoCD, putHerald func(images string)) {
	putHerald(badImages)
	a.repository.commit("Upgrade to images that do not start")
	a.await(ctx, "herald", isSynced) // a sync that waits for the pods would block the next one
	must.Succeed(a.t, herald.Await(ctx, "a speaker to fail", func(ctx context.Context) error {
		pods, err := a.Client().CoreV1().Pods(herald.Namespace).List(ctx, metav1.ListOptions{})
		if err != nil {
			return err
		}
		for _, pod := range pods.Items {
			for _, c := range pod.Status.ContainerStatuses {
				if strings.HasPrefix(c.Image, badImages+"/speaker") && c.RestartCount > 0 {
					return nil
				}
			}
		}
		return errors.New("none has failed")
	}))
	putHerald(goodImages)
	a.repository.commit("Revert the upgrade")
	a.await(ctx, "herald", isHealthy)
}

func TestArgoCDSwapsTheChartOfTheStandIn(t *testing.T) {
	ctx, a := newArgoCD(t)
	must.Succeed(t, standin.PrepareChart(ctx, a.Lab))
	must.Succeed(t, standin.WriteChart(ctx, a.Lab, root, a.repository.path("metallb")))
	a.repository.commit("Install the stand-in for MetalLB")
	// The stand-in's webhook does not answer.
	const source = "path: metallb\n    helm: {values: 'crds: {validationFailurePolicy: Ignore}'}\n"
	apply := func(applications string) {
		must.Succeed(t, a.Apply(ctx, replace(t, applications, "name: herald\n", "name: metallb\n")))
		a.await(ctx, "metallb", isHealthy)
		a.await(ctx, "herald-config", isHealthy)
	}
	apply(replace(t, manifestApplications(t), "path: herald\n", source))
	a.serveWithStandIn(ctx)

	swap := func() {
		a.repository.putChart(goodImages)
		a.repository.commit("Replace the source")
		apply(chartApplications(t))
		a.awaitMigrated(ctx)
	}
	a.keepsServing(ctx, func() { a.keepsConfiguration(ctx, swap) })
}
