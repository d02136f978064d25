package guards

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/herald-lb/herald/internal/controller/clustertest"
	"github.com/herald-lb/herald/internal/controller/snapshot"
)

type missingGuards struct{ atomic.Value }

func (m *missingGuards) SetMissingGuards(messages []string) { m.Store(strings.Join(messages, "\n")) }

func TestAMissingPolicyIsReportedWhileItLasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var (
			answer atomic.Pointer[error]
			state  missingGuards
			output strings.Builder
		)
		answer.Store(&clustertest.ErrRefusedByPolicy)
		slice := &discoveryv1.EndpointSlice{ObjectMeta: clustertest.Ours("webhook"), Endpoints: make([]discoveryv1.Endpoint, 1)}
		slice.Labels = map[string]string{discoveryv1.LabelManagedBy: "endpointslice-controller.k8s.io"}
		api := clustertest.AnsweringDryRuns(t, func() error { return *answer.Load() }, slice)
		policies := NewPolicies(api, types.NamespacedName{Namespace: slice.Namespace, Name: "controller"})
		const both = noPodPolicy + "\n" + noSlicePolicy
		reports := NewReporter(log.NewLogfmtLogger(&output), &state, snapshot.NewSource(snapshot.Options{}), policies)
		go func() { _ = reports.Start(t.Context()) }()
		for _, step := range []struct {
			answer error
			within time.Duration
			want   string
		}{
			{clustertest.ErrRefusedByPolicy, time.Second, ""},
			{nil, policyRest, both},
			{context.DeadlineExceeded, time.Hour, both},
			{clustertest.ErrRefusedByPolicy, 2 * policyRetry, ""},
			{clustertest.ErrNoRole, time.Hour, ""},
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
