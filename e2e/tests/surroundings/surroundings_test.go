//go:build e2e

package surroundings

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// root is the root directory of the repository.
const root = "../../.."

var labName = flag.String("lab", "surroundings", "name of the lab")

// kind is a kind of cluster. Its nodes are light.
type kind struct {
	name    string
	options lab.Options
	// restartNeighbour restarts the program that marks this kind, and returns when it works again.
	restartNeighbour func(context.Context, *lab.Lab, lab.Host) error
}

// busyLinks is the kind in which all nodes receive bursts of traffic during the whole story.
const busyLinks = "busy-links"

var kinds = []kind{
	{"iptables", lab.Options{ProxyMode: "iptables"}, restartProxy},
	{"without-tunnel", lab.Options{ProxyMode: "iptables", RoutedPods: true}, restartProxy},
	// Two nodes. Not default: kube-proxy has strictARP, and a sync period of 10 minutes.
	// startLab sets a pause tolerance.
	{"ipvs", lab.Options{ProxyMode: lab.IPVS}, restartProxy},
	{"like-calico-routed", lab.Options{LikeCalico: lab.CalicoRouted}, updateCalico},
	{"like-calico-vxlan", lab.Options{LikeCalico: lab.CalicoVXLAN}, updateCalico},
	{"vpn", lab.Options{VPN: true}, restartVPN},
	{busyLinks, lab.Options{}, restartProxy},
	{"without-rbac", lab.Options{WithoutRBAC: true}, restartAPIServer},
	{"owner-permissions", lab.Options{OwnerPermissions: true}, restartAPIServer},
}

func TestMain(m *testing.M) {
	herald.RunTestMain(func(context.Context) (int, error) { return m.Run(), nil })
}

func TestSurroundings(t *testing.T) {
	for _, k := range kinds {
		t.Run(k.name, func(t *testing.T) { install(t, k).run(t) })
	}
}

func restartProxy(ctx context.Context, l *lab.Lab, node lab.Host) error {
	if err := l.StopProxy(ctx, node); err != nil {
		return err
	}
	time.Sleep(3 * time.Second)
	if err := l.StartProxy(node); err != nil {
		return err
	}
	url := fmt.Sprintf("http://%s:%d/healthz", lab.AddressesOf(node).V4, lab.ProxyHealthPort)
	return await(ctx, "kube-proxy", func(ctx context.Context) error {
		status, text, err := herald.Get(ctx, l.DialFrom(lab.Control), url, "")
		if err == nil && status != http.StatusOK {
			return errors.New(text)
		}
		return err
	})
}

// updateCalico imitates a slow pull of the image. It outlasts the 40 s for which Herald waits
// before it judges a node by the condition NetworkUnavailable.
func updateCalico(ctx context.Context, l *lab.Lab, node lab.Host) error {
	if err := l.StopCalico(ctx, node); err != nil {
		return err
	}
	time.Sleep(50 * time.Second)
	return l.StartCalico(ctx, node)
}

func restartVPN(ctx context.Context, l *lab.Lab, node lab.Host) error {
	if err := l.StopVPN(node); err != nil {
		return err
	}
	time.Sleep(3 * time.Second)
	if err := l.StartVPN(ctx, node); err != nil {
		return err
	}
	return herald.AwaitGossip(ctx, l, l.NodeNames()...)
}

func restartAPIServer(ctx context.Context, l *lab.Lab, _ lab.Host) error {
	if err := l.KillComponent(lab.APIServer); err != nil {
		return err
	}
	if err := l.StartComponent(ctx, lab.APIServer); err != nil {
		return err
	}
	return await(ctx, "the API server", func(ctx context.Context) error {
		return l.Client().Discovery().RESTClient().Get().AbsPath("/readyz").Do(ctx).Error()
	})
}
