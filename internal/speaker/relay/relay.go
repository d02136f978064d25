package relay

import (
	"context"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/speaker/icmptap"
)

// maxCopies limits the copies that a node sends in one second. An error costs one for each node
// that gets it.
const maxCopies = 5000

const (
	relayed icmptap.Result = "relayed"
	// noNode means that none of the other nodes is known on the link on which the error has arrived.
	noNode icmptap.Result = "no_node"
)

// Relay passes errors on. Its setters do not wait for the network, and keep the slices that they get.
type Relay struct {
	tap *icmptap.Tap
	// targets has the Relays of all Services by their address. Services can share an address.
	targets   atomic.Pointer[map[netip.Addr][]lb.Relay]
	neighbors atomic.Pointer[[]lb.Neighbor]

	mu       sync.Mutex // guards services
	services map[lb.ServiceKey][]lb.Relay
}

// New returns a Relay without addresses.
func New(l log.Logger) *Relay {
	r := &Relay{services: map[lb.ServiceKey][]lb.Relay{}}
	r.SetNeighbors(nil)
	failed := func(err error, retry time.Duration) {
		level.Error(l).Log("msg", "cannot relay ICMP errors", "error", err, "retry", retry)
	}
	r.tap = icmptap.New(icmptap.Config{
		Kind: tooBig, MaxSent: maxCopies, Results: []icmptap.Result{relayed, noNode},
		Update: r.update, Decide: r.decide, Failed: failed,
	})
	return r
}

// Start relays until ctx ends.
func (r *Relay) Start(ctx context.Context) { r.tap.Start(ctx) }

// Errors returns the number of errors by what became of them.
func (r *Relay) Errors() map[string]uint64 { return r.tap.Counts() }

// SetNeighbors sets the MAC addresses of the other nodes.
func (r *Relay) SetNeighbors(all []lb.Neighbor) { r.neighbors.Store(&all) }

// SetService replaces the addresses and nodes of a Service.
func (r *Relay) SetService(key lb.ServiceKey, relays []lb.Relay) {
	r.mu.Lock()
	defer r.mu.Unlock()
	same := func(a, b lb.Relay) bool { return a.Address == b.Address && slices.Equal(a.Nodes, b.Nodes) }
	if slices.EqualFunc(r.services[key], relays, same) {
		return
	}
	lb.SetList(r.services, key, relays)
	r.tap.Changed()
}

func (r *Relay) update() []netip.Addr {
	r.mu.Lock()
	services := slices.Collect(maps.Values(r.services))
	r.mu.Unlock()
	targets := map[netip.Addr][]lb.Relay{}
	for _, relay := range slices.Concat(services...) {
		targets[relay.Address] = append(targets[relay.Address], relay)
	}
	r.targets.Store(&targets)
	return slices.Collect(maps.Keys(targets))
}

func (r *Relay) decide(m icmptap.Message, at icmptap.Arrival) icmptap.Decision {
	relays := (*r.targets.Load())[m.To]
	if len(relays) == 0 || isCopy(m) {
		return icmptap.Decision{Result: icmptap.Unrelated}
	}
	subject, valid := subjectOf(m)
	if !valid {
		return icmptap.Decision{Result: icmptap.Invalid}
	}
	machines := r.machinesOn(at.Link, relays)
	if len(machines) == 0 {
		return icmptap.Decision{Result: noNode}
	}
	return icmptap.Decision{Result: relayed, Response: copyOf(m), Machines: machines, Subject: subject}
}

// machinesOn returns the MAC addresses that the nodes of some Relays have on a link.
func (r *Relay) machinesOn(link int, relays []lb.Relay) (out []net.HardwareAddr) {
	for _, n := range *r.neighbors.Load() {
		hasNode := func(relay lb.Relay) bool { return lb.InSorted(relay.Nodes, n.Node) }
		if n.Link == link && slices.ContainsFunc(relays, hasNode) {
			out = append(out, n.MAC)
		}
	}
	return out
}
