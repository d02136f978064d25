package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/herald-lb/herald/e2e/lab"
)

// powerCuts measures outages when the owner loses power. The owner's kernel then no longer answers. For a power cut, the lab always
// disconnects the cables of both LANs, so both links must exist. This experiment therefore first connects each node to the second LAN.
func (b *bench) powerCuts(ctx context.Context) (err error) {
	if err := b.onNodes(ctx, b.cluster.AddInterface); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.onNodes(ctx, b.cluster.DeleteInterface)) }()
	return b.interruptions(ctx, interruption{"power cut", b.cluster.Kill, "power back", b.cluster.PowerOn})
}

// frozenFor is longer than gossip needs to notice that a speaker does not answer.
const frozenFor = 10 * time.Second

// freezes counts the connections that fail while all processes of the owner are frozen. The owner's kernel still forwards packets.
func (b *bench) freezes(ctx context.Context) error {
	name := fmt.Sprintf("all processes of the owner frozen for %s", frozenFor)
	return b.countFailures(ctx, name, b.runs, func(ctx context.Context) error {
		err := b.signalAll(ctx, b.owner, "STOP")
		if err == nil {
			select {
			case <-ctx.Done():
			case <-time.After(frozenFor):
			}
		}
		// The node must run again even if ctx has ended.
		return errors.Join(err, b.signalAll(context.WithoutCancel(ctx), b.owner, "CONT"), b.awaitSteady(ctx))
	})
}

// signalAll sends a signal to all processes of a node except PID 1.
func (b *bench) signalAll(ctx context.Context, node lab.Host, signal string) error {
	if output, err := b.cluster.Exec(ctx, node, "sh", "-c", "kill -"+signal+" -1"); err != nil {
		return fmt.Errorf("send SIG%s to all processes of %s: %w: %s", signal, node, err, output)
	}
	return nil
}
