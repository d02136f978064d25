// Conformance runs Kubernetes' own end-to-end specs for LoadBalancer Services against Herald in a
// lab, over layer 2 and over BGP. It prints a line for each spec, and exits with status 1 if a spec
// did not pass, or if none ran.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"

	"github.com/herald-lb/herald/e2e/internal/program"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/binaries"
)

// root is the repository's root.
const root = ".."

func main() { program.Main(run) }

func run(ctx context.Context) (err error) {
	name := flag.String("lab", "conformance", "name of the lab")
	only := flag.String("only", "", `run only the specs that match this regular expression, such as "bgp: .*UDP"`)
	flag.Parse()
	selected, err := regexp.Compile(*only)
	if err != nil {
		return fmt.Errorf("-only: %w", err)
	}
	files, err := binaries.EnsureConformance(ctx, func(format string, args ...any) { fmt.Printf(format+"\n", args...) })
	if err != nil {
		return err
	}
	s := &suite{program: files.Specs, logs: filepath.Join(root, "build", "conformance")}
	if err := errors.Join(os.RemoveAll(s.logs), os.MkdirAll(s.logs, 0o755)); err != nil {
		return err
	}

	defer func() { err = errors.Join(err, lab.Down(context.WithoutCancel(ctx), *name)) }()
	// Each node adds five minutes to the rolling updates. One spec expects the health check of an
	// IPv4 Service at all addresses of a node.
	s.lab, err = lab.Up(ctx, lab.Options{Name: *name, Nodes: 2, Families: lab.IPv4Only, Progress: os.Stdout})
	if err != nil {
		return err
	}
	if err := setUp(ctx, s.lab, files.Image); err != nil {
		return err
	}
	resolver, err := startResolver(ctx, s.lab)
	if err != nil {
		return err
	}
	defer resolver.Close()

	titles, err := s.list(ctx)
	if err != nil {
		return err
	}
	return s.runAll(ctx, choose(titles, selected))
}
