// The filter keeps the clients of a node away from the pods of dead nodes, as the speaker tells
// it. It runs beside the speaker, so that the speaker does not need NET_ADMIN. The work is done in
// internal/filter.
package main

import (
	"context"
	"errors"
	"flag"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"

	"github.com/go-kit/log/level"

	"github.com/herald-lb/herald/internal/filter"
	"github.com/herald-lb/herald/internal/process/logging"
	"github.com/herald-lb/herald/internal/process/version"
)

func main() {
	err := run(os.Args[1:])
	if err != nil && !errors.Is(err, flag.ErrHelp) {
		logging.Exit("herald-filter", err)
	}
}

func run(args []string) error {
	flags := flag.NewFlagSet("herald-filter", flag.ContinueOnError)
	socket := flags.String("socket", filter.DefaultSocket, "`path` of the Unix socket for the speaker")
	if err := flags.Parse(args); err != nil {
		return err
	}
	return serve(*socket)
}

func serve(socket string) error {
	debug.SetGCPercent(25) // with the default, garbage would grow to 4 MB
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	logger, err := logging.New(os.Stdout, "info")
	if err != nil {
		return err
	}
	level.Info(logger).Log("msg", "filter starting", "version", version.String())
	return filter.Serve(ctx, logger, socket)
}
