// Bench measures Herald in the lab, beside the released commit. It prints the figures, stores them
// in results.json, and writes the tables of the page Numbers. experiments.go lists what it measures.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/program"
	"github.com/herald-lb/herald/e2e/lab"
)

type options struct {
	lab, root, only, profile string
	compare, trace           bool
	runs, services           int
	idle                     time.Duration
}

func parseOptions() (o options) {
	flag.StringVar(&o.only, "only", "", "experiments to run, separated by commas (default: those with a *)")
	flag.BoolVar(&o.compare, "compare", true, "also measure commit "+herald.Released)
	flag.StringVar(&o.profile, "profile", "", "`directory` for CPU and heap profiles of the leading controller and of a speaker")
	flag.BoolVar(&o.trace, "trace", false, "print what happens in each run of the experiment homelab")
	flag.IntVar(&o.runs, "runs", 0, "number of runs (default: depends on the experiment)")
	flag.IntVar(&o.services, "services", allServices, "size of the largest experiments; the smaller ones shrink in proportion")
	flag.DurationVar(&o.idle, "idle", time.Minute, "how long to measure at rest, through Traefik, and in each phase of busy-soak")
	flag.StringVar(&o.lab, "lab", "bench", "name of the lab")
	flag.StringVar(&o.root, "root", "..", "root directory of the repository")
	flag.Usage = func() {
		flag.PrintDefaults()
		fmt.Fprintf(flag.CommandLine.Output(), "\nExperiments:\n%s", listExperiments())
	}
	flag.Parse()
	return o
}

// changesMethod reports whether a flag makes the figures differ from what the page Numbers describes.
func changesMethod() (changed bool) {
	neutral := []string{"only", "lab", "root", "compare"}
	flag.Visit(func(f *flag.Flag) { changed = changed || !slices.Contains(neutral, f.Name) })
	return changed
}

func main() {
	if file := os.Getenv(simulationVariable); file != "" {
		program.Main(func(ctx context.Context) error { return simulate(ctx, file) })
		return
	}
	o := parseOptions()
	program.Main(func(ctx context.Context) error { return run(ctx, o) })
}

// run measures the chosen experiments. If one fails, the others still run.
func run(ctx context.Context, o options) (err error) {
	chosen, err := choose(o.only)
	if err != nil {
		return err
	}
	if o.runs < 0 || o.services < 100 || o.idle < time.Second {
		return errors.New("-runs must not be negative, -services must be at least 100, and -idle at least 1s")
	}
	commit, err := commitOf(ctx, o.root)
	if err != nil {
		return err
	}
	b := &bench{options: o}
	defer func() { err = errors.Join(err, lab.Down(context.WithoutCancel(ctx), o.lab)) }()
	var all results
	began := time.Now()
	for _, e := range chosen {
		if ctx.Err() != nil {
			break
		}
		figures, failure := b.measure(ctx, e)
		if failure != nil {
			fmt.Println("   failed:", failure)
			err = errors.Join(err, fmt.Errorf("%s: %w", e.name, failure))
			continue
		}
		all = append(all, figures...)
	}
	fmt.Printf("\nMedian (minimum–maximum), after %s:\n", time.Since(began).Round(time.Second))
	err = errors.Join(err, all.print(os.Stdout))
	fmt.Print(listSimulated(chosen))
	if changesMethod() {
		fmt.Println("These figures are not stored, because flags have changed the method.")
		return err
	}
	for i := range all {
		all[i].Commit = commit
	}
	return errors.Join(err, store(o.root, all))
}

// commitOf names the commit of a clone. It adds "+" if files have changes, other than those that
// the benchmark writes.
func commitOf(ctx context.Context, root string) (string, error) {
	head, err := exec.CommandContext(ctx, "git", "-C", root, "rev-parse", "--short=8", "HEAD").Output()
	if err != nil {
		return "", fmt.Errorf("find the commit of %s: %w", root, err)
	}
	commit := strings.TrimSpace(string(head))
	unchanged := exec.CommandContext(ctx, "git", "-C", root, "diff", "--quiet", "HEAD", "--", ".", ":!"+resultsFile, ":!"+pageFile)
	if unchanged.Run() != nil {
		commit += "+"
	}
	return commit, nil
}
