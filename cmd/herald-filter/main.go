// The filter changes nftables as the speaker tells it, so that the speaker does not need NET_ADMIN.
// It keeps clients away from the pods of dead nodes (internal/filter), and passes the segments of
// unknown connections to other nodes (internal/filter/passing).
package main

import (
	"context"
	"errors"
	"flag"
	"os"
	"os/signal"
	"runtime"
	"runtime/debug"
	"syscall"

	"github.com/go-kit/log/level"

	"github.com/herald-lb/herald/internal/filter"
	"github.com/herald-lb/herald/internal/filter/passing"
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
	forMigration := flags.Bool("migration", false, "only pass segments, beside the speaker of MetalLB or Herald")
	if err := flags.Parse(args); err != nil {
		return err
	}
	return serve(*socket, *forMigration)
}

func serve(socket string, forMigration bool) error {
	debug.SetGCPercent(25) // with the default, garbage would grow to 4 MB
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(1) // at rest, threads that look for work would only waste CPU time
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	logger, err := logging.New(os.Stdout, "info")
	if err != nil {
		return err
	}
	level.Info(logger).Log("msg", "filter starting", "version", version.String())
	if forMigration {
		return passing.Serve(ctx, passing.SocketBeside(socket), passing.ForMigration)
	}
	// After "stop", a second SIGTERM would end the process before it has handed connections over.
	ctx, endBoth := context.WithCancel(ctx)
	ended := make(chan error)
	go func() { ended <- filter.Serve(ctx, logger, socket) }()
	go func() { ended <- passing.Serve(ctx, passing.SocketBeside(socket), passing.ForSpeaker) }()
	first := <-ended
	endBoth()
	return errors.Join(first, <-ended)
}
