// kubectl-herald is the plugin "kubectl herald". It answers an operator's questions about Herald.
// It uses the kubeconfig and the permissions of the user. Package diagnosis computes the answers;
// this package reads the objects and prints the answers.
package main

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/signal"

	"github.com/go-logr/logr"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	"k8s.io/klog/v2"
	"sigs.k8s.io/controller-runtime/pkg/log"
)

// The exit statuses, for scripts.
const (
	exitFine = iota
	exitFailed
	exitProblem
)

// errProblem means that a command found a problem in the cluster and has already printed it.
var errProblem = errors.New("there is a problem")

func main() {
	// The libraries also log errors that the commands handle.
	klog.SetLogger(logr.Discard())
	log.SetLogger(logr.Discard())
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	streams := genericiooptions.IOStreams{In: os.Stdin, Out: os.Stdout, ErrOut: os.Stderr}
	a := newApp(streams)
	a.askDHCP = askDHCP
	status := run(ctx, a, os.Args[1:])
	stop()
	os.Exit(status)
}

// run executes one command and returns the exit status.
func run(ctx context.Context, a *app, args []string) int {
	command := rootCommand(a)
	command.SetArgs(args)
	switch err := command.ExecuteContext(ctx); {
	case err == nil:
		return exitFine
	case errors.Is(err, errProblem):
		return exitProblem
	default:
		if failed, ok := errors.AsType[*url.Error](err); ok {
			err = fmt.Errorf("the API server does not answer: %w", failed.Err)
		}
		fmt.Fprintln(a.ErrOut, "error:", err)
		return exitFailed
	}
}
