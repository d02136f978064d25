// Bench-layer2 measures the sequences of e2e/internal/sequences for this commit and for the released commit. Each commit has its own lab, and both
// labs run at the same time.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/herald-lb/herald/e2e/internal/experiment"
	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/sequences"
	"github.com/herald-lb/herald/e2e/internal/stats"
	"github.com/herald-lb/herald/e2e/internal/table"
	"github.com/herald-lb/herald/e2e/lab"
)

func main() { experiment.Main(run) }

func run(ctx context.Context) (err error) {
	var all []experiment.Experiment[sequences.Sequence]
	for _, s := range sequences.All {
		all = append(all, experiment.Experiment[sequences.Sequence]{Name: s.Name, What: s.What, Measure: s})
	}
	root, name, runs := flag.String("root", "..", "the repository's root"), flag.String("lab", "layer2", "the beginning of the labs' names"), flag.Int("runs", 10, "number of runs")
	only := flag.String("only", "", "sequences to run, separated by commas; all if empty: "+experiment.Names(all))
	flag.Parse()
	chosen, err := experiment.Choose(all, *only)
	if err != nil {
		return err
	}
	released, err := herald.BuildReleased(ctx, *root, "binaries")
	if err != nil {
		return err
	}
	var worlds []*sequences.World
	for i, tested := range []string{released, *root} {
		options := sequences.Options(fmt.Sprint(*name, i), tested)
		defer func() { err = errors.Join(err, lab.Down(context.WithoutCancel(ctx), options.Name)) }()
		l, err := lab.Up(ctx, options)
		if err != nil {
			return err
		}
		if err := sequences.SetUp(ctx, l, tested); err != nil {
			return err
		}
		worlds = append(worlds, sequences.New(l, *root, tested))
	}
	results := table.Table{Heading: []string{"minimum / median / maximum", herald.Released, "this commit"}}
	err = experiment.Run(chosen, func(s sequences.Sequence) error { return measure(ctx, s, *runs, worlds, &results) })
	fmt.Println()
	return errors.Join(err, results.Write(os.Stdout, ""))
}

// measure runs a sequence in all labs, and adds a row for each value that is not always zero.
func measure(ctx context.Context, s sequences.Sequence, runs int, worlds []*sequences.World, out *table.Table) error {
	results := make([][]sequences.Result, len(worlds))
	var all errgroup.Group
	for i, w := range worlds {
		all.Go(func() (err error) {
			results[i], err = w.Measure(ctx, s, runs)
			return err
		})
	}
	err, rows := all.Wait(), len(out.Rows)
	for _, v := range values {
		row := []string{s.Name + ": " + v.name}
		for _, list := range results {
			var numbers []int
			for _, r := range list {
				numbers = append(numbers, v.of(r))
			}
			f := stats.Summarize(numbers)
			row = append(row, fmt.Sprintf("%d / %d / %d", f.Minimum, f.Median, f.Maximum))
		}
		if slices.ContainsFunc(row[1:], func(cell string) bool { return cell != "0 / 0 / 0" }) {
			out.Add(row...)
		}
	}
	if len(out.Rows) == rows {
		out.Add(s.Name+": any disturbance", "0", "0")
	}
	for _, row := range out.Rows[rows:] {
		fmt.Println("   " + strings.Join(row, " | "))
	}
	return err
}

var values = []struct {
	name string
	of   func(sequences.Result) int
}{
	{"outage, ms", func(r sequences.Result) int { return int(r.Outage.Milliseconds()) }},
	{"failed connections", func(r sequences.Result) int { return r.Failed }},
	{"handshakes reset", func(r sequences.Result) int { return r.Reset }},
	{"open connections broken", func(r sequences.Result) int { return r.Broken }},
	{"addresses with another MAC address", func(r sequences.Result) int { return r.Moved }},
	{"addresses without an answer for 1 s", func(r sequences.Result) int { return r.Unanswered }},
}
