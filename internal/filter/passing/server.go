package passing

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/filter/wire"
	"github.com/herald-lb/herald/internal/net/nft"
)

const (
	// countPause spaces the reads of the counters, which cost more than all else in a request.
	countPause = 10 * time.Second
	// retryPause spaces the attempts to install a table that the kernel has refused.
	retryPause = 10 * time.Second
)

// Serve answers one speaker at a time, until ctx ends. The speaker logs and reports the errors.
func Serve(ctx context.Context, socket string, role Role) error {
	s := newServer(role)
	err := wire.Serve(ctx, socket, func(requests *bufio.Scanner, answers *json.Encoder) {
		for requests.Scan() {
			var result Result
			state, err := parseState(requests.Bytes()) // an invalid request removes the rules
			if err := errors.Join(err, s.apply(state, &result)); err != nil {
				result.Error = err.Error()
			}
			_ = answers.Encode(result) // the next read fails, too
		}
	})
	return errors.Join(err, s.ipv4.stop(), s.ipv6.stop())
}

type server struct {
	ipv4, ipv6 family
	// tunnel is nil if the role leaves the tunnel alone.
	tunnel *tunnel
}

func newServer(role Role) *server {
	s := &server{ipv4: family{Family: nft.IPv4, role: role}, ipv6: family{Family: nft.IPv6, role: role}}
	if !role.endsWithProcess {
		s.tunnel = &tunnel{}
	}
	return s
}

func (s *server) apply(state State, result *Result) (err error) {
	if s.tunnel != nil {
		state, err = s.tunnel.apply(state)
	}
	return errors.Join(err, s.ipv4.apply(state, result), s.ipv6.apply(state, result))
}

// family has the table of one IP family.
type family struct {
	nft.Family
	role Role
	// table is nil while there are no rings.
	table *nft.Table
	// isClean means that no table of an earlier process is left.
	isClean bool
	// content is that of the table.
	content
	// usesTee means that the kernel has refused dup.
	usesTee  bool
	prober   prober
	nudger   nudger
	handover handover
	// counted is the part of the counters that the speaker knows since countedAt.
	counted   Counts
	countedAt time.Time
	// refusal is the error of the last attempt to install the table, at refusedAt.
	refusal   error
	refusedAt time.Time
}

func (f *family) apply(s State, result *Result) error {
	isOfOtherFamily := func(r Ring) bool { return nft.FamilyOf(r.Self) != f.Family }
	rings := slices.DeleteFunc(slices.Clone(s.Rings), isOfOtherFamily)
	if len(rings) == 0 {
		return f.remove()
	}
	if f.refusal != nil && time.Since(f.refusedAt) < retryPause {
		return f.refusal
	}
	wanted := content{rings: rings, drained: s.Drained, mute: s.Mute, outer: s.Tunnel.outerAddresses()}
	if !f.renew(wanted, s, result) {
		if err := f.install(wanted, s); err != nil {
			_ = f.remove() // the former rules may lead to nodes that are gone
			f.refusal = fmt.Errorf("install the nftables table (this needs NET_ADMIN, and Linux 5.9 with "+
				"nft_dup or xt_TEE, nft_fib, nft_reject, nft_limit and nft_ct): %w", err)
			f.refusedAt = time.Now()
			return f.refusal
		}
	}
	f.prober.send(wanted, s.Unprobed)
	result.Firewalled = cmp.Or(result.Firewalled, f.prober.firstFirewalled())
	if !s.Hold { // the ACKs would get no reset
		f.nudger.work(f.table, s.Nudge, f.role.tag)
	}
	if s.Drained {
		// Segments pass even if connection tracking cannot be read. The filter's other job reports that.
		_ = f.handOverIfDue()
	}
	return nil
}

// renew reads the table and sets its flags. It reports whether the table has the wanted content.
func (f *family) renew(wanted content, s State, result *Result) (isCurrent bool) {
	if f.table == nil {
		return false
	}
	answered, err := f.prober.answers(f.table)
	result.Answered = append(result.Answered, answered...)
	isCurrent = err == nil && f.equal(wanted)
	if isCurrent || s.Hold { // a transaction may have to wait for one of kube-proxy
		isCurrent = f.table.SetFlags(true, s.Hold, s.Nudge) == nil && isCurrent
	}
	if !isCurrent || time.Since(f.countedAt) >= countPause {
		f.count(&result.Counts)
	}
	return isCurrent
}

// install replaces the table without a moment in which no rule applies.
func (f *family) install(wanted content, s State) (err error) {
	if f.table == nil {
		on := nft.Flag{Name: "on", Lifetime: s.Lifetime}
		hold := nft.Flag{Name: "hold", Lifetime: nft.Lifetime}
		nudging := nft.Flag{Name: "nudging", Lifetime: nft.Lifetime}
		f.table, err = nft.OpenIP(f.role.table, f.Family, f.role.commandPort, on, hold, nudging)
		if err != nil {
			return err
		}
		f.prober = newProber(f.Family, f.role)
	}
	f.content = wanted
	f.counted = Counts{}
	f.handover = handover{} // the heirs may be others now

	notes, _ := f.table.Elements(noteSet) // also those of an earlier process, if there was one
	fill := func(b *nft.Builder) {
		rules{Builder: b, Role: f.role, family: f.Family, usesTee: f.usesTee}.fill(wanted, &f.prober)
	}
	err = replace(f.table, fill, true, s.Hold, s.Nudge)
	if errors.Is(err, unix.ENOENT) && !f.usesTee { // the kernel does not say what it lacks
		f.usesTee = true
		err = replace(f.table, fill, true, s.Hold, s.Nudge)
	}
	if err == nil {
		_ = f.table.Restore(noteSet, notes) // new notes may have filled the set meanwhile
	}
	return err
}

// replace is a variable so that a test can imitate a kernel that lacks a module.
var replace = (*nft.Table).Replace

// stop runs when the process ends. The node may be shutting down.
func (f *family) stop() error {
	switch {
	case f.role.endsWithProcess:
		return f.remove()
	case f.table == nil:
		return nil
	}
	return f.handOver(true)
}

func (f *family) remove() (err error) {
	switch {
	case f.table != nil:
		err = f.table.Close()
	case !f.isClean:
		table, err := nft.OpenIP(f.role.table, f.Family, f.role.commandPort)
		if err == nil { // the node may have no IPv6
			_ = table.Close()
		}
	}
	*f = family{Family: f.Family, role: f.role, isClean: true}
	return err
}

func (f *family) count(counts *Counts) {
	counts.Passed += f.table.Increase(passedCounter, &f.counted.Passed)
	counts.Laps += f.table.Increase(lapsCounter, &f.counted.Laps)
	counts.Flood += f.table.Increase(floodCounter, &f.counted.Flood)
	f.countedAt = time.Now()
}
