package snapshot

import (
	"net/netip"
	"reflect"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

func TestAMemberOutlastsTheReplacementOfItsPod(t *testing.T) {
	member := config.Surroundings{
		APIAddresses: []netip.Addr{netip.MustParseAddr("192.0.2.1")}, APIMemberPorts: []lb.Port{{Protocol: "TCP", Number: 8443}}, APIMemberNodes: []lb.NodeName{"a"},
	}
	var (
		former formerMembers
		none   config.Surroundings
		now    = time.Unix(1, 0)
	)
	for i, step := range []struct {
		after      time.Duration
		read, want config.Surroundings
		expires    bool
	}{
		{0, member, member, false},
		{time.Hour, none, member, true},
		{memberLife - time.Second, member, member, false},
		{time.Minute, none, member, true},
		{memberLife - time.Second, none, member, false},
		{time.Second, none, none, false},
	} {
		now = now.Add(step.after)
		expires := false
		got := former.add(step.read, now, func() { expires = true })
		if !reflect.DeepEqual(got, step.want) || expires != step.expires {
			t.Errorf("step %d: got %+v and a timer: %t; want %+v and %t", i, got, expires, step.want, step.expires)
		}
	}
}
