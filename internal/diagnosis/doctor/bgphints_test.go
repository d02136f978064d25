package doctor

import (
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report"
)

func TestHintsAboutFailoverOverBGP(t *testing.T) {
	const holdTime, restart, priority = "nor a short hold time", "offers no graceful restart", "real-time priority on node1"
	for name, c := range map[string]struct {
		hold            time.Duration
		bfd             *lb.BFDProfile
		negotiated      *v1beta1.BGPNegotiated
		priorityRefused bool
		restartOff      bool
		want            string
	}{
		"the default":       {hold: 90 * time.Second, want: holdTime},
		"no hold timer":     {want: holdTime},
		"a short hold time": {hold: 9 * time.Second},
		"BFD":               {hold: 90 * time.Second, bfd: &lb.BFDProfile{}},
		"the router has a short one": {
			hold: 90 * time.Second, negotiated: &v1beta1.BGPNegotiated{HoldTimeSeconds: 9, RouterOffersGracefulRestart: true},
		},
		"no graceful restart": {negotiated: &v1beta1.BGPNegotiated{HoldTimeSeconds: 9}, want: restart},
		"none is wanted":      {negotiated: &v1beta1.BGPNegotiated{HoldTimeSeconds: 9}, restartOff: true},
		"no priority":         {bfd: &lb.BFDProfile{}, priorityRefused: true, want: priority},
		"BFD was removed":     {hold: 9 * time.Second, priorityRefused: true},
	} {
		d := diagnosis.New(diagnosis.Cluster{
			Sessions: []v1beta1.BGPSessionState{{Status: v1beta1.BGPSessionStateStatus{BGPPeer: "tor", Negotiated: c.negotiated}}},
			States:   map[lb.NodeName]report.Node{"node1": {BFDPriorityRefused: c.priorityRefused}},
		})
		peer := lb.Peer{Name: "tor", Nodes: []lb.NodeName{"node1"}, BFD: c.bfd}
		peer.HoldTime = c.hold
		peer.GracefulRestart = !c.restartOff
		d.View.Config.Peers = []lb.Peer{peer}
		d.View.Config.BGPAdvertisements = []lb.BGPAdvertisement{{}}
		var got string
		for _, hint := range Examine(d, Surroundings{}).Hints {
			got += hint.Message + "\n"
		}
		for _, text := range []string{holdTime, restart, priority} {
			if strings.Contains(got, text) != (text == c.want) {
				t.Errorf("%s: want only %q, got:\n%s", name, c.want, got)
			}
		}
	}
}
