//go:build e2e

package sources

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/sources"
)

// memberPod has the label, the annotation and the arguments that "kubectl herald
// api-server-manifest" prints. Its program does not run.
const memberPod = `
apiVersion: v1
kind: Pod
metadata:
  name: member
  namespace: kube-system
  labels: {metallb.io/api-server-address: "true"}
  annotations: {metallb.io/api-server-address: 192.168.10.10}
spec:
  nodeName: node1
  automountServiceAccountToken: false
  containers:
    - name: member
      image: registry.example.org/speaker:v1
      args: [api-server-address, --address=192.168.10.10, --api-server-port=6443, "--extra-ports=8443,8444"]
`

// kube-proxy refuses the connections to a Service without a ready pod, and so would refuse those
// that a member delivers to its node.
func TestNoServiceHasThePortOfAMember(t *testing.T) {
	ctx := begin(t, sources.NodesPage)
	create(ctx, t, "earlier", 8443)
	awaitAddresses(ctx, t, "earlier", 8443, of(everyNode...)...)

	apply(ctx, t, memberPod)
	await(ctx, t, get("service earlier"), "port TCP/8443 is reserved for the address of the API server", `!"ip"`)
	create(ctx, t, "later", 8444)
	await(ctx, t, get("service later"), "port TCP/8444 is reserved for the address of the API server", `!"ip"`)

	kubectl(ctx, t, "-n kube-system delete pod member --force")
	must.Succeed(t, herald.Await(ctx, "the port to be free again", func(ctx context.Context) error {
		if text := get("service earlier")(ctx); !strings.Contains(text, `"ip"`) {
			time.Sleep(3 * time.Second) // the port stays reserved for two minutes
			return errors.New(text)
		}
		return nil
	}))
}
