package main

import (
	"context"
	"errors"
	"time"
)

// progress is the state of a step that takes time.
type progress struct {
	done bool
	// score grows while the step advances.
	score int
	// text is printed when it changes.
	text string
}

var errNoProgress = errors.New("no progress")

// await polls until a step is done, or returns a problem. The timeout starts again when the step
// advances, because a large cluster needs longer. Other errors are retried: the API server may be
// reached through an address that is moving.
func await(ctx context.Context, timeout time.Duration, poll func() (progress, error)) error {
	var best progress
	for deadline := time.Now().Add(timeout); ; {
		now, err := poll()
		if errors.As(err, new(problem)) {
			return err
		}
		if now.text != best.text && now.text != "" {
			best.text = now.text
			say("  %s", now.text)
		}
		if now.score > best.score {
			best.score, deadline = now.score, time.Now().Add(timeout)
		}
		switch late := time.Now().After(deadline); {
		case now.done && err == nil:
			return nil
		case late && err != nil:
			return err
		case late:
			return errNoProgress
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(500 * time.Millisecond):
		}
	}
}
