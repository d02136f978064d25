//go:build e2e

package lab_test

import (
	"regexp"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

func TestABusyLinkDelaysPings(t *testing.T) {
	l := up(t, lab.Options{Name: "labbusy", NetworkOnly: true})
	slow := regexp.MustCompile(`time=1\d\d ms`)
	for _, load := range []lab.Load{{}, {Bursts: true}} {
		link := must.Get(l.LoadLink(t.Context(), "node1", load))(t)
		address := lab.AddressesOf("node1").V4.String()
		output, err := l.Exec(t.Context(), "node2", "ping", "-c100", "-i0.03", address)
		t.Logf("%+v: %v", load, must.Get(link.Stop())(t))
		if len(slow.FindAllString(output, -1)) < 5 {
			t.Errorf("%+v: want pings that take 100 ms or more, got %v:\n%s", load, err, output)
		}
	}
}

func TestABusyLinkFailsIfItsTrafficEnds(t *testing.T) {
	l := up(t, lab.Options{Name: "labbusy", NetworkOnly: true})
	link := must.Get(l.LoadLink(t.Context(), "node1", lab.Load{}))(t)
	must.Succeed(t, l.CableOut(t.Context(), lab.Far2))
	time.Sleep(10 * time.Second)
	if delays, err := link.Stop(); err == nil {
		t.Errorf("no error, with %v", delays)
	}
}
