package services

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/controller/clustertest"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report"
)

// endpointsAPI counts the lists of EndpointSlices, and delays them.
type endpointsAPI struct {
	client.WithWatch
	delay time.Duration
	lists atomic.Int32
}

func (e *endpointsAPI) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	e.lists.Add(1)
	time.Sleep(e.delay)
	return e.WithWatch.List(ctx, list, options...)
}

// IsWatchListSemanticsUnSupported tells the reflector that the fake client cannot send a list as a
// stream.
func (*endpointsAPI) IsWatchListSemanticsUnSupported() bool { return true }

// newNodeCluster has a pool with nodeAddresses, and the nodes a, b and c with the addresses
// 192.0.2.1 to 192.0.2.3.
func newNodeCluster(t *testing.T, objects ...client.Object) (*cluster, *endpointsAPI) {
	t.Helper()
	nodes := clustertest.Pool("nodes")
	nodes.Spec.NodeAddresses = &v1beta1.NodeAddresses{}
	for i, name := range []string{"a", "b", "c"} {
		speaker := clustertest.SpeakerOn(name)
		speaker[0].(*corev1.Node).Status.Addresses = []corev1.NodeAddress{{Type: corev1.NodeInternalIP, Address: fmt.Sprint("192.0.2.", i+1)}}
		host := lb.Host{Ports: []lb.Port{{Protocol: "TCP", Number: 7946}}}
		speaker[1].(*v1beta1.ConfigurationState).Status.Node = report.Encode(report.Node{Host: &host}, "")
		objects = append(objects, speaker...)
	}
	c := newCluster(t, append(objects, nodes)...)
	endpoints := &endpointsAPI{WithWatch: c.API}
	c.controller.endpoints.api = endpoints
	return c, endpoints
}

// podOn returns an EndpointSlice of the Service "web", with one pod on a node.
func podOn(node string) client.Object {
	return &discoveryv1.EndpointSlice{
		ObjectMeta:  metav1.ObjectMeta{Namespace: "default", Name: "web-1", Labels: map[string]string{discoveryv1.LabelServiceName: "web"}},
		AddressType: discoveryv1.AddressTypeIPv4,
		Endpoints:   []discoveryv1.Endpoint{{Addresses: []string{"10.244.0.1"}, NodeName: &node}},
	}
}

// wantListed checks the addresses of the Service "web", and the status and a part of the message of
// its condition Announced.
func (c *cluster) wantListed(addresses string, status metav1.ConditionStatus, message string) {
	c.T.Helper()
	c.pause()
	svc := c.Service("web")
	if got := lb.JoinAddresses(kube.Ingress(svc)); got != addresses {
		c.T.Errorf("the Service lists %q, want %q", got, addresses)
	}
	announced := meta.FindStatusCondition(svc.Status.Conditions, kube.Announced)
	if announced == nil || announced.Status != status || !strings.Contains(announced.Message, message) {
		c.T.Errorf("condition %+v, want %s with %q", announced, status, message)
	}
}

func TestAListOfNodesFollowsTheirHealth(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := newNodeCluster(t, clustertest.Service("web", 0), podOn("a"))
		defer c.lead()()
		c.wantListed("192.0.2.1,192.0.2.2,192.0.2.3", "True", "")
		setReady := func(status corev1.ConditionStatus) {
			var node corev1.Node
			if err := c.API.Get(t.Context(), client.ObjectKey{Name: "b"}, &node); err != nil {
				t.Fatal(err)
			}
			node.Status.Conditions[0].Status = status
			c.Replace(&node)
			c.readCluster()
		}
		setReady(corev1.ConditionUnknown)
		c.wantListed("192.0.2.1,192.0.2.3", "True", "left out: b (not ready)")
		setReady(corev1.ConditionTrue)
		c.wantListed("192.0.2.1,192.0.2.2,192.0.2.3", "True", "")
	})
}

func TestAListOfNodesFollowsLocalEndpoints(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		local := func(svc *corev1.Service) { svc.Spec.ExternalTrafficPolicy = corev1.ServiceExternalTrafficPolicyLocal }
		c, _ := newNodeCluster(t, clustertest.Service("web", 0, local))
		defer c.lead()()
		c.wantListed("", "False", "")
		if !meta.IsStatusConditionFalse(c.Service("web").Status.Conditions, kube.AddressAssigned) {
			t.Error("AddressAssigned is not False for an empty list")
		}
		c.Create(podOn("b"))
		c.wantListed("192.0.2.2", "True", "")
	})
}

func TestNoListIsWrittenBeforeTheEndpointsAreKnown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, endpoints := newNodeCluster(t, clustertest.Service("web", 0), podOn("a"))
		endpoints.delay = time.Minute
		defer c.lead()()
		c.pause()
		c.WantWrites(0)
		time.Sleep(endpoints.delay)
		c.wantListed("192.0.2.1,192.0.2.2,192.0.2.3", "True", "")
	})
}

func TestEndpointsAreWatchedOnlyForListsOfNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, endpoints := newNodeCluster(t, clustertest.Pool("blue", "198.51.100.1/32"), clustertest.Service("web", 0, clustertest.Annotated("metallb.io/address-pool", "blue")))
		defer c.lead()()
		c.pause()
		c.WantStatuses(map[string]string{"web": "198.51.100.1 blue"})
		if n := endpoints.lists.Load(); n != 0 {
			t.Errorf("%d lists of EndpointSlices", n)
		}
	})
}
