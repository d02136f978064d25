package doctor

import (
	"slices"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

// poolSurvival is the answer that some pools have in common.
type poolSurvival struct {
	diagnosis.Survival
	pools []lb.PoolName
}

// survivalOfPools leaves out the pools whose addresses do not move.
func survivalOfPools(d *diagnosis.Diagnosis, around Surroundings) (out []poolSurvival) {
	survivals := d.Survivals()
	if survivals == nil {
		return nil
	}
	for _, pool := range d.View.Config.Pools {
		answer := withSettingsOfCilium(survivals.OfPool(pool), around)
		i := slices.IndexFunc(out, func(s poolSurvival) bool { return s.Survival == answer })
		switch {
		case i >= 0:
			out[i].pools = append(out[i].pools, pool.Name)
		case answer.Reason != diagnosis.NoOtherNode:
			out = append(out, poolSurvival{answer, []lb.PoolName{pool.Name}})
		}
	}
	return out
}

// withSettingsOfCilium decides what the speakers cannot see: whether Cilium takes the Services
// from a kube-proxy that still runs.
func withSettingsOfCilium(answer diagnosis.Survival, s Surroundings) diagnosis.Survival {
	if answer.Caveat != diagnosis.UnlessCiliumIsProxy || s.CiliumConfiguration == nil {
		return answer
	}
	if _, isProxy := ciliumProxy(s); isProxy {
		return diagnosis.CanBreak(string(lb.FilterNoEffect), "Cilium's kubeProxyReplacement is on",
			"Give clients timeouts or TCP keepalives. The filter for dead pods has no effect either.")
	}
	answer.Caveat = ""
	return answer
}

// checkSurvival never finds a problem, because all else works without the second chance.
func checkSurvival(all []poolSurvival) Check {
	if len(all) == 0 {
		return Check{}
	}
	check := Check{Name: "Open TCP connections survive a move"}
	switch {
	case slices.ContainsFunc(all, func(s poolSurvival) bool { return !s.Survive && !s.Unknown }):
		check.Skipped = "no, they can break: see the hints"
	case slices.ContainsFunc(all, isUnconfirmed):
		check.Skipped = "not confirmed: see the hints"
	}
	return check
}

func isUnconfirmed(s poolSurvival) bool {
	return s.Unknown || s.Caveat == diagnosis.UnlessCiliumIsProxy
}

func survivalHints(all []poolSurvival) (out []diagnosis.Problem) {
	for _, s := range all {
		if !s.Survive || s.Caveat != "" {
			message := "IPAddressPool " + lb.JoinNames(s.pools) + ": " + s.Message
			out = append(out, diagnosis.Problem{Message: message, Reason: s.Reason, Remedy: s.Remedy})
		}
	}
	return out
}

// effectOfUpdate says what an update of the speakers does to clients without graceful restart.
func effectOfUpdate(d *diagnosis.Diagnosis, all []poolSurvival) string {
	const breaks = "an update of the speakers breaks open connections over BGP"
	var surviving []lb.PoolName
	for _, s := range all {
		if s.Survive {
			surviving = append(surviving, s.pools...)
		}
	}
	for _, pool := range d.View.Config.Pools {
		_, overBGP := d.AdvertisementsOf(pool.Name)
		if len(overBGP) > 0 && pool.Nodes == nil && !slices.Contains(surviving, pool.Name) {
			return breaks
		}
	}
	return "an update of the speakers interrupts their routes (TCP connections stay, UDP flows move)"
}
