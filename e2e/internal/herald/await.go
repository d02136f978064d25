package herald

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/herald-lb/herald/e2e/lab"
)

// defaultTimeout limits Await if the context has no deadline. Its only purpose is to end tests that
// hang.
const defaultTimeout = 10 * time.Minute

// Await calls the function check until it succeeds. On timeout, Await returns the last error of
// that function. The error starts with "wait for", followed by the text in the parameter "what".
func Await(ctx context.Context, what string, check func(context.Context) error) error {
	if _, limited := ctx.Deadline(); !limited {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, defaultTimeout)
		defer cancel()
	}
	var last error
	for {
		err := check(ctx)
		if err == nil {
			return nil
		}
		if ctx.Err() == nil {
			last = err // after the deadline, check fails only because of the context
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("wait for %s: %w", what, errors.Join(last, ctx.Err()))
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// AwaitTexts waits up to 90 s until a command prints all texts. A text that begins with "!" must be
// absent.
func AwaitTexts(ctx context.Context, run func(context.Context) string, texts ...string) error {
	ctx, cancel := context.WithTimeout(ctx, 90*time.Second)
	defer cancel()
	return Await(ctx, fmt.Sprintf("%q", texts), func(ctx context.Context) error {
		output := run(ctx)
		for _, text := range texts {
			if text, absent := strings.CutPrefix(text, "!"); strings.Contains(output, text) == absent {
				return fmt.Errorf("got %s", output)
			}
		}
		return nil
	})
}

// AwaitDenial waits until Herald's webhook denies the creation of an object. The denial must
// contain the given message. The object is not stored.
func AwaitDenial(ctx context.Context, l *lab.Lab, object, message string) error {
	return Await(ctx, "the webhook to deny the object", func(ctx context.Context) error {
		create := l.Kubectl(ctx, "create", "--dry-run=server", "--filename", "-")
		create.Stdin = lab.Manifest(object)
		output, err := create.CombinedOutput()
		if err == nil || !strings.Contains(string(output), "validationwebhook.metallb.io\" denied the request: ") || !strings.Contains(string(output), message) {
			return fmt.Errorf("kubectl printed %q", output)
		}
		return nil
	})
}
