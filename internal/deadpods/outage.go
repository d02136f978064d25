package deadpods

import (
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

const (
	// MaxResetDelay is the longest time for which open connections can be told to wait.
	MaxResetDelay = 5 * time.Minute
	// probeLife is how long a probe without an answer counts.
	probeLife = 2 * time.Second
	// memoryTime is how long the filter keeps the endpoints that have stopped serving. Kubernetes
	// replaces the only pod of a Service after six minutes, and its clients may still wait then.
	memoryTime = 10 * time.Minute
)

// Outage is what one speaker knows about a node that has stopped answering its pings.
//
// Dropping a new flow costs the client a repeated packet, so the speaker's own pings are enough
// for that. A reset cannot be undone: see [Outage.MayReset].
type Outage struct {
	Node lb.NodeName
	// Since is when the pings failed. The node's pause tolerance had passed by then.
	Since time.Time
	// Witnesses are those of the last verdict of [Judge] that called the node dead. As with a
	// mark, a missing report undoes nothing.
	Witnesses []lb.NodeName
	// Refuted means that a pod of the node has answered a probe. The node has lost only its pings
	// or its VPN, and nothing is filtered.
	Refuted bool
	// CutOffAt is when this node last heard nobody, before the verdict. The delay of a reset starts
	// again then, because the ports of a switch do not all return at once.
	CutOffAt time.Time
	// PodsSilentAt is when the last probe began that had no answer.
	PodsSilentAt time.Time

	// known holds the endpoints that the node has had, none of them serving. A dead pod soon
	// leaves its EndpointSlice, while its connections still hang.
	known map[lb.ServicePortID][]lb.Backend
	// addresses and services are those in "known".
	addresses map[netip.Addr]bool
	services  map[lb.ServiceKey]bool
}

// MayReset reports whether open connections may be reset: the evidence is enough for a mark, and
// the pods were silent after the delay, and just now. The time alone proves nothing, because this
// speaker may have been paused. A delay of 0 permits no resets.
func (o *Outage) MayReset(delay time.Duration, now time.Time) bool {
	silentForLong := o.PodsSilentAt.Sub(o.Since) >= delay && o.PodsSilentAt.Sub(o.CutOffAt) >= delay
	stillSilent := now.Sub(o.PodsSilentAt) < probeLife
	return delay > 0 && len(o.Witnesses) > 0 && !o.Refuted && silentForLong && stillSilent
}

// IsRecent reports whether [Outage.Recall] still adds endpoints.
func (o *Outage) IsRecent(now time.Time) bool { return now.Sub(o.Since) < memoryTime }

// Concerns reports whether [ChooseSockets] needs the Service of an endpoint.
func (o *Outage) Concerns(service lb.ServiceKey, e lb.Endpoint) bool {
	return e.Node == o.Node || o.services[service] || o.addresses[e.Target.Address]
}

// Note notes the node's endpoints. [Outage.Concerns] may then cover more Services.
func (o *Outage) Note(ports []lb.ServicePort) {
	if o.known == nil {
		o.known = map[lb.ServicePortID][]lb.Backend{}
		o.addresses = map[netip.Addr]bool{}
		o.services = map[lb.ServiceKey]bool{}
	}
	for _, p := range ports {
		for _, b := range p.Backends {
			if b.Node != o.Node || hasSocket(o.known[p.ID], b.Socket) {
				continue
			}
			o.known[p.ID] = append(o.known[p.ID], lb.Backend{Endpoint: lb.Endpoint{Node: b.Node}, Socket: b.Socket})
			o.addresses[b.Target.Address] = true
			o.services[p.ID.Service] = true
		}
	}
}

// Recall adds the noted endpoints that the ports have lost. Once the outage is old, it removes the
// node's endpoints that do not serve instead, so that a node can stay off without any filter.
func (o *Outage) Recall(ports []lb.ServicePort, now time.Time) {
	for i := range ports {
		p := &ports[i]
		if !o.IsRecent(now) {
			p.Backends = lb.Filter(p.Backends, func(b lb.Backend) bool { return b.Node != o.Node || b.Serving })
			continue
		}
		for _, b := range o.known[p.ID] {
			if !hasSocket(p.Backends, b.Socket) {
				p.Backends = append(p.Backends, b)
			}
		}
	}
}

func hasSocket(all []lb.Backend, s lb.Socket) bool {
	return slices.ContainsFunc(all, func(b lb.Backend) bool { return b.Socket == s })
}
