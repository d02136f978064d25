// Package program has the main function of the programs bench, chaos and conformance.
package program

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
)

// Main is the main function of a program that requires root. It cancels the context on SIGINT and
// SIGTERM. If the function run fails, Main prints the error and exits with status 1.
func Main(run func(context.Context) error) {
	if err := runUntilSignal(run); err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", filepath.Base(os.Args[0]), err)
		os.Exit(1)
	}
}

func runUntilSignal(run func(context.Context) error) error {
	if os.Geteuid() != 0 {
		return errors.New("this program creates network namespaces and requires root: run it with sudo")
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	return run(ctx)
}
