//go:build e2e

package chaos

import (
	"context"
	"errors"
	"flag"
	"os"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/chaos"
	"github.com/herald-lb/herald/e2e/internal/chaos/arpprobe"
	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab/forwarder"
)

func TestMain(m *testing.M) {
	arpprobe.Init()
	forwarder.Init()
	herald.RunTestMain(func(context.Context) (int, error) { return m.Run(), nil })
}

var labName = flag.String("lab", "chaos", "name of the lab")

// TestEachKindOfFaultOnce is a short version of "make chaos". With this seed, many rounds have
// several faults. All events are in build/LAB.log.
func TestEachKindOfFaultOnce(t *testing.T) {
	events := must.Get(os.Create("../../../build/" + *labName + ".log"))(t)
	defer events.Close()
	o := chaos.Options{Lab: *labName, Root: "../../..", Seed: 183, APIOutage: 5 * time.Second, Out: os.Stdout, Log: events}
	report, err := chaos.Run(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(report.Write(os.Stdout), report.Err()); err != nil {
		t.Error(err)
	}
}
