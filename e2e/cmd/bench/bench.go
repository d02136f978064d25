package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// bench has the state that outlasts an experiment.
type bench struct {
	options
	// releasedRoot is the root directory of the released commit, once it is built.
	releasedRoot string
	cluster      *lab.Lab
	// bulk is nil unless the lab is the one with many Services.
	bulk *bulk
}

// trial is one experiment with one commit.
type trial struct {
	*bench
	experiment string
	// commit is thisCommit or herald.Released, and "tested" is its root directory.
	commit, tested string
	runs           int
	figures        *results
	adding         *sync.Mutex // guards figures
	began          time.Time
	// turns has the trials of all commits, if the experiment lets them take turns.
	turns []trial
}

// trialLimit only ends trials that hang.
const trialLimit = time.Hour

// measure runs an experiment. This commit comes last, so that a shared lab has its manifest, with
// which both commits work.
func (b *bench) measure(ctx context.Context, e experiment) (figures results, err error) {
	this := trial{bench: b, experiment: e.name, commit: thisCommit, tested: b.root, runs: cmp.Or(b.runs, e.runs), figures: &figures, adding: new(sync.Mutex)}
	trials := []trial{this}
	if b.compare && e.compared {
		if b.releasedRoot == "" {
			if b.releasedRoot, err = herald.BuildCommit(ctx, b.root, herald.Released, "image-archives"); err != nil {
				return nil, err
			}
		}
		trials = append(trials, this)
		trials[0].commit, trials[0].tested = herald.Released, b.releasedRoot
	}
	if e.inTurns {
		this.turns = trials
		trials = []trial{this}
	}
	var running errgroup.Group
	for i := range trials {
		t := &trials[i]
		if e.together && t.commit != thisCommit {
			t.bench = &bench{options: b.options}
			t.lab += "old"
			running.Go(func() error { return errors.Join(t.run(ctx, e), lab.Down(context.WithoutCancel(ctx), t.lab)) })
		} else if err = t.run(ctx, e); err != nil {
			break
		}
	}
	return figures, errors.Join(err, running.Wait())
}

func (t *trial) run(ctx context.Context, e experiment) error {
	fmt.Printf("\n%s, %s: %s\n", e.name, t.commit, e.what)
	ctx, cancel := context.WithTimeout(ctx, trialLimit)
	defer cancel()
	t.began = time.Now()
	err := e.measure(ctx, t)
	if err != nil {
		t.bulk = nil // its state is unknown
	}
	return err
}

func (t *trial) progress(format string, args ...any) {
	fmt.Printf("%5.0f s  %-11s  %s\n", time.Since(t.began).Seconds(), t.commit, fmt.Sprintf(format, args...))
}

// add records a figure from its samples. The median of an even number is the mean of the middle
// two, so that two runs do not report the better one.
func (t *trial) add(name, unit string, samples ...float64) {
	s, n := slices.Sorted(slices.Values(samples)), len(samples)
	t.addSpread(name, unit, spread{s[0], (s[(n-1)/2] + s[n/2]) / 2, s[n-1]})
}

// addMean is like add, but records the mean in place of the median. A median would hide work that
// is done once a minute.
func (t *trial) addMean(name, unit string, samples ...float64) {
	sum := 0.0
	for _, s := range samples {
		sum += s
	}
	t.addSpread(name+", mean", unit, spread{slices.Min(samples), sum / float64(len(samples)), slices.Max(samples)})
}

func (t *trial) addSpread(name, unit string, s spread) {
	t.progress("%s: %s", name, s.format(unit))
	t.adding.Lock()
	defer t.adding.Unlock()
	t.figures.set(t.experiment, name, unit, t.commit, s)
}

// up replaces the lab by a new one without Herald.
func (t *trial) up(ctx context.Context, o lab.Options) (err error) {
	o.Name, t.bulk = t.lab, nil
	if o.Light {
		programs := herald.Programs(t.tested)
		maps.Copy(programs, o.Programs)
		o.Programs = programs
	}
	t.cluster, err = lab.Up(ctx, o)
	return err
}

// install replaces the lab by a new one with Herald and with further objects.
func (t *trial) install(ctx context.Context, o lab.Options, objects string) error {
	if err := t.up(ctx, o); err != nil {
		return err
	}
	if !o.Light {
		if err := herald.LoadImages(ctx, t.cluster, t.tested); err != nil {
			return err
		}
	}
	if err := t.installHerald(ctx); err != nil {
		return err
	}
	return t.apply(ctx, objects)
}

func (t *trial) installHerald(ctx context.Context) error {
	manifest, err := t.manifest()
	if err != nil {
		return err
	}
	if err := t.cluster.Apply(ctx, manifest); err != nil {
		return err
	}
	if err := herald.AwaitReady(ctx, t.cluster); err != nil {
		return err
	}
	t.progress("Herald is ready")
	return nil
}

// manifest returns the manifest of the tested commit. With -profile, the programs serve profiles.
func (t *trial) manifest() (string, error) {
	text, err := os.ReadFile(herald.Manifest(t.tested))
	if t.profile == "" {
		return string(text), err
	}
	const args = "      - args:\n"
	return strings.ReplaceAll(string(text), args, args+"        - --pprof-bind-address=:"+pprofPort+"\n"), err
}

// apply retries, because CRDs and the webhook need a moment after the installation.
func (t *trial) apply(ctx context.Context, objects string) error {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	return herald.Await(ctx, "the objects to be accepted", func(ctx context.Context) error { return t.cluster.Apply(ctx, objects) })
}

// stopKubernetesControllers stops the controller manager and the scheduler, which would use CPU time.
func (t *trial) stopKubernetesControllers() error {
	return errors.Join(t.cluster.KillComponent(lab.ControllerManager), t.cluster.KillComponent(lab.Scheduler))
}

func (t *trial) kubectl(ctx context.Context, line string) error {
	if output, err := t.cluster.Kubectl(ctx, strings.Fields(line)...).CombinedOutput(); err != nil {
		return fmt.Errorf("kubectl %s: %w: %s", line, err, output)
	}
	return nil
}

// steps runs functions until one fails.
func steps(all ...func() error) error {
	for _, step := range all {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err()
}

func milliseconds(d time.Duration) float64 { return d.Seconds() * 1000 }
