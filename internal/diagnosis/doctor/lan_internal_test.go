package doctor

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

func TestTheRemedyDependsOnWhoElseAnswers(t *testing.T) {
	nodes := map[string]lb.NodeName{"02:00:00:00:00:01": "node1", "02:00:00:00:00:02": "node2"}
	address := diagnosis.Address{Address: netip.MustParseAddr("192.0.2.1"), Layer2: "node1"}
	for other, want := range map[string]string{"02:00:00:00:00:02": "port 7946", "02:00:00:00:00:99": "the other machine"} {
		p := compareAnswers(address, []string{"02:00:00:00:00:01", other}, nodes)
		if p == nil || !strings.Contains(p.Remedy, want) {
			t.Errorf("%s answers, too: got %+v, want a remedy with %q", other, p, want)
		}
	}
}
