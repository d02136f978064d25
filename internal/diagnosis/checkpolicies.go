package diagnosis

import "github.com/herald-lb/herald/internal/lb"

// Confinement is the result of a forbidden request in the name of a service account.
type Confinement int

// A service account is Confined if RBAC or an admission policy refuses the request.
const (
	Untested Confinement = iota
	Confined
	Unconfined
)

// Policies holds the results for Herald's two admission policies.
type Policies struct {
	Controller, Speaker Confinement
	// WithoutRBAC means that the API server permits everything to everybody.
	WithoutRBAC bool
}

func (p Policies) notes() []Problem {
	if !p.WithoutRBAC {
		return nil
	}
	return []Problem{{
		Message: "the cluster has no RBAC, so every pod may do everything, and no admission policy can confine Herald",
		Remedy:  `Herald works without it. To turn it on in MicroK8s, run "microk8s enable rbac".`,
	}}
}

// checkPolicies names the missing guards. The controller knows its own, so users see these even if they may send no dry runs.
func checkPolicies(c Cluster, p Policies) Check {
	out := Check{Name: "Admission policies confine Herald's service accounts"}
	if runsMetalLB(c) {
		out.Skipped = metalLBRuns
		return out
	}
	if p.WithoutRBAC && len(c.MissingGuards) == 0 {
		out.Skipped = "the cluster has no RBAC"
		return out
	}
	const command = "kubectl get validatingadmissionpolicies,validatingadmissionpolicybindings"
	switch {
	case len(c.MissingGuards) > 0 && !c.hasOldConditions():
		for _, message := range c.MissingGuards {
			out.Problems = append(out.Problems, newProblem(string(lb.GuardMissing), message, getCommand(c.Namespace, "configurationstate controller -o yaml")))
		}
	case p.Controller == Unconfined:
		out.Problems = append(out.Problems, Problem{
			Message: "no admission policy confines the controller: its token can change the labels and addresses of all pods, and it marks no pods of dead nodes",
			Remedy:  "Apply the policy dead-pods and its binding. If you write the roles yourself, give the controller the verb mark-only for pods/status, and no wildcard.",
			Command: command,
		})
	}
	if p.Speaker == Unconfined && !p.WithoutRBAC {
		out.Problems = append(out.Problems, Problem{
			Message: "no admission policy confines the speakers: the token of one can forge the reports of all nodes",
			Remedy:  "Apply the policy speaker-reports and its binding. If you write the roles yourself, give the speakers the verb own-node-only, and no wildcard.",
			Command: command,
		})
	}
	if len(out.Problems) == 0 && (p.Controller == Untested || p.Speaker == Untested) {
		out.Skipped = "could not send a dry run as the service accounts of Herald's pods"
	}
	return out
}
