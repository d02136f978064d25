// Package outlook says what clients would see, from the reports of the speakers. The controller and
// the plugin both use it. It is pure.
//
//   - survey.go: which reports are current, and what do they show about the nodes?
//   - verdict.go: who announces a Service, and do its clients fail? Start with [Cluster.Judge].
//   - announcer.go and sessions.go: what do the speakers report about Services and routers?
//   - failure.go: do clients fail because of a node? ports.go: or because a port leads nowhere?
package outlook

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
	"github.com/herald-lb/herald/internal/report"
)

// hearsayLag is how much later than the speakers an observer learns that a node has lost the API
// server. They see its check falter, but report only the failure.
const hearsayLag = 7 * time.Second

// restartTime is how long the faults of a node count without a report. A report is deleted with the
// pod of its speaker.
const restartTime = time.Minute

// Input is what the API server shows about the nodes.
type Input struct {
	Nodes   []lb.Node
	Ready   map[lb.NodeName]bool
	Reports map[lb.NodeName]report.Node
	// Dead is true for the nodes that do not answer the other nodes.
	Dead map[lb.NodeName]bool
}

// Survey is what an observer knows about the nodes at one moment. It is immutable, and the zero
// value knows of no fault.
type Survey struct {
	// Known holds all evidence that is current.
	Known fitness.Nodes
	// Dead has only the dead nodes, and WithoutAPI only the living ones that have lost the API server.
	Dead, WithoutAPI map[lb.NodeName]bool
	// CutOff has the Ready nodes that say that they reach no other node. They may count as dead, too.
	CutOff map[lb.NodeName]bool
	// Sent holds what the Ready nodes say about their routes. It is nil unless the survey is troubled.
	Sent map[lb.NodeName]*report.Routes
	// unforwarded has the messages about the networks whose packets a node does not forward.
	unforwarded map[lb.NodeName][]unforwarded
	troubled    bool
}

type unforwarded struct {
	network netip.Prefix
	// others are the node's networks within that network, which it does not include.
	others  []netip.Prefix
	message string
}

// Observer follows the nodes over time. The zero value is ready for use.
type Observer struct {
	records map[lb.NodeName]fitness.Record
	faults  map[lb.NodeName]lastFaults
}

// lastFaults holds the bad signs in the last report of a node. "until" is 0 while that report exists.
type lastFaults struct {
	signs fitness.Signs
	until fitness.Time
}

// after returns what is left when the node has the given report. A speaker reports its links
// together with its first signs.
func (f lastFaults) after(r report.Node, now fitness.Time) lastFaults {
	switch {
	case r.Links != nil:
		return lastFaults{signs: r.Signs.OnlyBad()}
	case f == lastFaults{}:
		return f
	case f.until == 0:
		return lastFaults{signs: f.signs, until: now + restartTime}
	case now >= f.until:
		return lastFaults{}
	}
	return f
}

// Observe returns what is known now.
func (o *Observer) Observe(in Input, now fitness.Time) Survey {
	s := Survey{Known: fitness.Nodes{}, Dead: in.Dead, WithoutAPI: in.withoutAPI(), unforwarded: map[lb.NodeName][]unforwarded{}}
	records := map[lb.NodeName]fitness.Record{}
	faults := map[lb.NodeName]lastFaults{}
	for _, node := range in.Nodes {
		name := node.Name
		r := in.Reports[name]
		last := o.faults[name].after(r, now)
		if last.until != 0 {
			r.Signs = last.signs
		}
		switch {
		case s.WithoutAPI[name]:
			r.Signs = r.Signs.OnlyBad()
			r.Signs.API = fitness.Failed
		case !in.isUp(name):
			continue
		}
		faults[name] = last
		record := o.records[name]
		n := record.Observe(r.Signs, node.NetworkUnavailable, now)
		n.Address = fitness.AddressOf(node.Addresses)
		records[name] = record
		if s.WithoutAPI[name] {
			n.APIKnownUntil -= hearsayLag
		}
		s.Known[name] = n
		for _, u := range r.Unforwarded {
			s.unforwarded[name] = append(s.unforwarded[name], unforwardedOf(r, u))
		}
	}
	o.records = records
	o.faults = faults
	s.troubled = len(s.Dead) > 0 || hasFinding(s.Known)
	s.addOwnVerdicts(in)
	return s
}

