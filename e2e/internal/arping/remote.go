package arping

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"sync"
	"syscall"
)

// Host returns a command that runs on a host, for example by calling lab.Lab.Command.
type Host func(ctx context.Context, args ...string) (*exec.Cmd, error)

// job describes the work that the program does on a host.
type job struct {
	Requests *Requests   `json:",omitempty"`
	Owners   *OwnerWatch `json:",omitempty"`
}

// jobVariable is the environment variable that tells the program to read a job from its standard input.
const jobVariable = "HERALD_ARPING"

// RunJob must be the first call in programs that use the functions below. These functions start the
// program again on a host, with a job. In this second process, RunJob runs the job and exits. In
// the original process, RunJob returns.
func RunJob() {
	if os.Getenv(jobVariable) == "" {
		return
	}
	if err := run(os.Stdin); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}

func run(input io.Reader) error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	var j job
	if err := json.NewDecoder(input).Decode(&j); err != nil {
		return err
	}
	var result any
	var err error
	if j.Requests != nil {
		result, err = MeasureLatencies(*j.Requests)
	} else {
		fmt.Fprintln(os.Stderr, "watching") // see WatchOwnersFrom
		result, err = WatchOwners(ctx, *j.Owners)
	}
	if err != nil {
		return err
	}
	return json.NewEncoder(os.Stdout).Encode(result)
}

// MeasureLatenciesFrom runs MeasureLatencies on a host.
func MeasureLatenciesFrom(ctx context.Context, host Host, r Requests) (latencies []Latencies, err error) {
	err = runOn(ctx, host, job{Requests: &r}, &latencies, nil)
	return latencies, err
}

// WatchOwnersFrom runs WatchOwners on a host. It calls started() as soon as the program is running
// on the host.
func WatchOwnersFrom(ctx context.Context, host Host, w OwnerWatch, started func()) (replies []Reply, err error) {
	started = sync.OnceFunc(started)
	defer started() // in case the program fails to start
	err = runOn(ctx, host, job{Owners: &w}, &replies, started)
	return replies, err
}

// messages collects the messages that a program prints.
type messages struct {
	text  bytes.Buffer // not embedded: io.Copy would call its ReadFrom instead of Write
	first func()       // called before the first message; may be nil
}

func (m *messages) Write(text []byte) (int, error) {
	if m.first != nil && m.text.Len() == 0 {
		m.first()
	}
	return m.text.Write(text)
}

// runOn starts this program on a host with a job, and calls written() when the program prints its
// first message. When the context ends, the program stops and still returns its result.
func runOn(ctx context.Context, host Host, j job, result any, written func()) error {
	text, err := json.Marshal(j)
	if err != nil {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	command, err := host(ctx, "env", jobVariable+"=1", self)
	if err != nil {
		return err
	}
	command.Stdin = bytes.NewReader(text)
	command.Cancel = func() error { return command.Process.Signal(syscall.SIGTERM) }
	stderr := &messages{first: written}
	command.Stderr = stderr
	output, err := command.Output()
	if err != nil && !errors.Is(err, context.Canceled) && !errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("send ARP requests from a host: %w: %s", err, stderr.text.String())
	}
	if err := json.Unmarshal(output, result); err != nil {
		return fmt.Errorf("send ARP requests from a host: %w: %s", err, stderr.text.String())
	}
	return nil
}
