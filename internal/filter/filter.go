package filter

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"

	"github.com/herald-lb/herald/internal/filter/conntrack"
	"github.com/herald-lb/herald/internal/filter/wire"
	"github.com/herald-lb/herald/internal/net/nft"
)

// Serve answers one speaker at a time, until ctx ends. What the kernel refuses does not end it,
// because the speaker's pod would not be ready then.
func Serve(ctx context.Context, l log.Logger, socket string) error {
	s := server{logger: l, ipv4: family{Family: nft.IPv4}, ipv6: family{Family: nft.IPv6}}
	return wire.Serve(ctx, socket, s.serve)
}

type server struct {
	logger     log.Logger
	ipv4, ipv6 family
	// checked means that the kernel has accepted all that a failure will need.
	checked bool
	// lastError keeps a lasting error from filling the log.
	lastError string
}

func (s *server) serve(requests *bufio.Scanner, answers *json.Encoder) {
	for requests.Scan() {
		state, err := parseState(requests.Bytes()) // an invalid request turns the filter off
		if err == nil && state.isLate() {
			break
		}
		var result Result
		if err := errors.Join(err, s.apply(state, &result.Counts)); err != nil {
			result.Error = err.Error()
		}
		if result.Error != "" && result.Error != s.lastError {
			level.Error(s.logger).Log("msg", "cannot filter", "error", result.Error)
		}
		s.lastError = result.Error
		_ = answers.Encode(result) // the next read fails, too
	}
	_ = s.apply(State{}, &Counts{}) // a table that stays stops applying by itself
}

func (s *server) apply(state State, counts *Counts) error {
	began := time.Now()
	if !s.checked {
		if err := check(); err != nil {
			return err
		}
		s.checked = true
	}
	byFamily := map[nft.Family][]Endpoint{}
	for _, e := range state.Endpoints {
		f := nft.FamilyOf(e.Address.Addr())
		byFamily[f] = append(byFamily[f], e)
	}
	// Reading the flows can take seconds, and a nudge is useless without the rules. So both tables
	// come first, and apply for as long as the speaker waits for the answer.
	keepRules := func() {
		if now := time.Now(); now.Sub(began) < wire.AnswerTime {
			s.ipv4.extendRules(now)
			s.ipv6.extendRules(now)
		}
	}
	return errors.Join(
		s.ipv4.setRules(byFamily[nft.IPv4], counts), s.ipv6.setRules(byFamily[nft.IPv6], counts),
		s.ipv4.sweepIfDue(counts, keepRules), s.ipv6.sweepIfDue(counts, keepRules))
}

// check tries all that a failure will need, on an address for documentation (RFC 5737). That also
// loads the kernel's modules, and removes the tables of an earlier process.
func check() error {
	if table, err := openTable(nft.IPv6); err == nil { // the node may have no IPv6
		_ = table.Close()
	}
	f := family{Family: nft.IPv4}
	defer func() { _ = f.setRules(nil, &Counts{}) }()
	unused := Endpoint{Address: netip.MustParseAddrPort("192.0.2.0:9"), Protocol: "TCP"}
	if err := f.setRules([]Endpoint{unused}, &Counts{}); err != nil {
		return err
	}
	return errors.Join(nft.CheckNudges(), f.sweepIfDue(&Counts{}, func() {}))
}

// A client gets several nudges, because one may be lost, and a pod on a bridge needs two. Linux
// answers at most one in 500 ms (net.ipv4.tcp_invalid_ratelimit).
const (
	nudges     = 4
	sweepPause = 900 * time.Millisecond
)

// family filters the endpoints of one IP family.
type family struct {
	nft.Family
	// table is nil while there are no endpoints, so a healthy cluster has no rules at all.
	table *table
	// endpoints are those in the table, and renewedAt is when its flag was last set.
	endpoints []Endpoint
	renewedAt time.Time
	// sweepsLeft holds the endpoints whose tracked flows need more work, from nextSweep on.
	sweepsLeft map[Endpoint]int
	nextSweep  time.Time
}

