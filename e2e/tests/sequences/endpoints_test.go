//go:build e2e

package sequences

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/kubernetes"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// The conditions of an endpoint as Kubernetes writes them, and Herald's mark.
const (
	ready    = `{"ready":true,"serving":true,"terminating":false}`
	notReady = `{"ready":false,"serving":false,"terminating":false}`
	marked   = `{"ready":false,"serving":false}`
)

// hasEndpoint returns an error unless the endpoint of the Service exposed-web on a node has the
// given conditions.
func hasEndpoint(ctx context.Context, node lab.Host, want string) error {
	list, err := world.Client().DiscoveryV1().EndpointSlices("default").List(ctx, metav1.ListOptions{LabelSelector: discoveryv1.LabelServiceName + "=exposed-web"})
	if err != nil || len(list.Items) != 1 {
		return errors.Join(err, errors.New("the Service has no single slice"))
	}
	endpoints := list.Items[0].Endpoints
	i := slices.IndexFunc(endpoints, func(e discoveryv1.Endpoint) bool { return *e.NodeName == string(node) })
	if i < 0 {
		return fmt.Errorf("%s has no endpoint", node)
	}
	got, err := json.Marshal(endpoints[i].Conditions)
	if err == nil && string(got) != want {
		return fmt.Errorf("the endpoint on %s has the conditions %s", node, got)
	}
	return err
}

func awaitEndpoint(ctx context.Context, t *testing.T, node lab.Host, want string) {
	t.Helper()
	must.Succeed(t, herald.Await(ctx, "an endpoint with "+want, func(ctx context.Context) error { return hasEndpoint(ctx, node, want) }))
}

// withoutControllerManager exposes the web pods, and kills the controller manager. It returns the
// function that starts it again.
func withoutControllerManager(ctx context.Context, t *testing.T, address string) (start func()) {
	t.Helper()
	expose(ctx, t, "web", address)
	must.Succeed(t, world.AwaitCalm(ctx))
	for _, node := range world.NodeNames() {
		awaitEndpoint(ctx, t, node, ready)
	}
	must.Succeed(t, world.KillComponent(lab.ControllerManager))
	runs := false
	start = func() {
		if !runs {
			runs = true
			must.Succeed(t, world.StartComponent(context.Background(), lab.ControllerManager))
		}
	}
	t.Cleanup(start)
	return start
}

// cutOff isolates a node until the returned function is called, or the test ends.
func cutOff(ctx context.Context, t *testing.T, node lab.Host) (repair func()) {
	t.Helper()
	must.Succeed(t, world.Isolate(ctx, lab.LAN, node))
	repair = func() { must.Succeed(t, world.Unisolate(context.Background(), lab.LAN, node)) }
	t.Cleanup(repair)
	return repair
}

func TestEndpointsFollowWithoutTheControllerManager(t *testing.T) {
	const node lab.Host = "node3"
	const address = "192.168.10.246"
	ctx := herald.Begin(t, world.Lab)
	startControllerManager := withoutControllerManager(ctx, t, address)
	clients := must.Get(herald.StartClients(ctx, world.Lab, lab.Client, []netip.Addr{netip.MustParseAddr(address)}))(t)
	defer clients.Stop()

	repair := cutOff(ctx, t, node)
	awaitEndpoint(ctx, t, node, marked)
	must.Succeed(t, clients.AwaitSteady(ctx, time.Now()))

	repair() // it was a false alarm
	awaitEndpoint(ctx, t, node, ready)
	must.Succeed(t, world.AwaitCalm(ctx))

	// The EndpointSlice controller takes a mark over, and goes on following the pod.
	repair = cutOff(ctx, t, node)
	awaitEndpoint(ctx, t, node, marked)
	startControllerManager()
	awaitEndpoint(ctx, t, node, notReady)
	repair()
	awaitEndpoint(ctx, t, node, ready)
}

