//go:build e2e

package packaging

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

const (
	lanSpec     = "addresses: [192.168.10.200-192.168.10.250, fd00:10::200-fd00:10::250]"
	firstValues = `
ipAddressPools:
  lan: {spec: {` + lanSpec + `, avoidBuggyIPs: true}}
  spare: {spec: {addresses: [10.9.0.0/24], autoAssign: false}}
l2Advertisements: {all: {}}
bfdProfiles: {fast: {}}
bgpPeers: {router: {spec: {myASN: 4200000000, peerASN: 64512, peerAddress: 192.168.10.1, bfdProfile: fast}}}`
	firstObjects = "lan spare all router fast"
	// The second values remove a field, rename a pool, and remove a peer together with its profile.
	secondValues = `
ipAddressPools:
  lan: {spec: {` + lanSpec + `}}
  renamed: {spec: {addresses: [10.9.0.0/24], autoAssign: false}}
l2Advertisements: {all: {}}`
	secondObjects = "lan renamed all"
)

func TestPoolsAsValues(t *testing.T) {
	for _, version := range []int{4, 3} {
		t.Run(fmt.Sprint("Helm", version), func(t *testing.T) { checkPoolsAsValues(t.Context(), t, version) })
	}
}

func checkPoolsAsValues(ctx context.Context, t *testing.T, version int) {
	helm := must.Get(herald.NewHelmVersion(ctx, root, t.TempDir(), version))(t)
	i := newInstallation(ctx, t)
	i.helm = helm
	lan := func(field string) string {
		return i.kubectl(ctx, t, "get", "ipaddresspool/lan", "--namespace", herald.Namespace, "--output", "jsonpath={"+field+"}")
	}

	t.Log("install on an empty cluster")
	i.run(ctx, t, "install", "herald", chart, "--create-namespace", "--values", fileWith(t, firstValues))
	must.Succeed(t, herald.DeployWeb(ctx, i.Lab, manifests.Service))
	held, uid := i.served(ctx, t), lan(".metadata.uid")
	must.Succeed(t, herald.Await(ctx, "an answer of the Service", func(ctx context.Context) error {
		_, err := i.Exec(ctx, lab.Client, "curl", "--silent", "--show-error", "--fail", "--max-time", "5", "http://"+netip.AddrPortFrom(held[0], 80).String())
		return err
	}))
	want := func(objects, avoidBuggyIPs string) {
		t.Helper()
		awaitObjects(ctx, t, i, objects)
		if got := lan(".metadata.uid"); got != uid {
			t.Errorf("the pool had the UID %s and now has %s", uid, got)
		}
		if got := lan(".spec.avoidBuggyIPs"); got != avoidBuggyIPs {
			t.Errorf("avoidBuggyIPs is %q, want %q", got, avoidBuggyIPs)
		}
		wantHeld(ctx, t, i, held)
	}
	want(firstObjects, "true")
	wantDenial(ctx, t, i) // from here on, the webhook reviews the changes

	t.Log("upgrade")
	i.run(ctx, t, "upgrade", "herald", chart, "--values", fileWith(t, secondValues))
	want(secondObjects, "false")

	t.Log("upgrade with a bad value")
	_, err := i.helm.Run(ctx, i.Lab, "upgrade", "herald", chart, "--values", fileWith(t, "ipAddressPools: {new: {spec: {addresses: [192.168.10.0/33]}}}"))
	if err == nil {
		t.Error("Helm accepted a pool with an invalid range")
	}
	want(secondObjects, "false")

	t.Log("roll back to the installation")
	i.run(ctx, t, "rollback", "herald", "1")
	want(firstObjects, "true")

	t.Log("uninstall")
	i.run(ctx, t, "uninstall", "herald", "--wait")
	awaitObjects(ctx, t, i, "")
}

func TestPoolsAsValuesWithKubectlApply(t *testing.T) {
	ctx := t.Context()
	i := newInstallation(ctx, t)
	i.kubectl(ctx, t, "create", "namespace", herald.Namespace)
	for _, round := range []struct{ values, objects string }{{firstValues, firstObjects}, {secondValues, secondObjects}} {
		i.kubectl(ctx, t, "apply", "--filename", render(ctx, t, i, []string{"herald", chart, "--values", fileWith(t, round.values)}))
		must.Succeed(t, herald.AwaitCRD(ctx, i.Lab, "--filename="+root+"/config/crd/bases"))
		awaitObjects(ctx, t, i, round.objects)
	}

	t.Log("keep the objects, as the page Helm values says")
	awaitGarbageCollector(ctx, t, i)
	i.kubectl(ctx, t, "delete", "secret", "herald-configuration", "--namespace", herald.Namespace, "--cascade=orphan")
	awaitObjects(ctx, t, i, secondObjects)
	if owners := i.kubectl(ctx, t, "get", "ipaddresspools", "--namespace", herald.Namespace, "--output", "jsonpath={.items[*].metadata.ownerReferences}"); owners != "" {
		t.Errorf("the pools still have the owners %s", owners)
	}
}

// awaitGarbageCollector waits until it has deleted a pool without an owner. It looks for new CRDs every 30 s, and until then orphans none of their objects.
func awaitGarbageCollector(ctx context.Context, t *testing.T, i *installation) {
	t.Helper()
	const garbage = `
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata:
  name: garbage
  namespace: metallb-system
  ownerReferences: [{apiVersion: v1, kind: Secret, name: missing, uid: 00000000-0000-0000-0000-000000000000}]
spec: {addresses: [203.0.113.99/32]}
`
	must.Succeed(t, herald.Await(ctx, "the pool to be accepted", func(ctx context.Context) error { return i.Apply(ctx, garbage) }))
	awaitObjects(ctx, t, i, secondObjects)
}

func TestTheCommandForOwnCRDs(t *testing.T) {
	ctx := t.Context()
	i := newInstallation(ctx, t)
	page := must.Get(os.ReadFile(root + "/website/content/docs/how-to/helm.md"))(t)
	command := regexp.MustCompile("(?m)^kubectl kustomize .*$").Find(page)
	must.Get(i.Exec(ctx, lab.Client, "sh", "-c", "cd "+must.Get(filepath.Abs(root))(t)+" && "+string(command)))(t)
	got := i.kubectl(ctx, t, "get", "crd/bgppeers.metallb.io", "--output", "jsonpath={.spec.conversion.webhook.clientConfig.service.namespace}")
	if got != "networking" {
		t.Errorf("the CRD names the namespace %q", got)
	}
}

// awaitObjects waits until the configuration has exactly the objects with these names.
func awaitObjects(ctx context.Context, t *testing.T, i *installation, want string) {
	t.Helper()
	must.Succeed(t, herald.Await(ctx, fmt.Sprintf("the objects %q", want), func(ctx context.Context) error {
		output, err := i.Kubectl(ctx, "get", "ipaddresspools,l2advertisements,bgppeers,bfdprofiles", "--namespace", herald.Namespace, "--output", "jsonpath={.items[*].metadata.name}").Output()
		got := strings.TrimSpace(string(output))
		if err == nil && got != want {
			return fmt.Errorf("found %q", got)
		}
		return err
	}))
}

func fileWith(t *testing.T, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "values.yaml")
	must.Succeed(t, os.WriteFile(file, []byte(text), 0o644))
	return file
}
