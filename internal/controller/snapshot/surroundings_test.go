package snapshot

import (
	"context"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
	"github.com/herald-lb/herald/internal/report"
)

func TestAReportOutlastsOnlyARestartOfItsSpeaker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &Source{changed: wake.New()}
		s.surroundings.Hosts = map[lb.NodeName]lb.Host{"restarts": {}, "gone": {}}
		next := &Snapshot{States: map[lb.NodeName]report.Node{}}
		check := func(want ...lb.NodeName) {
			t.Helper()
			s.forgetSpeakers(next)
			if got := slices.Sorted(maps.Keys(s.surroundings.Hosts)); !slices.Equal(got, want) {
				t.Errorf("got the reports of %v, want %v", got, want)
			}
		}
		check("gone", "restarts")

		time.Sleep(HostLife - time.Second)
		check("gone", "restarts")
		next.States["restarts"] = report.Node{Host: &lb.Host{}}

		<-s.changed
		check("restarts")
	})
}

func TestWhenUnreadMembersStopTheAssignment(t *testing.T) {
	s := &Source{complete: true}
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

func TestASlowAPIServerStopsTheAssignmentOnlyForAWhile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		slow := fake.NewClientBuilder().WithScheme(kube.Scheme()).WithInterceptorFuncs(interceptor.Funcs{
			List: func(ctx context.Context, _ client.WithWatch, _ client.ObjectList, _ ...client.ListOption) error {
				wake.Pause(ctx, 3*time.Second)
				return ctx.Err()
			},
		}).Build()
		s := NewSource(Options{API: slow, ProtectAPIAddress: true})
		s.complete = true
		s.LookAgain()
		for looks := 1; s.look(t.Context(), false, &Snapshot{}).APIAddressesUnknown; looks++ {
			if looks == 5 {
				t.Fatalf("the pods are still unknown after %d attempts", looks)
			}
			<-s.changed
		}
	})
}