func TestOnlyPodsAreMarkedWithoutTheRightToSlices(t *testing.T) {
	const policy, role = "validatingadmissionpolicy/metallb-dead-endpoints", "clusterrole/metallb-system:dead-pods"
	for _, tc := range []struct {
		name, address string
		node          lab.Host
		command       []string
		// answer is what the API server then says to a change of an address. "logged" is what the
		// controller says.
		answer, logged string
	}{
		{
			name: "the policy has lost its rule for endpoints", address: "192.168.10.245", node: "node1",
			command: []string{"patch", policy, "--type=json", `--patch=[{"op": "remove", "path": "/spec/validations/2"}]`},
			answer:  "<nil>", logged: "no admission policy confines",
		},
		{
			name: "the role of an older release", address: "192.168.10.244", node: "node2",
			command: []string{"patch", role, "--type=json", `--patch=[{"op": "remove", "path": "/rules/2"}]`},
			answer:  "forbidden", logged: "does not permit to patch them",
		},
	} {
		t.Run(tc.name, func(t *testing.T) {
			ctx := herald.Begin(t, world.Lab)
			withoutControllerManager(ctx, t, tc.address)
			probe := createSlice(ctx, t, "endpointslice-controller.k8s.io", ready)
			awaitAnswer := func(ctx context.Context, want string) {
				must.Succeed(t, herald.Await(ctx, "the answer "+want, func(ctx context.Context) error {
					answer := fmt.Sprint(patchAsController(ctx, t, probe, set("/endpoints/0/addresses/0", `"10.9.9.9"`)))
					if !strings.Contains(answer, want) {
						return errors.New(answer)
					}
					return nil
				}))
			}
			must.Get(world.Kubectl(ctx, tc.command...).Output())(t)
			t.Cleanup(func() {
				must.Succeed(t, world.ApplyFile(context.Background(), herald.Manifest(root)))
				awaitAnswer(context.Background(), "Herald may")
			})
			awaitAnswer(ctx, tc.answer)

			cutOff(ctx, t, tc.node)
			must.Succeed(t, awaitWebPod(ctx, tc.node, false))
			awaitControllerLog(ctx, t, tc.logged)
			must.Succeed(t, hasEndpoint(ctx, tc.node, ready))
			if tc.answer == "<nil>" {
				awaitMissingGuard(ctx, t, "dead-endpoints")
			}
		})
	}
}

func awaitControllerLog(ctx context.Context, t *testing.T, text string) {
	t.Helper()
	must.Succeed(t, herald.Await(ctx, "a controller to log "+text, func(ctx context.Context) (err error) {
		for _, node := range world.NodeNames() {
			_, err = world.Exec(ctx, node, "sh", "-c", `grep -qF "$0" /var/log/`+herald.Namespace+"_controller*.log", text)
			if err == nil {
				break
			}
		}
		return err
	}))
}

func awaitMissingGuard(ctx context.Context, t *testing.T, name string) {
	t.Helper()
	must.Succeed(t, herald.Await(ctx, "the condition guardMissing", func(ctx context.Context) error {
		status, err := world.Kubectl(ctx, "get", "-n", herald.Namespace, "configurationstate/controller", "-o", "jsonpath={.status}").Output()
		if err == nil && !strings.Contains(string(status), name) {
			return fmt.Errorf("the status is %s", status)
		}
		return err
	}))
}

// createSlice creates a slice of no Service, with one endpoint for each of the given conditions.
func createSlice(ctx context.Context, t *testing.T, manager string, conditions ...string) string {
	t.Helper()
	slice := &discoveryv1.EndpointSlice{AddressType: discoveryv1.AddressTypeIPv4, Ports: []discoveryv1.EndpointPort{{Port: new(int32(80))}}}
	slice.GenerateName = "of-no-service-"
	slice.Labels = map[string]string{discoveryv1.LabelManagedBy: manager}
	for i, text := range conditions {
		name := fmt.Sprint("pod-", i)
		e := discoveryv1.Endpoint{
			Addresses: []string{fmt.Sprintf("10.8.%d.%d", i/250, 1+i%250)}, Hostname: &name, NodeName: new("node1"), Zone: new("a"),
			TargetRef: &corev1.ObjectReference{Kind: "Pod", Namespace: "default", Name: name, UID: types.UID(name)},
			Hints:     &discoveryv1.EndpointHints{ForZones: []discoveryv1.ForZone{{Name: "a"}}},
		}
		must.Succeed(t, json.Unmarshal([]byte(text), &e.Conditions))
		slice.Endpoints = append(slice.Endpoints, e)
	}
	all := world.Client().DiscoveryV1().EndpointSlices("default")
	name := must.Get(all.Create(ctx, slice, metav1.CreateOptions{}))(t).Name
	t.Cleanup(func() { must.Succeed(t, all.Delete(context.Background(), name, metav1.DeleteOptions{})) })
	return name
}

func set(path, value string) string {
	return fmt.Sprintf(`{"op": "add", "path": %q, "value": %s}`, path, value)
}

func setConditions(position int, conditions string) string {
	return set(fmt.Sprintf("/endpoints/%d/conditions", position), conditions)
}

func remove(path string) string { return fmt.Sprintf(`{"op": "remove", "path": %q}`, path) }

// patchAsController sends a JSON patch as a dry run.
func patchAsController(ctx context.Context, t *testing.T, slice string, operations ...string) error {
	t.Helper()
	config := world.RESTConfig()
	config.Impersonate.UserName = "system:serviceaccount:metallb-system:controller"
	all := must.Get(kubernetes.NewForConfig(config))(t).DiscoveryV1().EndpointSlices("default")
	patch := "[" + strings.Join(operations, ",") + "]"
	_, err := all.Patch(ctx, slice, types.JSONPatchType, []byte(patch), metav1.PatchOptions{DryRun: []string{metav1.DryRunAll}})
	return err
}

