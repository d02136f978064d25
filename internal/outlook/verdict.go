package outlook

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// Cluster is what the verdicts about all Services rest on.
type Cluster struct {
	Survey   Survey
	Config   lb.Config
	Sessions Sessions
	// Ready is nil if the Nodes are unknown. Planner is nil if some of the configuration is.
	Ready   map[lb.NodeName]bool
	Planner *plan.Planner
	// Stopped has the nodes whose speaker is known not to run. The controller reads no pods for that.
	Stopped map[lb.NodeName]bool
}

// Verdict says who announces a Service, and whether its clients fail.
type Verdict struct {
	// Reason and Message are about the announcement. They are empty if no node reports one:
	// [plan.Planner.ExplainUnannounced] then says why.
	Reason    lb.Reason
	Message   string
	Addresses []Address
	// Failure takes precedence over Reason.
	Failure Failure
}

// IsAnnounced reports whether at least one address is announced, or left to another program.
func (v Verdict) IsAnnounced() bool {
	return v.Reason == lb.Announced || v.Reason == lb.PartlyAnnounced || v.Reason == lb.AnnouncedExternally
}

// Address is an address of a Service, with the nodes that announce it.
type Address struct {
	Address     netip.Addr
	Layer2, BGP []lb.NodeName
	// Holders no longer announce it over layer 2, but keep their earlier clients.
	Holders []lb.NodeName
	// Peers get the route.
	Peers []lb.PeerName
	// External means that Herald leaves the announcement to another program.
	External bool
	// WhyNot is set if no node announces the address, and a report shows why.
	WhyNot plan.Unannounced
}

// Judge returns the verdict about a Service, from its sorted announcers. The ports are nil for a
// caller that does not know their endpoints.
func (c Cluster) Judge(svc plan.ServiceEndpoints, ports []Port, by []Announcer) Verdict {
	if c.isExternal(svc.Service, svc.Service.Addresses...) {
		return c.JudgeExternal(svc, ports)
	}
	by = c.current(by, svc.Service)
	v := Verdict{Failure: c.Survey.AllPodsDead(svc.Endpoints)}
	living := without(by, c.isDead)
	if len(living) == 0 && len(by) > 0 {
		v.Failure = cmp.Or(v.Failure, c.withoutSuccessor(svc.Service, by[0].Node))
		if v.Failure.Reason == "" { // the node that takes over reports that in a moment
			living = by
		}
	}
	for _, a := range svc.Service.Addresses {
		judged := Address{Address: a, External: true}
		if !c.isExternal(svc.Service, a) {
			judged = c.address(a, living)
		}
		v.Addresses = append(v.Addresses, judged)
	}
	ready := without(living, c.isNotReady)
	switch {
	case v.Failure.Reason != "":
	case len(living) == 0:
		v.Failure = missingPort(svc, ports)
	case len(ready) == 0:
		v.Reason = lb.NodeNotReady
		v.Message = "last reported announcers are NotReady: " + describeAnnouncers(living)
	default:
		entrances, unfit := c.entrances(svc, v.Addresses)
		preferred := without(ready, func(node lb.NodeName) bool { return unfit[node] != "" })
		v.Reason, v.Message = c.summarize(preferred, v.Addresses)
		v.Message += describeLastChoice(unfit)
		v.Failure = c.Survey.Failure(svc, ports, entrances)
	}
	return v
}

// JudgeExternal is Judge for a Service that another program announces. Nobody reports which nodes
// get its clients, so only its pods can show a failure.
func (c Cluster) JudgeExternal(svc plan.ServiceEndpoints, ports []Port) Verdict {
	v := Verdict{
		Reason:  lb.AnnouncedExternally,
		Message: "left to another program, which Herald does not check",
		Failure: cmp.Or(c.Survey.AllPodsDead(svc.Endpoints), missingPort(svc, ports)),
	}
	for _, a := range svc.Service.Addresses {
		v.Addresses = append(v.Addresses, Address{Address: a, External: true})
	}
	return v
}

func (c Cluster) isExternal(svc lb.Service, addresses ...netip.Addr) bool {
	return c.Planner != nil && c.Planner.IsAnnouncedExternally(svc, addresses...)
}

func (c Cluster) isDead(node lb.NodeName) bool { return c.Survey.Dead[node] }

func (c Cluster) isNotReady(node lb.NodeName) bool { return c.Ready != nil && !c.Ready[node] }

