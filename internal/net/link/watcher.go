package link

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	"github.com/vishvananda/netlink"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/net/linkevents"
	"github.com/herald-lb/herald/internal/process/wake"
)

// Watcher tracks the current links of this node.
type Watcher struct {
	logger  log.Logger
	exclude []*regexp.Regexp
	links   atomic.Pointer[[]lb.Link]
	changed wake.Signal
	dirty   wake.Signal // the kernel has reported a change
	list    func() ([]netlink.Link, []netlink.Addr, error)
	// updating keeps an older list from replacing a newer one.
	updating sync.Mutex
}

// New returns a Watcher. Links with a name that matches an exclude pattern are never usable.
func New(logger log.Logger, exclude []*regexp.Regexp) *Watcher {
	return &Watcher{logger: logger, exclude: exclude, changed: wake.New(), dirty: wake.New(), list: list}
}

// Links returns all links except the loopback link, sorted by name. The slice is shared: do not
// change it. The addresses on a link of Services may be a minute old: see
// [Watcher.RefreshServiceLinks]. So may the excluded links of pods.
func (w *Watcher) Links() []lb.Link {
	if links := w.links.Load(); links != nil {
		return *links
	}
	return nil
}

// RefreshServiceLinks reads the addresses on the links of Services, if this node has such a link.
// The Watcher does not follow their changes: see package linkevents.
func (w *Watcher) RefreshServiceLinks(ctx context.Context) {
	holdsServices := func(l lb.Link) bool { return linkevents.IsServiceLink(l.Name) }
	if !slices.ContainsFunc(w.Links(), holdsServices) {
		return
	}
	if err := w.update(ctx); err != nil {
		w.dirty.Notify() // Start tries again, and logs the error
	}
}

// Changed signals when the usable links change, or a disconnected link goes away. A link is usable
// if addresses can be announced on it.
func (w *Watcher) Changed() <-chan struct{} { return w.changed }

// Ready reports whether the links have been read.
func (w *Watcher) Ready() bool { return w.links.Load() != nil }

const (
	// resyncEvery is the interval at which the links are read even if the kernel reports no change.
	// This is a safety net.
	resyncEvery = time.Minute
	// retryAfter is the pause after a netlink error.
	retryAfter = time.Second
	// maxAttempts limits how often the Watcher tries to list the links if changes keep interrupting
	// the listing. listPause is the pause between two attempts.
	maxAttempts = 5
	listPause   = 20 * time.Millisecond
)

// Start watches the links until ctx ends.
func (w *Watcher) Start(ctx context.Context) error {
	var lastError string
	for {
		err := w.watch(ctx)
		if ctx.Err() != nil {
			return nil
		}
		if err.Error() != lastError {
			lastError = err.Error()
			level.Error(w.logger).Log("msg", "cannot watch links", "error", err, "retryAfter", retryAfter)
		}
		if !wake.Pause(ctx, retryAfter) {
			return nil
		}
	}
}

// watch reads the links after each change, until an error occurs or ctx ends.
func (w *Watcher) watch(ctx context.Context) error {
	var receiver sync.WaitGroup
	defer receiver.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	failed := make(chan error, 1)
	skips := func(name string) bool {
		return linkevents.IsPodLink(name) && excludedBy(name, w.exclude) != ""
	}
	receiver.Go(func() { failed <- linkevents.Watch(ctx, w.dirty, skips) })

	ticker := time.NewTicker(resyncEvery)
	defer ticker.Stop()
	for {
		select {
		case err := <-failed:
			return err
		case <-w.dirty:
		case <-ticker.C:
		}
		if err := w.update(ctx); err != nil {
			return err
		}
	}
}

// update reads all links, and signals the changes that [Watcher.Changed] names.
func (w *Watcher) update(ctx context.Context) error {
	w.updating.Lock()
	defer w.updating.Unlock()
	links, addrs, err := w.completeList(ctx)
	if err != nil {
		return err
	}
	first := !w.Ready()
	before := w.Links()
	after := snapshot(links, addrs, w.exclude)
	w.links.Store(&after)
	usableChanged := !slices.EqualFunc(usable(before), usable(after), lb.Link.Equal)
	if first || usableChanged || disconnectedWentAway(before, after) {
		w.changed.Notify()
	}
	w.logChanges(before, after)
	return nil
}

