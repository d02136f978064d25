package reporting_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-kit/log"
	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/kube/reporting"
	"github.com/herald-lb/herald/internal/kube/status"
	"github.com/herald-lb/herald/internal/lb"
)

func TestStatusesAreWrittenOnceTheirCRDsAppear(t *testing.T) {
	running(t, func(t *testing.T, c *statusCluster, start func(func(context.Context) error)) {
		var defined atomic.Bool
		m := c.manager("node-a")
		m.reader = interceptor.NewClient(c.api, interceptor.Funcs{List: func(ctx context.Context, api client.WithWatch, list client.ObjectList, opts ...client.ListOption) error {
			if !defined.Load() {
				return &meta.NoKindMatchError{}
			}
			return api.List(ctx, list, opts...)
		}})
		guard := status.NewGuard(m.reader, nil)
		statuses := reporting.NewServiceL2Statuses(log.NewNopLogger(), m, guard, "metallb-system", "speaker-x", "node-a", splitRing)
		state := reporting.NewConfigurationState(log.NewNopLogger(), m, guard, "metallb-system", kube.SpeakerReporter("speaker-x", "node-a"))
		start(statuses.Start)
		start(state.Start)
		state.Report(nil)
		statuses.Announced(lb.ServiceKey{Namespace: "shop", Name: "web"}, nil, nil)
		statuses.Announced(lb.ServiceKey{Namespace: "shop", Name: "old"}, nil, nil)
		statuses.Decided()
		time.Sleep(time.Hour)
		statuses.Withdrawn(lb.ServiceKey{Namespace: "shop", Name: "old"})
		if n := c.writes.Load(); n != 0 {
			t.Errorf("%d writes while the CRDs are missing", n)
		}

		defined.Store(true)
		if diff := cmp.Diff(map[string]string{"shop/web": "node-a"}, c.l2Statuses(t)); diff != "" {
			t.Errorf("ServiceL2Statuses (-want +got):\n%s", diff)
		}
		if got := c.state(t, "speaker-node-a").Status.Result; got != v1beta1.ConfigurationValid {
			t.Errorf("the ConfigurationState is %q", got)
		}
	})
}
