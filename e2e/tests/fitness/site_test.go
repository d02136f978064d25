//go:build e2e

package fitness

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// patience limits each wait for a state. It is long enough for a busy machine.
const patience = 90 * time.Second

// site is the application of one test: its pods, and three Services for them.
type site struct {
	*lab.Lab
	t   *testing.T
	ctx context.Context
	app string
	// victim gets the fault. It owns the layer 2 address, and runs the leading controller, which is
	// the hardest case.
	victim lab.Host
	others []lab.Host
	// onLAN and routed are the addresses of the layer 2 Service and of the BGP Service.
	onLAN, routed netip.Addr
	pods          int
	began         time.Time
}

// The Services of a site have these suffixes.
const (
	layer2 = "-layer2"
	bgp    = "-bgp"
	pool   = "-pool"
)

// lastNumber is the last byte of the address that was used last. No test uses an address of an
// earlier one.
var lastNumber byte = 100

// newSite waits until the cluster has recovered from earlier tests. The site has no pods and no
// Services yet.
func newSite(t *testing.T, l *lab.Lab, app string) *site {
	t.Helper()
	s := &site{Lab: l, t: t, ctx: herald.Begin(t, l), app: app}
	s.awaitHealthy()
	s.victim = lab.Host(must.Get(herald.LeadingController(s.ctx, l))(t).Spec.NodeName)
	s.others = slices.DeleteFunc(l.NodeNames(), func(node lab.Host) bool { return node == s.victim })
	s.onLAN = s.addressOfVictim(lab.LAN)
	s.routed = netip.AddrFrom4([4]byte{198, 51, 100, lastNumber})
	s.later(func(ctx context.Context) error {
		return s.Kubectl(ctx, "delete", "services,deployments,pods", "--selector", "site="+app).Run()
	})
	return s
}

// addressOfVictim returns a new address whose election the victim wins.
func (s *site) addressOfVictim(network lab.Network) netip.Addr {
	bytes := network.AddressesOf(lab.Client).V4.As4()
	for {
		lastNumber++
		bytes[3] = lastNumber
		if address := netip.AddrFrom4(bytes); herald.Ranking(address, s.NodeNames())[0] == s.victim {
			return address
		}
	}
}

// later repairs something after the test. If the test has failed, its output has the state before
// the repair.
func (s *site) later(repair func(context.Context) error) {
	s.t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		if s.t.Failed() {
			s.t.Log(s.plugin(ctx, "status"))
		}
		if err := repair(ctx); err != nil {
			s.t.Error(err)
		}
	})
}

func (s *site) must(err error) {
	s.t.Helper()
	must.Succeed(s.t, err)
}

func (s *site) await(what string, check func(context.Context) error) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.ctx, patience)
	defer cancel()
	s.must(herald.Await(ctx, what, func(ctx context.Context) error {
		err := check(ctx)
		if err != nil {
			time.Sleep(200 * time.Millisecond) // many checks start a program
		}
		return err
	}))
}

func (s *site) shell(ctx context.Context, host lab.Host, script string) error {
	_, err := s.Exec(ctx, host, "sh", "-ec", script)
	return err
}

// filter gives a host chains of nftables until the end of the test.
func (s *site) filter(host lab.Host, chains string) {
	s.t.Helper()
	s.must(s.shell(s.ctx, host, "nft -f - <<'END'\ntable inet fault {\n"+chains+"\n}\nEND"))
	s.later(func(ctx context.Context) error { return s.shell(ctx, host, "nft delete table inet fault") })
}

// addPods starts a web server on each of the nodes, and waits until all are ready.
func (s *site) addPods(nodes ...lab.Host) (names []string) {
	s.t.Helper()
	pods := s.Client().CoreV1().Pods("default")
	for _, node := range nodes {
		s.pods++
		pod := &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprint(s.app, "-", s.pods), Labels: map[string]string{"site": s.app, "app": s.app}},
			Spec:       corev1.PodSpec{NodeName: string(node), TerminationGracePeriodSeconds: new(int64(1)), Containers: []corev1.Container{webServer(node)}},
		}
		s.await("a new pod", func(ctx context.Context) error {
			_, err := pods.Create(ctx, pod, metav1.CreateOptions{})
			return err
		})
		names = append(names, pod.Name)
	}
	for _, name := range names {
		s.await("pod "+name, func(ctx context.Context) error {
			pod, err := pods.Get(ctx, name, metav1.GetOptions{})
			if err == nil && !herald.IsReady(pod) {
				return errors.New("it is not ready")
			}
			return err
		})
	}
	return names
}

func webServer(node lab.Host) corev1.Container {
	check := corev1.ProbeHandler{HTTPGet: &corev1.HTTPGetAction{Path: "/", Port: intstr.FromString("http")}}
	return corev1.Container{
		Name: "web", Image: "lab.herald/web:1",
		Env:            []corev1.EnvVar{{Name: "NODE_NAME", Value: string(node)}},
		Ports:          []corev1.ContainerPort{{Name: "http", ContainerPort: 8080}},
		ReadinessProbe: &corev1.Probe{ProbeHandler: check, PeriodSeconds: 1, TimeoutSeconds: 10, FailureThreshold: 10},
	}
}

