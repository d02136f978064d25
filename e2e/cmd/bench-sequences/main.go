// Bench-sequences measures the sequences of e2e/internal/sequences for this commit and for the released commit. Each commit has its own lab, and both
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
	root, name, runs := flag.String("root", "..", "the repository's root"), flag.String("lab", "sequence", "the beginning of the labs' names"), flag.Int("runs", 10, "number of runs")
	lists := map[string][]sequences.Sequence{"usual": sequences.All, "long": sequences.Long, "stacked": sequences.Stacked}
	list := flag.String("list", "usual", "the list of sequences: usual, long, or stacked (each node runs the control plane)")
	only := flag.String("only", "", "sequences of that list to run, separated by commas; all if empty")
	compare := flag.Bool("compare", true, "also measure the released commit")
	flag.Parse()
	var all []experiment.Experiment[sequences.Sequence]
	for _, s := range lists[*list] {
		all = append(all, experiment.Experiment[sequences.Sequence]{Name: s.Name, What: s.What, Measure: s})
	}
	if all == nil {
		return fmt.Errorf("-list %q: want usual, long or stacked", *list)
	}
	chosen, err := experiment.Choose(all, *only)
	if err != nil {
		return err
	}
	roots, results := []string{*root}, table.Table{Heading: []string{"minimum / median / maximum", "this commit"}}
	if *compare {
		released, err := herald.BuildReleased(ctx, *root, "binaries")
		if err != nil {
			return err
		}
		roots, results.Heading = append(roots, released), append(results.Heading, herald.Released)
	}
	var worlds []*sequences.World
	for i, tested := range roots {
		options := sequences.Options(fmt.Sprint(*name, i), tested)
		options.Stacked = *list == "stacked"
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
		out.Add(append([]string{s.Name + ": any disturbance"}, slices.Repeat([]string{"0"}, len(worlds))...)...)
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
	{"last failure over layer 2, ms", func(r sequences.Result) int { return int(r.LastFailure.Milliseconds()) }},
	{"last failure over BGP, ms", func(r sequences.Result) int { return int(r.LastFailureBGP.Milliseconds()) }},
	{"time, ms", func(r sequences.Result) int { return int(r.Took.Milliseconds()) }},
	{"pods marked as not ready", func(r sequences.Result) int { return r.Marked }},
	{"failed connections", func(r sequences.Result) int { return r.Failed }},
	{"handshakes reset", func(r sequences.Result) int { return r.Reset }},
	{"open connections broken", func(r sequences.Result) int { return r.Broken }},
	{"addresses with another MAC address", func(r sequences.Result) int { return r.Moved }},
	{"addresses without an answer for 1 s", func(r sequences.Result) int { return r.Unanswered }},
}
