package reporting_test

import (
	"slices"
	"testing"

	"github.com/go-kit/log"

	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/controller/clustertest"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/kube/reporting"
	"github.com/herald-lb/herald/internal/lb"
)

func TestAnEventReportsAProblemOnce(t *testing.T) {
	var peer v1beta2.BGPPeer
	peer.Name = "tor"
	objects := config.Objects{Peers: []v1beta2.BGPPeer{peer}}
	found := []lb.Problem{{Object: lb.ObjectRef{Kind: "BGPPeer", Name: "tor"}, Field: "spec.myASN", Message: "is missing"}}
	events := &clustertest.Recorder{}
	c := newStatusCluster(t)
	state := reporting.NewConfigurationState(log.NewNopLogger(), c.manager("node1"), c.newGuard("node1"), "metallb-system", kube.ControllerReporter(""))
	problems := reporting.NewProblemReporter(log.NewNopLogger(), events, state)
	for range 2 {
		problems.Report(objects, found, func(lb.ObjectRef) bool { return true })
	}
	want := []string{"tor: ConfigurationError: spec.myASN: is missing"}
	if !slices.Equal(events.Events, want) {
		t.Errorf("events %q, want %q", events.Events, want)
	}
}
