package herald

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"

	"github.com/herald-lb/herald/e2e/lab"
)

// Fixture is a lab that all tests of a package share.
type Fixture struct {
	Lab lab.Options
	// SetUp runs once, in a new lab.
	SetUp func(context.Context, *lab.Lab) error
	// BeforeTests runs before the tests, even if the lab was kept from an earlier run.
	BeforeTests func(context.Context, *lab.Lab) error
}

// Tests is implemented by *testing.M.
type Tests interface{ Run() int }

// Run is the body of TestMain. It takes the lab down after the tests, unless the flag -keep is set.
func (f Fixture) Run(tests Tests) {
	keep := flag.Bool("keep", false, "keep the lab after the tests, and reuse a lab that an earlier run has kept")
	flag.StringVar(&f.Lab.Name, "lab", f.Lab.Name, "name of the lab")
	f.Lab.Progress = os.Stdout
	RunTestMain(func(ctx context.Context) (code int, err error) {
		if !*keep {
			defer func() { err = errors.Join(err, lab.Down(ctx, f.Lab.Name)) }()
		}
		cluster, err := f.open(ctx, *keep)
		if err != nil {
			return 0, err
		}
		if err := f.BeforeTests(ctx, cluster); err != nil {
			return 0, err
		}
		return tests.Run(), nil
	})
}

func (f Fixture) open(ctx context.Context, reuse bool) (*lab.Lab, error) {
	if reuse {
		if cluster, err := lab.Open(ctx, f.Lab.Name); !errors.Is(err, lab.ErrDown) {
			return cluster, err
		}
	}
	cluster, err := lab.Up(ctx, f.Lab)
	if err != nil {
		return nil, err
	}
	return cluster, f.SetUp(ctx, cluster)
}

// RunTestMain is the body of TestMain for tests that require root. It exits with the code that the
// function run returns.
func RunTestMain(run func(context.Context) (code int, err error)) {
	flag.Parse()
	if os.Geteuid() != 0 {
		fmt.Fprintln(os.Stderr, "these tests create network namespaces and require root")
		os.Exit(1)
	}
	code, err := run(context.Background())
	if err != nil {
		fmt.Fprintln(os.Stderr, "set up or clean up the tests:", err)
		os.Exit(1)
	}
	os.Exit(code)
}
