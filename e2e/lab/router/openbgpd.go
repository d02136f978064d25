package router

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// OpenBGPD is an instance of OpenBGPD on a host of the lab. On that host, the command bgpctl
// connects to this instance. On Linux, OpenBGPD does not add routes to the kernel.
type OpenBGPD struct {
	lab  *lab.Lab
	host lab.Host
}

// NewOpenBGPD returns the instance on a host. If OpenBGPD is not running there, the caller must
// call Start.
func NewOpenBGPD(l *lab.Lab, host lab.Host) *OpenBGPD { return &OpenBGPD{l, host} }

const openbgpd = "openbgpd"

// openbgpdHome is the home directory of OpenBGPD's user. OpenBGPD's processes chroot into this
// directory.
const openbgpdHome = "/run/openbgpd"

func (o *OpenBGPD) dir(name string) string {
	return filepath.Join(o.lab.HostDir(o.host), openbgpd, name)
}

// Start starts OpenBGPD with the configuration, and returns when it is ready.
func (o *OpenBGPD) Start(ctx context.Context, c Config) error {
	text, err := render("openbgpd.conf", o.host, c)
	if err != nil {
		return err
	}
	if err := errors.Join(os.MkdirAll(o.dir(""), 0o755), os.MkdirAll(openbgpdHome, 0o755)); err != nil {
		return err
	}
	text = fmt.Sprintf("socket %q\n%s", o.dir("socket"), text)
	if err := os.WriteFile(o.dir("bgpd.conf"), []byte(text), 0o600); err != nil { // OpenBGPD refuses a file that others can read
		return err
	}
	if err := o.lab.AddCommand(o.host, "bgpctl", "bgpctl", "-s", o.dir("socket")); err != nil {
		return err
	}
	if err := o.lab.Start(ctx, o.host, openbgpd, "/usr/sbin/bgpd", "-d", "-f", o.dir("bgpd.conf")); err != nil {
		return err
	}
	return herald.Await(ctx, "OpenBGPD on "+string(o.host), func(ctx context.Context) error {
		_, err := o.Sessions(ctx)
		return err
	})
}

func (o *OpenBGPD) bgpctl(ctx context.Context, args ...string) (string, error) {
	return o.lab.Exec(ctx, o.host, append([]string{"bgpctl"}, args...)...)
}

// Refresh asks a neighbour for its routes again.
func (o *OpenBGPD) Refresh(ctx context.Context, neighbour netip.Addr) error {
	_, err := o.bgpctl(ctx, "neighbor", neighbour.String(), "refresh")
	return err
}

// Reset ends the session with a neighbour.
func (o *OpenBGPD) Reset(ctx context.Context, neighbour netip.Addr) error {
	_, err := o.bgpctl(ctx, "neighbor", neighbour.String(), "clear")
	return err
}

// Stop stops OpenBGPD, which sends a NOTIFICATION to its neighbours.
func (o *OpenBGPD) Stop(context.Context) error { return o.lab.Stop(o.host, openbgpd, syscall.SIGTERM) }

// Kill kills OpenBGPD's main process, which simulates a crash. It waits until the other processes
// have exited by themselves, because a new instance cannot start while the old processes still listen.
func (o *OpenBGPD) Kill() error { return o.lab.Stop(o.host, openbgpd, syscall.SIGKILL) }

// Sessions returns all sessions, including those that are down.
func (o *OpenBGPD) Sessions(ctx context.Context) ([]Session, error) {
	output, err := o.bgpctl(ctx, "-j", "show", "neighbor")
	if err != nil {
		return nil, err
	}
	return parseOpenBGPDSessions(output)
}

