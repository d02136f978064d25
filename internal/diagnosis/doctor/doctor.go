// Package doctor holds the checks of "kubectl herald doctor": is Herald installed correctly, and
// does something in the cluster get in its way?
//
// checks.go lists the checks in the order in which users see them. Each is a function of a
// [diagnosis.Diagnosis] and the [Surroundings], in the file of its topic. A check fails only with
// evidence, and is skipped if its input is missing. Scripts match the names of the checks.
//
// The package is pure: cmd/kubectl-herald collects the surroundings.
package doctor

import (
	"fmt"
	"net/netip"
	"slices"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

// Surroundings holds data about things that Herald depends on, or that can interfere with Herald. A
// field is nil if its data could not be read.
type Surroundings struct {
	// CiliumConfiguration is the ConfigMap kube-system/cilium-config.
	CiliumConfiguration *corev1.ConfigMap
	// Pods holds the pods of all namespaces.
	Pods []corev1.Pod
	// PoolCRD is the CRD of IPAddressPools.
	PoolCRD *apiextensionsv1.CustomResourceDefinition
	// CRDs has the names of all CRDs.
	CRDs []metav1.PartialObjectMetadata
	// Denied lists the permissions that Herald's service accounts need but lack, such as
	// "controller to patch services/status".
	Denied   []string
	Policies diagnosis.Policies
	// Webhook is Herald's webhook configuration; it is empty if the cluster has none.
	// WebhookEndpoints lists the pods that serve the webhook.
	Webhook          *admissionv1.ValidatingWebhookConfiguration
	WebhookEndpoints *discoveryv1.EndpointSliceList
	// Refusal is the API server's error for a deliberately invalid test object. It is "" if the API
	// server accepted the object.
	Refusal *string
	// Heartbeats are the Leases of the kubelets.
	Heartbeats []coordinationv1.Lease
	// LAN maps each IP address that this machine queried with ARP or NDP to the MAC addresses that
	// answered.
	LAN map[netip.Addr][]string
	// DHCP is nil if this machine has not asked.
	DHCP *DHCP
	// ThisNode is the node on which kubectl herald runs, or "" if this machine is not a node.
	ThisNode lb.NodeName
	// Addresses are the addresses of this machine, with the prefix lengths of their networks.
	Addresses []netip.Prefix
}

// Checkup is the result of all checks.
type Checkup struct {
	Verdict string  `json:"verdict"`
	Checks  []Check `json:"checks"`
	// APIAddresses is the same as in [diagnosis.Overview].
	APIAddresses []diagnosis.APIAddress `json:"apiServerAddresses,omitempty"`
	// Hints name possible causes of trouble that no check can confirm. They do not count as problems.
	Hints      []diagnosis.Problem    `json:"hints,omitempty"`
	Unreadable []diagnosis.Unreadable `json:"unreadable,omitempty"`
}

// Check is the result of one check. The check has passed if Problems and Skipped are both empty.
// A problem needs evidence that something fails or is invalid. A guess belongs in [Checkup.Hints].
type Check struct {
	Name     string              `json:"name"`
	Problems []diagnosis.Problem `json:"problems,omitempty"`
	Skipped  string              `json:"skipped,omitempty"`
}

// Examine runs the checks of "kubectl herald doctor". Most of them look for problems outside of
// Herald's configuration.
func Examine(d *diagnosis.Diagnosis, s Surroundings) Checkup {
	e := newExam(d, s)
	risks := e.risks()
	out := Checkup{Checks: e.checks(), Hints: e.hints(risks), Unreadable: d.Unreadable}
	out.APIAddresses, _ = d.APIAddresses()
	out.Verdict = verdict(out.Checks, risks, len(e.notes.Pools) > 0)
	return out
}

// verdict sums up the checks, and names the most important hint.
func verdict(checks []Check, risks []diagnosis.Risk, doubtsPool bool) string {
	failed, skipped := 0, 0
	for _, c := range checks {
		switch {
		case len(c.Problems) > 0:
			failed++
		case c.Skipped != "":
			skipped++
		}
	}
	if skipped == len(checks) {
		return "All checks were skipped."
	}
	text := "No check found a problem"
	if failed > 0 {
		text = fmt.Sprintf("%d of %d checks found a problem", failed, len(checks))
	}
	if skipped > 0 {
		text += ", " + diagnosis.Count(skipped, "was skipped", "were skipped")
	}
	switch {
	case doubtsPool:
		return text + ". A pool may not work as intended: see the hints."
	case len(risks) > 0 && failed == 0:
		return text + ". But " + risks[0].Summary + ": see the hints."
	}
	return text + "."
}

// inDoubt marks a check without problems as skipped if there are hints against it.
func (c Check) inDoubt(hints []diagnosis.Problem) Check {
	if len(c.Problems) == 0 && len(hints) > 0 {
		c.Skipped = "cannot tell: see the hints"
	}
	return c
}

// needs marks a check as skipped if at least one of the given kinds is unreadable and the check
// found no problem.
func needs(d *diagnosis.Diagnosis, check Check, kinds ...string) Check {
	missing := slices.DeleteFunc(slices.Clone(kinds), func(kind string) bool { return !d.Lacks(kind) })
	if len(missing) > 0 && len(check.Problems) == 0 && check.Skipped == "" {
		check.Skipped = "could not read " + lb.JoinNames(missing)
	}
	return check
}
