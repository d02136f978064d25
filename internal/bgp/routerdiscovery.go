package bgp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/mdlayher/ndp"
	"github.com/vishvananda/netlink"
	"golang.org/x/net/ipv6"

	"github.com/herald-lb/herald/internal/process/wake"
)

// routerDiscovery finds the router of an unnumbered session. It listens for router advertisements
// (RFC 4861, section 6), and reads the kernel's neighbor table. It also sends advertisements, so
// that the router finds this node. These advertisements have a router lifetime of 0, because this
// node is not a default router.
type routerDiscovery struct {
	link string
	// searching reports whether the session is down. Router solicitations are sent only while the
	// session is down.
	searching func() bool
	updated   wake.Signal // signals a change of d.routers or d.problem

	mu sync.Mutex
	// routers holds the addresses of the known routers, with zones. The session uses the first; the
	// others were discovered later.
	routers []netip.Addr
	problem string // why discovery fails; empty if it works
	// pinned means that the router was known from the start, and that no other one may take its place.
	pinned bool
}

const (
	// advertiseInterval is the interval between router advertisements. FRR has the same default for
	// unnumbered sessions.
	advertiseInterval = 10 * time.Second
	// solicitInterval is the interval between router solicitations while the session is down. It
	// equals MIN_DELAY_BETWEEN_RAS (RFC 4861, section 10).
	solicitInterval = 3 * time.Second
	// minAdvertiseInterval is the shortest interval between advertisements (MIN_DELAY_BETWEEN_RAS
	// of RFC 4861, section 10).
	minAdvertiseInterval = 3 * time.Second
	// maxAnswerDelay limits the delay of answers to solicitations (RFC 4861, section 6.2.6).
	maxAnswerDelay = 500 * time.Millisecond
	// reopenInterval is the pause after an error, for example while the link is down.
	reopenInterval = 500 * time.Millisecond
)

func newRouterDiscovery(link string, searching func() bool) *routerDiscovery {
	return &routerDiscovery{link: link, searching: searching, updated: wake.New()}
}

// pin makes a link-local gateway the only router. The node still advertises itself, so that the
// router finds it. An invalid address changes nothing.
func (d *routerDiscovery) pin(router netip.Addr) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if router.IsValid() {
		d.routers = []netip.Addr{router}
		d.pinned = true
	}
}

// updates returns a channel that signals that the router may have changed. For a numbered session,
// d is nil, and the result is nil.
func (d *routerDiscovery) updates() <-chan struct{} {
	if d == nil {
		return nil
	}
	return d.updated
}

// await waits for the router's address and returns it. While no router is known, it calls the
// function "report" with the reason.
func (d *routerDiscovery) await(ctx context.Context, report func(why string)) (netip.Addr, *sessionError) {
	for {
		router, problem := d.current()
		if router.IsValid() {
			return router, nil
		}
		report(problem)
		select {
		case <-d.updated:
		case <-ctx.Done():
			return netip.Addr{}, cause(ctx)
		}
	}
}

// current returns the router's address, or the reason why no router is known.
func (d *routerDiscovery) current() (netip.Addr, string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.routers) > 0 {
		return d.routers[0], ""
	}
	return netip.Addr{}, cmp.Or(d.problem, "no router has advertised itself on interface "+d.link)
}

// maxRouters limits the number of remembered routers, since any host on the link can pretend to be
// a router.
const maxRouters = 16

// add records a router that has advertised itself. It reports whether the router is new.
func (d *routerDiscovery) add(router netip.Addr) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.pinned || slices.Contains(d.routers, router) || len(d.routers) == maxRouters {
		return false
	}
	d.routers = append(d.routers, router)
	d.updated.Notify()
	return true
}

// acknowledge clears the signal d.updated, unless a second router is known. In that case the signal
// stays set, so that the session stops dialing the first router, which may have been replaced.
func (d *routerDiscovery) acknowledge() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.routers) > 1 {
		return
	}
	select {
	case <-d.updated:
	default:
	}
}

// next returns the router for the next attempt. If another router is known, this method first
// forgets the current router. Call this method while the session is down. A forgotten router is
// added again with its next advertisement.
func (d *routerDiscovery) next() netip.Addr {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.routers) > 1 {
		d.routers = d.routers[1:]
	}
	if len(d.routers) == 0 {
		return netip.Addr{}
	}
	return d.routers[0]
}

// setProblem records why discovery fails. An empty problem means that discovery works.
func (d *routerDiscovery) setProblem(problem string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.problem != problem {
		d.problem = problem
		d.updated.Notify()
	}
}

// run discovers routers until ctx ends. After an error, it opens a new NDP socket.
func (d *routerDiscovery) run(ctx context.Context) {
	for ctx.Err() == nil {
		if err := d.open(ctx); err != nil && ctx.Err() == nil {
			d.setProblem(err.Error())
		}
		wake.Pause(ctx, reopenInterval)
	}
}

func (d *routerDiscovery) open(ctx context.Context) error {
	link, err := net.InterfaceByName(d.link)
	if err != nil {
		return fmt.Errorf("find interface %s: %w", d.link, err)
	}
	conn, own, err := ndp.Listen(withIndexAsName(link), ndp.LinkLocal)
	if err != nil {
		return fmt.Errorf("open NDP socket on %s: %w", d.link, err)
	}
	defer conn.Close()
	if err := filterRouterMessages(conn); err != nil {
		return fmt.Errorf("configure NDP socket on %s: %w", d.link, err)
	}
	d.setProblem("")
	d.readNeighborTable(link)
	stop := context.AfterFunc(ctx, func() { _ = conn.SetReadDeadline(time.Unix(1, 0)) })
	defer stop()
	return d.exchange(ctx, conn, link, own)
}

