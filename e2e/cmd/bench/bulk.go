package main

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// bulk is the state of the lab with many Services. Experiments and commits share it, because it
// takes minutes to fill.
type bulk struct {
	services int
	// routed is true once BGP has replaced layer 2.
	routed bool
}

const (
	allServices   = 10_000
	bulkNamespace = "default"

	bulkPool = `
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: bulk, namespace: metallb-system}
spec: {addresses: [10.200.0.0/16]}
`
	bulkLayer2 = `---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: {name: bulk, namespace: metallb-system}
`
)

// bulkService returns a Service without a node port, because there are too few. Its label makes
// kube-proxy ignore it.
func bulkService(name string) *corev1.Service {
	return &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{"service.kubernetes.io/service-proxy-name": "none"}},
		Spec:       corev1.ServiceSpec{Type: corev1.ServiceTypeLoadBalancer, AllocateLoadBalancerNodePorts: new(false), Ports: []corev1.ServicePort{{Port: 80}}},
	}
}

// concurrently calls a function for the numbers from 0 to count-1, as 8 clients would.
func concurrently(count int, do func(int) error) error {
	var clients errgroup.Group
	clients.SetLimit(8)
	for n := range count {
		clients.Go(func() error { return do(n) })
	}
	return clients.Wait()
}

// newBulk replaces the lab by one that is ready for many Services.
func (t *trial) newBulk(ctx context.Context, advertisement string) error {
	if err := t.install(ctx, lab.Options{Light: true, ManyServices: true, Audit: accounts}, bulkPool+advertisement); err != nil {
		return err
	}
	t.bulk = &bulk{}
	return t.stopKubernetesControllers()
}

// fullBulk makes sure that the lab has all Services, and that Herald announces them over layer 2.
func (t *trial) fullBulk(ctx context.Context) error {
	if t.bulk == nil {
		owner := *t
		owner.tested = t.root // the released commit works with the newer manifest, but not the other way round
		if err := owner.newBulk(ctx, bulkLayer2); err != nil {
			return err
		}
	}
	return t.growBulk(ctx, t.services)
}

// growBulk adds Services with an endpoint each. It waits until all are announced, and Herald has
// written everything.
func (t *trial) growBulk(ctx context.Context, count int) error {
	first := t.bulk.services
	if first == count {
		return nil
	}
	endpoint := discoveryv1.Endpoint{NodeName: new(string(lab.NodeName(1))), Conditions: discoveryv1.EndpointConditions{Ready: new(true)}}
	err := concurrently(count-first, func(n int) error {
		svc, err := t.cluster.Client().CoreV1().Services(bulkNamespace).Create(ctx, bulkService(fmt.Sprintf("bulk-%05d", first+n)), metav1.CreateOptions{})
		if err != nil {
			return err
		}
		return herald.SetEndpoints(ctx, t.cluster, svc, endpoint)
	})
	if err != nil {
		return fmt.Errorf("create Services: %w", err)
	}
	t.bulk.services = count
	t.progress("%d Services exist", count)
	return t.awaitAnnounced(ctx)
}

// awaitAnnounced waits until Herald is quiet, and the condition of each Service says that it is
// announced.
func (t *trial) awaitAnnounced(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	return herald.Await(ctx, "all Services to be announced", func(ctx context.Context) error {
		if err := t.awaitQuiet(ctx); err != nil {
			return err
		}
		services, err := t.listBulk(ctx)
		services = slices.DeleteFunc(services, func(s corev1.Service) bool {
			return !meta.IsStatusConditionTrue(s.Status.Conditions, "metallb.io/Announced")
		})
		t.progress("%d Services are announced", len(services))
		if err == nil && len(services) < t.bulk.services {
			err = fmt.Errorf("%d are announced", len(services))
		}
		return err
	})
}

func (t *trial) listBulk(ctx context.Context) ([]corev1.Service, error) {
	config := t.cluster.RESTConfig()
	config.ContentType = runtime.ContentTypeProtobuf
	client, err := kubernetes.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	list, err := client.CoreV1().Services(bulkNamespace).List(ctx, metav1.ListOptions{FieldSelector: "spec.type=LoadBalancer"})
	if err != nil {
		return nil, err
	}
	return list.Items, nil
}

// bulkAddresses returns the address of each Service, by its name.
func (t *trial) bulkAddresses(ctx context.Context) (map[string]netip.Addr, error) {
	services, err := t.listBulk(ctx)
	all := map[string]netip.Addr{}
	for i := range services {
		addresses, err := herald.AddressesOf(&services[i])
		if len(addresses) == 0 {
			return nil, fmt.Errorf("read the address of Service %s: %w", services[i].Name, err)
		}
		all[services[i].Name] = addresses[0]
	}
	return all, err
}

// signal sends a signal to the processes of some pods at the same time.
func (t *trial) signal(ctx context.Context, pods []corev1.Pod, signal string) error {
	return concurrently(len(pods), func(i int) error { return herald.Signal(ctx, t.cluster, &pods[i], signal) })
}

// restartHerald replaces all processes of Herald by those of the tested commit. The pods stay, so
// their status objects stay valid.
func (t *trial) restartHerald(ctx context.Context) error {
	list := func(ctx context.Context) ([]corev1.Pod, error) {
		controllers, err := herald.Pods(ctx, t.cluster, "controller")
		if err != nil {
			return nil, err
		}
		speakers, err := herald.Pods(ctx, t.cluster, "speaker")
		return append(controllers, speakers...), err
	}
	before, err := list(ctx)
	if err != nil {
		return err
	}
	restarted := func(ctx context.Context) error {
		after, err := list(ctx)
		for i, p := range after {
			if !herald.IsReady(&p) || herald.MainStatus(&p).RestartCount == herald.MainStatus(&before[i]).RestartCount {
				return fmt.Errorf("%s is not ready again", p.Name)
			}
		}
		return err
	}
	return steps(
		func() error { return t.cluster.ReplacePrograms(herald.Programs(t.tested)) },
		func() error { return t.signal(ctx, before, "KILL") },
		func() error { return herald.Await(ctx, "the new processes", restarted) },
		func() error { t.progress("Herald has restarted"); return sleep(ctx, 2*time.Second) }, // with quietTime, longer than the old leader's Lease
		func() error { return t.awaitAnnounced(ctx) },
	)
}

// victim returns a node without a controller. Its failure moves addresses, and changes nothing else.
func (t *trial) victim(ctx context.Context) (lab.Host, error) {
	controllers, err := herald.Pods(ctx, t.cluster, "controller")
	free := slices.DeleteFunc(t.cluster.NodeNames(), func(node lab.Host) bool {
		return slices.ContainsFunc(controllers, func(p corev1.Pod) bool { return p.Spec.NodeName == string(node) })
	})
	return free[0], err
}

// freezeSpeakers stops the real speakers until restartHerald.
func (t *trial) freezeSpeakers(ctx context.Context) error {
	speakers, err := herald.Pods(ctx, t.cluster, "speaker")
	if err != nil {
		return err
	}
	return t.signal(ctx, speakers, "STOP")
}
