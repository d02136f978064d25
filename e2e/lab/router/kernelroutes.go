package router

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/internal/process/wake"
)

// KernelRoute is a route in a host's kernel.
type KernelRoute struct {
	Prefix   netip.Prefix
	NextHops []netip.Addr // sorted; more than one for ECMP
	// Weights holds the weight of each next hop if the route has several next hops.
	Weights map[netip.Addr]int
}

// Hosts returns the hosts that own the next-hop addresses.
func (r KernelRoute) Hosts(l *lab.Lab) (hosts []lab.Host) {
	for _, hop := range r.NextHops {
		if host, ok := l.HostAt(hop); ok {
			hosts = append(hosts, host)
		}
	}
	slices.Sort(hosts)
	return hosts
}

// KernelRoutes returns the routes that FRR or BIRD has added to the host's kernel.
func KernelRoutes(ctx context.Context, l *lab.Lab, host lab.Host) (all []KernelRoute, err error) {
	for _, family := range []string{"-4", "-6"} {
		for _, protocol := range []string{"bgp", "bird"} { // from FRR and BIRD
			output, err := l.Exec(ctx, host, "ip", family, "-json", "route", "show", "proto", protocol)
			if err != nil {
				return nil, err
			}
			routes, err := parseKernelRoutes(output)
			if err != nil {
				return nil, fmt.Errorf("parse the kernel's routes on %s: %w", host, err)
			}
			all = append(all, routes...)
		}
	}
	slices.SortFunc(all, func(a, b KernelRoute) int { return a.Prefix.Addr().Compare(b.Prefix.Addr()) })
	return all, nil
}

type nextHop struct {
	Gateway netip.Addr `json:"gateway"`
	Via     struct {   // set if the next hop has another address family than the route
		Host netip.Addr `json:"host"`
	} `json:"via"`
	Weight int `json:"weight"` // only with several next hops
}

func (h nextHop) address() netip.Addr {
	if h.Gateway.IsValid() {
		return h.Gateway
	}
	return h.Via.Host
}

func parseKernelRoutes(output string) (all []KernelRoute, err error) {
	var routes []struct {
		Destination string `json:"dst"`
		nextHop
		NextHops []nextHop `json:"nexthops"`
	}
	if err := json.Unmarshal([]byte(cmp.Or(strings.TrimSpace(output), "[]")), &routes); err != nil {
		return nil, err
	}
	for _, r := range routes {
		prefix, err := parseDestination(r.Destination)
		if err != nil {
			return nil, err
		}
		route := KernelRoute{Prefix: prefix}
		for _, hop := range append(r.NextHops, r.nextHop) {
			if hop.address().IsValid() {
				route.NextHops = append(route.NextHops, hop.address())
			}
			if hop.Weight > 0 {
				route.setWeight(hop.address(), hop.Weight)
			}
		}
		slices.SortFunc(route.NextHops, netip.Addr.Compare)
		all = append(all, route)
	}
	return all, nil
}

func (r *KernelRoute) setWeight(hop netip.Addr, weight int) {
	if r.Weights == nil {
		r.Weights = map[netip.Addr]int{}
	}
	r.Weights[hop] = weight
}

// parseDestination parses a prefix from iproute2, which omits the length of a host route.
func parseDestination(text string) (netip.Prefix, error) {
	if strings.Contains(text, "/") {
		return netip.ParsePrefix(text)
	}
	address, err := netip.ParseAddr(text)
	return netip.PrefixFrom(address, address.BitLen()), err
}

// KernelRouteWatch records the changes of the routes in a host's kernel.
type KernelRouteWatch struct {
	stopped chan struct{}
	changed wake.Signal // signals a new event

	mu     sync.Mutex // guards events
	events []KernelRouteEvent
}

// KernelRouteEvent is a change of a route: it was added, replaced or deleted.
type KernelRouteEvent struct {
	At      time.Time
	Prefix  netip.Prefix
	Deleted bool
}

// WatchKernelRoutes starts a watch, which sees all changes from now on. The caller has to stop it.
func WatchKernelRoutes(l *lab.Lab, host lab.Host) (*KernelRouteWatch, error) {
	w := &KernelRouteWatch{stopped: make(chan struct{}), changed: wake.New()}
	updates := make(chan netlink.RouteUpdate)
	if err := l.Inside(host, func() error { return netlink.RouteSubscribe(updates, w.stopped) }); err != nil {
		return nil, fmt.Errorf("watch the kernel's routes on %s: %w", host, err)
	}
	go w.read(updates)
	return w, nil
}

func (w *KernelRouteWatch) read(updates <-chan netlink.RouteUpdate) {
	for u := range updates {
		event, ok := kernelEvent(u, time.Now())
		if !ok {
			continue
		}
		w.mu.Lock()
		w.events = append(w.events, event)
		w.mu.Unlock()
		w.changed.Notify()
	}
}

// kernelEvent converts a route update to an event. It also reports whether the route is from FRR or
// BIRD.
func kernelEvent(u netlink.RouteUpdate, at time.Time) (KernelRouteEvent, bool) {
	if u.Dst == nil || u.Protocol != unix.RTPROT_BGP && u.Protocol != unix.RTPROT_BIRD {
		return KernelRouteEvent{}, false
	}
	address, ok := netip.AddrFromSlice(u.Dst.IP)
	bits, _ := u.Dst.Mask.Size()
	return KernelRouteEvent{At: at, Prefix: netip.PrefixFrom(address.Unmap(), bits), Deleted: u.Type == unix.RTM_DELROUTE}, ok
}

// Events returns all events since the start of the watch.
func (w *KernelRouteWatch) Events() []KernelRouteEvent {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.events)
}

// Await waits until the route to a prefix is added or deleted after the given time, and returns the
// time of that change.
func (w *KernelRouteWatch) Await(ctx context.Context, prefix netip.Prefix, deleted bool, after time.Time) (time.Time, error) {
	for {
		for _, e := range w.Events() {
			if e.Prefix == prefix && e.Deleted == deleted && e.At.After(after) {
				return e.At, nil
			}
		}
		select {
		case <-ctx.Done():
			return time.Time{}, fmt.Errorf("wait for the kernel's route to %s: %w", prefix, ctx.Err())
		case <-w.changed:
		}
	}
}

// Stop stops the watch.
func (w *KernelRouteWatch) Stop() { close(w.stopped) }
