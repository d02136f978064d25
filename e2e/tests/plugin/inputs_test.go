//go:build e2e

package plugin

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// "kubectl herald plan" refuses exactly the files that "kubectl apply" refuses. A dry run shows
// what kubectl does.
func TestPlanRefusesWhatKubectlRefuses(t *testing.T) {
	const (
		office  = "apiVersion: metallb.io/v1beta1\nmetadata: {namespace: metallb-system, name: office}\n"
		lan     = "apiVersion: metallb.io/v1beta1\nkind: IPAddressPool\nmetadata: {namespace: metallb-system, name: lan}\n"
		pool    = office + "kind: IPAddressPool\n"
		service = "apiVersion: v1\nkind: Service\nmetadata: {name: shop}\n"
	)
	exported, _ := output(t.Context(), t, lab.Client, "kubectl get -o yaml -f ../../internal/manifests/pool.yaml -f ../../internal/manifests/service.yaml")
	for name, tc := range map[string]struct {
		text    string
		refused bool
		want    string
	}{
		"no objects":                   {"# nothing\n", true, "no objects"},
		"an empty List":                {"{apiVersion: v1, kind: List, items: []}", true, ""},
		"an unknown field":             {office + "kind: L2Advertisement\nspec: {ipAddressPool: [lan]}", true, `unknown field "spec.ipAddressPool"`},
		"an unknown field in a change": {lan + "spec: {addresses: [192.168.10.200/29], autoassign: false}", true, `lan: strict decoding error: unknown field "spec.autoassign"`},
		"a wrong type":                 {pool + "spec: {addresses: 198.51.100.0/24}", true, "must be of type array"},
		"a CEL rule":                   {pool + "spec: {addresses: [198.51.100.010/32]}", true, "leading zeros"},
		"a rule of the webhook":        {pool + "spec: {addresses: [198.51.100.010]}", true, "remove the leading zeros"},
		"an invalid name":              {strings.Replace(pool, "office", "Office", 1) + "spec: {addresses: [198.51.100.0/24]}", true, "metadata.name"},
		"a wrong apiVersion":           {strings.Replace(pool, "v1beta1", "v1", 1) + "spec: {addresses: [198.51.100.0/24]}", true, "no such kind"},
		"a wrong group":                {strings.Replace(pool, "metallb.io", "metalb.io", 1) + "spec: {addresses: [198.51.100.0/24]}", true, "no such kind"},
		"an AddressPool":               {office + "kind: AddressPool\nspec: {protocol: layer2}", true, "Write an IPAddressPool"},
		"a Service without ports":      {service + "spec: {type: LoadBalancer}", true, "spec.ports"},
		"a missing namespace":          {"{apiVersion: v1, kind: ConfigMap, metadata: {namespace: missing, name: a}}", true, `"missing" not found`},
		"an invalid Deployment":        {"{apiVersion: apps/v1, kind: Deployment, metadata: {name: a}}", true, "spec.selector"},
		"an outdated export":           {strings.Replace(lan, "}", ", resourceVersion: '1'}", 1) + "spec: {addresses: [192.168.10.200/29]}", true, "has been modified"},

		"an export":                 {withoutVersions(exported), false, "affects no Service"},
		"a duplicate key":           {pool + "spec:\n  addresses: [lan]\n  addresses: [198.51.100.0/24]", false, `"addresses" already defined`},
		"addresses as typed":        {pool + "spec: {addresses: [198.51.100.10–198.51.100.20, 198.51.100.30]}", false, `is read as "198.51.100.30/32"`},
		"a pool with a node in it":  {pool + "spec: {addresses: [192.168.10.40/25]}", false, "contains addresses that the cluster needs"},
		"an old version of BGPPeer": {office + "kind: BGPPeer\nspec: {myASN: 1, peerASN: 2, peerAddress: 198.51.100.1}", false, "affects no Service"},
	} {
		t.Run(name, func(t *testing.T) {
			file := writeInput(t, tc.text)
			applied, status := output(t.Context(), t, lab.Client, "kubectl apply --dry-run=server -f "+file)
			if (status != 0) != tc.refused {
				t.Errorf("kubectl apply: exit status %d: %s", status, applied)
			}
			planned, status := output(t.Context(), t, lab.Client, "kubectl herald plan -f "+file)
			if (status != 0) != tc.refused || !strings.Contains(planned, tc.want) {
				t.Errorf("kubectl herald plan: exit status %d: %s\nwant %q; kubectl apply says: %s", status, planned, tc.want, applied)
			}
		})
	}
	if text, _ := output(t.Context(), t, lab.Client, "kubectl get -n metallb-system -o name ipaddresspools,bgppeers"); strings.Contains(text, "office") {
		t.Errorf("plan has stored objects:\n%s", text)
	}
}

// A dry run stores nothing, so the API server does not know the earlier objects of a file. kubectl
// stores them one after the other.
func TestPlanKnowsTheEarlierObjectsOfAFile(t *testing.T) {
	const (
		namespace = "{apiVersion: v1, kind: Namespace, metadata: {name: fresh}}\n---\napiVersion: v1\nkind: Service\nmetadata: {namespace: fresh, name: shop}\n"
		pool      = "---\napiVersion: metallb.io/v1beta1\nkind: IPAddressPool\nmetadata: {namespace: metallb-system, name: "
	)
	for text, want := range map[string]string{
		namespace + "spec: {ports: [{port: 80}]}": "This change affects no Service.",
		namespace + "spec: {port: 80}":            "The API server would refuse this change.",
		pool + "lan}\nspec: {addresses: [192.168.10.200/29, 'fd00:10::200/125']}\n" + pool + "rest}\nspec: {addresses: [192.168.10.208/29]}": "This change affects no Service.",
	} {
		if got, _ := output(t.Context(), t, lab.Client, "kubectl herald plan -f "+writeInput(t, text)); !strings.HasPrefix(got, want) {
			t.Errorf("%s\ngot %s\nwant %s", text, got, want)
		}
	}
}

// withoutVersions removes the resourceVersions from exported objects. Otherwise, each write of a
// status would outdate the export.
func withoutVersions(text string) string {
	return strings.ReplaceAll(text, "resourceVersion:", "# resourceVersion:")
}

func writeInput(t *testing.T, text string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "input.yaml")
	must.Succeed(t, os.WriteFile(file, []byte(text), 0o644))
	return file
}
