package main

import (
	"flag"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
)

var update = flag.Bool("update", false, "write the tables of the page Numbers")

func TestPageAgreesWithResults(t *testing.T) {
	const root = "../../.."
	if *update {
		if err := store(root, nil); err != nil {
			t.Fatal(err)
		}
	}
	all, page, err := readStored(root)
	if err != nil {
		t.Fatal(err)
	}
	if !generated.MatchString(page) {
		t.Fatalf("%s has no generated table", pageFile)
	}
	rendered, err := all.render(page)
	if err != nil {
		t.Fatal(err)
	}
	if rendered != page {
		t.Errorf(`%s differs from %s; run "go test ./cmd/bench -update" in e2e`, pageFile, resultsFile)
	}
	for _, f := range all {
		if _, err := choose(f.Experiment); err != nil {
			t.Error(err)
		}
		if f.Commit == "" {
			t.Errorf("%s: %q has no commit", f.Experiment, f.Name)
		}
	}
}

func TestNewResultsReplaceOnlyTheirExperiments(t *testing.T) {
	var stored, newer results
	stored.set("idle", "obsolete", "", thisCommit, spread{1, 1, 1})
	stored.set("power", "outage", "ms", thisCommit, spread{900, 1500, 2000})
	newer.set("idle", "CPU", "%", herald.Released, spread{2, 2, 2})
	newer.set("idle", "CPU", "%", thisCommit, spread{0.123, 0.5, 1})
	var got []string
	for _, f := range stored.replace(newer) {
		got = append(got, strings.Join([]string{f.Name, f.This.format(f.Unit), f.Released.format(f.Unit), f.ratio()}, "; "))
	}
	if want := []string{"CPU; 0.5 % (0.12–1); 2 %; 0.25 ×", "outage; 1.5 s (0.9–2); –; –"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestCommasSeparateThousands(t *testing.T) {
	s := spread{0.0035, 999.6, 1234567}
	if got, want := s.format(""), "1,000 (0.0035–1,234,567)"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestACaveatLastsUntilTheNextRun(t *testing.T) {
	stored := results{{Experiment: "homelab", Caveat: "without the filter"}}
	if got, want := stored.origin("homelab"), "`homelab`, without the filter"; got != want {
		t.Errorf("before the run: got %q, want %q", got, want)
	}
	measured := stored.replace(results{{Experiment: "homelab"}})
	if got, want := measured.origin("homelab"), "`homelab`"; got != want {
		t.Errorf("after the run: got %q, want %q", got, want)
	}
}

func TestTheIntervalOfAMedianLeavesOutTheExtremes(t *testing.T) {
	for n, want := range map[int]spread{1: {1, 1, 1}, 5: {1, 3, 5}, 30: {10, 15.5, 21}} {
		var samples []float64
		for i := n; i > 0; i-- {
			samples = append(samples, float64(i))
		}
		if got := medianInterval(samples); got != want {
			t.Errorf("1 to %d: got %v, want %v", n, got, want)
		}
	}
}

func TestUsageAddsUpThreads(t *testing.T) {
	const text = "1000 5 3\n2000 7 4\nName:\tspeaker\nvoluntary_ctxt_switches:\t10\nnonvoluntary_ctxt_switches:\t99\nvoluntary_ctxt_switches:\t5\n"
	if got := parseUsage(text); got.cpu != 3*time.Microsecond || got.wakeups != 15 {
		t.Errorf("got %s and %d wake-ups, want 3µs and 15", got.cpu, got.wakeups)
	}
}
