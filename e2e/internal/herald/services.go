package herald

import (
	"context"
	"fmt"
	"net/netip"
	"strings"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/herald-lb/herald/e2e/lab"
)

// WebService returns a Service of type LoadBalancer in the namespace "default". Its port 80 leads
// to the pods with the label app=web. If addresses are given, the Service requests them.
func WebService(name string, addresses ...netip.Addr) *corev1.Service {
	svc := &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: "default", Annotations: map[string]string{}},
		Spec: corev1.ServiceSpec{
			Type: corev1.ServiceTypeLoadBalancer, Selector: map[string]string{"app": "web"},
			Ports: []corev1.ServicePort{{Name: "http", Port: 80, TargetPort: intstr.FromString("http")}},
		},
	}
	if len(addresses) > 0 {
		var requested []string
		for _, a := range addresses {
			requested = append(requested, a.String())
		}
		svc.Annotations["metallb.io/loadBalancerIPs"] = strings.Join(requested, ",")
		svc.Spec.IPFamilyPolicy = new(corev1.IPFamilyPolicyPreferDualStack)
	}
	return svc
}

// AddressesOf returns the addresses in the status of a Service.
func AddressesOf(svc *corev1.Service) ([]netip.Addr, error) {
	var addresses []netip.Addr
	for _, ingress := range svc.Status.LoadBalancer.Ingress {
		address, err := netip.ParseAddr(ingress.IP)
		if err != nil {
			return nil, fmt.Errorf("read the status of Service %s/%s: %w", svc.Namespace, svc.Name, err)
		}
		addresses = append(addresses, address)
	}
	return addresses, nil
}

// AwaitAddresses waits until a Service has the given number of addresses.
func AwaitAddresses(ctx context.Context, l *lab.Lab, namespace, name string, count int) (addresses []netip.Addr, err error) {
	err = Await(ctx, fmt.Sprintf("%d addresses of Service %s/%s", count, namespace, name), func(ctx context.Context) error {
		svc, err := l.Client().CoreV1().Services(namespace).Get(ctx, name, metav1.GetOptions{})
		if err != nil {
			return err
		}
		addresses, err = AddressesOf(svc)
		if err == nil && len(addresses) != count {
			err = fmt.Errorf("the Service has the addresses %v", addresses)
		}
		return err
	})
	return addresses, err
}

// CreateBulkServices creates many IPv4 Services, each with an endpoint on the first node, and
// returns their addresses. The Services are announced, but no pod answers. They have no node ports,
// because the node port range is too small. A label makes kube-proxy ignore the Services, because
// writing their rules would disturb measurements.
func CreateBulkServices(ctx context.Context, l *lab.Lab, namespace string, count int) (addresses []netip.Addr, err error) {
	var creates errgroup.Group
	creates.SetLimit(8)
	for n := range count {
		creates.Go(func() error { return createServiceWithEndpoint(ctx, l, namespace, fmt.Sprintf("bulk-%04d", n)) })
	}
	if err := creates.Wait(); err != nil {
		return nil, fmt.Errorf("create %d Services: %w", count, err)
	}
	err = Await(ctx, fmt.Sprintf("addresses of %d Services", count), func(ctx context.Context) error {
		addresses, err = allAddresses(ctx, l, namespace)
		if err == nil && len(addresses) < count {
			err = fmt.Errorf("%d Services have an address", len(addresses))
		}
		return err
	})
	return addresses, err
}

func createServiceWithEndpoint(ctx context.Context, l *lab.Lab, namespace, name string) error {
	nodePorts := false
	node := string(l.NodeNames()[0])
	ready := true
	svc, err := l.Client().CoreV1().Services(namespace).Create(ctx, &corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{"service.kubernetes.io/service-proxy-name": "none"}},
		Spec:       corev1.ServiceSpec{Type: corev1.ServiceTypeLoadBalancer, AllocateLoadBalancerNodePorts: &nodePorts, Ports: []corev1.ServicePort{{Port: 80}}},
	}, metav1.CreateOptions{})
	if err != nil {
		return err
	}
	return SetEndpoints(ctx, l, svc, discoveryv1.Endpoint{NodeName: &node, Conditions: discoveryv1.EndpointConditions{Ready: &ready}})
}

// allAddresses returns the addresses of all Services in a namespace.
func allAddresses(ctx context.Context, l *lab.Lab, namespace string) (all []netip.Addr, err error) {
	services, err := l.Client().CoreV1().Services(namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	for i := range services.Items {
		addresses, err := AddressesOf(&services.Items[i])
		if err != nil {
			return nil, err
		}
		all = append(all, addresses...)
	}
	return all, nil
}
