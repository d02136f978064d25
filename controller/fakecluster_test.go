package main

import (
	"context"
	"encoding/json"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/kube"
)

// fakeCluster is an API server in memory. It counts the writes of statuses, and collects events.
type fakeCluster struct {
	t   *testing.T
	api client.WithWatch
	// writes counts the writes of statuses.
	writes atomic.Int32
	// refuse is the error that the API server returns for status writes. If it is nil, the writes succeed.
	refuse atomic.Pointer[error]

	recorder *kube.Events
	events   *eventSink
	marks    int
}

// newFakeCluster returns a cluster with these objects and the Namespace "default".
func newFakeCluster(t *testing.T, objects ...client.Object) *fakeCluster {
	t.Helper()
	c := &fakeCluster{t: t, events: &eventSink{arrived: make(chan string, 1000)}}
	c.api = fake.NewClientBuilder().WithScheme(kube.Scheme()).WithObjects(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "default"}}).WithObjects(objects...).
		WithStatusSubresource(&v1beta2.BGPPeer{}, &v1beta1.IPAddressPool{}, &v1beta1.L2Advertisement{}, &v1beta1.BGPAdvertisement{}, &v1beta1.BFDProfile{}, &v1beta1.Community{}).
		WithInterceptorFuncs(interceptor.Funcs{SubResourcePatch: c.patchStatus, SubResourceUpdate: c.updateStatus}).Build()
	return c
}

// newRecorder returns a running recorder, whose events the cluster collects.
func (c *fakeCluster) newRecorder() *kube.Events {
	c.t.Helper()
	cfg := &rest.Config{Host: "http://api.invalid", Transport: c.events}
	events, err := kube.NewEvents(cfg, c.api.Scheme(), "metallb-controller", "")
	if err != nil {
		c.t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	c.t.Cleanup(stop)
	go func() { _ = events.Start(ctx) }()
	c.recorder = events
	return events
}

// refuseWrites makes the API server return err for status writes. If err is nil, the writes succeed.
func (c *fakeCluster) refuseWrites(err error) { c.refuse.Store(&err) }

func (c *fakeCluster) refusal() error {
	if err := c.refuse.Load(); err != nil {
		return *err
	}
	return nil
}

// patchStatus patches the status and also the annotations, as the real API server does for Services.
func (c *fakeCluster) patchStatus(ctx context.Context, api client.Client, _ string, obj client.Object, patch client.Patch, _ ...client.SubResourcePatchOption) error {
	c.writes.Add(1)
	if c.refusal() != nil {
		return c.refusal()
	}
	// The fake client needs one request for the annotations and one for the status.
	if err := api.Patch(ctx, obj, patch); err != nil {
		return err
	}
	data, err := patch.Data(obj)
	if err != nil {
		return err
	}
	var status struct {
		Status json.RawMessage `json:"status"`
	}
	if err := json.Unmarshal(data, &status); err != nil {
		return err
	}
	if data, err = json.Marshal(status); err != nil {
		return err
	}
	return api.Status().Patch(ctx, obj, client.RawPatch(patch.Type(), data))
}

func (c *fakeCluster) updateStatus(ctx context.Context, api client.Client, _ string, obj client.Object, _ ...client.SubResourceUpdateOption) error {
	c.writes.Add(1)
	if c.refusal() != nil {
		return c.refusal()
	}
	return api.Update(ctx, obj)
}

// create creates an object.
func (c *fakeCluster) create(o client.Object) {
	c.t.Helper()
	if err := c.api.Create(c.t.Context(), o); err != nil {
		c.t.Fatal(err)
	}
}

// remove deletes an object.
func (c *fakeCluster) remove(o client.Object) {
	c.t.Helper()
	if err := c.api.Delete(c.t.Context(), o); err != nil {
		c.t.Fatal(err)
	}
}

// service returns a Service in the Namespace "default".
func (c *fakeCluster) service(name string) *corev1.Service {
	c.t.Helper()
	svc := &corev1.Service{}
	if err := c.api.Get(c.t.Context(), types.NamespacedName{Namespace: "default", Name: name}, svc); err != nil {
		c.t.Fatal(err)
	}
	return svc
}

// statuses returns the addresses and the pool of each Service.
func (c *fakeCluster) statuses() map[string]string {
	c.t.Helper()
	var list corev1.ServiceList
	if err := c.api.List(c.t.Context(), &list); err != nil {
		c.t.Fatal(err)
	}
	out := map[string]string{}
	for _, svc := range list.Items {
		var ips []string
		for _, in := range svc.Status.LoadBalancer.Ingress {
			ips = append(ips, in.IP)
		}
		out[svc.Name] = strings.TrimSpace(strings.Join(ips, ",") + " " + svc.Annotations["metallb.io/ip-allocated-from-pool"])
	}
	return out
}

// replace deletes an object and creates it again, including its status.
func (c *fakeCluster) replace(o client.Object) {
	c.t.Helper()
	o.SetResourceVersion("")
	c.remove(o)
	c.create(o)
}

// wantStatuses checks the result of Statuses.
func (c *fakeCluster) wantStatuses(want map[string]string) {
	c.t.Helper()
	if diff := cmp.Diff(want, c.statuses()); diff != "" {
		c.t.Errorf("statuses (-want +got):\n%s", diff)
	}
}

// wantEvents checks the events since the last check.
func (c *fakeCluster) wantEvents(want ...string) {
	c.t.Helper()
	if diff := cmp.Diff(want, c.newEvents(), cmpopts.EquateEmpty()); diff != "" {
		c.t.Errorf("events (-want +got):\n%s", diff)
	}
}

// wantWrites checks the number of writes since the last check.
func (c *fakeCluster) wantWrites(n int) {
	c.t.Helper()
	if got := int(c.writes.Load()); got != n {
		c.t.Errorf("%d writes since the last count, want %d", got, n)
	}
	c.writes.Store(0)
}
