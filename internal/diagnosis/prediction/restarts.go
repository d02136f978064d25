package prediction

import (
	"fmt"
	"slices"

	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

// restarts predicts the sessions that restart. It leaves out those that are down anyway.
func restarts(now, then settled) (out []config.Restart) {
	before := config.Peering{Peers: now.View.Config.Peers, Nodes: now.View.Nodes}
	after := config.Peering{Peers: withChangedPasswords(then.Diagnosis), Nodes: then.View.Nodes}
	for _, r := range config.Restarts(before, after) {
		r.Nodes = slices.DeleteFunc(r.Nodes, func(n lb.NodeName) bool {
			return !now.View.HasSpeaker(n) || now.IsSessionDown(n, r.Peer)
		})
		if len(r.Nodes) > 0 {
			out = append(out, r)
		}
	}
	return out
}

// withChangedPasswords returns the peers, with another placeholder for the password in each of the
// ChangedSecrets.
func withChangedPasswords(d *diagnosis.Diagnosis) []lb.Peer {
	peers := slices.Clone(d.View.Config.Peers)
	for _, name := range d.ChangedSecrets {
		for i := range peers {
			if peers[i].Password == lb.UnknownPassword(name) {
				peers[i].Password = lb.UnknownPassword(name + "/changed")
			}
		}
	}
	return peers
}

// describeRestarts returns the part of a verdict that is about restarts.
func describeRestarts(all []config.Restart, connections []Connections) string {
	canBreak := func(c Connections) bool { return !c.Survive }
	withoutRoutes := "Open connections may break."
	if len(connections) > 0 && !slices.ContainsFunc(connections, canBreak) {
		withoutRoutes = "Routers drop their routes meanwhile."
	}
	var nodes []lb.NodeName
	verb := "may restart"
	effect := "Routers with graceful restart keep the routes."
	for _, r := range all {
		nodes = append(nodes, r.Nodes...)
		if !r.OnlyIfPasswordDiffers {
			verb = "restarts"
		}
		if r.MayBreakConnections {
			effect = withoutRoutes
		}
	}
	return fmt.Sprintf("This change %s BGP sessions on %s. %s", verb, diagnosis.Count(len(lb.SortedSet(nodes)), "node", "nodes"), effect)
}
