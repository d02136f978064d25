package report

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/fitness"
	"github.com/herald-lb/herald/internal/lb"
)

// Conditions returns the conditions that show a report to people. They have no times.
func Conditions(n Node) []metav1.Condition {
	return append(problemConditions(n), factConditions(n)...)
}

func condition(reason lb.Reason, lines []string) metav1.Condition {
	return metav1.Condition{Type: string(reason), Status: metav1.ConditionTrue, Reason: reason.InCamelCase(), Message: lb.Lines("", lines)}
}

// problemConditions returns one condition for each reason. One more holds all messages, because a
// column of "kubectl get" can show only one value.
func problemConditions(n Node) (out []metav1.Condition) {
	problems := map[lb.Reason][]string{}
	maps.Copy(problems, n.Problems)
	delete(problems, lb.NoUsableLink) // the condition "connected" shows it
	if n.ProxyDown {
		problems[lb.ProxyFailed] = []string{"the health check of kube-proxy fails: port 10256 on the loopback address"}
	}
	if n.Links != nil {
		problems[lb.NetworksLost] = n.Links.DescribeLost()
		problems[lb.ForwardingOff] = n.Links.describeNotForwarding()
	}
	var all []string
	for _, reason := range slices.Sorted(maps.Keys(problems)) {
		c := condition(reason, problems[reason])
		if c.Message != "" {
			out = append(out, c)
			all = append(all, strings.Split(c.Message, "\n")...)
		}
	}
	if len(all) > 0 {
		out = append(out, condition(lb.NodeProblems, all))
	}
	return out
}

// DescribeLost returns the message about the lost networks, if there are any.
func (l Links) DescribeLost() []string {
	if len(l.Lost) == 0 {
		return nil
	}
	return []string{"no connection on " + describeNetworks(l.Lost)}
}

func (l Links) describeNotForwarding() []string {
	if len(l.NotForwarding) == 0 {
		return nil
	}
	return []string{"these sysctls are 0: " + strings.Join(l.NotForwarding, ", ")}
}

// facts are the conditions that describe no problem, in the order in which they are written.
var facts = []lb.Reason{lb.AddressConflicts, lb.Checks, lb.Connected, lb.Gateways, lb.HostReport, lb.PauseTolerance, lb.Probed, lb.SilentNodes}

// factConditions returns the conditions about the node that have something to say.
func factConditions(n Node) (out []metav1.Condition) {
	lines := map[lb.Reason][]string{
		lb.AddressConflicts: encodeList(n.Conflicts, lb.MaxConflicts, describeConflict),
		lb.Checks:           describeChecks(n),
		lb.Gateways:         {strings.Join(encodeList(n.Gateways, maxItems, encodeAddress), ",")},
		lb.SilentNodes:      encodeList(n.Silences, maxSilences, describeSilence),
	}
	if n.Links != nil {
		lines[lb.Connected] = []string{describeNetworks(n.Links.Networks)}
	}
	if n.Host != nil {
		lines[lb.HostReport] = describeHost(*n.Host)
	}
	if t := n.PauseTolerance; t != nil {
		lines[lb.PauseTolerance] = []string{t.Duration.String() + ": " + t.Origin}
	}
	if n.Probe != nil {
		lines[lb.Probed] = describeProbe(*n.Probe)
	}
	hasNoLink := n.Links != nil && len(n.Links.Networks) == 0
	for _, reason := range facts {
		c := condition(reason, lines[reason])
		if reason == lb.Connected && hasNoLink {
			c.Status = metav1.ConditionFalse
			c.Reason = lb.NoUsableLink.InCamelCase()
			c.Message = "the node has no usable network interface"
		}
		if c.Message != "" {
			out = append(out, c)
		}
	}
	return out
}

func describeNetwork(n lb.Network) string { return n.Link + " " + n.Addr.String() }

func describeNetworks(networks []lb.Network) string {
	return strings.Join(encodeList(networks, maxNetworks, describeNetwork), ", ")
}

func describeConflict(c lb.Conflict) string {
	if c.Node == "" {
		return fmt.Sprintf("%s is used by %s", c.Address, c.MAC)
	}
	return fmt.Sprintf("%s is used by %s of node %s", c.Address, c.MAC, c.Node)
}

func describeSilence(s lb.Silence) string {
	if s.Over {
		return fmt.Sprintf("%s answers again", s.Node)
	}
	return fmt.Sprintf("%s is silent for %s", s.Node, s.For.Round(time.Millisecond))
}

func describeChecks(n Node) (lines []string) {
	if s := n.Signs; s != (fitness.Signs{}) {
		lines = append(lines, "kube-proxy: "+describeEvidence(s.Proxy), "API server: "+describeEvidence(s.API), "pod network: "+describeEvidence(s.AnyPodNetwork()))
	}
	routes := n.Signs.Routes
	if missing := slices.Concat(routes.IPv4.Missing.Names(), routes.IPv6.Missing.Names()); len(missing) > 0 {
		lines = append(lines, "no route to the pods of "+lb.JoinNames(lb.SortedSet(missing)))
	}
	if len(n.WithoutAPI) > 0 {
		lines = append(lines, "other nodes without the API server: "+lb.JoinNames(n.WithoutAPI))
	}
	return lines
}

func describeEvidence(e fitness.Evidence) string {
	switch e {
	case fitness.Unchecked:
		return "not checked"
	case fitness.Silent:
		return "has never answered"
	default:
		return string(e)
	}
}

func describeHost(h lb.Host) (lines []string) {
	if h.IPVS {
		lines = append(lines, "kube-proxy uses IPVS")
	}
	if h.KubeRouter {
		lines = append(lines, "link kube-dummy-if")
	}
	if h.Cilium {
		lines = append(lines, "link cilium_host")
	}
	if h.IgnoresExcludeLabel {
		lines = append(lines, "flag --ignore-exclude-lb")
	}
	for _, p := range h.Ports {
		lines = append(lines, fmt.Sprintf("port %s/%d", p.Protocol, p.Number))
	}
	for _, a := range h.Translated {
		lines = append(lines, "translated address "+a.String())
	}
	for _, n := range h.Networks {
		lines = append(lines, "network "+describeNetwork(n))
	}
	return lines[:min(len(lines), maxItems)]
}

func describeProbe(r lb.ProbeResult) []string {
	lines := []string{fmt.Sprint("request ", r.ID)}
	if r.ID == 0 {
		lines[0] = "no request yet"
	}
	if r.Progress.ID != 0 {
		lines = append(lines, fmt.Sprintf("working on request %d, report %d", r.Progress.ID, r.Progress.Count))
	}
	for _, mac := range r.Proxies {
		lines = append(lines, mac+" answers for every address")
	}
	return append(lines, encodeList(r.Used, lb.MaxConflicts, describeConflict)...)
}

// problemsIn returns the lines of the conditions that describe a problem of the node.
func problemsIn(conditions []metav1.Condition) (out map[lb.Reason][]string) {
	for _, c := range conditions {
		reason := lb.Explain(c.Reason).Reason
		if !isNodeProblem(reason) {
			continue
		}
		if out == nil {
			out = map[lb.Reason][]string{}
		}
		out[reason] = strings.Split(c.Message, "\n")
	}
	return out
}

func isNodeProblem(reason lb.Reason) bool {
	switch reason {
	case "", lb.Reconciled, lb.ConfigurationError, lb.NodeProblems:
		return false
	default:
		return !slices.Contains(facts, reason)
	}
}
