package main

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
)

var (
	errRefusedByPolicy = errors.New("ValidatingAdmissionPolicy 'a' with binding 'a' denied request: Herald may not change the metadata of a pod")
	errNoRole          = apierrors.NewForbidden(corev1.Resource("pods"), "", errors.New("no role allows it"))
)

// policyThatAnswers returns a podPolicy whose dry runs get the result of a function.
func policyThatAnswers(t *testing.T, answer func() error) *podPolicy {
	t.Helper()
	o := options{removeDeadPods: true}
	o.PodName = "controller"
	return newPodPolicy(fake.NewClientBuilder().WithInterceptorFuncs(interceptor.Funcs{
		SubResourcePatch: func(_ context.Context, _ client.Client, _ string, _ client.Object, _ client.Patch, options ...client.SubResourcePatchOption) error {
			if !slices.Contains(options, client.SubResourcePatchOption(client.DryRunAll)) {
				t.Error("the test of the policy is no dry run")
			}
			return answer()
		},
	}).Build(), o)
}

func TestPodsAreMarkedOnlyIfThePolicyRefusesADryRun(t *testing.T) {
	for name, tc := range map[string]struct {
		answer error
		marked bool
	}{
		"refused by the policy":     {errRefusedByPolicy, true},
		"accepted":                  {nil, false},
		"refused by another policy": {errors.New("ValidatingAdmissionPolicy 'b' with binding 'b' denied request: no new labels"), false},
		"no answer":                 {context.DeadlineExceeded, false},
	} {
		t.Run(name, func(t *testing.T) {
			c := newThreeNodes(t, "", "ReplicaSet")
			c.confined = policyThatAnswers(t, func() error { return tc.answer }).check
			c.report(cIsSilent, "a", "b")
			c.wantReady(!tc.marked)
		})
	}
}

func TestAMarkIsUndoneWithoutThePolicy(t *testing.T) {
	c := newThreeNodes(t, "", "ReplicaSet")
	c.report(cIsSilent, "a", "b")
	c.wantReady(false)
	c.confined = policyThatAnswers(t, func() error { return nil }).check
	c.report(cIsBack, "a", "b")
	c.wantReady(true)
}

type missingGuards struct{ atomic.Value }

func (m *missingGuards) SetMissingGuards(messages []string) { m.Store(strings.Join(messages, "\n")) }

func TestAMissingPolicyIsReportedWhileItLasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var (
			answer atomic.Pointer[error]
			state  missingGuards
			output strings.Builder
		)
		answer.Store(&errRefusedByPolicy)
		policy := policyThatAnswers(t, func() error { return *answer.Load() })
		reports := &guardReports{logger: log.NewLogfmtLogger(&output), state: &state, snapshots: &snapshots{}, policy: policy, changed: wake.New()}
		go func() { _ = reports.Start(t.Context()) }()
		for _, step := range []struct {
			answer error
			within time.Duration
			want   string
		}{
			{errRefusedByPolicy, time.Second, ""},
			{nil, policyRest, noPodPolicy},
			{context.DeadlineExceeded, time.Hour, noPodPolicy},
			{errRefusedByPolicy, 2 * policyRetry, ""},
			{errNoRole, time.Hour, ""},
		} {
			answer.Store(&step.answer)
			time.Sleep(step.within)
			synctest.Wait()
			if got := state.Load(); got != step.want {
				t.Errorf("after the answer %v: got %q, want %q", step.answer, got, step.want)
			}
		}
		if strings.Count(output.String(), noPodPolicy) != 1 {
			t.Errorf("want the problem once in the log:\n%s", &output)
		}
	})
}

// failPodLists makes the controller's lists of pods fail. With nil, they succeed.
func (c *cluster) failPodLists(err error) {
	c.snapshots.stored = interceptor.NewClient(c.api, interceptor.Funcs{
		List: func(ctx context.Context, api client.WithWatch, into client.ObjectList, options ...client.ListOption) error {
			if _, pods := into.(*corev1.PodList); pods && err != nil {
				return err
			}
			return api.List(ctx, into, options...)
		},
	})
}

func TestNoAddressIsAssignedWhileThatOfTheAPIServerIsUnknown(t *testing.T) {
	for name, tc := range map[string]struct {
		listError             error
		unwatched, off, waits bool
	}{
		"all permissions":    {},
		"no list":            {listError: errNoRole, waits: true},
		"no answer":          {listError: errors.New("connection refused"), waits: true},
		"no watch":           {unwatched: true, waits: true},
		"turned off by flag": {listError: errNoRole, unwatched: true, off: true},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t, pool("blue", "192.0.2.1-192.0.2.9"), service("old", 0, holding("192.0.2.1", "blue")),
				service("new", 1), service("asks", 2, annotated("metallb.io/loadBalancerIPs", "192.0.2.7")))
			c.snapshots.members.required = !tc.off
			c.failPodLists(tc.listError)
			c.snapshots.setUnwatched(tc.unwatched)
			c.reconcileNamed("old", "new", "asks")
			for _, name := range []string{"new", "asks"} {
				status := c.service(name).Status
				if waits := len(status.LoadBalancer.Ingress) == 0; waits != tc.waits {
					t.Errorf("Service %s has the status %v, want it to wait: %t", name, &status, tc.waits)
				}
			}
			events := strings.Join(c.newEvents(), "\n")
			if explained := strings.Count(events, lb.APIAddressUnknown) == 2; explained != tc.waits {
				t.Errorf("events:\n%s", events)
			}
			if got := c.statuses()["old"]; got != "192.0.2.1 blue" {
				t.Errorf("the old Service has %q", got)
			}

			c.failPodLists(nil)
			c.snapshots.setUnwatched(false)
			c.snapshots.lookAgain()
			c.lookAtPools()
			c.settle()
			c.wantStatuses(map[string]string{"old": "192.0.2.1 blue", "new": "192.0.2.2 blue", "asks": "192.0.2.7 blue"})
		})
	}
}

func TestWhenUnreadMembersStopTheAssignment(t *testing.T) {
	s := &snapshots{complete: true}
	s.members.required = true
	s.noteMembers(true, false)
	s.noteMembers(false, false)
	if s.missesMembers() {
		t.Error("a failed read stops it, although no pod has changed")
	}
	s.noteMembers(false, true)
	if !s.missesMembers() {
		t.Error("a failed read after a change does not stop it")
	}
	s.complete = false
	if s.missesMembers() {
		t.Error("it stops with the roles of MetalLB")
	}
}