// completeList lists the links and addresses. If they change during the listing, the kernel may
// leave out entries, so completeList tries again. After maxAttempts, it returns the incomplete
// lists, and schedules another update.
func (w *Watcher) completeList(ctx context.Context) (links []netlink.Link, addrs []netlink.Addr, err error) {
	for range maxAttempts {
		links, addrs, err = w.list()
		if !errors.Is(err, netlink.ErrDumpInterrupted) {
			return links, addrs, err
		}
		if !wake.Pause(ctx, listPause) {
			return nil, nil, ctx.Err()
		}
	}
	level.Debug(w.logger).Log("msg", "links changed during every attempt to list them; using an incomplete list", "attempts", maxAttempts)
	w.dirty.Notify()
	return links, addrs, nil
}

// list reads all links and addresses. If the error is ErrDumpInterrupted, list also returns the
// incomplete lists.
func list() ([]netlink.Link, []netlink.Addr, error) {
	links, interrupted := netlink.LinkList()
	if interrupted != nil && !errors.Is(interrupted, netlink.ErrDumpInterrupted) {
		return nil, nil, fmt.Errorf("list links: %w", interrupted)
	}
	addrs, err := netlink.AddrList(nil, netlink.FAMILY_ALL)
	if err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) {
		return nil, nil, fmt.Errorf("list addresses of links: %w", err)
	}
	interrupted = cmp.Or(interrupted, err)
	if !slices.ContainsFunc(addrs, hasNoNetwork) {
		return links, addrs, interrupted // do not list the routes unless needed: there may be many
	}
	var routes []netlink.Route
	err = netlink.RouteListFilteredIter(netlink.FAMILY_V6, &netlink.Route{}, 0, func(r netlink.Route) bool {
		if !leadsToNoNetwork(r) {
			routes = append(routes, r)
		}
		return true
	})
	if err != nil && !errors.Is(err, netlink.ErrDumpInterrupted) {
		return nil, nil, fmt.Errorf("list routes: %w", err)
	}
	return links, withNetworks(addrs, routes), cmp.Or(interrupted, err)
}

// usable returns the links on which addresses can be announced, and the ports of bonds. It leaves
// out the many unusable links that come and go with pods.
func usable(links []lb.Link) []lb.Link {
	return slices.DeleteFunc(slices.Clone(links), func(l lb.Link) bool { return !l.ARP && !l.NDP && !l.BondPort })
}

// disconnectedWentAway reports whether a disconnected link was deleted, renamed, or made a port of
// another link. A speaker reports such a link as lost until it learns of that.
func disconnectedWentAway(before, after []lb.Link) bool {
	return slices.ContainsFunc(before, func(was lb.Link) bool {
		remains := func(l lb.Link) bool { return l.Name == was.Name && l.Disconnected() }
		return was.Disconnected() && !slices.ContainsFunc(after, remains)
	})
}

// logChanges logs changes of usable links at level info. It logs changes of other links, such as
// the links of pods, at level debug.
func (w *Watcher) logChanges(before, after []lb.Link) {
	old := map[string]lb.Link{}
	for _, l := range before {
		old[l.Name] = l
	}
	for _, l := range after {
		was, known := old[l.Name]
		delete(old, l.Name)
		switch {
		case known && was.ARP == l.ARP && was.NDP == l.NDP && was.UnusableReason == l.UnusableReason:
		case l.UnusableReason == "":
			level.Info(w.logger).Log("msg", "link usable", "link", l.Name, "mac", l.MAC, "arp", l.ARP, "ndp", l.NDP)
		case known && was.UnusableReason == "":
			level.Info(w.logger).Log("msg", "link unusable", "link", l.Name, "reason", l.UnusableReason)
		default:
			level.Debug(w.logger).Log("msg", "link unusable", "link", l.Name, "reason", l.UnusableReason)
		}
	}
	for _, l := range old {
		level.Debug(w.logger).Log("msg", "link deleted", "link", l.Name)
	}
}