// withoutSuccessor returns a Failure if no node can take a Service over from a dead one.
func (c Cluster) withoutSuccessor(svc lb.Service, dead lb.NodeName) Failure {
	if c.Planner == nil || c.isNotReady(dead) || c.Planner.ExplainUnannounceable(svc).Reason == "" {
		return Failure{}
	}
	const format = "all connections fail: %s: %s, and no other node can announce the Service"
	return Failure{lb.NodeDead, fmt.Sprintf(format, dead, fitness.DeadText)}
}

// address returns who announces one address.
func (c Cluster) address(address netip.Addr, by []Announcer) Address {
	out := Address{Address: address}
	ofOtherFamily := func(peer lb.PeerName) bool { return !c.Config.Carries(peer, address) }
	var allDown []string
	var notReady plan.Unannounced
	for _, a := range by {
		switch {
		case a.skips(address):
		case c.isNotReady(a.Node):
			notReady.Reason = lb.NodeNotReady
			notReady.Message = fmt.Sprintf("the last announcing node, %s, is NotReady", a.Node)
		case a.OverLayer2():
			out.Layer2 = append(out.Layer2, a.Node)
			out.Holders = append(out.Holders, a.holdersOf(address)...)
		default:
			peers := slices.DeleteFunc(slices.Clone(a.Peers), ofOtherFamily)
			up, down := c.Sessions.split(a.Node, peers, lb.FamilyOf(address))
			allDown = append(allDown, down...)
			out.Peers = append(out.Peers, up...)
			if len(up) > 0 {
				out.BGP = append(out.BGP, a.Node)
			}
		}
	}
	out.Peers = lb.SortedSet(out.Peers)
	switch {
	case out.isAnnounced():
	case len(allDown) > 0:
		out.WhyNot.Reason = lb.SessionsDown
		out.WhyNot.Message = "no session carries its route: " + lb.JoinNames(allDown)
	default:
		out.WhyNot = cmp.Or(notReady, whySkipped(by, address))
	}
	return out
}

func (a Address) isAnnounced() bool { return len(a.Layer2)+len(a.BGP) > 0 || a.External }

// entrances returns the nodes that get the clients of each address. "unfit" has the nodes that
// announce but get none, each with the cause.
func (c Cluster) entrances(svc plan.ServiceEndpoints, addresses []Address) (out []Entrance, unfit map[lb.NodeName]string) {
	unfit = map[lb.NodeName]string{}
	for _, a := range addresses {
		e := Entrance{Address: a.Address, Holders: slices.DeleteFunc(slices.Clone(a.Holders), c.isDead)}
		// The speakers grade a node for each protocol separately: the two have different clients.
		add := func(nodes []lb.NodeName, findAvoided func(plan.ServiceEndpoints, Entrance) map[lb.NodeName]string) {
			living := slices.DeleteFunc(slices.Clone(nodes), c.isDead)
			avoided := findAvoided(svc, Entrance{Address: a.Address, Nodes: living})
			maps.Copy(unfit, avoided)
			isAvoided := func(node lb.NodeName) bool { return avoided[node] != "" }
			e.Nodes = append(e.Nodes, slices.DeleteFunc(living, isAvoided)...)
		}
		add(a.Layer2, c.Survey.unfit)
		add(a.BGP, c.Survey.lastChoice)
		out = append(out, e)
	}
	for _, e := range out {
		for _, node := range e.Nodes {
			delete(unfit, node)
		}
	}
	return out, unfit
}

// summarize names the announcers, and the addresses that they leave out.
func (c Cluster) summarize(by []Announcer, addresses []Address) (lb.Reason, string) {
	message, anyWorks := c.Sessions.describe(by)
	if !anyWorks {
		return lb.SessionsDown, message
	}
	missing := slices.DeleteFunc(slices.Clone(addresses), Address.isAnnounced)
	for _, a := range missing {
		why := cmp.Or(a.WhyNot.Message, "no working node reports that it announces this address")
		message += fmt.Sprintf("; %s is not announced: %s", a.Address, why)
	}
	switch len(missing) {
	case 0:
		return lb.Announced, message
	case len(addresses):
		return cmp.Or(missing[0].WhyNot.Reason, lb.AnnounceFailed), message
	}
	return lb.PartlyAnnounced, message
}

func describeLastChoice(unfit map[lb.NodeName]string) string {
	if len(unfit) == 0 {
		return ""
	}
	byCause := map[string][]lb.NodeName{}
	for node, cause := range unfit {
		byCause[cause] = append(byCause[cause], node)
	}
	var texts []string
	for _, cause := range slices.Sorted(maps.Keys(byCause)) {
		texts = append(texts, fmt.Sprintf("%s (%s)", lb.JoinNames(lb.SortedSet(byCause[cause])), cause))
	}
	return "; only the last choice: " + strings.Join(texts, ", ")
}
