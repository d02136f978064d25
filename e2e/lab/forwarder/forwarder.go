// Package forwarder passes packets between two sockets, and delays, duplicates or drops them.
//
// It imitates a cable, which never pauses. On a busy machine, an ordinary process pauses for so
// long that the node behind it counts as dead. So it runs in a process with real-time priority.
package forwarder

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"
)

// Delivery has a delay for each copy of a packet. An empty Delivery drops all packets.
type Delivery []Delay

// Delay is a fixed time plus a random time of up to Jitter. Jitter changes the order of packets.
type Delay struct{ Fixed, Jitter time.Duration }

// deliveryVariable tells a process to act as the forwarder. It contains a Delivery.
const deliveryVariable = "HERALD_FORWARDER"

// Start runs this program a second time, as the forwarder between two non-blocking sockets.
// It returns when packets pass.
func Start(ctx context.Context, a, b *os.File, delivery Delivery) (stop func() error, err error) {
	text, err := json.Marshal(delivery)
	if err != nil {
		return nil, err
	}
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	var stderr strings.Builder
	command := exec.CommandContext(ctx, "chrt", "--rr", "1", self)
	command.Env = append(os.Environ(), deliveryVariable+"="+string(text), "GOMAXPROCS=1")
	command.ExtraFiles = []*os.File{a, b}
	command.Stderr = &stderr
	stdin, err := command.StdinPipe()
	if err != nil {
		return nil, err
	}
	stdout, err := command.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := command.Start(); err != nil {
		return nil, fmt.Errorf("start the forwarder: %w", err)
	}
	stop = func() error {
		if err := errors.Join(stdin.Close(), command.Wait()); err != nil {
			return fmt.Errorf("forwarder: %w: %s", err, &stderr)
		}
		return nil
	}
	if _, err := fmt.Fscanf(stdout, "ready\n"); err != nil {
		return nil, errors.Join(fmt.Errorf("wait for the forwarder: %w", err), stop())
	}
	return stop, nil
}

// Init must be called first in programs that use [Start]. In a process that Start has started, it
// forwards packets until the standard input ends, and exits. Otherwise it returns.
func Init() {
	text := os.Getenv(deliveryVariable)
	if text == "" {
		return
	}
	var delivery Delivery
	if err := json.Unmarshal([]byte(text), &delivery); err != nil {
		fmt.Fprintf(os.Stderr, "parse %s: %v\n", deliveryVariable, err)
		os.Exit(1)
	}
	a, b := os.NewFile(3, "a"), os.NewFile(4, "b")
	go forward(a, b, delivery)
	go forward(b, a, delivery)
	fmt.Println("ready")
	_, _ = io.Copy(io.Discard, os.Stdin)
	os.Exit(0)
}

// forward forwards packets until the source socket is closed. A link that is down loses them.
func forward(from, to *os.File, delivery Delivery) {
	for buffer := make([]byte, 1<<17); ; {
		n, err := from.Read(buffer)
		if errors.Is(err, os.ErrClosed) {
			return
		}
		packet := slices.Clone(buffer[:n])
		for _, delay := range delivery {
			time.AfterFunc(delay.Fixed+rand.N(delay.Jitter+1), func() { _, _ = to.Write(packet) })
		}
	}
}
