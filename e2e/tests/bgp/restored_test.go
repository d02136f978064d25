//go:build e2e

package bgp

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
)

// ownObject is an object that Herald creates itself, and must restore if someone deletes or changes it.
type ownObject struct {
	resource schema.GroupVersionResource
	labels   string // selects the object if name is empty
	name     string
	// change is a merge patch with a value that Herald must replace.
	change string
	// field is the path of the changed value. want is a prefix of the value that Herald writes.
	field []string
	want  string
}

func (o ownObject) String() string { return o.resource.Resource + " " + o.name + o.labels }

func statusObject(plural, labels, name, change, want string, field ...string) ownObject {
	return ownObject{
		resource: schema.GroupVersionResource{Group: "metallb.io", Version: "v1beta1", Resource: plural},
		labels:   labels, name: name, change: `{"status": ` + change + `}`, want: want, field: append([]string{"status"}, field...),
	}
}

// The test deletes, changes and replaces each of Herald's own objects, and then deletes the pods
// that own them. Herald restores the objects, and the router keeps all routes.
func TestObjectsOfHeraldAreRestored(t *testing.T) {
	ctx := testContext(t)
	peerWithAllNodes(ctx, t, frr, "kept")
	create(ctx, t, keptPool)
	create(ctx, t, l2Advertisement)
	create(ctx, t, bgpAdvertisement("kept", "ipAddressPools: [kept]"))
	addresses := service(ctx, t, "kept", func(svc *corev1.Service) { svc.Annotations["metallb.io/address-pool"] = "kept" })
	awaitRoutes(ctx, t, frr, hostPrefix(addresses[0]), nodeAddresses(), anyRoute)

	all := []ownObject{
		statusObject("servicel2statuses", "metallb.io/service-name=kept", "", `{"interfaces": [{"name": "other"}]}`, `{"node":`),
		statusObject("servicebgpstatuses", "metallb.io/service-name=kept,metallb.io/node=node1", "", `{"peers": ["other"]}`, `["kept"]`, "peers"),
		statusObject("bgpsessionstates", "metallb.io/node=node1", "", `{"bgpStatus": "Idle"}`, `"Established"`, "bgpStatus"),
		statusObject("configurationstates", "", "speaker-node1", `{"result": "Unknown"}`, `"Valid"`, "result"),
		statusObject("configurationstates", "", "controller", `{"result": "Unknown"}`, `"Valid"`, "result"),
		{
			resource: schema.GroupVersionResource{Group: "coordination.k8s.io", Version: "v1", Resource: "leases"}, name: "metallb-controller",
			change: `{"spec": {"holderIdentity": "other"}}`, field: []string{"spec", "holderIdentity"}, want: `"controller-`,
		},
		{
			resource: schema.GroupVersionResource{Version: "v1", Resource: "secrets"}, name: "metallb-webhook-cert",
			change: `{"data": {"tls.crt": "aW52YWxpZA=="}}`, field: []string{"data", "tls.crt"}, want: `"LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS`,
		},
		{ // The restored Secret may hold a different key. The test also replaces the leading controller, and the new leader may not know the old key.
			resource: schema.GroupVersionResource{Version: "v1", Resource: "secrets"}, name: "memberlist",
			change: `{"data": {"secretkey": null}}`, field: []string{"data", "secretkey"}, want: `"`,
		},
	}
	t.Run("deleted, changed and replaced", func(t *testing.T) {
		var running sync.WaitGroup
		for i := range all {
			running.Go(func() {
				start := time.Now()
				if err := all[i].disturb(ctx); err != nil {
					t.Errorf("%s: %v", all[i], err)
				}
				t.Logf("%s was restored three times within %v", all[i], time.Since(start).Round(time.Second/10))
			})
		}
		running.Wait()
	})
	t.Run("deleted with their owners", func(t *testing.T) {
		speaker, err := herald.Speaker(ctx, cluster, "node1")
		must.Succeed(t, err)
		leader, err := herald.LeadingController(ctx, cluster)
		must.Succeed(t, err)
		restart(ctx, t, speaker.Name, leader.Name)
		for _, o := range all {
			if err := o.awaitRestored(ctx); err != nil {
				t.Errorf("%s: %v", o, err)
			}
		}
	})
	checkRouteRemains(ctx, t, frr, hostPrefix(addresses[0]))
	awaitRoutes(ctx, t, frr, hostPrefix(addresses[0]), nodeAddresses(), anyRoute)
}

// disturb deletes, changes and replaces the object, and waits each time until Herald has restored it.
func (o *ownObject) disturb(ctx context.Context) error {
	client := dynamicClient.Resource(o.resource).Namespace(herald.Namespace)
	if err := o.awaitRestored(ctx); err != nil {
		return err
	}
	for _, step := range []struct {
		name string
		run  func(name string) error
	}{
		{"deleted", func(name string) error { return client.Delete(ctx, name, metav1.DeleteOptions{}) }},
		{"changed", func(name string) error {
			var subresource []string
			if o.field[0] == "status" {
				subresource = []string{"status"}
			}
			_, err := client.Patch(ctx, name, types.MergePatchType, []byte(o.change), metav1.PatchOptions{}, subresource...)
			return err
		}},
		{"replaced", func(name string) error {
			old, err := client.Get(ctx, name, metav1.GetOptions{})
			if err != nil {
				return err
			}
			empty := &unstructured.Unstructured{Object: map[string]any{"apiVersion": old.GetAPIVersion(), "kind": old.GetKind()}}
			empty.SetName(name)
			if err := client.Delete(ctx, name, metav1.DeleteOptions{}); err != nil {
				return err
			}
			if _, err = client.Create(ctx, empty, metav1.CreateOptions{}); apierrors.IsAlreadyExists(err) {
				return nil // Herald was faster
			}
			return err
		}},
	} {
		object, err := o.get(ctx)
		if err == nil {
			err = step.run(object.GetName())
		}
		if err == nil || apierrors.IsNotFound(err) { // not found: Herald has replaced the object since the test read it
			err = o.awaitRestored(ctx)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", step.name, err)
		}
	}
	return nil
}

func (o *ownObject) awaitRestored(ctx context.Context) error {
	return herald.Await(ctx, "the value that Herald writes", func(ctx context.Context) error {
		object, err := o.get(ctx)
		if err != nil {
			return err
		}
		value, exists, err := unstructured.NestedFieldNoCopy(object.Object, o.field...)
		if err != nil || !exists {
			return errors.Join(fmt.Errorf("%s has no %s", object.GetName(), strings.Join(o.field, ".")), err)
		}
		now, err := json.Marshal(value)
		if err == nil && !strings.HasPrefix(string(now), o.want) {
			err = fmt.Errorf("it has %s, want %s", now, o.want)
		}
		return err
	})
}

// get returns the object. It fails unless exactly one object matches.
func (o *ownObject) get(ctx context.Context) (*unstructured.Unstructured, error) {
	client := dynamicClient.Resource(o.resource).Namespace(herald.Namespace)
	if o.name != "" {
		return client.Get(ctx, o.name, metav1.GetOptions{})
	}
	list, err := client.List(ctx, metav1.ListOptions{LabelSelector: o.labels})
	if err != nil {
		return nil, err
	}
	if len(list.Items) != 1 {
		return nil, fmt.Errorf("%d objects match the labels, want 1", len(list.Items))
	}
	return &list.Items[0], nil
}
