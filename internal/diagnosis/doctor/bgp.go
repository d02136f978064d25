package doctor

import (
	"slices"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

// checkFound returns no check unless a peer depends on what the nodes find.
func checkFound(d *diagnosis.Diagnosis) []Check {
	if !slices.ContainsFunc(d.View.Config.Peers, diagnosis.DependsOnNode) {
		return nil
	}
	lacking := slices.DeleteFunc(d.BGPSessions().Sessions, func(s diagnosis.Session) bool {
		return s.Problem == nil || s.Problem.Reason != string(lb.NoGateway) && s.Problem.Reason != string(lb.InvalidNodeASN)
	})
	check := Check{Name: "Nodes find their BGP routers and AS numbers", Problems: diagnosis.SessionProblems(lacking)}
	return []Check{needs(d, check, "BGPSessionState", "Node")}
}

// checkOtherSpeakers fails if a speaker has found another program's session with its router.
func checkOtherSpeakers(d *diagnosis.Diagnosis) Check {
	keptOut := slices.DeleteFunc(d.BGPSessions().Sessions, func(s diagnosis.Session) bool {
		return s.Problem == nil || s.Problem.Reason != string(lb.ConflictingSession)
	})
	out := Check{Name: "No network plugin has BGP sessions with the same routers", Problems: diagnosis.SessionProblems(keptOut)}
	return needs(d, out, "BGPSessionState")
}

// updateHints returns a hint if routers lose the routes of a node while its speaker restarts.
func updateHints(d *diagnosis.Diagnosis) []diagnosis.Problem {
	var peers []lb.PeerName
	for _, p := range d.View.Config.Peers {
		isSelected := slices.ContainsFunc(d.View.Config.BGPAdvertisements, func(ad lb.BGPAdvertisement) bool { return ad.SelectsPeer(p.Name) })
		if isSelected && len(p.Nodes) > 0 && !p.GracefulRestart {
			peers = append(peers, p.Name)
		}
	}
	if len(peers) == 0 {
		return nil
	}
	return []diagnosis.Problem{{
		Message: "an update of the speakers breaks open connections over BGP, because enableGracefulRestart is off in BGPPeer " + lb.JoinNames(peers),
		Remedy:  `Add "enableGracefulRestart: true" at a quiet time: that restarts the sessions once. See "Graceful restart" in the documentation of BGP.`,
	}}
}
