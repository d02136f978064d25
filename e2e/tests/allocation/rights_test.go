//go:build e2e

package allocation

import (
	"context"
	"os"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
)

// metallbRoles are the roles of MetalLB's controller. For the status of Services and pools, they
// allow the verb update, but not patch.
const metallbRoles = `
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: "metallb-system:controller"}
rules:
- {apiGroups: [""], resources: [services, namespaces], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [nodes], verbs: [list]}
- {apiGroups: [""], resources: [services/status], verbs: [update]}
- {apiGroups: [""], resources: [events], verbs: [create, patch]}
- {apiGroups: [admissionregistration.k8s.io], resources: [validatingwebhookconfigurations], verbs: [list, watch]}
- {apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], verbs: [list, watch]}
- {apiGroups: [metallb.io], resources: [configurationstates], verbs: [create, delete, get, list, patch, update, watch]}
- {apiGroups: [metallb.io], resources: [configurationstates/status], verbs: [get, patch, update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: controller, namespace: metallb-system}
rules:
- {apiGroups: [""], resources: [secrets], verbs: [create, delete, get, list, patch, update, watch]}
- {apiGroups: [apps], resources: [deployments], resourceNames: [controller], verbs: [get]}
- {apiGroups: [metallb.io], resources: [bgppeers], verbs: [get, list]}
- {apiGroups: [metallb.io], resources: [ipaddresspools, bgpadvertisements, l2advertisements, communities, bfdprofiles], verbs: [get, list, watch]}
- {apiGroups: [metallb.io], resources: [ipaddresspools/status], verbs: [update]}
`

func TestWithRolesOfMetalLB(t *testing.T) {
	f := newFixture(t)
	manifest, err := os.ReadFile(herald.Manifest(root))
	f.noError(err)
	heraldRoles, err := removePods(string(manifest))
	f.noError(err)
	f.Cleanup(func() {
		ctx := context.WithoutCancel(f.ctx)
		f.noError(env.Lab.Apply(ctx, heraldRoles))
		f.noError(convertWithoutWebhook(ctx)) // heraldRoles also contains the CRDs
	})

	f.noError(env.Client.CoreV1().Secrets(herald.Namespace).Delete(f.ctx, "memberlist", metav1.DeleteOptions{}))
	from := controllerLog.length()
	replaceController(f.ctx, f.T, (*Controller).Stop, func() { f.noError(env.Lab.Apply(f.ctx, metallbRoles)) }, controllerKubeconfig)

	f.setPool("granted", ranges("10.16.0.0/24", "fd10::/64"))
	svc := f.createService("granted", dualStack)
	f.awaitAddresses(svc, "granted", "10.16.0.0", "fd10::")
	f.awaitPoolStatus("granted", 1, 255, 1, maxAvailable)
	f.updateService(svc, ipv4)
	f.awaitAddresses(svc, "granted", "10.16.0.0")
	f.updateService(svc, requestAddresses("10.16.0.9"))
	f.awaitAddresses(svc, "granted", "10.16.0.9")
	f.setPool("overlapping", ranges("10.16.0.0/28"))
	f.awaitState("Invalid", overlaps)
	f.deletePool("overlapping")
	f.awaitState("Valid", "")
	f.noError(configurationStates().Delete(f.ctx, "controller", metav1.DeleteOptions{}))
	f.awaitState("Valid", "")
	f.await("the memberlist secret", func() error {
		_, err := env.Client.CoreV1().Secrets(herald.Namespace).Get(f.ctx, "memberlist", metav1.GetOptions{})
		return err
	})
	f.checkHistory(svc, "", "10.16.0.0,fd10::", "10.16.0.0", "10.16.0.9")
	for line := range strings.Lines(controllerLog.since(from)) {
		if strings.Contains(line, `"level":"error"`) && strings.Contains(line, "forbidden") {
			f.Error(line)
		}
	}
}