func (s *site) deletePod(name string) {
	s.t.Helper()
	s.must(s.Kubectl(s.ctx, "delete", "pod", name).Run())
}

// replacePod replaces a pod as a rollout does: the new one is ready before the old one ends.
func (s *site) replacePod(name string, to lab.Host) {
	s.t.Helper()
	s.addPods(to)
	s.deletePod(name)
}

// expose creates the three Services, and waits until the given nodes serve them.
func (s *site) expose(policy corev1.ServiceExternalTrafficPolicy, nodes ...lab.Host) {
	s.t.Helper()
	s.createService(layer2, policy, "metallb.io/loadBalancerIPs", s.onLAN.String())
	s.createService(bgp, policy, "metallb.io/loadBalancerIPs", s.routed.String())
	s.createService(pool, policy, "metallb.io/address-pool", "nodes")
	s.awaitServedBy(nodes...)
	s.began = time.Now()
}

// exposeOnAll is expose for the usual case.
func (s *site) exposeOnAll() {
	s.t.Helper()
	s.expose(corev1.ServiceExternalTrafficPolicyCluster, s.NodeNames()...)
}

func (s *site) createService(suffix string, policy corev1.ServiceExternalTrafficPolicy, annotation, value string) {
	s.t.Helper()
	svc := herald.WebService(s.app + suffix)
	svc.Labels = map[string]string{"site": s.app}
	svc.Annotations[annotation] = value
	svc.Spec.Selector = map[string]string{"app": s.app}
	svc.Spec.ExternalTrafficPolicy = policy
	must.Get(s.Client().CoreV1().Services("default").Create(s.ctx, svc, metav1.CreateOptions{}))(s.t)
}

// awaitServedBy waits until the first in the election among the nodes answers on the LAN, and all
// of them are in the route and in the list.
func (s *site) awaitServedBy(nodes ...lab.Host) {
	s.t.Helper()
	s.awaitOwner(herald.Only(herald.Ranking(s.onLAN, nodes)[0]))
	s.awaitNodes("the route", s.nextHops, nodes)
	s.awaitNodes("the list", s.listed, nodes)
}

// awaitVictimAvoided waits until all Services use only the other nodes.
func (s *site) awaitVictimAvoided() {
	s.t.Helper()
	s.awaitServedBy(s.others...)
}

func (s *site) awaitOwner(wanted func(lab.Host) bool) {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.ctx, patience)
	defer cancel()
	must.Get(herald.AwaitOwner(ctx, s.Lab, s.onLAN, wanted))(s.t)
}

func (s *site) awaitNodes(what string, read func(context.Context) ([]lab.Host, error), want []lab.Host) {
	s.t.Helper()
	s.await(fmt.Sprintf("%s to have %v", what, want), func(ctx context.Context) error {
		got, err := read(ctx)
		if err == nil && !slices.Equal(got, want) {
			return fmt.Errorf("it has %v", got)
		}
		return err
	})
}

// nextHops returns the nodes to which the router forwards the traffic of the BGP Service.
func (s *site) nextHops(ctx context.Context) ([]lab.Host, error) {
	routes, err := router.KernelRoutes(ctx, s.Lab, lab.Router)
	for _, route := range routes {
		if route.Prefix.Addr() == s.routed {
			return route.Hosts(s.Lab), err
		}
	}
	return nil, err
}

// listed returns the nodes in the status of the Service from the pool of nodes.
func (s *site) listed(ctx context.Context) (nodes []lab.Host, err error) {
	svc, err := s.Client().CoreV1().Services("default").Get(ctx, s.app+pool, metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	addresses, err := herald.AddressesOf(svc)
	for _, address := range addresses {
		node, _ := s.HostAt(address)
		nodes = append(nodes, node)
	}
	return nodes, err
}

// awaitHealthy waits until all pods of Herald run, and all checks of all nodes work.
func (s *site) awaitHealthy() {
	s.t.Helper()
	s.must(herald.AwaitReady(s.ctx, s.Lab))
	ctx, cancel := context.WithTimeout(s.ctx, patience)
	defer cancel()
	s.must(herald.AwaitFit(ctx, s.Lab))
}

// checkTime logs how long something has taken. The limit has room for a busy machine, but is
// shorter than the time that Kubernetes needs to notice a fault.
func (s *site) checkTime(what string, since time.Time) {
	s.t.Helper()
	const limit = 30 * time.Second
	took := time.Since(since).Round(100 * time.Millisecond)
	s.t.Logf("%s after %v", what, took)
	if took > limit {
		s.t.Errorf("%s after %v, want at most %v", what, took, limit)
	}
}
