package nodefailure

import (
	"context"
	"errors"
	"reflect"
	"slices"
	"sync/atomic"
	"testing"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/internal/controller/clustertest"
	"github.com/herald-lb/herald/internal/kube/policy"
)

// No EndpointSlice controller runs in these tests, as after the death of its leader.

func (c *threeNodes) slice() *discoveryv1.EndpointSlice {
	c.t.Helper()
	slice := new(discoveryv1.EndpointSlice)
	c.must(c.api.Get(c.t.Context(), types.NamespacedName{Namespace: "default", Name: "web-1"}, slice))
	return slice
}

func (c *threeNodes) changeSlice(change func(*discoveryv1.EndpointSlice)) {
	c.t.Helper()
	slice := c.slice()
	change(slice)
	c.must(c.api.Update(c.t.Context(), slice))
}

// takeOverTheMark does what the EndpointSlice controller does to the endpoint of the marked pod on c.
func (c *threeNodes) takeOverTheMark() {
	c.changeSlice(func(s *discoveryv1.EndpointSlice) { s.Endpoints[2].Conditions.Terminating = new(false) })
}

func (c *threeNodes) changeService(change func(*corev1.Service)) {
	c.t.Helper()
	svc := new(corev1.Service)
	c.must(c.api.Get(c.t.Context(), types.NamespacedName{Namespace: "default", Name: "web"}, svc))
	change(svc)
	c.must(c.api.Update(c.t.Context(), svc))
}

// wantEndpoints takes the nodes of the ready endpoints, as one word.
func (c *threeNodes) wantEndpoints(want string) {
	c.t.Helper()
	got := ""
	for _, e := range c.slice().Endpoints {
		if *e.Conditions.Ready {
			got += *e.NodeName
		}
	}
	if got != want {
		c.t.Fatalf("the ready endpoints are on the nodes %q, want %q", got, want)
	}
}

// intercept restarts the controller with a client that behaves differently.
func (c *threeNodes) intercept(funcs interceptor.Funcs) {
	c.api = interceptor.NewClient(c.api, funcs)
	c.restart()
}

func TestAFalseAlarmLeavesTheSliceAsItWas(t *testing.T) {
	c := newThreeNodes(t, "", "ReplicaSet")
	before := c.slice().Endpoints
	c.report(cIsSilent, "a", "b")
	c.wantEndpoints("ab")
	c.restart()
	c.report(cIsBack, "a", "b")
	if after := c.slice().Endpoints; !reflect.DeepEqual(after, before) {
		t.Errorf("endpoints %v, want %v", after, before)
	}
}

func TestAnEndpointFollowsTheKubelet(t *testing.T) {
	for address, want := range map[string]string{addressOn("c"): "abc", "10.0.9.9": "ab"} {
		t.Run(address, func(t *testing.T) {
			c := newThreeNodes(t, "", "ReplicaSet")
			c.report(cIsSilent, "a", "b")
			for range 3 {
				c.now = c.now.Add(markCheck)
				c.report(nil, "a", "b")
				c.wantEndpoints("ab")
			}
			pod := c.podOnC()
			pod.Status.PodIPs[0].IP = address
			pod.Status.Conditions[1] = corev1.PodCondition{Type: corev1.PodReady, Status: "True"}
			c.must(c.api.Status().Update(t.Context(), pod))
			c.now = c.now.Add(markCheck)
			c.report(nil)
			c.wantEndpoints(want)
		})
	}
}

func TestAnEndpointThatKubernetesHasWrittenIsLeftToIt(t *testing.T) {
	c := newThreeNodes(t, "", "ReplicaSet")
	lists := new(atomic.Int64)
	c.intercept(interceptor.Funcs{List: func(ctx context.Context, api client.WithWatch, list client.ObjectList, options ...client.ListOption) error {
		if _, ok := list.(*discoveryv1.EndpointSliceList); ok {
			lists.Add(1)
		}
		return api.List(ctx, list, options...)
	}})
	c.report(cIsSilent, "a", "b")
	c.takeOverTheMark()
	c.report(cIsBack, "a", "b")
	c.wantReady(true)
	c.wantEndpoints("ab")

	c.now = c.now.Add(markCheck)
	c.report(nil)
	before := lists.Load()
	c.now = c.now.Add(markCheck)
	c.report(nil)
	if lists.Load() != before {
		t.Error("the controller still reads slices, although none has its mark")
	}
}

