package router

import (
	"cmp"
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"unicode"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// ExaBGP is an instance of ExaBGP on a host of the lab. It has no routing table, but reports each
// message that it receives.
type ExaBGP struct {
	lab  *lab.Lab
	host lab.Host
}

// NewExaBGP returns the instance on a host. If ExaBGP is not running there, the caller must call Start.
func NewExaBGP(l *lab.Lab, host lab.Host) *ExaBGP { return &ExaBGP{l, host} }

const exabgp = "exabgp"

//go:embed exabgp.sh
var exabgpScript string

func (e *ExaBGP) dir(name string) string { return filepath.Join(e.lab.HostDir(e.host), exabgp, name) }

// Start starts ExaBGP with the configuration, and returns when it is ready.
func (e *ExaBGP) Start(ctx context.Context, c Config) error {
	text, err := render("exabgp.conf", e.host, c)
	if err != nil {
		return err
	}
	if err := e.prepare(text); err != nil {
		return fmt.Errorf("prepare ExaBGP on %s: %w", e.host, err)
	}
	err = e.lab.Start(ctx, e.host, exabgp, "env", "exabgp.daemon.user=root", "exabgp.daemon.drop=false", "exabgp.api.ack=false", "exabgp.api.cli=false",
		"exabgp", e.dir("exabgp.conf"))
	if err != nil {
		return err
	}
	return herald.Await(ctx, "ExaBGP on "+string(e.host), func(context.Context) error {
		_, err := os.Stat(e.dir("messages"))
		return err
	})
}

// prepare writes the files. It creates a new pipe, because the script of a killed instance may
// still read from the old pipe.
func (e *ExaBGP) prepare(text string) error {
	if err := os.MkdirAll(e.dir(""), 0o755); err != nil {
		return err
	}
	for _, name := range []string{"messages", "commands"} {
		if err := os.Remove(e.dir(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	script := e.dir("exabgp.sh")
	text = fmt.Sprintf("process test {\n\trun /bin/sh %s;\n\tencoder json;\n}\n%s", script, text)
	return errors.Join(
		os.WriteFile(e.dir("exabgp.conf"), []byte(text), 0o644),
		os.WriteFile(script, []byte(exabgpScript), 0o755),
		syscall.Mkfifo(e.dir("commands"), 0o600),
	)
}

func (e *ExaBGP) command(command string) error {
	pipe, err := os.OpenFile(e.dir("commands"), os.O_WRONLY|syscall.O_NONBLOCK, 0) // fails if the script is not running
	if err != nil {
		return err
	}
	_, err = pipe.WriteString(command + "\n")
	return errors.Join(err, pipe.Close())
}

// Refresh asks a neighbour for its IPv4 routes again.
func (e *ExaBGP) Refresh(_ context.Context, neighbour netip.Addr) error {
	return e.command(fmt.Sprintf("neighbor %s announce route-refresh ipv4 unicast", neighbour))
}

// Reset ends the session with a neighbour.
func (e *ExaBGP) Reset(_ context.Context, neighbour netip.Addr) error {
	const administrativeReset = 4
	return e.command(fmt.Sprintf("neighbor %s teardown %d", neighbour, administrativeReset))
}

// Stop stops ExaBGP.
func (e *ExaBGP) Stop(context.Context) error { return e.lab.Stop(e.host, exabgp, syscall.SIGTERM) }

// Kill kills ExaBGP, which simulates a crash.
func (e *ExaBGP) Kill() error { return e.lab.Stop(e.host, exabgp, syscall.SIGKILL) }

// Sessions returns the sessions whose state has changed since ExaBGP started.
func (e *ExaBGP) Sessions(context.Context) ([]Session, error) {
	sessions, _, err := e.read()
	return sessions, err
}

// Routes returns all received routes of both address families.
func (e *ExaBGP) Routes(context.Context) ([]Route, error) {
	_, routes, err := e.read()
	return routes, err
}

func (e *ExaBGP) read() ([]Session, []Route, error) {
	text, err := os.ReadFile(e.dir("messages"))
	if err != nil {
		return nil, nil, err
	}
	return parseExaBGP(string(text))
}

// exabgpMessage holds the fields that we use from a JSON message of ExaBGP.
type exabgpMessage struct {
	Type     string `json:"type"`
	Neighbor struct {
		Address struct {
			Peer string `json:"peer"`
		} `json:"address"`
		ASN struct {
			Peer uint32 `json:"peer"`
		} `json:"asn"`
		State   string `json:"state"`
		Message struct {
			Update struct {
				Attributes exabgpAttributes                        `json:"attribute"`
				Announced  map[string]map[netip.Addr][]exabgpRoute `json:"announce"` // by family and next hop
				Withdrawn  map[string][]exabgpRoute                `json:"withdraw"` // by family
			} `json:"update"`
		} `json:"message"`
	} `json:"neighbor"`
}

type exabgpAttributes struct {
	Path        []uint32   `json:"as-path"`
	MED         *uint32    `json:"med"`
	LocalPref   *uint32    `json:"local-preference"`
	Communities [][]uint32 `json:"community"`
	Large       [][]uint32 `json:"large-community"`
	Extended    []struct {
		Value uint64 `json:"value"`
	} `json:"extended-community"`
}

type exabgpRoute struct {
	Prefix netip.Prefix `json:"nlri"`
}

// parseExaBGP replays all messages, and skips an incomplete last line. It replaces control
// characters, because ExaBGP does not escape them in JSON.
func parseExaBGP(messages string) ([]Session, []Route, error) {
	type key struct {
		from   string
		prefix netip.Prefix
	}
	sessions, routes := map[string]Session{}, map[key]Route{}
	for line := range strings.Lines(messages) {
		if !strings.HasSuffix(line, "\n") {
			break
		}
		var m exabgpMessage
		if err := json.Unmarshal([]byte(strings.Map(printable, line)), &m); err != nil {
			return nil, nil, fmt.Errorf("parse message of ExaBGP: %q: %w", line, err)
		}
		from, update := m.Neighbor.Address.Peer, m.Neighbor.Message.Update
		if m.Type == "state" {
			up := m.Neighbor.State == "up"
			sessions[from] = Session{Neighbour: from, ASN: m.Neighbor.ASN.Peer, State: m.Neighbor.State, Established: up}
			maps.DeleteFunc(routes, func(k key, _ Route) bool { return k.from == from })
		}
		for _, withdrawn := range update.Withdrawn {
			for _, r := range withdrawn {
				delete(routes, key{from, r.Prefix})
			}
		}
		for prefix, hops := range nextHopsByPrefix(update.Announced) {
			routes[key{from, prefix}] = update.Attributes.route(prefix, from, hops)
		}
	}
	all := slices.Collect(maps.Values(routes))
	sortRoutes(all)
	return slices.SortedFunc(maps.Values(sessions), func(a, b Session) int { return cmp.Compare(a.Neighbour, b.Neighbour) }), all, nil
}

// printable replaces control characters by spaces.
func printable(r rune) rune {
	if unicode.IsControl(r) {
		return ' '
	}
	return r
}

// nextHopsByPrefix returns the next hops of all announced prefixes. An IPv6 route can have a global
// and a link-local next hop.
func nextHopsByPrefix(announced map[string]map[netip.Addr][]exabgpRoute) map[netip.Prefix][]netip.Addr {
	out := map[netip.Prefix][]netip.Addr{}
	for _, family := range announced {
		for hop, routes := range family {
			for _, r := range routes {
				out[r.Prefix] = append(out[r.Prefix], hop)
			}
		}
	}
	return out
}

func (a exabgpAttributes) route(prefix netip.Prefix, from string, hops []netip.Addr) Route {
	r := Route{
		Prefix: prefix, From: from, NextHops: slices.SortedFunc(slices.Values(hops), netip.Addr.Compare), Path: a.Path, MED: a.MED, LocalPref: a.LocalPref,
		Communities: joinNumbers(a.Communities), LargeCommunities: joinNumbers(a.Large), Best: true,
	}
	for _, c := range a.Extended {
		r.LinkBandwidth = max(r.LinkBandwidth, linkBandwidth(uint32(c.Value>>48), uint32(c.Value)))
	}
	return r
}

// joinNumbers returns the sorted communities in the form 64512:100.
func joinNumbers(communities [][]uint32) (all []string) {
	for _, c := range communities {
		all = append(all, strings.ReplaceAll(strings.Trim(fmt.Sprint(c), "[]"), " ", ":"))
	}
	slices.Sort(all)
	return all
}
