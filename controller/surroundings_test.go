package main

import (
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
)

func TestAReportOutlastsOnlyARestartOfItsSpeaker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &snapshots{changed: wake.New()}
		s.surroundings.Hosts = map[lb.NodeName]lb.Host{"restarts": {}, "gone": {}}
		next := &snapshot{states: map[lb.NodeName]v1beta1.ConfigurationStateStatus{}}
		check := func(want ...lb.NodeName) {
			t.Helper()
			s.forgetSpeakers(next)
			if got := slices.Sorted(maps.Keys(s.surroundings.Hosts)); !slices.Equal(got, want) {
				t.Errorf("got the reports of %v, want %v", got, want)
			}
		}
		check("gone", "restarts")

		time.Sleep(hostLife - time.Second)
		check("gone", "restarts")
		next.states["restarts"] = v1beta1.ConfigurationStateStatus{Conditions: []metav1.Condition{{Type: string(lb.HostReport), Message: "a report"}}}

		<-s.changed
		check("restarts")
	})
}
