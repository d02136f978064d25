package arpprobe

import (
	"encoding/json"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/e2e/internal/arping"
)

// runSender reads Targets from the input and writes a Result to the output after each interval,
// until the input ends.
func runSender(sourceText string, in io.Reader, out io.Writer) error {
	var source Source
	if err := json.Unmarshal([]byte(sourceText), &source); err != nil {
		return fmt.Errorf("parse %s: %w", sourceVariable, err)
	}
	scanner, err := arping.NewScanner(source.Link, source.V4, source.V6)
	if err != nil {
		return err
	}
	defer scanner.Close()
	s := &sender{scanner: scanner, last: map[netip.Addr][]string{}}
	incoming, ended := make(chan Targets), make(chan error, 1)
	go func() { ended <- readTargets(in, incoming) }()
	results := json.NewEncoder(out)
	var targets Targets
	for n := 0; ; n++ {
		select {
		case targets = <-incoming:
		case err := <-ended:
			return err
		default:
		}
		r, err := s.probe(n, targets)
		if err != nil {
			return err
		}
		if err := results.Encode(r); err != nil {
			return err
		}
	}
}

func readTargets(in io.Reader, to chan<- Targets) error {
	for decoder := json.NewDecoder(in); ; {
		var t Targets
		if err := decoder.Decode(&t); err != nil {
			return err
		}
		to <- t
	}
}

// sender sends the requests of each interval, and compares the answers with the earlier ones.
type sender struct {
	scanner *arping.Scanner
	last    map[netip.Addr][]string // the latest answers
}

// probe sends the requests of interval n and collects the answers until the interval ends.
func (s *sender) probe(n int, targets Targets) (Result, error) {
	start := time.Now()
	answers := map[netip.Addr][]string{}
	for address, every := range targets {
		if n%every != 0 {
			continue
		}
		answers[address] = nil
		if err := s.scanner.Ask(address); err != nil {
			return Result{}, fmt.Errorf("send request for %s: %w", address, err)
		}
	}
	for remaining := Interval; remaining > 0; remaining = Interval - time.Since(start) {
		if err := s.receive(answers, remaining); err != nil {
			return Result{}, fmt.Errorf("receive answers: %w", err)
		}
	}
	return Result{Time: start, Changes: s.changes(answers)}, nil
}

// receive waits for answers, and records those that belong to a request of this interval.
func (s *sender) receive(answers map[netip.Addr][]string, timeout time.Duration) error {
	received, err := s.scanner.Receive(timeout)
	if err != nil {
		return err
	}
	for _, a := range received {
		macs, requested := answers[a.Address]
		if requested && !slices.Contains(macs, a.MAC) {
			answers[a.Address] = append(macs, a.MAC)
		}
	}
	return nil
}

// changes returns the answers that differ from the previous ones.
func (s *sender) changes(answers map[netip.Addr][]string) map[netip.Addr][]string {
	changed := map[netip.Addr][]string{}
	for address, macs := range answers {
		slices.Sort(macs)
		if before, known := s.last[address]; !known || !slices.Equal(before, macs) {
			changed[address], s.last[address] = macs, macs
		}
	}
	return changed
}