// withIndexAsName returns a copy of the interface with its index as its name. A numeric name
// bypasses the interface cache of package net. That cache keeps the old index for up to a minute
// after an interface is recreated with the same name.
func withIndexAsName(link *net.Interface) *net.Interface {
	renamed := *link
	renamed.Name = strconv.Itoa(link.Index)
	return &renamed
}

var (
	allNodes   = netip.MustParseAddr("ff02::1")
	allRouters = netip.MustParseAddr("ff02::2")
)

// filterRouterMessages makes the kernel drop all messages except router advertisements and router
// solicitations.
func filterRouterMessages(conn *ndp.Conn) error {
	var filter ipv6.ICMPFilter
	filter.SetAll(true)
	filter.Accept(ipv6.ICMPTypeRouterAdvertisement)
	filter.Accept(ipv6.ICMPTypeRouterSolicitation)
	return errors.Join(conn.SetICMPFilter(&filter), conn.SetControlMessage(ipv6.FlagHopLimit, true), conn.JoinGroup(allRouters))
}

// readNeighborTable looks for a router that the kernel already knows.
func (d *routerDiscovery) readNeighborTable(link *net.Interface) {
	neighbors, err := netlink.NeighList(link.Index, netlink.FAMILY_V6)
	if err != nil {
		return // the router's next advertisement will provide its address
	}
	for _, n := range neighbors {
		address, ok := netip.AddrFromSlice(n.IP)
		if ok && n.Flags&netlink.NTF_ROUTER != 0 && address.IsLinkLocalUnicast() {
			d.add(address.WithZone(d.link))
		}
	}
}

// exchange sends advertisements, both at intervals and in answer to solicitations. It also receives
// the advertisements of routers, and sends solicitations while the session is down.
func (d *routerDiscovery) exchange(ctx context.Context, conn *ndp.Conn, link *net.Interface, own netip.Addr) error {
	var advertised, solicited time.Time
	for next := time.Now(); ; {
		now := time.Now()
		if !now.Before(next) {
			if err := d.advertise(conn, link); err != nil {
				return err
			}
			advertised, next = now, now.Add(advertiseInterval)
		}
		if d.searching() && now.Sub(solicited) >= solicitInterval {
			if err := conn.WriteTo(&ndp.RouterSolicitation{}, nil, allRouters); err != nil {
				return fmt.Errorf("send router solicitation on %s: %w", d.link, err)
			}
			solicited = now
		}
		if err := conn.SetReadDeadline(earlier(next, now.Add(solicitInterval))); err != nil {
			return err
		}
		if ctx.Err() != nil { // when ctx ends, d.open sets a past deadline; the call above may have overwritten that deadline
			return context.Cause(ctx)
		}
		unaware, err := d.receive(conn, own)
		if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
			return fmt.Errorf("receive router advertisements on %s: %w", d.link, err)
		}
		if unaware {
			next = earlier(next, answerTime(advertised, time.Now(), rand.Float64()))
		}
	}
}

// answerTime returns when to advertise this node to a router that does not know it yet. The
// advertisement follows a random delay, and comes at least minAdvertiseInterval after the previous
// one (RFC 4861, section 6.2.6).
func answerTime(advertised, now time.Time, random float64) time.Time {
	answer, earliest := now.Add(time.Duration(random*float64(maxAnswerDelay))), advertised.Add(minAdvertiseInterval)
	if answer.Before(earliest) {
		return earliest
	}
	return answer
}

func earlier(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}

func (d *routerDiscovery) advertise(conn *ndp.Conn, link *net.Interface) error {
	advertisement := &ndp.RouterAdvertisement{}
	if len(link.HardwareAddr) > 0 {
		advertisement.Options = []ndp.Option{&ndp.LinkLayerAddress{Direction: ndp.Source, Addr: link.HardwareAddr}}
	}
	if err := conn.WriteTo(advertisement, nil, allNodes); err != nil {
		return fmt.Errorf("send router advertisement on %s: %w", d.link, err)
	}
	return nil
}

// receive reads one message. The result "unaware" is true if the sender may not know this node yet:
// it sent a solicitation, or is a new router.
func (d *routerDiscovery) receive(conn *ndp.Conn, own netip.Addr) (unaware bool, err error) {
	packet := make([]byte, 64)
	n, control, from, err := conn.ReadRaw(packet)
	if err != nil || control == nil || from.WithZone("") == own.WithZone("") {
		return false, err
	}
	kind := routerMessage(packet[:n], control.HopLimit, from)
	isNew := kind == ipv6.ICMPTypeRouterAdvertisement && d.add(from.WithZone(d.link))
	return isNew || kind == ipv6.ICMPTypeRouterSolicitation, nil
}

// routerMessage returns the type of a valid message from the same link (RFC 4861, sections 6.1.1
// and 6.1.2). It returns 0 for other messages.
func routerMessage(packet []byte, hopLimit int, from netip.Addr) ipv6.ICMPType {
	if hopLimit != ndp.HopLimit || len(packet) < 8 || packet[1] != 0 {
		return 0
	}
	switch kind := ipv6.ICMPType(packet[0]); {
	case kind == ipv6.ICMPTypeRouterAdvertisement && len(packet) >= 16 && from.IsLinkLocalUnicast():
		return kind
	case kind == ipv6.ICMPTypeRouterSolicitation:
		return kind
	}
	return 0
}
