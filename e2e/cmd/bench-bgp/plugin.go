package main

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/herald-lb/herald/e2e/lab"
)

// pluginCommands measures how long commands of "kubectl herald" take. It needs the Services that the experiment "scale" creates.
func (b *bench) pluginCommands(ctx context.Context) error {
	program, err := filepath.Abs(filepath.Join(b.root, "build", "bin", "kubectl-herald"))
	if err != nil {
		return err
	}
	for _, args := range [][]string{{"status"}, {"why", "default/scale-00001"}, {"who"}, {"pools"}} {
		var took []time.Duration
		for range b.runs {
			command, err := b.cluster.Command(ctx, lab.Control, append([]string{program}, args...)...)
			if err != nil {
				return err
			}
			begin := time.Now()
			output, err := command.CombinedOutput()
			took = append(took, time.Since(begin))
			// Exit status 2 means that the command has found a problem.
			if failed := new(exec.ExitError); err != nil && (!errors.As(err, &failed) || failed.ExitCode() != 2) {
				return fmt.Errorf("kubectl herald %s: %w: %s", args[0], err, output)
			}
		}
		b.addDurations(fmt.Sprintf("%d Services: kubectl herald %s", b.services, args[0]), took)
	}
	return nil
}