func TestThePolicyConfinesTheControllerToItsMarks(t *testing.T) {
	const manager, terminating = "endpointslice-controller.k8s.io", `{"ready":false,"serving":true,"terminating":true}`
	const metadata, fields, endpoints = "not change the metadata", "change only the endpoints", "only mark ready endpoints"
	ctx := herald.Begin(t, world.Lab)
	small := createSlice(ctx, t, manager, ready, marked, notReady, terminating, ready)
	full := createSlice(ctx, t, manager, slices.Repeat([]string{ready}, 1000)...)
	foreign := createSlice(ctx, t, "mesh.example.com", ready)
	mark := setConditions(0, marked)
	var markAll []string
	for i := range 1000 {
		markAll = append(markAll, setConditions(i, marked))
	}
	for name, tc := range map[string]struct {
		slice      string
		operations []string
		refusal    string
	}{
		"a mark":                       {small, []string{mark}, ""},
		"its undoing":                  {small, []string{setConditions(1, ready)}, ""},
		"1,000 marks":                  {full, markAll, ""},
		"an address, the last of 1000": {full, []string{mark, set("/endpoints/999/addresses", `["10.9.9.9"]`)}, endpoints},
		"an address in the middle":     {full, []string{set("/endpoints/457/addresses", `["10.9.9.9"]`)}, endpoints},
		"an address with a mark":       {small, []string{mark, set("/endpoints/0/addresses", `["10.9.9.9"]`)}, endpoints},
		"the node":                     {small, []string{mark, set("/endpoints/0/nodeName", `"node2"`)}, endpoints},
		"the pod":                      {small, []string{mark, set("/endpoints/0/targetRef/name", `"other"`)}, endpoints},
		"the host name":                {small, []string{mark, set("/endpoints/0/hostname", `"other"`)}, endpoints},
		"the hints":                    {small, []string{mark, remove("/endpoints/0/hints")}, endpoints},
		"a new endpoint":               {small, []string{set("/endpoints/-", `{"addresses": ["10.9.9.9"]}`)}, endpoints},
		"one endpoint less":            {small, []string{remove("/endpoints/4")}, endpoints},
		"no endpoints":                 {small, []string{remove("/endpoints")}, "denied request"},
		"another order":                {small, []string{`{"op": "move", "from": "/endpoints/4", "path": "/endpoints/0"}`}, endpoints},
		"an unready one becomes ready": {small, []string{setConditions(2, ready)}, endpoints},
		"an unready one is marked":     {small, []string{setConditions(2, marked)}, endpoints},
		"a terminating one is marked":  {small, []string{setConditions(3, marked)}, endpoints},
		"a ready one terminates":       {small, []string{setConditions(0, terminating)}, endpoints},
		"no conditions":                {small, []string{setConditions(1, "{}")}, endpoints},
		"a port":                       {small, []string{mark, set("/ports/0/port", "81")}, fields},
		"no ports":                     {small, []string{mark, remove("/ports")}, fields},
		"a slice of another program":   {foreign, []string{mark}, fields},
		"its manager":                  {foreign, []string{mark, set("/metadata/labels/endpointslice.kubernetes.io~1managed-by", `"`+manager+`"`)}, metadata},
		"the Service":                  {small, []string{mark, set("/metadata/labels/kubernetes.io~1service-name", `"other"`)}, metadata},
		"no labels":                    {small, []string{mark, remove("/metadata/labels")}, metadata},
		"an annotation":                {small, []string{mark, set("/metadata/annotations", `{"new": "yes"}`)}, metadata},
		"a finalizer":                  {small, []string{mark, set("/metadata/finalizers", `["example.com/stay"]`)}, metadata},
		"an owner":                     {small, []string{mark, set("/metadata/ownerReferences", `[{"apiVersion": "v1", "kind": "Pod", "name": "a", "uid": "a"}]`)}, metadata},
	} {
		err := patchAsController(ctx, t, tc.slice, tc.operations...)
		accepted := err == nil
		if accepted != (tc.refusal == "") || !accepted && !strings.Contains(err.Error(), tc.refusal) {
			t.Errorf("%s: error %v, want %q", name, err, tc.refusal)
		}
	}
	// The policy leaves administrators alone.
	patch := []byte("[" + set("/ports/0/port", "81") + "]")
	must.Get(world.Client().DiscoveryV1().EndpointSlices("default").Patch(ctx, small, types.JSONPatchType, patch, metav1.PatchOptions{}))(t)
}
