//go:build e2e

package bonds

import (
	"context"
	"errors"
	"log"
	"os"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/uml"
)

const (
	// root is the root directory of the repository.
	root         = "../../.."
	speakerImage = "ghcr.io/herald-lb/speaker"
)

// cluster has three light nodes, the controller, three web pods, and the pools below. Its speaker
// pods have no processes: the speakers run in the guest. All tests share the cluster. Each test
// repairs what it breaks.
var cluster *lab.Lab

// skipReason is set if this machine cannot run the guest.
var skipReason string

func TestMain(m *testing.M) {
	if os.Getenv(guestVariable) != "" {
		log.Fatal(serveCommands())
	}
	if err := uml.Ensure(context.Background()); err != nil {
		skipReason = err.Error()
		os.Exit(m.Run())
	}
	programs := herald.Programs(root)
	delete(programs, speakerImage)
	herald.Fixture{Lab: lab.Options{Name: "bonds", Light: true, Programs: programs}, SetUp: setUp, BeforeTests: enter}.Run(m)
}

func setUp(ctx context.Context, l *lab.Lab) error {
	if err := errors.Join(addTap(ctx, l), connectRouters(ctx, l)); err != nil {
		return err
	}
	if err := herald.InstallLight(ctx, l, root); err != nil {
		return err
	}
	return herald.DeployWeb(ctx, l, pools)
}

func enter(ctx context.Context, l *lab.Lab) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	cluster = l
	if err := startGuest(ctx); errors.Is(err, uml.ErrUnsupported) {
		skipReason = err.Error()
		return nil
	} else if err != nil {
		return err
	}
	go herald.ExitIfFrozen(context.WithoutCancel(ctx), l, guestAnswers)
	return startSpeakers(ctx)
}

// pools has addresses in each network of the nodes, and in network 51 for BGP. The advertisements
// for addresses that end in 230 or higher list specific interfaces.
const pools = `
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: routed, namespace: metallb-system}
spec: {addresses: [192.168.51.0/24, "fd00:51::/112"]}
---
apiVersion: metallb.io/v1beta1
kind: BGPAdvertisement
metadata: {name: routed, namespace: metallb-system}
spec: {ipAddressPools: [routed]}
---
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata: {name: patient, namespace: metallb-system}
spec: {transmitInterval: 200, receiveInterval: 200, detectMultiplier: 20, echoMode: true, echoInterval: 200}
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: all-interfaces, namespace: metallb-system}
spec:
  addresses:
  - 192.168.40.100-192.168.40.229
  - 192.168.100.100-192.168.100.229
  - 192.168.101.100-192.168.101.229
  - 192.168.102.100-192.168.102.229
  - fd00:40::100-fd00:40::229
  - fd00:100::100-fd00:100::229
  - fd00:101::100-fd00:101::229
  - fd00:102::100-fd00:102::229
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: {name: all-interfaces, namespace: metallb-system}
spec: {ipAddressPools: [all-interfaces]}
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: vlan-only, namespace: metallb-system}
spec: {addresses: [192.168.100.230-192.168.100.250, "fd00:100::230-fd00:100::250"]}
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: {name: vlan-only, namespace: metallb-system}
spec: {ipAddressPools: [vlan-only], interfaces: [bond0.100]}
---
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: vlan-and-parent, namespace: metallb-system}
spec: {addresses: [192.168.102.230-192.168.102.250, "fd00:102::230-fd00:102::250"]}
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: {name: vlan-and-parent, namespace: metallb-system}
spec: {ipAddressPools: [vlan-and-parent], interfaces: [eth3, eth3.102]}
`
