package main

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/diagnosis/connect"
	"github.com/herald-lb/herald/internal/diagnosis/reach"
)

const (
	// lookupTimeout limits the wait for an API server that may have failed with the node.
	lookupTimeout = 5 * time.Second
	// loginWatchTime keeps a watch below the 100 connections after which MySQL blocks a source.
	loginWatchTime = 2 * time.Minute
)

// outageWatch is "test --watch".
type outageWatch struct {
	app     *app
	service argument

	// connections counts those that have a result.
	connections atomic.Int64

	mu  sync.Mutex // guards the output and err
	err error
}

// watchOutages runs until ctx ends. It returns errProblem if there was an outage.
func watchOutages(ctx context.Context, a *app, in reach.Input, targets []*reach.Target, interval time.Duration) error {
	if slices.ContainsFunc(targets, func(t *reach.Target) bool { return t.Greets }) {
		// The server may see one node as the source for all addresses, and for all other clients.
		interval = max(interval, time.Duration(len(targets))*connect.LoginPause)
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, loginWatchTime)
		defer cancel()
		fmt.Fprintf(a.ErrOut, "\nThe server may block clients that do not log in, so this watch is slow and "+
			"ends after %s. To measure short outages, watch a web server.\n", loginWatchTime)
	}
	fmt.Fprintf(a.ErrOut, "\nConnecting every %s to each address that has answered. Press Ctrl-C to end.\n", interval)
	w := &outageWatch{app: a, service: argument(in.Why.Service)}
	var all sync.WaitGroup
	for _, t := range targets {
		all.Go(func() { w.watch(ctx, t, interval, announcersIn(in.Why, t.Address)) })
	}
	all.Wait()
	if w.err == nil {
		fmt.Fprintf(a.ErrOut, "None of the %d connections of the watch has failed.\n", w.connections.Load())
	}
	return w.err
}

func (w *outageWatch) watch(ctx context.Context, t *reach.Target, interval time.Duration, announcers string) {
	report := func(o reach.Outage) {
		o.Address = t.Address
		o.Before = announcers
		announcers = w.lookUpAnnouncers(ctx, t.Address)
		o.After = announcers
		w.print(o)
	}
	var outages reach.Outages
	connect.Repeat(ctx, t, interval, func(start time.Time, reply reach.Reply) {
		w.connections.Add(1)
		if reply != reach.Answer && outages.Current == nil {
			w.mu.Lock()
			fmt.Fprintf(w.app.ErrOut, "%s  %s does not answer\n", start.Format(time.TimeOnly), t.Address)
			w.mu.Unlock()
		}
		if over := outages.Add(start, reply == reach.Answer); over != nil {
			report(*over)
		}
	})
	if outages.Current != nil {
		report(*outages.Current)
	}
}

func (w *outageWatch) lookUpAnnouncers(ctx context.Context, address netip.Addr) string {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lookupTimeout)
	defer cancel()
	found := make(chan string, 1)
	go func() { // the discovery of the API takes no context
		var why diagnosis.Explanation
		if inputs, err := w.app.testInputs(ctx, []argument{w.service}); err == nil {
			why = inputs[0].Why
		}
		found <- announcersIn(why, address)
	}()
	select {
	case announcers := <-found:
		return announcers
	case <-ctx.Done():
		return "unknown"
	}
}

func announcersIn(why diagnosis.Explanation, address netip.Addr) string {
	for _, a := range why.Addresses {
		if a.Address == address {
			return a.Announcers()
		}
	}
	return "unknown"
}

func (w *outageWatch) print(o reach.Outage) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.app.output == "yaml" {
		fmt.Fprintln(w.app.Out, "---")
	}
	w.err = printAnswer(w.app, o, printOutage, true)
}

func printOutage(p printer, o reach.Outage) {
	length := o.Length.Round(minInterval).String()
	if o.Ongoing {
		length += " so far"
	}
	nodes := "still announced by " + o.After
	if o.After != o.Before {
		nodes = fmt.Sprintf("now announced by %s, earlier by %s", o.After, o.Before)
	}
	failed := diagnosis.Count(o.Failed, "connection", "connections")
	fmt.Fprintf(p.out, "%s  %s: outage of %s, %s failed; %s\n",
		o.Start.Format(time.TimeOnly), o.Address, length, failed, nodes)
}
