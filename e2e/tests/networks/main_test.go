//go:build e2e

package networks

import (
	"context"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// root is the root directory of the repository.
const root = "../../.."

// cluster has three light nodes with two networks, Herald, three web pods, and the pools below. All
// tests share it. Each test repairs what it breaks.
var cluster *lab.Lab

func TestMain(m *testing.M) {
	options := lab.Options{Name: "networks", Light: true, Networks: 2, Programs: herald.Programs(root)}
	herald.Fixture{Lab: options, SetUp: setUp, BeforeTests: enter}.Run(m)
}

func setUp(ctx context.Context, l *lab.Lab) error { return install(ctx, l, pools) }

func install(ctx context.Context, l *lab.Lab, pools string) error {
	if err := herald.InstallLight(ctx, l, root); err != nil {
		return err
	}
	return herald.DeployWeb(ctx, l, pools)
}

func enter(_ context.Context, l *lab.Lab) error {
	cluster = l
	return nil
}

// useCluster replaces the cluster for one test. The new cluster has Herald, three web pods and the
// given pools.
func useCluster(t *testing.T, options lab.Options, pools string) {
	t.Helper()
	shared := cluster
	options.Name, options.Light, options.Programs, options.Progress = shared.Name+"2", true, herald.Programs(root), t.Output()
	t.Cleanup(func() {
		cluster = shared
		must.Succeed(t, lab.Down(context.Background(), options.Name))
	})
	l, err := lab.Up(t.Context(), options)
	must.Succeed(t, err)
	must.Succeed(t, install(t.Context(), l, pools))
	cluster = l
}

// restricted is the node that may announce the pool "restricted" only on eth0. The other nodes may
// use all interfaces.
const restricted lab.Host = "node3"

// pools has a pool in each network, a pool outside both networks, and the pool "restricted". The
// advertisement of the first three pools permits all interfaces.
const pools = `
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: first, namespace: metallb-system}
spec: {addresses: [192.168.10.200-192.168.10.224, "fd00:10::200-fd00:10::224"]}
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: second, namespace: metallb-system}
spec: {addresses: [192.168.40.200-192.168.40.224, "fd00:40::200-fd00:40::224"]}
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: elsewhere, namespace: metallb-system}
spec: {addresses: [198.51.100.0/24, "2001:db8:51::/120"]}
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: {name: all-interfaces, namespace: metallb-system}
spec: {ipAddressPools: [first, second, elsewhere]}
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: restricted, namespace: metallb-system}
spec:
  addresses:
  - 192.168.10.225-192.168.10.250
  - fd00:10::225-fd00:10::250
  - 192.168.40.225-192.168.40.250
  - fd00:40::225-fd00:40::250
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: {name: restricted, namespace: metallb-system}
spec:
  ipAddressPools: [restricted]
  nodeSelectors: [{matchLabels: {kubernetes.io/hostname: ` + string(restricted) + `}}]
  interfaces: [eth0]
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: {name: restricted-others, namespace: metallb-system}
spec:
  ipAddressPools: [restricted]
  nodeSelectors: [{matchExpressions: [{key: kubernetes.io/hostname, operator: NotIn, values: [` + string(restricted) + `]}]}]
`
