//go:build e2e

package interop

import (
	"bytes"
	"context"
	"encoding/gob"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/go-kit/log"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/internal/bfd"
	"github.com/herald-lb/herald/internal/bgp"
	"github.com/herald-lb/herald/internal/lb"
)

// This test binary also runs on the hosts of a lab. There it executes one of these functions
// instead of the tests.
var programs = map[string]func() error{
	"speaker": runSpeaker,
	"bfd":     func() error { return bfd.Serve(os.Stdin, os.Stdout) },
	"gobgp":   runGoBGP,
}

const programVariable = "HERALD_INTEROP_PROGRAM"

func TestMain(m *testing.M) {
	name := os.Getenv(programVariable)
	if name == "" {
		herald.RunTestMain(func(context.Context) (int, error) {
			// The tests mostly wait for routers, so all of them run at once.
			if err := flag.Set("test.parallel", "8"); err != nil {
				return 0, err
			}
			return m.Run(), nil
		})
	}
	if err := programs[name](); err != nil {
		fmt.Fprintln(os.Stderr, name+":", err)
		os.Exit(1)
	}
	os.Exit(0)
}

func programCommand(name string) []string {
	return []string{"env", programVariable + "=" + name, os.Args[0]}
}

// process is a program that answers requests.
type process[Request, Reply any] struct {
	command  *exec.Cmd
	requests *gob.Encoder
	replies  *gob.Decoder
	log      bytes.Buffer
	ended    sync.Once
}

// start starts a program on a host. The program runs until the method end is called or the test t
// ends. t may be a parent of the current test.
func start[Request, Reply any](t *testing.T, l *lab.Lab, host lab.Host, program string) (*process[Request, Reply], error) {
	command, err := l.Command(context.Background(), host, programCommand(program)...)
	if err != nil {
		return nil, err
	}
	p := &process[Request, Reply]{command: command}
	command.Stderr = &p.log
	in, inErr := command.StdinPipe()
	out, outErr := command.StdoutPipe()
	if err := errors.Join(inErr, outErr, command.Start()); err != nil {
		return nil, fmt.Errorf("start %s on %s: %w", program, host, err)
	}
	p.requests, p.replies = gob.NewEncoder(in), gob.NewDecoder(out)
	t.Cleanup(func() {
		p.end(syscall.SIGKILL)
		if t.Failed() {
			t.Logf("%s on %s:\n%s", program, host, &p.log)
		}
	})
	return p, nil
}

func (p *process[Request, Reply]) ask(r Request) (reply Reply, err error) {
	if err := p.requests.Encode(r); err != nil {
		return reply, err
	}
	err = p.replies.Decode(&reply)
	return reply, err
}

func (p *process[Request, Reply]) end(s syscall.Signal) {
	p.ended.Do(func() {
		_ = p.command.Process.Signal(s)
		_ = p.command.Wait()
	})
}

// serve answers the requests on standard input until EOF.
func serve[Request, Reply any](answer func(Request) Reply) error {
	requests, replies := gob.NewDecoder(os.Stdin), gob.NewEncoder(os.Stdout)
	for {
		var r Request
		if err := requests.Decode(&r); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if err := replies.Encode(answer(r)); err != nil {
			return err
		}
	}
}

// wanted is the state that a speaker should have.
type wanted struct {
	Sessions []lb.Session
	BFD      []lb.BFDSession
}

// current is the state that a speaker has.
type current struct {
	Sessions []lb.SessionState
	BFD      map[lb.BFDKey]lb.BFDState
}

// speaker is the part of Herald's speaker that maintains the sessions.
type speaker = process[wanted, current]

// handoverTime is how long BFD keeps running after BGP has stopped, as in Herald's speaker.
const handoverTime = 500 * time.Millisecond

// runSpeaker runs until it gets SIGTERM. Each request sets the wanted state and returns the current
// state. To read the state without a change, repeat the last request.
func runSpeaker() error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	logger := log.NewLogfmtLogger(log.NewSyncWriter(os.Stderr))
	sessions := bgp.New(logger, bgp.Config{Node: "node"})
	paths := bfd.NewProcess(logger, programCommand("bfd"), func(lb.BFDKey, lb.BFDState) {})
	go func() {
		defer stop()
		err := serve(func(w wanted) current {
			sessions.Set(w.Sessions)
			paths.Set(w.BFD)
			return current{sessions.States(), paths.States()}
		})
		if err != nil {
			fmt.Fprintln(os.Stderr, "serve requests:", err)
		}
	}()
	pathsCtx, stopPaths := context.WithCancel(context.WithoutCancel(ctx))
	var running sync.WaitGroup
	running.Go(func() { _ = paths.Start(pathsCtx) })
	err := sessions.Start(ctx)
	time.Sleep(handoverTime)
	stopPaths()
	running.Wait()
	return err
}

// await waits until check returns no error.
func await(t *testing.T, what string, check func(context.Context) error) {
	t.Helper()
	must.Succeed(t, herald.Await(t.Context(), what, check))
}

// newLab creates the hosts of a lab without a cluster.
func newLab(t *testing.T, name string, nodes int) *lab.Lab {
	t.Helper()
	l, err := lab.Up(t.Context(), lab.Options{Name: name, Nodes: nodes, NetworkOnly: true})
	must.Succeed(t, err)
	t.Cleanup(func() { must.Succeed(t, lab.Down(context.Background(), name)) })
	return l
}
