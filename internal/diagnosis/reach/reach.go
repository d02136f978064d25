package reach

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

// Input describes one Service, and the machine from which it is tested.
type Input struct {
	Cluster diagnosis.Cluster
	Service *corev1.Service
	Slices  []discoveryv1.EndpointSlice
	Why     diagnosis.Explanation
	// Dead has the nodes that do not answer the speakers.
	Dead map[lb.NodeName]bool
	// Losses has the nodes that steadily lose the pings of the speakers.
	Losses []diagnosis.PacketLoss
	// Own has the addresses of this machine, with their networks.
	Own []netip.Prefix
	// Source returns the address from which this machine would connect. Without a route, the
	// result is not valid.
	Source func(to netip.Addr) netip.Addr
}

// Result is the answer of "kubectl herald test" for one Service.
type Result struct {
	Service string  `json:"service"`
	Outcome Outcome `json:"outcome"`
	// Part is set if the outcome is Failed, and the connections show where.
	Part    Part      `json:"part,omitempty"`
	Verdict string    `json:"verdict"`
	Remedy  string    `json:"remedy,omitempty"`
	Targets []*Target `json:"targets,omitempty"`
	// Notes has what "why" knows, and the limits of this test.
	Notes      []diagnosis.Problem    `json:"notes,omitempty"`
	Unreadable []diagnosis.Unreadable `json:"unreadable,omitempty"`
}

// Outcome sums up a test.
type Outcome string

// The outcomes.
const (
	Passed    Outcome = "passed"
	Failed    Outcome = "failed"
	NoVerdict Outcome = "noVerdict"
)

// Test tries a Service in up to two rounds. In each, connect must open the Wanted connections to
// all targets at the same time, and record their results.
func Test(in Input, connect func([]*Target)) Result {
	paths, leftOut := in.paths()
	connect(pending(paths))
	for _, p := range paths {
		p.planSecondRound()
	}
	connect(pending(paths))

	var findings []finding
	for _, p := range paths {
		p.dropMisleadingResults(in)
		findings = append(findings, p.judge())
	}
	r := in.sumUp(findings)
	r.Service = in.Why.Service
	r.Unreadable = in.Why.Unreadable
	isAuxiliary := func(t *Target) bool { return t.Kind == Kubelet || t.Kind == ClosedPort }
	r.Targets = slices.DeleteFunc(targetsOf(paths), isAuxiliary)
	r.Notes = slices.Concat(r.Notes, in.Why.Notes, in.lossNotes(r))
	for _, text := range slices.Concat(in.Why.Warnings, leftOut, in.limits()) {
		r.Notes = append(r.Notes, diagnosis.Problem{Message: text})
	}
	return r
}

// targetsOf returns each target once. The paths of both IP families share their pods.
func targetsOf(paths []*path) (out []*Target) {
	for _, p := range paths {
		for _, t := range slices.Concat(p.addresses, p.nodes, p.pods, p.kubelets, p.closedPorts) {
			if !slices.Contains(out, t) {
				out = append(out, t)
			}
		}
	}
	order := []Kind{Address, Node, Pod, Kubelet, ClosedPort}
	slices.SortStableFunc(out, func(a, b *Target) int {
		return slices.Index(order, a.Kind) - slices.Index(order, b.Kind)
	})
	return out
}

func pending(paths []*path) []*Target {
	isDone := func(t *Target) bool { return t.Wanted == 0 || t.NotTried != "" }
	return slices.DeleteFunc(targetsOf(paths), isDone)
}

// sumUp reports the first failure. A problem that the objects prove counts, too: a client can get
// answers from a stale ARP entry, or from another machine.
func (in Input) sumUp(findings []finding) Result {
	with := map[Outcome][]finding{}
	for _, f := range findings {
		with[f.outcome] = append(with[f.outcome], f)
	}
	name := in.Why.Service
	known := in.Why.Problem
	if len(with[Failed]) > 0 {
		f := with[Failed][0]
		r := Result{Outcome: Failed, Part: f.part, Remedy: f.remedy}
		r.Verdict = fmt.Sprintf("%s fails on %s: %s", name, f.path, f.text)
		deadNodeExplains := known != nil && known.Reason == string(lb.NodeDead) && f.part == ""
		switch {
		case deadNodeExplains, known != nil && f.part == PartAddress: // announcing is Herald's part, so it knows best
			r.Verdict += "; " + known.Message
			r.Remedy = cmp.Or(known.Remedy, f.remedy)
		case known != nil:
			r.Notes = []diagnosis.Problem{*known}
		}
		return r
	}
	if known != nil {
		return Result{Outcome: Failed, Verdict: known.Message, Remedy: known.Remedy}
	}
	open := with[NoVerdict]
	if len(with[Passed]) == 0 {
		open = append(open, with[skipped]...)
	}
	if len(open) > 0 {
		verdict := fmt.Sprintf("No verdict for %s on %s: %s", name, open[0].path, open[0].text)
		return Result{Outcome: NoVerdict, Verdict: verdict, Remedy: open[0].remedy}
	}
	if len(findings) == 0 {
		return Result{Outcome: NoVerdict, Verdict: "No verdict for " + name + ": it has no address"}
	}
	verdict := fmt.Sprintf("%s answers this machine on %s", name, pathsOf(with[Passed]))
	if len(with[skipped]) > 0 {
		verdict += "; not tried: " + pathsOf(with[skipped])
	}
	return Result{Outcome: Passed, Verdict: verdict}
}

func pathsOf(findings []finding) string {
	var names []string
	for _, f := range findings {
		names = append(names, f.path)
	}
	return lb.JoinNames(names)
}

// limits says why the connections of this machine may differ from those of other clients.
func (in Input) limits() (out []string) {
	isOfNode := func(own netip.Prefix) bool { return in.Cluster.NodeIPs[own.Addr()] != "" }
	if slices.ContainsFunc(in.Own, isOfNode) {
		out = append(out, "this machine is a node, so its connections need neither ARP nor a route: "+
			"also test from another machine")
	}
	if in.Service.Spec.SessionAffinity == corev1.ServiceAffinityClientIP {
		out = append(out, "with session affinity, each node sends this machine to only one pod")
	}
	return out
}
