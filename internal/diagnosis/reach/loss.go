package reach

import (
	"slices"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

// failing returns the addresses and nodes that have failed a connection.
func (p *path) failing() []*Target {
	return slices.DeleteFunc(slices.Concat(p.addresses, p.nodes), func(t *Target) bool { return !fails(t) })
}

// lossExplains reports whether a lossy link explains all failures. Loss refuses no connection, and
// lets some pass. The speakers must have found it on the way, or a connection must have hung after
// its handshake, which a broken way to a pod never lets through.
func (p *path) lossExplains() bool {
	failing := p.failing()
	hasOtherCause := func(t *Target) bool { return refuses(t) || !answers(t) }
	if len(failing) == 0 || slices.ContainsFunc(failing, hasOtherCause) || slices.ContainsFunc(p.pods, fails) {
		return false
	}
	avoidsLoss := func(t *Target) bool { return len(p.lossesBefore(t)) == 0 }
	return slices.ContainsFunc(failing, stalls) || !slices.ContainsFunc(failing, avoidsLoss)
}

// lossesBefore returns the known losses on the way from this machine through a target to the pods.
func (p *path) lossesBefore(t *Target) []diagnosis.PacketLoss {
	entries := p.announcers
	if t.Kind == Node {
		entries = []lb.NodeName{lb.NodeName(t.Name)}
	}
	isOnTheWay := func(n lb.NodeName) bool {
		return slices.Contains(entries, n) || !p.isLocal && p.endpoints.onNode[n] > 0
	}
	return lb.Filter(p.losses, func(loss diagnosis.PacketLoss) bool {
		return slices.ContainsFunc(loss.Nodes, isOnTheWay)
	})
}

func (p *path) judgeLoss() finding {
	failing := p.failing()
	text := "some connections to " + lb.JoinNames(namesOf(failing, fails)) + " are slow or hang"
	for _, t := range failing {
		if losses := p.lossesBefore(t); len(losses) > 0 {
			return p.failure(PartLink, text+"; "+losses[0].Message, losses[0].Remedy)
		}
	}
	return p.failure("", text+", as if packets are lost",
		"Look for packet loss between this machine and the nodes, as from a bad cable or weak Wi-Fi. "+
			"If there is none, a stateful firewall may see only some of the replies.")
}

// lossNotes returns the known losses, unless the verdict blames them. A few connections can pass a
// lossy link by luck.
func (in Input) lossNotes(r Result) (out []diagnosis.Problem) {
	if r.Part == PartLink {
		return nil
	}
	for _, loss := range in.Losses {
		out = append(out, loss.Problem)
	}
	return out
}
