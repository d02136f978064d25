// Package arpprobe continuously sends ARP requests and neighbour solicitations for many addresses,
// and reports which hosts answer. A separate process on a host of the lab sends the requests, so
// that their timing does not depend on the calling process.
package arpprobe

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"sync"
	"time"
)

const (
	// Interval is the time between two requests for the same address, and the resolution of the
	// reported times.
	Interval = 50 * time.Millisecond
	// RareEvery is the value in Targets for addresses that no host should answer for. The probe
	// asks for them less often.
	RareEvery = 10
)

// Targets are the addresses to probe. An address with the value n is probed in every n-th interval.
type Targets map[netip.Addr]int

// Result contains the changes since the previous interval.
type Result struct {
	Time    time.Time               // start of the interval
	Changes map[netip.Addr][]string // for each address whose responders have changed, the MAC addresses that answer now
}

// Source is the link and the source addresses of the requests.
type Source struct {
	Link   string
	V4, V6 netip.Addr
}

// Command prepares a command on a host, for example with lab.Lab.Command.
type Command func(ctx context.Context, args ...string) (*exec.Cmd, error)

// Probe controls the process that sends the requests.
type Probe struct {
	command *exec.Cmd
	results *json.Decoder
	stderr  bytes.Buffer

	mu      sync.Mutex // guards writes to targets
	targets io.WriteCloser
}

// sourceVariable is the environment variable that tells this program to act as the sending process.
// It contains a Source.
const sourceVariable = "HERALD_ARP_PROBE"

// Start starts a second process of this program on a host, to send the requests. There are no
// targets at first. The new process runs until the context ends.
func Start(ctx context.Context, command Command, source Source) (*Probe, error) {
	text, err := json.Marshal(source)
	if err != nil {
		return nil, err
	}
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	p := &Probe{}
	if p.command, err = command(ctx, "env", sourceVariable+"="+string(text), self); err != nil {
		return nil, err
	}
	if p.targets, err = p.command.StdinPipe(); err != nil {
		return nil, err
	}
	results, err := p.command.StdoutPipe()
	if err != nil {
		return nil, err
	}
	p.results, p.command.Stderr = json.NewDecoder(results), &p.stderr
	if err := p.command.Start(); err != nil {
		return nil, fmt.Errorf("start the ARP probe: %w", err)
	}
	return p, nil
}

// SetTargets replaces the addresses to probe.
func (p *Probe) SetTargets(t Targets) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	return json.NewEncoder(p.targets).Encode(t)
}

// Next waits for the result of the next interval. It returns an error when the process has exited.
func (p *Probe) Next() (r Result, err error) {
	if err = p.results.Decode(&r); err != nil {
		return r, fmt.Errorf("read results of the ARP probe: %w: %s", errors.Join(err, p.command.Wait()), p.stderr.String())
	}
	return r, nil
}

// Init must be called first in the main function of programs that use this package. If Start has
// started this process, Init sends the requests and exits. Otherwise it returns.
func Init() {
	text := os.Getenv(sourceVariable)
	if text == "" {
		return
	}
	if err := runSender(text, os.Stdin, os.Stdout); err != nil && !errors.Is(err, io.EOF) {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(0)
}
