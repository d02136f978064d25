package nodecheck

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// dropMemory is how long a dropped client is reported, unless the setting or the route changes.
const dropMemory = 10 * time.Minute

// reversePath finds clients whose packets strict reverse path filtering drops, because the route
// back to them uses another link (RFC 3704, section 2.2). The setting alone does no harm, and many
// distributions have it. The kernel's counter of such packets is no proof either: it also counts
// stray broadcasts. So a rising counter only starts a look at who sends to the addresses of Services.
type reversePath struct {
	// counter is the last value of IPReversePathFilter.
	counter int
	// sample is nil unless the counter has risen before the last check.
	sample *sample
	// dropped has the last dropped packet of each link, by name.
	dropped map[string]droppedPacket
}

type droppedPacket struct {
	arrival
	seen time.Time
}

// update reads the sample of the last check, and starts the next one if it is needed.
func (r *reversePath) update(s nodeSettings, links []lb.Link, addresses []serviceAddress, now time.Time) {
	hasRisen := s.reversePathDrops > r.counter
	r.counter = s.reversePathDrops
	var arrivals []arrival
	if r.sample != nil && hasRisen {
		arrivals = r.sample.read()
	}
	r.record(s, links, arrivals, now)
	r.close()
	if hasRisen && s.hasStrictLink() {
		r.sample = openSample(announcedFirst(addresses))
	}
}

func (r *reversePath) record(s nodeSettings, links []lb.Link, arrivals []arrival, now time.Time) {
	if r.dropped == nil {
		r.dropped = map[string]droppedPacket{}
	}
	for _, a := range arrivals {
		i := slices.IndexFunc(links, func(l lb.Link) bool { return l.Index == a.link })
		if i < 0 || !s.dropsFrom(a.client, links[i].Name) {
			continue
		}
		last, known := r.dropped[links[i].Name]
		if known && last.to == a.to { // the message stays the same
			a = last.arrival
		}
		r.dropped[links[i].Name] = droppedPacket{a, now}
	}
	maps.DeleteFunc(r.dropped, func(link string, p droppedPacket) bool {
		return now.Sub(p.seen) > dropMemory || !s.dropsFrom(p.client, link)
	})
}

func (r *reversePath) close() {
	if r.sample != nil {
		r.sample.close()
		r.sample = nil
	}
}

func (r *reversePath) problems(s nodeSettings, addresses []serviceAddress) (out []nodeProblem) {
	for _, link := range slices.Sorted(maps.Keys(r.dropped)) {
		p := r.dropped[link]
		i := slices.IndexFunc(addresses, func(a serviceAddress) bool { return a.addr == p.to })
		if i < 0 {
			continue
		}
		out = append(out, nodeProblem{
			setting: "rp_filter " + link, service: addresses[i].service, unforwarded: p.to,
			message: fmt.Sprintf("net.ipv4.conf.%[1]s.rp_filter is 1: packets for %[2]s from clients such as %[3]s are dropped, because they arrive on %[1]s, "+
				"and the route back uses %[4]s. Set this sysctl to 2, or add a route to these clients over %[1]s",
				link, p.to, p.client, strings.Join(s.route(p.client), ", ")),
		})
	}
	return out
}

func (s nodeSettings) hasStrictLink() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(s.links)), func(l linkSettings) bool { return l.rpFilter == 1 })
}

// dropsFrom reports whether the kernel drops the packets of a client that arrive on a link.
func (s nodeSettings) dropsFrom(client netip.Addr, link string) bool {
	if s.links[link].rpFilter != 1 {
		return false
	}
	back := s.route(client)
	return len(back) > 0 && !slices.Contains(back, link)
}

// announcedFirst returns the IPv4 addresses. It begins with those for which this node answers.
func announcedFirst(addresses []serviceAddress) []netip.Addr {
	var here, others []netip.Addr
	for _, a := range addresses {
		switch {
		case !a.addr.Is4():
		case len(a.links) > 0:
			here = append(here, a.addr)
		default:
			others = append(others, a.addr)
		}
	}
	return append(here, others...)
}
