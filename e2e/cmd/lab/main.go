// Lab runs a real Kubernetes cluster in network namespaces of this machine, to try and test Herald.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	err := run(ctx, os.Args[1:], os.Stdout)
	if failed := new(commandFailed); errors.As(err, &failed) {
		os.Exit(failed.code) // the failed command has already printed its error
	}
	if errors.Is(err, flag.ErrHelp) {
		os.Exit(2)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "lab:", err)
		os.Exit(1)
	}
}

// run executes a command line.
func run(ctx context.Context, args []string, out io.Writer) error {
	global := flag.NewFlagSet("lab", flag.ContinueOnError)
	name := global.String("name", defaultName(), "")
	global.SetOutput(io.Discard)
	if err := global.Parse(args); err != nil || global.NArg() == 0 {
		usage(os.Stderr)
		return flag.ErrHelp
	}
	chosen, rest := global.Arg(0), global.Args()[1:]
	for _, c := range commands {
		if c.name == chosen {
			return c.run(ctx, invocation{lab: *name, args: rest, out: out, command: c})
		}
	}
	if chosen == "help" {
		usage(out)
		return nil
	}
	usage(os.Stderr)
	return fmt.Errorf("unknown command: %s", chosen)
}
