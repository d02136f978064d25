package reporting_test

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-kit/log"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/controller/probe"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/kube/reporting"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report"
)

// withOlderCRD makes the cluster refuse status.node and status.controller, and drop spec, for as long as the result is true.
func withOlderCRD(c *statusCluster) *atomic.Bool {
	older := &atomic.Bool{}
	older.Store(true)
	has := func(p client.Patch, field string) bool {
		data, _ := p.Data(nil)
		return older.Load() && strings.Contains(string(data), field)
	}
	c.api = interceptor.NewClient(c.api, interceptor.Funcs{
		Patch: func(ctx context.Context, api client.WithWatch, o client.Object, p client.Patch, opts ...client.PatchOption) error {
			if has(p, `"spec":`) {
				return api.Get(ctx, client.ObjectKeyFromObject(o), o)
			}
			return api.Patch(ctx, o, p, opts...)
		},
		SubResourcePatch: func(ctx context.Context, api client.Client, part string, o client.Object, p client.Patch, opts ...client.SubResourcePatchOption) error {
			if has(p, `"node":`) || has(p, `"controller":`) {
				return errors.New("failed to create typed patch object: .status.node: field not declared in schema")
			}
			return api.SubResource(part).Patch(ctx, o, p, opts...)
		},
	})
	return older
}

func TestASpeakerReportsWithAnOlderCRDAndNoticesItsUpgrade(t *testing.T) {
	running(t, func(t *testing.T, c *statusCluster, start func(func(context.Context) error)) {
		older := withOlderCRD(c)
		s := reporting.NewConfigurationState(log.NewNopLogger(), c.manager("node-a"), c.newGuard("node-a"), "metallb-system", kube.SpeakerReporter("speaker-x", "node-a"))
		start(s.Start)
		s.Report(nil)
		answer := func(id uint64, typed bool) {
			t.Helper()
			s.UpdateNode(func(n *report.Node) { n.Probe = &lb.ProbeResult{ID: id} })
			got := report.Decode(new(c.state(t, "speaker-node-a")))
			if got.Probe == nil || got.Probe.ID != id || got.Typed != typed {
				t.Errorf("the answer to request %d is %+v, and Typed is %t", id, got.Probe, got.Typed)
			}
		}
		answer(1, false)

		before := c.writes.Load()
		s.Report(nil)
		time.Sleep(time.Minute)
		if writes := c.writes.Load() - before; writes > 0 {
			t.Errorf("%d writes without a change", writes)
		}

		older.Store(false)
		answer(2, true)
	})
}

func TestTheControllerReportsWithAnOlderCRDAndNoticesItsUpgrade(t *testing.T) {
	running(t, func(t *testing.T, c *statusCluster, start func(func(context.Context) error)) {
		older := withOlderCRD(c)
		s := c.controllerState(start)
		s.Report(nil)
		lack := func(typed bool, guards ...string) {
			t.Helper()
			s.SetController(report.Controller{MissingGuards: guards})
			state := c.state(t, "controller")
			got := report.DecodeController([]v1beta1.ConfigurationState{state})
			if !slices.Equal(got.MissingGuards, guards) || typed != (state.Status.Controller != nil) {
				t.Errorf("the status for %q is %+v, want status.controller: %t", guards, state.Status, typed)
			}
		}
		lack(false, "a policy")

		before := c.writes.Load()
		s.Report(nil)
		time.Sleep(time.Minute)
		if writes := c.writes.Load() - before; writes > 0 {
			t.Errorf("%d writes without a change", writes)
		}

		older.Store(false)
		lack(true, "a policy", "a role")
		lack(false)
	})
}

func TestARequestGetsTheFormThatTheSpeakerCanRead(t *testing.T) {
	for name, tc := range map[string]struct{ typed, olderCRD, annotated bool }{
		"a speaker with fields":                     {typed: true},
		"a speaker without fields":                  {annotated: true},
		"the CRD was rolled back since that report": {typed: true, olderCRD: true, annotated: true},
	} {
		c := newStatusCluster(t)
		withOlderCRD(c).Store(tc.olderCRD)
		state := &v1beta1.ConfigurationState{ObjectMeta: metav1.ObjectMeta{Namespace: "metallb-system", Name: "speaker-node-a"}}
		request := lb.ProbeRequest{ID: 7, Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.1")}}
		err := errors.Join(
			c.api.Create(t.Context(), state),
			probe.SendRequest(t.Context(), c.api, "metallb-system", "node-a", report.Node{Typed: tc.typed}, request),
			c.api.Get(t.Context(), client.ObjectKeyFromObject(state), state),
		)
		if err != nil {
			t.Fatal(err)
		}
		if report.HasLegacyRequest(state) != tc.annotated || report.HasRequest(state) == tc.annotated {
			t.Errorf("%s: annotations %v, request %+v", name, state.Annotations, state.Spec.Probe)
		}
	}
}
