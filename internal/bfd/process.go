package bfd

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
)

// Process runs the BFD sessions of this node in a child process. The package comment explains why.
type Process struct {
	// OnPriority, if set, learns whether each child process has got real-time priority.
	// Set it before Start.
	OnPriority func(granted bool)

	logger        log.Logger
	command       []string
	onChange      func(lb.BFDKey, lb.BFDState)
	statesChanged wake.Signal
	wantedChanged wake.Signal
	wanted        atomic.Pointer[[]lb.BFDSession]

	mu       sync.Mutex // guards sessions and drops
	sessions map[lb.BFDKey]sessionReport
	drops    map[string]uint64
}

// NewProcess returns a Process. The given command starts the child process, which must call
// [Serve]. The Process calls onChange when a session comes up or goes down. [Process.States] shows
// the change before that call. The Process handles the next change only after onChange returns.
func NewProcess(logger log.Logger, command []string, onChange func(lb.BFDKey, lb.BFDState)) *Process {
	return &Process{
		logger:        logger,
		command:       command,
		onChange:      onChange,
		statesChanged: wake.New(),
		wantedChanged: wake.New(),
	}
}

// Set replaces the wanted sessions. Existing sessions keep running, and negotiate a changed profile
// with the peer. A session that is no longer wanted sends AdminDown to the peer. Set never blocks.
// The caller must not change the slice afterwards, because Set keeps it.
func (p *Process) Set(sessions []lb.BFDSession) {
	p.wanted.Store(&sessions)
	p.wantedChanged.Notify()
}

// Changed signals that the result of [Process.States] has changed.
func (p *Process) Changed() <-chan struct{} { return p.statesChanged }

// States returns the state of every session.
func (p *Process) States() map[lb.BFDKey]lb.BFDState {
	p.mu.Lock()
	defer p.mu.Unlock()
	out := make(map[lb.BFDKey]lb.BFDState, len(p.sessions))
	for key, s := range p.sessions {
		out[key] = s.State
	}
	return out
}

// Stats returns the counters, which may be two seconds old.
func (p *Process) Stats() Stats {
	p.mu.Lock()
	defer p.mu.Unlock()
	out := Stats{Sessions: make(map[lb.BFDKey]SessionStats, len(p.sessions)), Drops: maps.Clone(p.drops)}
	for key, s := range p.sessions {
		s.Stats.Up = s.State.Status == lb.BFDUp
		out.Sessions[key] = s.Stats
	}
	return out
}

// restartAfter is the pause between the exit of the child process and its restart.
const restartAfter = time.Second

// Start runs the child process until ctx ends. The child process starts only when the first session
// is wanted.
func (p *Process) Start(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-p.wantedChanged:
		}
		for wanted := p.wanted.Load(); wanted != nil && len(*wanted) > 0; wanted = p.wanted.Load() {
			err := p.run(ctx)
			if ctx.Err() != nil {
				return nil
			}
			level.Error(p.logger).Log("msg", "BFD process ended", "error", err, "restartAfter", restartAfter)
			p.lost(err)
			if !wake.Pause(ctx, restartAfter) {
				return nil
			}
		}
		p.forget()
	}
}

// forget removes the sessions of a child process that has ended. Start calls it if no session is
// wanted, because then no new child starts, and no report replaces the old sessions.
func (p *Process) forget() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.sessions) > 0 {
		clear(p.sessions)
		p.statesChanged.Notify()
	}
}

// run starts the child process and exchanges sessions and reports with it until the child ends. To
// shut the child down, run closes the child's standard input. A child that does not exit in time is
// killed.
func (p *Process) run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	cmd := exec.CommandContext(ctx, p.command[0], p.command[1:]...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // signals from a terminal are for the parent
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	if err != nil {
		return fmt.Errorf("start BFD process: %w", err)
	}
	cmd.Cancel, cmd.WaitDelay = in.Close, 2*shutdownTimeout
	out, err := cmd.StdoutPipe()
	if err != nil {
		return fmt.Errorf("start BFD process: %w", err)
	}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("start BFD process: %w", err)
	}
	var writer sync.WaitGroup
	writer.Go(func() { p.writeSessions(ctx, in) })
	reports := bufio.NewReader(out)
	p.raisePriority(cmd.Process.Pid, reports)
	err = p.readReports(reports)
	cancel()
	writer.Wait()
	return errors.Join(err, cmd.Wait())
}

