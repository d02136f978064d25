// Package member is the program that provides the address of the Kubernetes API server on a
// control-plane node. It needs no API server.
//
//	check ─► State ─► gossip ─► apiaddress.Inputs ─► ownership.Machine ─┬─► redirect           delivers the packets to this node
//	                                                                    └─► responder.Announcer   answers ARP and NDP
//
// "speaker api-server-address" runs it in its own pod. It uses the parts of layer 2, conflict
// detection included, with other inputs. It finds the other members by broadcast, and not by
// listing pods. Its Nodes, Service and endpoints come from the payloads of the members. And an
// nftables table delivers the packets, in place of kube-proxy.
//
// A static pod has no credentials, so a member writes no status. The controller reads the address
// from an annotation of the pod and the ports from its arguments, and the plugin asks each member
// over HTTP.
//
//	main.go     On which link does the member run?
//	options.go  Which flags does it have?
//	key.go      Where does the key of gossip come from?
//	member.go   How are the parts connected, and what does the member publish?
//	check.go    Is the API server of this node ready?
//	watcher.go  How does the apiaddress.Watch ask the network?
//	nudger.go   When do the idle connections of this node learn of a move?
//	web.go      What do the kubelet, Prometheus and the plugin get over HTTP?
package member

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"sync"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/net/link"
	"github.com/herald-lb/herald/internal/process/logging"
	"github.com/herald-lb/herald/internal/process/version"
)

// Main runs the program with these arguments until ctx ends.
func Main(ctx context.Context, args []string) error {
	o, err := parseOptions(args)
	if errors.Is(err, flag.ErrHelp) {
		return nil
	}
	if err != nil {
		return err
	}
	if o.deriveFrom != "" {
		return deriveKey(o.deriveFrom, o.keyFile, o.address)
	}
	logger, err := logging.New(os.Stdout, o.logLevel)
	if err != nil {
		return fmt.Errorf("--log-level: %w", err)
	}
	key, err := readSecret(o.keyFile)
	if err != nil {
		return fmt.Errorf("--key-file: %w", err)
	}
	level.Info(logger).Log("msg", "member starting", "version", version.String(), "node", o.node, "ip", o.address)
	web, err := serve(o)
	if err != nil {
		return err
	}
	defer web.close()

	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	links := link.New(logger, nil)
	watching.Go(func() { _ = links.Start(ctx) }) // it retries until ctx ends

	// A member is tied to one link and one address of the node. If they change, a new member
	// replaces it.
	for {
		at, found := awaitPlace(ctx, logger, links, o.address)
		if !found {
			return nil
		}
		m := &member{options: o, logger: logger, place: at, links: links, report: web.set}
		if err := m.run(ctx, key); err != nil {
			return err
		}
	}
}

// place is the link and the address with which this node is in the network of the shared address.
type place struct {
	link  string
	index int
	addr  netip.Addr
}

// awaitPlace waits until this node is in the network of an address. The result is false if ctx ends
// first.
func awaitPlace(ctx context.Context, l log.Logger, links *link.Watcher, address netip.Addr) (place, bool) {
	for logged := false; ctx.Err() == nil; {
		if all := places(links.Links(), address); len(all) > 0 {
			return all[0], true
		}
		if links.Ready() && !logged {
			logged = true
			level.Error(l).Log("msg", "waiting for an interface with another address in the network of this address", "ip", address)
		}
		select {
		case <-ctx.Done():
		case <-links.Changed():
		}
	}
	return place{}, false
}

// places returns the possible places, the best first.
func places(links []lb.Link, address netip.Addr) (out []place) {
	for _, l := range links {
		for _, p := range l.Addrs {
			if l.Usable(address) && p.Contains(address) && p.Addr() != address {
				out = append(out, place{l.Name, l.Index, p.Addr()})
			}
		}
	}
	return out
}

// only returns the link of the place, without the shared address. It also reports whether any link
// has that address.
func (p place) only(links []lb.Link, address netip.Addr) (out []lb.Link, assigned bool) {
	shared := func(p netip.Prefix) bool { return p.Addr() == address }
	out = []lb.Link{}
	for _, l := range links {
		assigned = assigned || slices.ContainsFunc(l.Addrs, shared)
		if l.Index == p.index {
			l.Addrs = slices.DeleteFunc(slices.Clone(l.Addrs), shared)
			out = append(out, l)
		}
	}
	return out, assigned
}