func parseOpenBGPDSessions(output string) (all []Session, err error) {
	var table struct {
		Neighbors []struct {
			Address  string `json:"remote_addr"`
			AS       string `json:"remote_as"`
			RouterID string `json:"bgpid"`
			State    string `json:"state"`
			Session  struct {
				Holdtime  int `json:"holdtime"`
				Keepalive int `json:"keepalive"`
			} `json:"session"`
			Stats struct {
				Prefixes struct {
					Received int `json:"received"`
				} `json:"prefixes"`
			} `json:"stats"`
		} `json:"neighbors"`
	}
	if err := json.Unmarshal([]byte(output), &table); err != nil {
		return nil, fmt.Errorf("parse OpenBGPD's sessions: %w", err)
	}
	for _, n := range table.Neighbors {
		asn, err := strconv.ParseUint(n.AS, 10, 32)
		if err != nil {
			return nil, fmt.Errorf("parse OpenBGPD's session with %s: %w", n.Address, err)
		}
		s := Session{
			Neighbour: n.Address, ASN: uint32(asn), State: n.State, Established: n.State == "Established", Received: n.Stats.Prefixes.Received,
			HoldTime: time.Duration(n.Session.Holdtime) * time.Second, Keepalive: time.Duration(n.Session.Keepalive) * time.Second,
		}
		if id, err := netip.ParseAddr(n.RouterID); err == nil && !id.IsUnspecified() {
			s.RouterID = id
		}
		all = append(all, s)
	}
	return all, nil
}

// Routes returns all received routes of both address families.
func (o *OpenBGPD) Routes(ctx context.Context) ([]Route, error) {
	output, err := o.bgpctl(ctx, "-j", "show", "rib", "detail")
	if err != nil {
		return nil, err
	}
	return parseOpenBGPDRoutes(output)
}

// openbgpdPath holds the fields that we use from a path in "show rib detail".
type openbgpdPath struct {
	Prefix   netip.Prefix `json:"prefix"`
	Path     string       `json:"aspath"`
	NextHop  netip.Addr   `json:"exit_nexthop"`
	Neighbor struct {
		Address string `json:"remote_addr"`
	} `json:"neighbor"`
	Best        bool     `json:"best"`
	MED         uint32   `json:"metric"` // 0 if the path has no MED
	LocalPref   uint32   `json:"localpref"`
	Communities []string `json:"communities"`
	Extended    []string `json:"extended_communities"`
	Large       []string `json:"large_communities"`
}

func parseOpenBGPDRoutes(output string) (all []Route, err error) {
	var table struct {
		Paths []openbgpdPath `json:"rib"`
	}
	if err := json.Unmarshal([]byte(output), &table); err != nil {
		return nil, fmt.Errorf("parse OpenBGPD's routes: %w", err)
	}
	for _, p := range table.Paths {
		r, err := p.route()
		if err != nil {
			return nil, fmt.Errorf("parse OpenBGPD's route to %s: %w", p.Prefix, err)
		}
		all = append(all, r)
	}
	sortRoutes(all)
	return all, nil
}

func (p openbgpdPath) route() (Route, error) {
	r := Route{
		Prefix: p.Prefix, From: p.Neighbor.Address, NextHops: []netip.Addr{p.NextHop}, LocalPref: &p.LocalPref, Best: p.Best,
		Communities: slices.Sorted(slices.Values(p.Communities)), LargeCommunities: slices.Sorted(slices.Values(p.Large)),
	}
	if p.MED != 0 {
		r.MED = &p.MED
	}
	for _, word := range strings.Fields(p.Path) {
		asn, err := strconv.ParseUint(word, 10, 32)
		if err != nil {
			return r, err
		}
		r.Path = append(r.Path, uint32(asn))
	}
	for _, c := range p.Extended { // OpenBGPD prints a link bandwidth as "[4] 64512:1207182336"
		var asn, value uint32
		if _, err := fmt.Sscanf(c, "[4] %d:%d", &asn, &value); err == nil {
			r.LinkBandwidth = linkBandwidth(transitiveLinkBandwidth, value)
		}
	}
	return r, nil
}
