// Package filter keeps the flows that kube-proxy translates away from some endpoints. It is the
// part of the speaker's pod that has NET_ADMIN, so it is small, and decides nothing: the speaker
// sends it the whole desired [State] over a Unix socket. The filter has no timer. It acts only on
// requests, and its rules stop applying [nft.Lifetime] after its last answer.
//
// Package passing is the filter's other job.
//
//	protocol.go  What do speaker and filter send each other, and what are the limits?
//	filter.go    What does a request cause?
//	table.go     What are the rules?
package filter

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"time"

	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/internal/filter/wire"
)

// DefaultSocket is in the volume that both containers mount.
const DefaultSocket = "/run/herald/filter.sock"

// MaxEndpoints limits the endpoints in a State.
const MaxEndpoints = 4096

// State is a request. The filter ignores unknown fields, so the two images may differ.
type State struct {
	// Decided is the result of [Now] when the speaker read the facts for this State.
	Decided time.Duration `json:"decided"`
	// Endpoints get no new flows.
	Endpoints []Endpoint `json:"endpoints,omitempty"`
}

// Now reads the monotonic clock of the kernel, which all containers share.
func Now() time.Duration {
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now) // this clock always exists
	return time.Duration(now.Nano())
}

// isLate reports whether the speaker or the filter has hung since the decision. The node may be
// back by now, so the filter closes the connection instead.
func (s State) isLate() bool { return Now()-s.Decided > 2*time.Second }

// Endpoint is a port of a pod.
type Endpoint struct {
	Address netip.AddrPort `json:"address"`
	// Protocol is TCP, UDP or SCTP.
	Protocol string `json:"protocol"`
	// Reset also ends the established flows.
	Reset bool `json:"reset,omitempty"`
}

var protocols = map[string]byte{"TCP": unix.IPPROTO_TCP, "UDP": unix.IPPROTO_UDP, "SCTP": unix.IPPROTO_SCTP}

// nameOfProtocol returns "" for a protocol that no endpoint can have.
func nameOfProtocol(number byte) string {
	for name, candidate := range protocols {
		if candidate == number {
			return name
		}
	}
	return ""
}

// Validate returns an error unless Kubernetes permits such an endpoint.
func (e Endpoint) Validate() error {
	a := e.Address.Addr()
	switch {
	case !a.IsGlobalUnicast() || a.Is4In6() || a.Zone() != "" || e.Address.Port() == 0:
		return fmt.Errorf("address: %.64q is not a unicast address with a port", e.Address)
	case protocols[e.Protocol] == 0:
		return fmt.Errorf("protocol: %.16q is not TCP, UDP or SCTP", e.Protocol)
	}
	return nil
}

func parseState(line []byte) (s State, err error) {
	if err := json.Unmarshal(line, &s); err != nil {
		return State{}, fmt.Errorf("invalid request: %w", err)
	}
	if len(s.Endpoints) > MaxEndpoints {
		return State{}, fmt.Errorf("invalid request: endpoints: more than %d", MaxEndpoints)
	}
	for i, e := range s.Endpoints {
		if err := e.Validate(); err != nil {
			return State{}, fmt.Errorf("invalid request: endpoints[%d].%w", i, err)
		}
	}
	return s, nil
}

// Result is the answer to a request.
type Result struct {
	// Error says why the State does not fully apply. It is for people.
	Error string `json:"error,omitempty"`
	Counts
}

// Counts says what the filter has done since its last answer.
type Counts struct {
	// Dropped counts the first packets of new flows.
	Dropped uint64 `json:"dropped,omitempty"`
	// Resets counts the TCP segments that were answered with a reset.
	Resets uint64 `json:"resets,omitempty"`
	// Deleted counts the entries that were deleted from connection tracking.
	Deleted uint64 `json:"deleted,omitempty"`
}

// Client is the speaker's end of the socket. When it closes, the filter removes its rules.
type Client = wire.Client[State, Result]
