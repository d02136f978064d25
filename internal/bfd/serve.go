package bfd

import (
	"context"
	"encoding/json"
	"io"

	"github.com/herald-lb/herald/internal/lb"
)

// report holds the state of all sessions. The child process writes reports to the parent.
type report struct {
	Sessions []sessionReport
	Drops    map[string]uint64
}

type sessionReport struct {
	Key   lb.BFDKey
	State lb.BFDState
	Stats SessionStats
}

// Serve is the main function of the child process that [Process] starts. It reads the wanted sessions
// and writes reports until its input ends.
func Serve(in io.Reader, out io.Writer) error {
	k, err := newKernel()
	if err != nil {
		return err
	}
	serve(newSpeaker(k, newSecureRand()), in, out)
	return nil
}

func serve(s *speaker, in io.Reader, out io.Writer) {
	ctx, stop := context.WithCancel(context.Background())
	go func() {
		defer stop()
		for decoder := json.NewDecoder(in); ; {
			var wanted []lb.BFDSession
			if decoder.Decode(&wanted) != nil {
				return
			}
			s.set(wanted)
		}
	}()
	go s.run(ctx)
	encoder := json.NewEncoder(out)
	for r := range s.reports {
		if encoder.Encode(r) != nil {
			stop() // the parent has ended; the BFD process sends AdminDown to the peers before it stops
		}
	}
}
