//go:build e2e

package fitness

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/probe"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
)

// openCount is the number of open connections to each Service.
const openCount = 100

// neighbor is the client of the layer 2 Service. The tests ask for the owner from the host
// "client", and each answer changes the ARP cache there.
const neighbor = lab.Router2

// clients use the three Services of a site. The maps have the suffixes of the Services as keys.
type clients struct {
	*site
	fresh  map[string]*probe.Probe
	open   map[string]*herald.Connections
	record *record
	routes *router.KernelRouteWatch
}

// startClients starts clients that send a request on a new connection every 50 ms. It returns when
// all requests succeed.
func (s *site) startClients() *clients {
	s.t.Helper()
	c := &clients{site: s, record: s.followList(), open: map[string]*herald.Connections{}}
	c.fresh = map[string]*probe.Probe{
		layer2: s.startProbe(s.DialFrom(neighbor), s.onLAN),
		bgp:    s.startProbe(s.DialFrom(lab.Far), s.routed),
		pool:   s.startProbe(c.record.dial, lab.AddressesOf(s.victim).V4),
	}
	c.awaitServed()
	c.routes = must.Get(router.WatchKernelRoutes(s.Lab, lab.Router))(s.t)
	s.t.Cleanup(c.routes.Stop)
	s.began = time.Now()
	return c
}

func (s *site) startProbe(dial probe.Dial, address netip.Addr) *probe.Probe {
	p := probe.Start(probe.Options{Dial: dial, Address: netip.AddrPortFrom(address, 80), Path: "/node", Every: 50 * time.Millisecond, AllowSlow: true})
	s.t.Cleanup(func() { p.Stop() })
	return p
}

// holdConnections opens connections to each Service. Those to the pool of nodes go to the victim.
func (c *clients) holdConnections() *clients {
	c.t.Helper()
	hold := func(service string, from lab.Host, address netip.Addr) {
		open := must.Get(herald.OpenQuietConnections(c.ctx, c.Lab, from, []netip.Addr{address}, openCount))(c.t)
		c.t.Cleanup(func() { open.Stop() })
		c.open[service] = open
	}
	hold(layer2, neighbor, c.onLAN)
	hold(bgp, lab.Far, c.routed)
	hold(pool, lab.Client, lab.AddressesOf(c.victim).V4)
	return c
}

// awaitServed waits until new connections to all Services succeed.
func (c *clients) awaitServed() {
	c.t.Helper()
	c.awaitAnswers(c.fresh)
}

// awaitAnswers waits until each client has had 40 answers in a row. A node that gets a third of the
// requests is then all but certain to work.
func (s *site) awaitAnswers(probes map[string]*probe.Probe) {
	s.t.Helper()
	since := time.Now()
	for service, p := range probes {
		s.await("answers from "+s.app+service, func(context.Context) error {
			if longestRow(p.Attempts(), since) < 40 {
				return errors.New(p.ReportSince(since).String())
			}
			return nil
		})
	}
}

// longestRow counts successful attempts in a row. An attempt that hangs is missing until its
// timeout, and leaves a gap in the numbers.
func longestRow(attempts []probe.Attempt, since time.Time) (longest int) {
	succeeded := map[int]bool{}
	for _, a := range attempts {
		succeeded[a.Number] = a.Err == nil && a.Start.After(since)
	}
	row := 0
	for number := range len(attempts) {
		row++
		if !succeeded[number] {
			row = 0
		}
		longest = max(longest, row)
	}
	return longest
}

// checkNoFailure stops the clients with new connections, and checks that none has failed since they
// were started.
func (c *clients) checkNoFailure() {
	c.t.Helper()
	for service, p := range c.fresh {
		p.Stop()
		report := probe.Summarize(slices.DeleteFunc(p.Attempts(), func(a probe.Attempt) bool { return a.Start.Before(c.began) }))
		c.t.Logf("%s%s: %v", c.app, service, report)
		if report.Failed > 0 {
			c.t.Errorf("%s%s: the first failure was at %s: %v", c.app, service, report.First.Format(time.StampMilli), report.FirstErr)
		}
	}
}

// checkNoneBroken checks that all open connections work, and that neither the route nor the list
// has changed.
func (c *clients) checkNoneBroken() {
	c.t.Helper()
	var all sync.WaitGroup
	for service, open := range c.open {
		all.Go(func() {
			if broken := open.Broken(); len(broken) > 0 {
				c.t.Errorf("%s%s: %d of %d open connections broke, the first one with: %v", c.app, service, len(broken), openCount, broken[0])
			}
		})
	}
	all.Wait()
	for _, event := range c.routes.Events() {
		if event.Prefix.Addr() == c.routed {
			c.t.Errorf("the route changed at %s", event.At.Format(time.StampMilli))
		}
	}
	if lists := c.record.history(); len(lists) > 1 {
		c.t.Errorf("the list of nodes changed: %v", lists)
	}
}

// checkUndisturbed checks that the clients have noticed nothing.
func (c *clients) checkUndisturbed() {
	c.t.Helper()
	c.checkNoneBroken()
	c.checkNoFailure()
}

// record follows the list of the pool of nodes, like a DNS record that external-dns maintains.
type record struct {
	*lab.Lab

	mu    sync.Mutex // guards lists
	lists []list
}

type list struct {
	since time.Time
	nodes []lab.Host
}

func (l list) String() string { return fmt.Sprint(l.since.Format(time.StampMilli), l.nodes) }

func (s *site) followList() *record {
	s.t.Helper()
	r := &record{Lab: s.Lab, lists: []list{{time.Now(), must.Get(s.listed(s.ctx))(s.t)}}}
	s.repeat(250*time.Millisecond, func(ctx context.Context) {
		nodes, err := s.listed(ctx)
		r.mu.Lock()
		defer r.mu.Unlock()
		if err == nil && !slices.Equal(nodes, r.lists[len(r.lists)-1].nodes) {
			r.lists = append(r.lists, list{time.Now(), nodes})
		}
	})
	return r
}

// repeat calls a function in the background until the test ends.
func (s *site) repeat(pause time.Duration, do func(context.Context)) {
	var running sync.WaitGroup
	running.Go(func() {
		for s.ctx.Err() == nil {
			do(s.ctx)
			time.Sleep(pause)
		}
	})
	s.t.Cleanup(running.Wait)
}

func (r *record) history() []list {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.lists)
}

// dial connects to a random node of the list. It uses a new node after two seconds: kube-proxy,
// too, has to learn of the list.
func (r *record) dial(ctx context.Context, network, _ string) (net.Conn, error) {
	lists := r.history()
	last := lists[len(lists)-1]
	nodes := slices.Clone(last.nodes)
	if len(lists) > 1 && time.Since(last.since) < 2*time.Second {
		nodes = slices.DeleteFunc(nodes, func(node lab.Host) bool { return !slices.Contains(lists[len(lists)-2].nodes, node) })
	}
	if len(nodes) == 0 {
		return nil, errors.New("the list is empty")
	}
	address := lab.AddressesOf(nodes[rand.IntN(len(nodes))]).V4
	return r.Dial(ctx, lab.Client, network, netip.AddrPortFrom(address, 80).String())
}
