package ownership

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// In the simulator, a node that is cut off cannot reach the API server. A real node may run the API server itself.
func TestASpeakerThatMayBeCutOffReportsNobody(t *testing.T) {
	b, c, d := ip("10.0.0.2"), ip("10.0.0.3"), ip("10.0.0.4")
	for name, tc := range map[string]struct {
		silent []netip.Addr
		want   string
	}{
		"one node is silent":    {[]netip.Addr{b}, "[b]"},
		"half of the nodes are": {[]netip.Addr{b, c}, "[]"},
		"all other nodes are":   {[]netip.Addr{b, c, d}, "[]"},
	} {
		t.Run(name, func(t *testing.T) {
			f := threeNodes(member("d", "10.0.0.4/16"))
			f.silent = tc.silent
			f.pass(time.Second)
			for _, a := range tc.silent {
				f.step(Gone{Name: lb.NodeName('a' + a.As4()[3] - 1)})
			}
			f.pass(3 * time.Second)
			var got []lb.NodeName
			for _, s := range f.Status().Silences {
				got = append(got, s.Node)
			}
			if fmt.Sprint(got) != tc.want {
				t.Errorf("reported %v, want %s", got, tc.want)
			}
		})
	}
}
