package reporting_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-kit/log"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/kube/reporting"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report"
)

// withOlderCRD makes the cluster refuse status.node and status.controller for as long as the result
// is true.
func withOlderCRD(c *statusCluster) *atomic.Bool {
	older := &atomic.Bool{}
	older.Store(true)
	has := func(p client.Patch, field string) bool {
		data, _ := p.Data(nil)
		return older.Load() && strings.Contains(string(data), field)
	}
	c.api = interceptor.NewClient(c.api, interceptor.Funcs{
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
		s.UpdateNode(func(n *report.Node) { n.Links = &report.Links{} })
		answer := func(id uint64, unread string) {
			t.Helper()
			s.UpdateNode(func(n *report.Node) { n.Probe = &lb.ProbeResult{ID: id} })
			got := report.Decode(new(c.state(t, "speaker-node-a")))
			if arrives := got.Probe != nil && got.Probe.ID == id; got.Unread != unread || arrives != (unread == "") {
				t.Errorf("the answer to request %d is %+v, and Unread is %q", id, got.Probe, got.Unread)
			}
		}
		answer(1, report.NoFields)

		before := c.writes.Load()
		s.Report(nil)
		time.Sleep(time.Minute)
		if writes := c.writes.Load() - before; writes > 0 {
			t.Errorf("%d writes without a change", writes)
		}

		older.Store(false)
		answer(2, "")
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
