package router

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// BIRD is an instance of the BIRD routing daemon on a host of the lab. On that host, the command
// birdc connects to this instance.
type BIRD struct {
	lab  *lab.Lab
	host lab.Host
}

// NewBIRD returns the instance on a host. If BIRD is not running there, the caller must call Start.
func NewBIRD(l *lab.Lab, host lab.Host) *BIRD { return &BIRD{l, host} }

const bird = "bird"

// Host returns the host on which BIRD runs.
func (b *BIRD) Host() lab.Host { return b.host }

func (b *BIRD) dir(name string) string { return filepath.Join(b.lab.HostDir(b.host), "bird", name) }

// Start starts BIRD with the configuration, and returns when it is ready.
func (b *BIRD) Start(ctx context.Context, c Config) error {
	if err := b.write(c); err != nil {
		return err
	}
	if err := b.lab.AddCommand(b.host, "birdc", "birdc", "-s", b.dir("bird.ctl")); err != nil {
		return err
	}
	if err := os.Remove(b.dir("bird.ctl")); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := b.lab.Start(ctx, b.host, bird, "bird", "-f", "-c", b.dir("bird.conf"), "-s", b.dir("bird.ctl"), "-P", b.dir("bird.pid")); err != nil {
		return err
	}
	return herald.Await(ctx, "bird on "+string(b.host), func(ctx context.Context) error {
		_, err := b.birdc(ctx, "show status")
		return err
	})
}

// Configure replaces the configuration. Sessions with an unchanged configuration are not reset.
func (b *BIRD) Configure(ctx context.Context, c Config) error {
	if err := b.write(c); err != nil {
		return err
	}
	output, err := b.birdc(ctx, "configure")
	if err != nil || !strings.Contains(output, "Reconfigur") { // Reconfigured, or Reconfiguration in progress
		return fmt.Errorf("configure BIRD: %w", errors.Join(err, errors.New(strings.TrimSpace(output))))
	}
	return nil
}

func (b *BIRD) write(c Config) error {
	text, err := render("bird.conf", b.host, c)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(b.dir(""), 0o755); err != nil {
		return err
	}
	return os.WriteFile(b.dir("bird.conf"), []byte(text), 0o644)
}

// birdc runs a command of BIRD's command line, and returns its output.
func (b *BIRD) birdc(ctx context.Context, command string) (string, error) {
	return b.lab.Exec(ctx, b.host, append([]string{"birdc"}, strings.Fields(command)...)...)
}

// Refresh asks a neighbour for its routes again.
func (b *BIRD) Refresh(ctx context.Context, neighbour netip.Addr) error {
	_, err := b.birdc(ctx, "reload in "+Neighbour{Address: neighbour}.Protocol())
	return err
}

// Reset ends the session with a neighbour.
func (b *BIRD) Reset(ctx context.Context, neighbour netip.Addr) error {
	_, err := b.birdc(ctx, "restart "+Neighbour{Address: neighbour}.Protocol())
	return err
}

// Stop stops BIRD, which sends a NOTIFICATION to its neighbours.
func (b *BIRD) Stop(context.Context) error { return b.lab.Stop(b.host, bird, syscall.SIGTERM) }

// Kill kills BIRD, which simulates a crash.
func (b *BIRD) Kill() error { return b.lab.Stop(b.host, bird, syscall.SIGKILL) }
