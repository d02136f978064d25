//go:build e2e

package layer2

import (
	"context"
	"flag"
	"testing"

	"k8s.io/client-go/dynamic"

	"github.com/herald-lb/herald/e2e/internal/arping"
	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// root is the root directory of the repository.
const root = "../../.."

// All tests share a lab with three light nodes, Herald, three web pods and the pools below. Each
// test creates its own advertisements and Services.
var (
	cluster *lab.Lab
	objects dynamic.Interface // for Herald's kinds
)

func TestMain(m *testing.M) {
	arping.RunJob()
	// The tests mostly wait, so many of them can run in parallel.
	if err := flag.Set("test.parallel", "12"); err != nil {
		panic(err)
	}
	herald.Fixture{Lab: lab.Options{Name: "l2", Light: true, Programs: herald.Programs(root)}, SetUp: setUp, BeforeTests: enter}.Run(m)
}

func setUp(ctx context.Context, l *lab.Lab) error {
	if err := herald.InstallLight(ctx, l, root); err != nil {
		return err
	}
	return herald.DeployWeb(ctx, l, pools)
}

func enter(_ context.Context, l *lab.Lab) (err error) {
	cluster = l
	objects, err = dynamic.NewForConfig(l.RESTConfig())
	return err
}

// pools is the layer 2 configuration. Most Services use the pool "lan". Services that request
// shared addresses use the pool "shared".
const pools = `
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: lan, namespace: metallb-system}
spec:
  addresses: [192.168.10.200-192.168.10.239, "fd00:10::200-fd00:10::239"]
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: shared, namespace: metallb-system}
spec:
  autoAssign: false
  addresses: [192.168.10.240-192.168.10.249, "fd00:10::240-fd00:10::249"]
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: {name: shared, namespace: metallb-system}
spec:
  ipAddressPools: [shared]
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: several, namespace: metallb-system}
spec:
  autoAssign: false
  maxAddressesPerService: 3
  addresses: [192.168.10.150-192.168.10.169]
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: bulk, namespace: metallb-system}
spec:
  addresses: [10.200.0.0/16]
  serviceAllocation: {namespaces: [bulk]}
`
