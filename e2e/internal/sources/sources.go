// Package sources has what tests and the benchmark need for pools with nodeAddresses or followNetwork.
package sources

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// The pages with the two pools.
const (
	NodesPage  = "how-to/node-addresses.md"
	PrefixPage = "how-to/ipv6.md"
)

var manifest = regexp.MustCompile("(?ms)^```yaml \\{tested=\"e2e/tests/sources\"\\}\n(.*?)^```$")

// Manifests returns the manifests that a page of the documentation marks as tested by
// e2e/tests/sources. root is the root directory of the repository.
func Manifests(root, page string) (all string, err error) {
	text, err := os.ReadFile(filepath.Join(root, "website", "content", "docs", page))
	if err != nil {
		return "", err
	}
	for _, block := range manifest.FindAllSubmatch(text, -1) {
		all += "---\n" + string(block[1])
	}
	if all == "" {
		return "", fmt.Errorf("%s marks no manifest as tested by e2e/tests/sources", page)
	}
	return all, nil
}

// Service returns a dual-stack Service that leads to the web pods.
func Service(name string, port int32) *corev1.Service {
	svc := herald.WebService(name)
	svc.Spec.IPFamilyPolicy, svc.Spec.Ports[0].Port = new(corev1.IPFamilyPolicyRequireDualStack), port
	return svc
}

// CreateMany creates Services that are named many-0, many-1 and so on. Each has the port that the
// function returns for its number.
func CreateMany(ctx context.Context, l *lab.Lab, count int, port func(n int32) int32) error {
	var creates errgroup.Group
	creates.SetLimit(4)
	for n := range int32(count) {
		creates.Go(func() error {
			_, err := l.Client().CoreV1().Services("default").Create(ctx, Service(fmt.Sprint("many-", n), port(n)), metav1.CreateOptions{})
			return err
		})
	}
	return creates.Wait()
}

// AwaitAll waits until a function accepts the addresses of each Service of type LoadBalancer. It
// watches them, because frequent lists would slow down the API server.
func AwaitAll(ctx context.Context, l *lab.Lab, what string, accept func(name string, addresses []netip.Addr) bool) (all map[string][]netip.Addr, err error) {
	services := l.Client().CoreV1().Services("default")
	list, err := services.List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	events, err := services.Watch(ctx, metav1.ListOptions{ResourceVersion: list.ResourceVersion})
	if err != nil {
		return nil, err
	}
	defer events.Stop()
	all, refused := map[string][]netip.Addr{}, map[string][]netip.Addr{}
	set := func(svc *corev1.Service, exists bool) {
		delete(all, svc.Name)
		delete(refused, svc.Name)
		if exists && svc.Spec.Type == corev1.ServiceTypeLoadBalancer {
			all[svc.Name], _ = herald.AddressesOf(svc)
			if !accept(svc.Name, all[svc.Name]) {
				refused[svc.Name] = all[svc.Name]
			}
		}
	}
	for i := range list.Items {
		set(&list.Items[i], true)
	}
	for len(refused) > 0 {
		event := <-events.ResultChan() // the watch ends with ctx
		svc, ok := event.Object.(*corev1.Service)
		if !ok {
			return nil, fmt.Errorf("wait for %s: Services have %v: %w", what, refused, errors.Join(ctx.Err(), io.EOF))
		}
		set(svc, event.Type != watch.Deleted)
	}
	return all, nil
}

// AwaitAnswers waits until each address has accepted a connection from the client. It tries each of
// them about every 250 ms.
func AwaitAnswers(ctx context.Context, l *lab.Lab, port uint16, addresses []netip.Addr) error {
	var all errgroup.Group
	for a := range slices.Values(addresses) {
		all.Go(func() error {
			return herald.Await(ctx, fmt.Sprintf("%s to accept a connection on port %d", a, port), func(ctx context.Context) error {
				ctx, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
				defer cancel()
				conn, err := l.Dial(ctx, lab.Client, "tcp", netip.AddrPortFrom(a, port).String())
				if err != nil {
					<-ctx.Done()
					return err
				}
				return conn.Close()
			})
		})
	}
	return all.Wait()
}