// raisePriority waits for the first report of the child. The start of a program takes much CPU
// time. With real-time priority, that can keep a node with one slow CPU from answering pings.
func (p *Process) raisePriority(pid int, reports *bufio.Reader) {
	if _, err := reports.Peek(1); err != nil {
		return // readReports gets the error, too
	}
	err := setRealtime(pid)
	if p.OnPriority != nil {
		p.OnPriority(err == nil)
	}
	if err != nil {
		level.Warn(p.logger).Log("msg", "BFD runs without real-time priority; sessions may go down while all CPUs are busy", "error", err)
	}
}

// writeSessions sends the wanted sessions to the child process whenever they change.
func (p *Process) writeSessions(ctx context.Context, in io.Writer) {
	for encoder := json.NewEncoder(in); encoder.Encode(p.wanted.Load()) == nil; {
		select {
		case <-ctx.Done():
			return
		case <-p.wantedChanged:
		}
	}
}

// readReports reads the reports of the child process until the child ends.
func (p *Process) readReports(out io.Reader) error {
	decoder := json.NewDecoder(out)
	for {
		var r report
		if err := decoder.Decode(&r); err != nil {
			return fmt.Errorf("read from BFD process: %w", err)
		}
		p.apply(r)
	}
}

// apply stores a report. It logs and signals the changes, and calls onChange.
func (p *Process) apply(r report) {
	sessions := make(map[lb.BFDKey]sessionReport, len(r.Sessions))
	for _, s := range r.Sessions {
		sessions[s.Key] = s
	}
	p.mu.Lock()
	before := p.sessions
	p.sessions, p.drops = sessions, r.Drops
	p.mu.Unlock()

	changed := len(before) != len(sessions)
	for _, s := range r.Sessions {
		old, known := before[s.Key]
		if known && old.State == s.State {
			continue
		}
		changed = true
		p.logChange(s.Key, old.State, s.State)
		p.notify(s.Key, old.State, s.State)
	}
	if changed {
		p.statesChanged.Notify()
	}
}

// notify calls onChange if the session came up or went down. If the session went down and came up
// again between two reports, notify calls onChange twice.
func (p *Process) notify(key lb.BFDKey, old, state lb.BFDState) {
	if state.Since.Equal(old.Since) {
		return
	}
	if old.Status == lb.BFDUp {
		down := state
		if down.Status == lb.BFDUp {
			down.Status = lb.BFDDown
		}
		p.onChange(key, down)
	}
	if state.Status == lb.BFDUp {
		p.onChange(key, state)
	}
}

// lost marks all sessions as Down after the child process has ended. The paths may still work, so
// onChange is not called.
func (p *Process) lost(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for key, s := range p.sessions {
		s.State.Status = lb.BFDDown
		s.State.Since = time.Now()
		s.State.Problem = err.Error()
		p.sessions[key] = s
	}
	p.statesChanged.Notify()
}

func (p *Process) logChange(key lb.BFDKey, old, state lb.BFDState) {
	logger := log.With(p.logger, "peer", key.Peer)
	if key.VRF != "" {
		logger = log.With(logger, "vrf", key.VRF)
	}
	if state.Problem != old.Problem && state.Problem != "" {
		level.Error(logger).Log("msg", "BFD session has a problem", "error", state.Problem)
	}
	switch {
	case state.Status == old.Status:
	case state.Status == lb.BFDUp:
		level.Info(logger).Log("msg", "BFD session up", "transmitInterval", state.TransmitInterval, "detectionTime", state.DetectionTime)
	case old.Status == lb.BFDUp:
		level.Info(logger).Log("msg", "BFD session down", "reason", state.Diagnostic, "remoteReason", state.RemoteDiagnostic)
	default:
		level.Debug(logger).Log("msg", "BFD session state", "status", state.Status)
	}
}
