//go:build e2e

package install

import (
	"context"
	"net/netip"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/lab"
)

// root is the root directory of the repository.
const root = "../../.."

// cluster is the lab that all tests share. It has Herald, a pool on the LAN, and three web pods
// with the label app=web. Each test creates its own Services.
var cluster *lab.Lab

// installed contains Herald's pods as they were right after the installation. It is empty if an
// earlier run has installed Herald.
var installed []corev1.Pod

func TestMain(m *testing.M) {
	herald.Fixture{Lab: lab.Options{Name: "test"}, SetUp: setUp, BeforeTests: setCluster}.Run(m)
}

func setUp(ctx context.Context, l *lab.Lab) error {
	if err := install(ctx, l); err != nil {
		return err
	}
	for _, component := range []string{"controller", "speaker"} {
		pods, err := herald.Pods(ctx, l, component)
		if err != nil {
			return err
		}
		installed = append(installed, pods...)
	}
	return nil
}

func setCluster(_ context.Context, l *lab.Lab) error {
	cluster = l
	return nil
}

func install(ctx context.Context, l *lab.Lab) error {
	if err := herald.Install(ctx, l, root); err != nil {
		return err
	}
	return herald.DeployWeb(ctx, l, manifests.Pool)
}

// The ranges of the pool in manifests.Pool.
var (
	pool4 = [2]netip.Addr{netip.MustParseAddr("192.168.10.200"), netip.MustParseAddr("192.168.10.250")}
	pool6 = [2]netip.Addr{netip.MustParseAddr("fd00:10::200"), netip.MustParseAddr("fd00:10::250")}
)

func inPool(a netip.Addr) bool {
	for _, pool := range [][2]netip.Addr{pool4, pool6} {
		if a.Compare(pool[0]) >= 0 && a.Compare(pool[1]) <= 0 {
			return true
		}
	}
	return false
}
