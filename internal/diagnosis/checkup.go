package diagnosis

import (
	"fmt"
	"net/netip"
	"slices"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"

	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

// Surroundings holds data about things that Herald depends on, or that can interfere with Herald. A field is nil if its data could not be read.
type Surroundings struct {
	// CiliumConfiguration is the ConfigMap kube-system/cilium-config.
	CiliumConfiguration *corev1.ConfigMap
	// Pods holds the pods of all namespaces.
	Pods []corev1.Pod
	// PoolCRD is the CRD of IPAddressPools.
	PoolCRD *apiextensionsv1.CustomResourceDefinition
	// Denied lists the permissions that Herald's service accounts need but lack, such as "controller to patch services/status".
	Denied   []string
	Policies Policies
	// Webhook is Herald's webhook configuration; it is empty if the cluster has none. WebhookEndpoints lists the pods that serve the webhook.
	Webhook          *admissionv1.ValidatingWebhookConfiguration
	WebhookEndpoints *discoveryv1.EndpointSliceList
	// Refusal is the API server's error for a deliberately invalid test object. It is "" if the API server accepted the object.
	Refusal *string
	// Heartbeats are the Leases of the kubelets.
	Heartbeats []coordinationv1.Lease
	// LAN maps each IP address that this machine queried with ARP or NDP to the MAC addresses that answered.
	LAN map[netip.Addr][]string
	// ThisNode is the node on which kubectl herald runs, or "" if this machine is not a node.
	ThisNode lb.NodeName
	// Addresses are the addresses of this machine, with the prefix lengths of their networks.
	Addresses []netip.Prefix
}

// Checkup is the result of all checks.
type Checkup struct {
	Verdict string  `json:"verdict"`
	Checks  []Check `json:"checks"`
	// APIAddresses is the same as in [Overview].
	APIAddresses []APIAddress `json:"apiServerAddresses,omitempty"`
	// Hints name possible causes of trouble that no check can confirm. They do not count as problems.
	Hints      []Problem    `json:"hints,omitempty"`
	Unreadable []Unreadable `json:"unreadable,omitempty"`
}

// Check is the result of one check. The check has passed if Problems and Skipped are both empty.
// A problem needs evidence that something fails or is invalid. A guess belongs in [Checkup.Hints].
type Check struct {
	Name     string    `json:"name"`
	Problems []Problem `json:"problems,omitempty"`
	Skipped  string    `json:"skipped,omitempty"`
}

// Checkup runs the checks of "kubectl herald doctor". Most of them look for problems outside of Herald's configuration.
func (d *Diagnosis) Checkup(s Surroundings) Checkup {
	pods := Check{Name: "Herald's pods are Ready", Problems: slices.Concat(d.findings(lb.NodeDead), podProblems(d.Cluster))}
	poolProblems, poolHints := splitWarnings(d.PoolWarnings())
	objects := Check{Name: "Configuration objects are valid", Problems: slices.Concat(d.configProblems(), d.refusedPeers(), poolProblems)}
	rivals := otherProgramHints(d.Namespace, s.Pods, s.CiliumConfiguration)
	configuration := append(config.Kinds(), "Node", "Namespace")
	gossip := d.checkReports("Speakers reach each other on the gossip port", lb.SpeakersUnreachable, lb.StatusContested)
	if len(gossip.Problems) == 0 && slices.ContainsFunc(d.podsOf(speaker), lacksGossip) {
		gossip.Skipped = "gossip is off"
	}
	out := Checkup{Unreadable: d.Unreadable, Checks: []Check{
		checkCRDs(d.Cluster, s.PoolCRD),
		d.needs(checkPermissions(d.Cluster, s.Denied), "Pod"),
		checkPolicies(d.Cluster, s.Policies),
		d.needs(pods, "Pod"),
		gossip,
		d.checkReports("Nodes are connected to their networks", lb.NoUsableLink, lb.NetworksLost, lb.TooManyNetworks),
		d.checkReports("Kernel settings of the nodes allow the traffic", lb.NodeMisconfigured),
	}}
	signs, hints := d.checkSigns()
	out.Checks = append(out.Checks, signs...)
	out.Checks = append(out.Checks,
		d.needs(objects, configuration...),
		d.needs(d.checkOverlaps(), "IPAddressPool", "Node"),
		checkWebhook(d.Cluster, s),
		d.needs(checkExcludedNodes(d.view), configuration...),
		d.checkRivals(rivals),
		d.checkOtherSpeakers(),
		checkClocks(s.Heartbeats),
		d.needs(d.checkLAN(s), "Service", "Node", "ServiceL2Status"),
	)
	out.Checks = append(out.Checks, d.checkFound()...)
	out.Checks = append(out.Checks, d.checkAPIAddresses()...)
	out.APIAddresses, _ = d.apiAddresses()
	_, nodeNotes := d.nodeFindings()
	risks := withNotes([]risk{
		{"a Service has no address", d.pendingNotes()},
		{"a Service lacks a speaker", d.speakerlessNotes()},
		{"Cilium may not support a pool or a Service", d.ciliumHints(s)},
		{"another load balancer may interfere", rivals},
		{"a node needs attention", nodeNotes},
	})
	risks = append(risks, d.risks()...)
	out.Hints = slices.Concat(
		poolHints, notesOf(risks), hints, mixedVersions(d.Cluster), d.doubtNotes(), s.Policies.notes(),
		d.firewallHints(s.Addresses), d.replyHints(), d.updateHints(),
	)
	failed, skipped := 0, 0
	for _, c := range out.Checks {
		switch {
		case len(c.Problems) > 0:
			failed++
		case c.Skipped != "":
			skipped++
		}
	}
	switch {
	case skipped == len(out.Checks):
		out.Verdict = "All checks were skipped."
		return out
	case failed == 0:
		out.Verdict = "No check found a problem"
	default:
		out.Verdict = fmt.Sprintf("%d of %d checks found a problem", failed, len(out.Checks))
	}
	if skipped > 0 {
		out.Verdict += ", " + Count(skipped, "was skipped", "were skipped")
	}
	out.Verdict += "."
	switch {
	case len(poolHints) > 0:
		out.Verdict += " A pool may not work as intended: see the hints."
	case len(risks) > 0 && failed == 0:
		out.Verdict += " But " + risks[0].summary + ": see the hints."
	}
	return out
}

// needs marks a check as skipped if at least one of the given kinds is unreadable and the check found no problem.
func (c Cluster) needs(check Check, kinds ...string) Check {
	missing := slices.DeleteFunc(slices.Clone(kinds), func(kind string) bool { return !c.lacks(kind) })
	if len(missing) > 0 && len(check.Problems) == 0 && check.Skipped == "" {
		check.Skipped = "could not read " + lb.JoinNames(missing)
	}
	return check
}

// checkReports returns a Check with the node problems that speakers report for the given reasons.
func (d *Diagnosis) checkReports(name string, reasons ...lb.Reason) Check {
	out := Check{Name: name, Problems: d.nodeProblems(reasons...)}
	if runsMetalLB(d.Cluster) {
		out.Skipped = metalLBRuns
	}
	return d.needs(out, "ConfigurationState")
}