// addOwnVerdicts adds what the speakers have decided about their own nodes.
func (s *Survey) addOwnVerdicts(in Input) {
	s.CutOff = map[lb.NodeName]bool{}
	sent := map[lb.NodeName]*report.Routes{}
	for name, r := range in.Reports {
		mayBeStale := !in.Ready[name] || s.WithoutAPI[name]
		if mayBeStale {
			continue
		}
		if r.CutOff {
			s.CutOff[name] = true
		}
		sent[name] = r.Routes
		s.troubled = s.troubled || r.Routes.HasLastChoice()
	}
	if s.troubled {
		s.Sent = sent
	}
}

// Deadlines returns the times at which the nodes need another Observe, even if nothing changes.
func (o *Observer) Deadlines(now fitness.Time) (out []fitness.Time) {
	for _, record := range o.records {
		deadline, exists := record.Deadline(now)
		if exists {
			out = append(out, deadline)
		}
	}
	for _, last := range o.faults {
		if last.until > now {
			out = append(out, last.until)
		}
	}
	return out
}

func (in Input) isUp(node lb.NodeName) bool { return in.Ready[node] && !in.Dead[node] }

// withoutAPI returns the nodes that a current report names. The report of a node that is named
// itself may be older than that.
func (in Input) withoutAPI() map[lb.NodeName]bool {
	namedBy := func(counts func(lb.NodeName) bool) map[lb.NodeName]bool {
		named := map[lb.NodeName]bool{}
		for witness, r := range in.Reports {
			for _, node := range r.WithoutAPI {
				if counts(witness) && node != witness && !in.Dead[node] {
					named[node] = true
				}
			}
		}
		return named
	}
	suspected := namedBy(in.isUp)
	return namedBy(func(witness lb.NodeName) bool { return in.isUp(witness) && !suspected[witness] })
}

func unforwardedOf(r report.Node, u report.Unforwarded) unforwarded {
	out := unforwarded{network: r.NetworkOf(u.Address), message: u.Message}
	if r.Links == nil {
		return out
	}
	for _, n := range r.Links.Networks {
		if n.Addr.Bits() > out.network.Bits() {
			out.others = append(out.others, n.Addr)
		}
	}
	return out
}

func (u unforwarded) includes(a netip.Addr) bool {
	return u.network.Contains(a) && !slices.ContainsFunc(u.others, func(p netip.Prefix) bool { return p.Contains(a) })
}

func hasFinding(nodes fitness.Nodes) bool {
	for name, n := range nodes {
		if n.IsSuspect() && len(nodes.Findings(name)) > 0 {
			return true
		}
	}
	return nodes.MissRoutes() // that is a finding of the node at the other end
}

// IsTroubled reports whether a node is dead or has a finding. Only then do the endpoints of a
// Service matter for [Survey.Failure].
func (s Survey) IsTroubled() bool { return s.troubled }

// IsCalm reports whether [Survey.Failure] blames no node for any Service.
func (s Survey) IsCalm() bool { return !s.troubled && len(s.unforwarded) == 0 }

// AddTo returns a view that ranks the nodes as the speakers do. They go by gossip, so a node that
// is not Ready may still take part.
func (s Survey) AddTo(v plan.View) plan.View {
	v.Fitness = s.Known
	if v.Speakers == nil {
		return v
	}
	speakers := slices.AppendSeq(slices.Clone(v.Speakers), maps.Keys(s.WithoutAPI))
	speakers = slices.DeleteFunc(speakers, func(node lb.NodeName) bool { return s.Dead[node] })
	slices.Sort(speakers)
	v.Speakers = slices.Compact(speakers)
	return v
}
