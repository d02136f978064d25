package simulator

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"testing"
)

var (
	seed    = flag.Uint64("seed", 0, "tell the story of this seed, shrunk if it violates an invariant")
	several = flag.Bool("several", false, "give one Service of each scenario several addresses")
	file    = flag.String("file", "", "tell the story of this scenario file")
	stories = flag.Int("stories", 1, "tell the stories of this many violations; further ones get one line")
	store   = flag.String("store", "", "store each shrunk violation as a scenario file in this directory")
)

// A scenario needs little memory, so the default setting would spend a quarter of the time on
// collecting garbage. Doing that on a second core costs more than it saves.
func TestMain(m *testing.M) {
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(800)
	m.Run()
}

// seeds returns the number of seeds that a test runs, without and with -short.
func seeds(all, short uint64) uint64 {
	if testing.Short() {
		return short
	}
	return all
}

// shrunk returns the story of a seed, and stores its scenario if it violates an invariant.
func shrunk(t *testing.T, s Scenario) string {
	t.Helper()
	v := Run(s)
	if v == nil {
		return Story(s)
	}
	s = Shrink(s, v.Invariant)
	if *store != "" {
		text, err := json.MarshalIndent(s, "", "  ")
		if err == nil {
			err = os.WriteFile(filepath.Join(*store, fmt.Sprintf("%d.json", s.Seed)), append(text, '\n'), 0o600)
		}
		if err != nil {
			t.Error(err)
		}
	}
	return fmt.Sprintf("%d faults matter\n%s", len(s.Faults), Story(s))
}

func load(t *testing.T, path string) (s Scenario) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&s); err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return s
}

// Each file once violated an invariant. Any change of the code shifts the delays of its seed, so it
// runs with the next seeds, too.
func TestStoredScenarios(t *testing.T) {
	paths, err := filepath.Glob("testdata/*.json")
	if err != nil || len(paths) == 0 {
		t.Fatalf("no scenario files; error: %v", err)
	}
	for _, path := range paths {
		t.Run(filepath.Base(path), func(t *testing.T) {
			s := load(t, path)
			for range seeds(8, 1) {
				if Run(s) != nil {
					t.Fatal(Story(s))
				}
				s.Seed++
			}
		})
	}
}

// scenariosOf returns the scenario of a seed. Each fifth one runs again with several addresses.
func scenariosOf(seed uint64) []Scenario {
	s := Generate(seed)
	switch {
	case *several:
		return []Scenario{s.WithSeveralAddresses()}
	case seed%5 == 0:
		return []Scenario{s, s.WithSeveralAddresses()}
	}
	return []Scenario{s}
}

// runSeed adds the scenarios of a seed to a tally. It logs their violations, and returns those
// that are no known failures.
func runSeed(t *testing.T, tally *Tally, seed uint64) (unknown []*Violation) {
	t.Helper()
	for _, s := range scenariosOf(seed) {
		v := tally.Run(s)
		if v == nil {
			continue
		}
		t.Logf("make simulate SEED=%d SIMULATE=-several=%t: %s", seed, s.Several != OneAddressEach, v)
		if isKnownFailure(s, v) {
			continue
		}
		unknown = append(unknown, v)
		if tally.Violations <= *stories {
			t.Log(shrunk(t, s))
		}
	}
	return unknown
}

func TestStory(t *testing.T) {
	switch {
	case *file != "":
		t.Log(Story(load(t, *file)))
	case *seed != 0:
		t.Log(shrunk(t, scenariosOf(*seed)[0]))
	default:
		t.Skip("needs -seed or -file")
	}
}