func (f *family) setRules(endpoints []Endpoint, counts *Counts) (err error) {
	if f.table != nil {
		f.table.count(counts)
	}
	if len(endpoints) == 0 {
		if f.table != nil {
			err = f.table.Close()
		}
		*f = family{Family: f.Family}
		return err
	}
	if f.table == nil {
		f.table, err = openTable(f.Family)
		if err != nil {
			return err
		}
	}
	if time.Since(f.renewedAt) >= nft.Lifetime || f.table.SetFlags(true) != nil {
		f.endpoints = nil // new flows may have passed
	}
	if !slices.Equal(f.endpoints, endpoints) {
		if err := f.table.install(endpoints); err != nil {
			f.endpoints = nil
			f.sweepsLeft = nil
			return fmt.Errorf("install the nftables table (this needs NET_ADMIN, and Linux 5.9 "+
				"with the modules nf_tables, nft_ct and nft_reject_inet): %w", err)
		}
		f.planSweeps(endpoints)
		f.endpoints = endpoints
	}
	f.renewedAt = time.Now()
	return nil
}

// extendRules renews the rules about once a second. Expired rules need a new request: this process
// has hung, and the node may be back.
func (f *family) extendRules(now time.Time) {
	age := now.Sub(f.renewedAt)
	if f.endpoints == nil || age < time.Second || age >= nft.Lifetime {
		return
	}
	if err := f.table.SetFlags(true); err == nil {
		f.renewedAt = now
	}
}

// planSweeps plans one sweep for each endpoint, because no rule applies for a moment while a table
// is replaced. An endpoint whose resets begin gets one more for each nudge.
func (f *family) planSweeps(endpoints []Endpoint) {
	known := map[Endpoint]bool{}
	for _, e := range f.endpoints {
		known[e] = true
	}
	left := map[Endpoint]int{}
	for _, e := range endpoints {
		left[e] = max(1, f.sweepsLeft[e])
		if e.Reset && !known[e] {
			left[e] = nudges + 1
		}
	}
	f.sweepsLeft = left
	f.nextSweep = time.Time{}
}

func (f *family) sweepIfDue(counts *Counts, keepRules func()) error {
	if len(f.sweepsLeft) == 0 || time.Now().Before(f.nextSweep) {
		return nil
	}
	if err := f.sweep(counts, keepRules); err != nil {
		return err
	}
	for e := range f.sweepsLeft {
		f.sweepsLeft[e]--
		if f.sweepsLeft[e] == 0 {
			delete(f.sweepsLeft, e)
		}
	}
	f.nextSweep = time.Now().Add(sweepPause)
	return nil
}

// sweepFlows is a variable so that a test can imitate a large table.
var sweepFlows = conntrack.Delete

// sweep deletes the flows that have had no reply, so that their next packet gets another pod. It
// nudges the open connections that have to end, and deletes what is left of them the last time.
// A client that has ignored the nudges then gets its reset from a living pod.
func (f *family) sweep(counts *Counts, keepRules func()) error {
	deleted, err := sweepFlows(f.Family, func(c conntrack.Flow) bool {
		keepRules()
		protocol := nameOfProtocol(c.Protocol)
		reset := Endpoint{Address: c.Pod, Protocol: protocol, Reset: true}
		avoided := Endpoint{Address: c.Pod, Protocol: protocol}
		left := f.sweepsLeft[reset]
		switch {
		case c.Status&nft.Translated == 0:
			return false
		case c.Status&nft.SeenReply == 0:
			return left > 0 || f.sweepsLeft[avoided] > 0
		case c.IsOpen && left > 1:
			// Unlike a stray ACK, a SYN-ACK passes the connection tracking of Linux firewalls.
			// As a reply of the tracked flow, it also passes the NetworkPolicies of a client pod.
			_ = nft.Nudge(c.Client, c.Pod, nft.SYN|nft.ACK) // the client may have no route
			return false
		}
		return left > 0
	})
	counts.Deleted += deleted
	return err
}
