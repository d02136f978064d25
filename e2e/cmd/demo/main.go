// Demo shows Herald on a real cluster in network namespaces. A Service gets addresses, a client on
// the LAN connects to them, and another node takes over when the announcing node loses power. Then
// a BGP router learns routes to a second Service, and one of the next hops of these routes loses
// power. Both times, it also shows what clients without a timeout see. In the end, a download
// survives a move of its address.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"github.com/herald-lb/herald/e2e/lab"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "demo:", interruptedError(ctx, err))
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	name := flag.String("name", lab.DefaultName, "name of the lab")
	root := flag.String("root", "..", "root directory of the repository")
	flag.Parse()
	if os.Geteuid() != 0 {
		return errors.New("this program creates network namespaces and requires root: run it with sudo")
	}
	d := demo{root: *root, labName: *name, output: newOutput(os.Stdout)}
	return d.run(ctx)
}

// interruptedError replaces the error of an interrupted demo with a hint about the running cluster.
func interruptedError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return errors.New("interrupted; \"make demo-down\" removes the cluster, \"make demo\" starts again")
	}
	return err
}
