package diagnosis

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// Survival says whether open TCP connections survive a move of their address or route.
type Survival struct {
	// Survive is false if they can break, or if that is Unknown.
	Survive bool `json:"survive"`
	Unknown bool `json:"unknown,omitempty"`
	// Reason is set unless they survive: a state of [lb.SecondChance], or a constant below.
	Reason string `json:"reason,omitempty"`
	// Caveat can be set if they survive: [LostCanHang], [UnlessCiliumIsProxy] or needsAllUplinks.
	Caveat  string `json:"caveat,omitempty"`
	Message string `json:"message"`
	Remedy  string `json:"remedy,omitempty"`
}

// The values of [Survival.Reason] that no speaker reports.
const (
	// NoOtherNode is no fault: with fewer than two nodes, nothing moves.
	NoOtherNode    = "noOtherNode"
	HopsNotProven  = "hopsNotProven"
	notReportedYet = "notReportedYet"
	olderSpeaker   = "olderSpeaker"
	poolOmitted    = "poolOmitted"
	severalSubnets = "severalSubnets"
	tunnelPartlyOn = "tunnelPartlyOn"
	tooManyNodes   = "tooManyNodes"
	nodeAddresses  = "nodeAddresses"
	noTCPPort      = "noTCPPort"
)

// needsAllUplinks is the caveat for nodes with several uplinks, without the tunnel.
const needsAllUplinks = "needsAllUplinks"

// CanBreak returns the answer for connections that have no second chance.
func CanBreak(reason, cause, remedy string) Survival {
	message := "TCP connections can break in a move: " + cause
	return Survival{Reason: reason, Message: message, Remedy: remedy}
}

// NotKnownYet returns the answer for as long as the speakers may still prove their hops.
func NotKnownYet(cause, remedy string) Survival {
	message := "unknown whether TCP connections survive a move: " + cause
	return Survival{Unknown: true, Reason: notReportedYet, Message: message, Remedy: remedy}
}

var (
	survives = Survival{
		Survive: true, Message: "TCP connections survive a move, while their pod and their entry node run",
	}
	staysPut = Survival{Reason: NoOtherNode, Message: "no other node can take over, so nothing moves"}
)

// worse returns the answer that matters more to users.
func (s Survival) worse(other Survival) Survival {
	if other.severity() > s.severity() {
		return other
	}
	return s
}

func (s Survival) severity() int {
	switch {
	case s.Reason == NoOtherNode:
		return 0
	case s.Survive && s.Caveat == "":
		return 1
	case s.Survive:
		return 2
	case s.Unknown:
		return 3
	}
	return 4
}

// Survivals gives all commands their [Survival]. It judges the addresses that have the same pool,
// advertisements and network only once.
type Survivals struct {
	d *Diagnosis
	// serving has the nodes that can have clients.
	serving  map[lb.NodeName]bool
	networks []netip.Prefix
	judged   map[survivalKey]Survival
}

type survivalKey struct {
	pool           lb.PoolName
	advertisements string
	network        netip.Prefix
}

// Survivals returns nil if the user cannot read the configuration or the reports. Nodes with the
// exclude label count only if they are among the drained ones, which still have clients.
func (d *Diagnosis) Survivals(drained ...lb.NodeName) *Survivals {
	if !d.complete || d.Lacks("ConfigurationState") {
		return nil
	}
	s := &Survivals{d: d, serving: map[lb.NodeName]bool{}, judged: map[survivalKey]Survival{}}
	for _, n := range d.View.Nodes {
		runs := d.Ready[n.Name] && !d.Survey.Dead[n.Name] && d.View.HasSpeaker(n.Name)
		hasClients := !d.View.Excludes(n) || slices.Contains(drained, n.Name)
		s.serving[n.Name] = runs && hasClients
		for _, network := range d.subnetsOf(n.Name) {
			s.networks = append(s.networks, network.Addr)
		}
	}
	slices.SortFunc(s.networks, netip.Prefix.Compare)
	s.networks = slices.Compact(s.networks)
	return s
}

// OfService returns the answer for some addresses of a Service.
func (s *Survivals) OfService(svc Service, addresses []netip.Addr) Survival {
	if svc.OnNodes {
		const message = "they end with their node, because the addresses of nodes do not move"
		return Survival{Reason: nodeAddresses, Message: message}
	}
	selects := func(selectors lb.Selectors) bool { return selectors.EmptyOrMatch(svc.Labels) }
	out := staysPut
	for _, a := range addresses {
		out = out.worse(s.ofAddress(s.d.View.PoolOf(svc.Service, a), a, selects))
	}
	var protocols []string
	for _, port := range svc.Ports {
		protocols = append(protocols, port.Protocol)
	}
	others := slices.DeleteFunc(lb.SortedSet(protocols), func(p string) bool { return p == "TCP" })
	hasTCP := slices.ContainsFunc(svc.Ports, func(p lb.Port) bool { return p.Protocol == "TCP" })
	if len(others) == 0 || out.Reason == NoOtherNode {
		return out
	}
	flows := lb.JoinAll(others) + " flows can get another pod in a move"
	if !hasTCP {
		return Survival{Reason: noTCPPort, Message: flows + ": only TCP has a second chance"}
	}
	out.Message += "; " + flows
	return out
}

// OfPool returns the answer for all ranges and advertisements of a pool.
func (s *Survivals) OfPool(pool lb.Pool) Survival {
	out := staysPut
	for _, r := range pool.Ranges {
		out = out.worse(s.ofAddress(pool.Name, r.First, func(lb.Selectors) bool { return true }))
	}
	return out
}

func (s *Survivals) ofAddress(pool lb.PoolName, a netip.Addr, selects func(lb.Selectors) bool) Survival {
	key := survivalKey{pool: pool}
	key.network, _ = a.Prefix(0)
	for _, network := range s.networks {
		if network.Bits() > key.network.Bits() && network.Contains(a) {
			key.network = network
		}
	}
	var layer2 []lb.L2Advertisement
	for _, ad := range s.d.advertisements[pool].Layer2 {
		if selects(ad.ServiceSelectors) {
			layer2 = append(layer2, *ad)
			key.advertisements += fmt.Sprintln("layer2", ad.Name)
		}
	}
	var bgp []lb.BGPAdvertisement
	for _, ad := range s.d.advertisements[pool].BGP {
		if selects(ad.ServiceSelectors) {
			bgp = append(bgp, *ad)
			key.advertisements += fmt.Sprintln("bgp", ad.Name)
		}
	}
	if _, known := s.judged[key]; !known {
		overLayer2 := s.d.judgeRing(pool, a, s.entriesOverLayer2(layer2, a))
		overBGP := s.d.judgeRing(pool, a, s.entriesOverBGP(bgp, a))
		s.judged[key] = overLayer2.worse(overBGP)
	}
	return s.judged[key]
}
