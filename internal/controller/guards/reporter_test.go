package guards

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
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
		policy := NewPodPolicy(clustertest.AnsweringDryRuns(t, func() error { return *answer.Load() }), types.NamespacedName{Name: "controller"})
		reports := NewReporter(log.NewLogfmtLogger(&output), &state, snapshot.NewSource(snapshot.Options{}), policy)
		go func() { _ = reports.Start(t.Context()) }()
		for _, step := range []struct {
			answer error
			within time.Duration
			want   string
		}{
			{clustertest.ErrRefusedByPolicy, time.Second, ""},
			{nil, policyRest, noPodPolicy},
			{context.DeadlineExceeded, time.Hour, noPodPolicy},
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
