package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/herald-lb/herald/e2e/lab"
)

// suite runs the program with the specs on hosts of a lab.
type suite struct {
	lab     *lab.Lab
	program string
	logs    string // directory
}

// list returns the titles of the specs for LoadBalancer Services.
func (s *suite) list(ctx context.Context) ([]string, error) {
	return s.ginkgo(ctx, lab.Far, "list", "-ginkgo.dry-run")
}

// runAll runs the specs side by side, each in its own process.
func (s *suite) runAll(ctx context.Context, specs []spec) error {
	if len(specs) == 0 {
		return errors.New("no spec is selected")
	}
	fmt.Printf("running %d specs (about 12 min for all); their logs are in build/conformance\n", len(specs))
	var running sync.WaitGroup
	var failed atomic.Int32
	for _, one := range specs {
		running.Go(func() {
			queue := one.queue()
			queue <- struct{}{}
			defer func() { <-queue }()
			start := time.Now()
			if err := s.run(ctx, one); err != nil {
				failed.Add(1)
				fmt.Printf("FAILED        %s: %v\n", one, err)
				return
			}
			fmt.Printf("passed        %s (%s)\n", one, time.Since(start).Round(time.Second))
		})
	}
	running.Wait()
	if failed.Load() > 0 {
		return fmt.Errorf("%d of %d specs failed", failed.Load(), len(specs))
	}
	fmt.Printf("%d specs passed\n", len(specs))
	return nil
}

var notInFileNames = regexp.MustCompile(`\W+`)

func (s *suite) run(ctx context.Context, one spec) error {
	name := strings.Trim(notInFileNames.ReplaceAllString(one.String(), "-"), "-")
	passed, err := s.ginkgo(ctx, one.client(), name, "-run-id="+one.way, "-ginkgo.v", "-ginkgo.focus="+regexp.QuoteMeta(one.title))
	if err == nil && len(passed) != 1 { // a spec can skip itself
		return fmt.Errorf("%d specs passed instead of one: see %s.log", len(passed), name)
	}
	return err
}

// ginkgo runs the program, and returns the titles of the specs that passed. name is for its log and
// its report.
func (s *suite) ginkgo(ctx context.Context, host lab.Host, name string, flags ...string) ([]string, error) {
	log, err := os.Create(filepath.Join(s.logs, name+".log"))
	if err != nil {
		return nil, err
	}
	defer log.Close()
	report := filepath.Join(s.logs, name+".json")
	args := []string{
		s.program, "-kubeconfig=" + s.lab.Kubeconfig(), fmt.Sprint("-num-nodes=", len(s.lab.NodeNames())),
		"-ginkgo.label-filter=Feature:LoadBalancer", "-ginkgo.json-report=" + report, "-ginkgo.no-color", "-ginkgo.silence-skips",
	}
	command, err := s.lab.Command(ctx, host, append(args, flags...)...)
	if err != nil {
		return nil, err
	}
	command.Stdout, command.Stderr = log, log
	if err := command.Run(); err != nil {
		return nil, fmt.Errorf("%w: see %s.log", err, name)
	}
	return readPassed(report)
}

// readPassed returns the titles of the specs that passed according to a report of Ginkgo.
func readPassed(file string) (titles []string, err error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var reports []struct {
		SpecReports []struct{ LeafNodeType, LeafNodeText, State string }
	}
	if err := json.Unmarshal(data, &reports); err != nil {
		return nil, fmt.Errorf("read %s: %w", file, err)
	}
	for _, report := range reports {
		for _, result := range report.SpecReports {
			if result.LeafNodeType == "It" && result.State == "passed" {
				titles = append(titles, result.LeafNodeText)
			}
		}
	}
	return titles, nil
}
