package doctor

import (
	"slices"

	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/diagnosis"
)

// exam holds the input of the checks, and the findings that checks and hints have in common.
type exam struct {
	d        *diagnosis.Diagnosis
	s        Surroundings
	problems diagnosis.Problems
	notes    diagnosis.Notes
	// rivals are the hints at other load balancers.
	rivals []diagnosis.Problem
	// versions are the hints at an update that is under way.
	versions []diagnosis.Problem
	// survival says for the pools whether open connections survive a move.
	survival []poolSurvival
}

func newExam(d *diagnosis.Diagnosis, s Surroundings) exam {
	return exam{
		d: d, s: s, problems: d.Problems(), notes: d.Notes(),
		rivals:   otherProgramHints(d.Namespace, s.Pods, s.CiliumConfiguration),
		versions: mixedVersions(d.Cluster),
		survival: survivalOfPools(d, s),
	}
}

// checks runs all checks, in the order in which users see them. A check that does not apply to the
// cluster returns no name, and is left out.
func (e exam) checks() []Check {
	d, s := e.d, e.s
	all := []Check{
		checkCRDs(d.Cluster, s.PoolCRD),
		needs(d, checkPermissions(d.Cluster, s.Denied), "Pod"),
		checkPolicies(d.Cluster, s.Policies),
		e.checkPods(),
		checkGossip(d),
		checkNetworks(d),
		checkKernels(d),
		checkSign(d, proxySign, e.problems.Nodes),
		checkSign(d, podNetworkSign, e.problems.Nodes),
		checkSign(d, apiSign, e.problems.Nodes),
		checkStrictARP(d),
		checkSurvival(e.survival),
		e.checkConfiguration("Configuration objects are valid", e.problems.Configuration),
		needs(d, checkOverlaps(d), "IPAddressPool", "Node"),
		checkWebhook(d.Cluster, s),
		e.checkConfiguration("Nodes are allowed to announce addresses", e.problems.ExcludedNodes),
		checkRivals(d, e.problems.Rivals, e.rivals),
		checkOtherSpeakers(d),
		checkClocks(s.Heartbeats),
		needs(d, checkLAN(d, s), "Service", "Node", "ServiceL2Status"),
		checkDHCP(d.View.Config.Pools, s.DHCP),
		checkCilium(d, s),
		checkFound(d),
		checkAPIAddresses(d.Cluster),
	}
	return slices.DeleteFunc(all, func(c Check) bool { return c.Name == "" })
}

// risks returns the hints that the verdict may name, the most important first.
func (e exam) risks() []diagnosis.Risk {
	return e.d.Risks([]diagnosis.Risk{
		{Summary: "a Service has no address", Notes: e.notes.Pending},
		{Summary: "a Service lacks a speaker", Notes: e.notes.Speakerless},
		{Summary: "Cilium may not support a pool or a Service", Notes: ciliumHints(e.d, e.s)},
		{Summary: "another load balancer may interfere", Notes: e.rivals},
		{Summary: "a node needs attention", Notes: e.notes.Nodes},
	}...)
}

// hints returns all hints, in the order in which users see them.
func (e exam) hints(risks []diagnosis.Risk) []diagnosis.Problem {
	d, s := e.d, e.s
	effect := effectOfUpdate(d, e.survival)
	return slices.Concat(
		e.notes.Pools,
		diagnosis.NotesOf(risks),
		signHints(d, e.problems.Nodes, slices.Concat(e.notes.Nodes, e.notes.PodNetwork)),
		e.versions,
		e.notes.Sessions,
		s.Policies.Notes(),
		firewallHints(d, s.Addresses),
		e.notes.Replies,
		e.notes.Filter,
		routeHints(d, s),
		survivalHints(e.survival),
		updateHints(d, effect),
		holdTimeHints(d),
		restartHints(d, effect),
		priorityHints(d),
	)
}

func (e exam) checkPods() Check {
	out := Check{Name: "Herald's pods are Ready and run the same version", Problems: e.problems.Pods}
	if len(out.Problems) == 0 && len(e.versions) > 0 {
		out.Skipped = "an update may be under way: see the hints"
	}
	return needs(e.d, out, "Pod")
}

// checkConfiguration returns a check that needs the whole configuration to pass.
func (e exam) checkConfiguration(name string, problems []diagnosis.Problem) Check {
	kinds := append(config.Kinds(), "Node", "Namespace")
	return needs(e.d, Check{Name: name, Problems: problems}, kinds...)
}
