// Chaos injects random faults into a cluster while users change Services, and checks that Herald
// keeps working. It prints the results as tables. If it finds a violation, it prints the seed that
// reproduces the run, and exits with status 1. See package chaos.
package main

import (
	"context"
	"errors"
	"flag"
	"os"
	"time"

	"github.com/herald-lb/herald/e2e/internal/chaos"
	"github.com/herald-lb/herald/e2e/internal/chaos/arpprobe"
	"github.com/herald-lb/herald/e2e/internal/program"
	"github.com/herald-lb/herald/e2e/lab/forwarder"
)

func main() {
	arpprobe.Init()
	forwarder.Init()
	program.Main(run)
}

func run(ctx context.Context) error {
	o := chaos.Options{Out: os.Stdout}
	flag.StringVar(&o.Lab, "lab", "chaos", "name of the lab")
	flag.StringVar(&o.Root, "root", "..", "root directory of the repository")
	flag.Uint64Var(&o.Seed, "seed", uint64(time.Now().UnixNano()), "seed for all random choices; the same seed gives the same faults")
	flag.IntVar(&o.Faults, "faults", 1000, "number of faults; each kind occurs at least once")
	flag.StringVar(&o.Kinds, "kinds", "", "inject only kinds of faults whose names match this regular expression")
	flag.DurationVar(&o.Duration, "duration", 0, "do not start new rounds after this duration; 0 means no limit")
	flag.DurationVar(&o.APIOutage, "api-outage", time.Minute, "length of the long API server outages")
	flag.BoolVar(&o.Keep, "keep", false, "keep the lab after the run")
	logFile := flag.String("log", os.DevNull, "write all events to this file")
	flag.Parse()
	file, err := os.Create(*logFile)
	if err != nil {
		return err
	}
	defer file.Close()
	o.Log = file
	report, err := chaos.Run(ctx, o)
	if report == nil {
		return err
	}
	return errors.Join(err, report.Write(os.Stdout), report.Err())
}