func TestEndpointsThatStayReady(t *testing.T) {
	service := func(change func(*corev1.Service)) func(*threeNodes) {
		return func(c *threeNodes) { c.changeService(change) }
	}
	policy := func(answer error) func(*threeNodes) {
		return func(c *threeNodes) {
			c.sliceConfined = policyThatAnswers(c.t, func() error { return answer }).CheckSlice
		}
	}
	for name, prepare := range map[string]func(*threeNodes){
		"the Service publishes unready pods": service(func(s *corev1.Service) { s.Spec.PublishNotReadyAddresses = true }),
		"the Service has no selector":        service(func(s *corev1.Service) { s.Spec.Selector = nil }),
		"another program manages the slice": func(c *threeNodes) {
			c.changeSlice(func(s *discoveryv1.EndpointSlice) { s.Labels[discoveryv1.LabelManagedBy] = "mesh" })
		},
		"no policy":                    policy(nil),
		"another policy refuses":       policy(errors.New("ValidatingAdmissionPolicy 'b' with binding 'b' denied request: no")),
		"the role of an older release": policy(clustertest.ErrNoRole),
		"the policy has lost one rule": func(c *threeNodes) {
			var runs atomic.Int64
			c.sliceConfined = policyThatAnswers(c.t, func() error {
				if runs.Add(1)%3 == 0 {
					return nil
				}
				return clustertest.ErrRefusedByPolicy
			}).CheckSlice
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newThreeNodes(t, "", "ReplicaSet")
			prepare(c)
			c.report(cIsSilent, "a", "b")
			c.wantReady(false)
			c.wantEndpoints("abc")
		})
	}
}

func TestAnEndpointIsMarkedOnlyAfterItsPod(t *testing.T) {
	c := newThreeNodes(t, "", "StatefulSet")
	c.report(cIsSilent, "a", "b")
	c.report(nil) // the next attempt
	c.wantEndpoints("abc")
}

// Another replica has marked the pod while the Service had other endpoints.
func TestTheLastReadyEndpointStays(t *testing.T) {
	for name, tc := range map[string]struct {
		kept []string
		want string
	}{"alone": {[]string{"c"}, "c"}, "with another": {[]string{"a", "c"}, "a"}} {
		t.Run(name, func(t *testing.T) {
			c := newThreeNodes(t, "", "ReplicaSet")
			c.must(takePodOut(t.Context(), c.api, c.podOnC(), ""))
			c.changeSlice(func(s *discoveryv1.EndpointSlice) {
				s.Endpoints = slices.DeleteFunc(s.Endpoints, func(e discoveryv1.Endpoint) bool { return !slices.Contains(tc.kept, *e.NodeName) })
			})
			c.report(cIsSilent, "a", "b")
			c.report(nil) // the next attempt
			c.wantEndpoints(tc.want)
		})
	}
}

func TestASliceThatHasChangedIsReadAgainAtOnce(t *testing.T) {
	c := newThreeNodes(t, "", "ReplicaSet")
	moved := false
	c.intercept(interceptor.Funcs{Patch: func(ctx context.Context, api client.WithWatch, o client.Object, patch client.Patch, options ...client.PatchOption) error {
		if !moved {
			moved = true
			c.changeSlice(func(s *discoveryv1.EndpointSlice) { slices.Reverse(s.Endpoints) })
		}
		return api.Patch(ctx, o, patch, options...)
	}})
	c.report(cIsSilent, "a", "b")
	c.wantEndpoints("ba")
}

func TestARefusedSliceMarksNoPodAgain(t *testing.T) {
	c := newThreeNodes(t, "", "ReplicaSet")
	c.sliceConfined = func(context.Context, *discoveryv1.EndpointSlice) error { return policy.ErrUnconfined }
	c.report(cIsSilent, "a", "b")
	c.must(putPodBack(t.Context(), c.api, c.podOnC()))
	c.report(nil) // the next attempt
	c.wantReady(true)
}

func TestMarksThatAreGivenUpCauseAnEvent(t *testing.T) {
	c := newThreeNodes(t, "", "ReplicaSet")
	c.sliceConfined = func(context.Context, *discoveryv1.EndpointSlice) error { return policy.ErrUnconfined }
	c.report(cIsSilent, "a", "b")
	for range maxAttempts {
		c.report(nil)
	}
	if !slices.Contains(c.events, "c marksFailed") {
		t.Errorf("events %q", c.events)
	}
}

func TestAReplicaLeavesThePodsToOneThatIsAtWork(t *testing.T) {
	pods := make([]corev1.Pod, 10)
	var sent atomic.Int64
	conflict := func(*corev1.Pod) error {
		sent.Add(1)
		return apierrors.NewConflict(corev1.Resource("pods"), "", nil)
	}
	var loser share
	for _, step := range []struct {
		what     string
		unmarked int
		wantSent int64
	}{{"it loses the race", 10, 2}, {"the winner works", 7, 0}, {"it still works", 5, 0}, {"it has stopped", 5, 5}} {
		_, err := loser.write(pods[:step.unmarked], 2, conflict)
		waits := step.wantSent < int64(step.unmarked)
		if got := sent.Swap(0); got != step.wantSent || errors.Is(err, errLater) != waits {
			t.Errorf("%s: %d writes and the error %v, want %d writes", step.what, got, err, step.wantSent)
		}
	}

	written, err := new(share).write(pods, 2, func(p *corev1.Pod) error {
		if p == &pods[0] {
			return errors.New("a webhook refuses this pod")
		}
		return nil
	})
	if len(written) != 9 || err == nil {
		t.Errorf("%d pods written and the error %v, want all but the refused one", len(written), err)
	}
}
