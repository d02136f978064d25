//go:build e2e

package gitops

import (
	"context"
	"flag"
	"net/netip"
	"sync"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/standin"
	"github.com/herald-lb/herald/e2e/lab"
)

const (
	root = "../../.."
	// goodImages and badImages are repositories. The programs of the bad ones do not start.
	goodImages = "ghcr.io/herald-lb"
	badImages  = "registry.example.org/bad"
)

var (
	labName  = flag.String("lab", "gitops", "name of the lab")
	programs map[string]string
)

func TestMain(m *testing.M) {
	herald.RunTestMain(func(ctx context.Context) (code int, err error) {
		programs, err = standin.Programs(ctx, root)
		if err != nil {
			return 0, err
		}
		programs[badImages+"/controller"] = "/bin/false"
		programs[badImages+"/speaker"] = "/bin/false"
		return m.Run(), nil
	})
}

// cluster is the lab of one test. Its Service is called "web".
type cluster struct {
	*lab.Lab
	t *testing.T
}

// newCluster creates a cluster with web servers, and without a load balancer.
func newCluster(t *testing.T) (context.Context, cluster) {
	t.Cleanup(func() { must.Succeed(t, lab.Down(context.Background(), *labName)) })
	options := lab.Options{Name: *labName, Nodes: 2, Light: true, Programs: programs}
	l := must.Get(lab.Up(t.Context(), options))(t)
	ctx := herald.Begin(t, l)
	must.Succeed(t, l.Apply(ctx, manifests.Web))
	return ctx, cluster{l, t}
}

func (c cluster) kubectl(ctx context.Context, args ...string) string {
	c.t.Helper()
	return must.Get(c.Exec(ctx, lab.Control, append([]string{"kubectl"}, args...)...))(c.t)
}

// keepsConfiguration checks that a change neither deletes nor replaces a pool or an advertisement.
func (c cluster) keepsConfiguration(ctx context.Context, change func()) {
	c.t.Helper()
	list := []string{
		"get", "--namespace", herald.Namespace, "ipaddresspools,l2advertisements",
		"--no-headers", "--output", "custom-columns=:kind,:metadata.name,:metadata.uid",
	}
	before := c.kubectl(ctx, list...)
	change()
	if after := c.kubectl(ctx, list...); after != before || after == "" {
		c.t.Fatalf("objects before:\n%sobjects after:\n%s", before, after)
	}
}

// checkPodSecurity checks that the speakers would start where Pod Security is enforced.
func (c cluster) checkPodSecurity(ctx context.Context) {
	c.t.Helper()
	const label = `jsonpath={.metadata.labels.pod-security\.kubernetes\.io/enforce}`
	level := c.kubectl(ctx, "get", "namespace", herald.Namespace, "--output", label)
	if level != "privileged" {
		c.t.Errorf("the namespace has the Pod Security level %q", level)
	}
}

// awaitServed waits until the Service serves a new client, and returns its address.
func (c cluster) awaitServed(ctx context.Context) netip.Addr {
	c.t.Helper()
	address := must.Get(herald.AwaitAddresses(ctx, c.Lab, "default", "web", 1))(c.t)[0]
	connect := func(ctx context.Context) error { return c.connect(ctx, address) }
	must.Succeed(c.t, herald.Await(ctx, "the Service to answer", connect))
	return address
}

// keepsServing checks that the Service keeps its address, and serves new clients during a change.
func (c cluster) keepsServing(ctx context.Context, change func()) {
	c.t.Helper()
	address := c.awaitServed(ctx)
	var clients sync.WaitGroup
	defer clients.Wait()
	changing, stop := context.WithCancel(ctx)
	defer stop()
	clients.Go(func() {
		count := 0
		for ; changing.Err() == nil; count++ {
			time.Sleep(250 * time.Millisecond)
			if err := c.connect(ctx, address); err != nil {
				c.t.Errorf("client %d: %v", count, err)
			}
		}
		c.t.Logf("%d new clients", count)
	})
	change()
	if now := c.awaitServed(ctx); now != address {
		c.t.Errorf("the Service had %s, and has %s", address, now)
	}
}

// connect opens a connection with an empty ARP cache. An entry would hide that no node announces
// the address. Linux repeats its request for 3 s, so a shorter gap only delays the connection.
func (c cluster) connect(ctx context.Context, address netip.Addr) error {
	_, err := c.Exec(ctx, lab.Client, "ip", "neighbour", "flush", "to", address.String())
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	conn, err := c.Dial(ctx, lab.Client, "tcp", netip.AddrPortFrom(address, 80).String())
	if err != nil {
		return err
	}
	return conn.Close()
}

// serveWithStandIn creates the Service, and does the work of MetalLB's controller.
func (c cluster) serveWithStandIn(ctx context.Context) {
	c.t.Helper()
	must.Succeed(c.t, c.Apply(ctx, manifests.Service))
	must.Succeed(c.t, standin.Assign(ctx, c.Lab, "web", "192.168.10.207"))
	must.Succeed(c.t, standin.WriteCABundles(ctx, c.Lab))
}

// awaitMigrated waits until Herald has replaced the stand-in's pods, and announces the Service.
func (c cluster) awaitMigrated(ctx context.Context) {
	c.t.Helper()
	workloads := []string{"deployment/metallb-controller", "daemonset/metallb-speaker"}
	must.Succeed(c.t, herald.AwaitRollouts(ctx, c.Lab, workloads...))
	c.kubectl(ctx, "wait", "service/web", "--for=condition=metallb.io/Announced", "--timeout=3m")
}
