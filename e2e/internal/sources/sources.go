// Package sources has what tests and the benchmark need for pools with nodeAddresses or followNetwork.
package sources

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// The pages with the two pools.
const (
	NodesPage  = "how-to/node-addresses.md"
	PrefixPage = "how-to/changing-prefix.md"
)

var manifest = regexp.MustCompile("(?ms)^```yaml[^\n]*\n(.*?)^```$")

// Manifests returns the manifests of a page of the documentation. root is the root directory of the repository.
func Manifests(root, page string) (all string, err error) {
	text, err := os.ReadFile(filepath.Join(root, "website", "content", "docs", page))
	for _, block := range manifest.FindAllSubmatch(text, -1) {
		all += "---\n" + string(block[1])
	}
	return all, err
}

// Service returns a dual-stack Service that leads to the web pods.
func Service(name string, port int32) *corev1.Service {
	svc := herald.WebService(name)
	svc.Spec.IPFamilyPolicy, svc.Spec.Ports[0].Port = new(corev1.IPFamilyPolicyRequireDualStack), port
	return svc
}

// CreateMany creates Services that are named many-0, many-1 and so on. Each has the port that the function returns for its number.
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

// Addresses returns the addresses of all Services of type LoadBalancer, by name.
func Addresses(ctx context.Context, l *lab.Lab) (map[string][]netip.Addr, error) {
	list, err := l.Client().CoreV1().Services("default").List(ctx, metav1.ListOptions{ResourceVersion: "0"})
	if err != nil {
		return nil, err
	}
	out := map[string][]netip.Addr{}
	for i := range list.Items {
		if svc := &list.Items[i]; svc.Spec.Type == corev1.ServiceTypeLoadBalancer {
			if out[svc.Name], err = herald.AddressesOf(svc); err != nil {
				return nil, err
			}
		}
	}
	return out, nil
}

// AwaitAll waits until a function accepts the addresses of each Service of type LoadBalancer.
func AwaitAll(ctx context.Context, l *lab.Lab, what string, accept func(name string, addresses []netip.Addr) bool) (all map[string][]netip.Addr, err error) {
	err = herald.Await(ctx, what, func(ctx context.Context) error {
		all, err = Addresses(ctx, l)
		for name, addresses := range all {
			if !accept(name, addresses) {
				return fmt.Errorf("the Service %s has %s", name, addresses)
			}
		}
		return err
	})
	return all, err
}

// AwaitAnswers waits until each address has accepted a connection from the client. It tries each of them about every 250 ms.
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
