package router

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/herald-lb/herald/e2e/lab"
)

// FRR is an instance of FRRouting (zebra, bgpd and bfdd) on a host of the lab. On that host, the
// command vtysh connects to this instance.
type FRR struct {
	lab  *lab.Lab
	host lab.Host
}

// NewFRR returns the instance on a host. If FRR is not running there, the caller must call Start.
func NewFRR(l *lab.Lab, host lab.Host) *FRR { return &FRR{l, host} }

const (
	zebra = "zebra"
	bfdd  = "bfdd"
	bgpd  = "bgpd"
)

// frrPrograms lists FRR's daemons in start order.
var frrPrograms = []string{zebra, bfdd, bgpd}

// Host returns the host on which FRR runs.
func (f *FRR) Host() lab.Host { return f.host }

// Start starts FRR with the configuration, and returns when FRR accepts connections.
func (f *FRR) Start(ctx context.Context, c Config) error {
	for _, program := range frrPrograms {
		if err := f.start(ctx, program, c); err != nil {
			return err
		}
	}
	return f.load(ctx, c)
}

func (f *FRR) start(ctx context.Context, program string, c Config) error {
	return f.lab.StartFRRDaemon(ctx, f.host, lab.FRRDaemon{Name: program, BGPPort: c.Port})
}

// Configure replaces the configuration, and resets all sessions.
func (f *FRR) Configure(ctx context.Context, c Config) error {
	if err := f.Command(ctx, "configure terminal", "no router bgp", "no bfd"); err != nil {
		return err
	}
	return f.load(ctx, c)
}

func (f *FRR) load(ctx context.Context, c Config) error {
	text, err := render("frr.conf", f.host, c)
	if err != nil {
		return err
	}
	if err := f.lab.SaveFRRConfig(f.host, text); err != nil {
		return err
	}
	if err := f.lab.LoadFRRConfig(ctx, f.host); err != nil {
		return err
	}
	return f.awaitAccepting(ctx)
}

// awaitAccepting waits until FRR accepts connections. FRR refuses connections from a new neighbour
// for about a second. If FRR has no route to a neighbour, it never accepts that neighbour's
// connections. So awaitAccepting stops waiting after 3 seconds, without an error.
func (f *FRR) awaitAccepting(ctx context.Context) error {
	for end := time.Now().Add(3 * time.Second); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		sessions, err := f.Sessions(ctx)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(sessions, func(s Session) bool { return s.State == "Idle" }) {
			return nil
		}
	}
	return nil
}

// Command runs vtysh commands in the given order.
func (f *FRR) Command(ctx context.Context, commands ...string) error {
	output, err := f.vtysh(ctx, commands...)
	if err != nil {
		return fmt.Errorf("run %q in vtysh: %w: %s", commands, err, strings.TrimSpace(output))
	}
	return nil
}

func (f *FRR) vtysh(ctx context.Context, commands ...string) (string, error) {
	args := []string{"vtysh"}
	for _, c := range commands {
		args = append(args, "-c", c)
	}
	return f.lab.Exec(ctx, f.host, args...)
}

// Refresh asks a neighbour for its IPv4 routes again.
func (f *FRR) Refresh(ctx context.Context, neighbour netip.Addr) error {
	return f.Command(ctx, fmt.Sprintf("clear bgp ipv4 unicast %s in", neighbour))
}

// Reset ends the session with a neighbour.
func (f *FRR) Reset(ctx context.Context, neighbour netip.Addr) error {
	return f.Command(ctx, fmt.Sprintf("clear bgp %s", neighbour))
}

// Stop stops FRR, which sends a NOTIFICATION to its neighbours.
func (f *FRR) Stop(context.Context) error {
	return errors.Join(f.signal(bgpd, syscall.SIGTERM), f.signal(bfdd, syscall.SIGTERM), f.signal(zebra, syscall.SIGTERM))
}

// Kill kills FRR, which simulates a crash.
func (f *FRR) Kill() error {
	return errors.Join(f.signal(bgpd, syscall.SIGKILL), f.signal(bfdd, syscall.SIGKILL), f.signal(zebra, syscall.SIGKILL))
}

// KillBFD kills only the BFD daemon.
func (f *FRR) KillBFD() error { return f.signal(bfdd, syscall.SIGKILL) }

// StartBFD starts the BFD daemon again. The daemon has no sessions until the next call of Configure.
func (f *FRR) StartBFD(ctx context.Context) error { return f.start(ctx, bfdd, Config{}) }

func (f *FRR) signal(program string, s syscall.Signal) error {
	return f.lab.Stop(f.host, program, s)
}
