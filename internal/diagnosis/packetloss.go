package diagnosis

import (
	"fmt"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report"
)

// PacketLoss is a link that steadily loses packets.
type PacketLoss struct {
	// Nodes has the node with the bad link, or all that may have it if the pings cannot tell.
	Nodes []lb.NodeName
	Problem
}

// PacketLosses finds the nodes with a bad link. Both ends of a path see its loss, so the fault is
// at the end that loses pings with more nodes. That node must also lose pings in both directions:
// a firewall that limits the pings to a node leaves its own pings alone.
func (d *Diagnosis) PacketLosses() (out []PacketLoss) {
	partners, inBothDirections := d.lossyPartners()
	var undecided []lb.NodeName
	for _, node := range inBothDirections {
		most := 0
		for _, partner := range partners[node] {
			most = max(most, len(partners[partner]))
		}
		switch own := len(partners[node]); {
		case own > most:
			message := fmt.Sprintf("%s steadily loses packets%s: some pings between it and %s are lost",
				node, d.lossyLinksOf(node), lb.JoinNames(partners[node]))
			out = append(out, d.packetLoss(message, node))
		case own == most:
			undecided = append(undecided, node)
		}
	}
	if len(undecided) > 1 {
		message := fmt.Sprintf("one of %s steadily loses packets, or the network between them does: "+
			"the pings cannot tell which", lb.JoinNames(undecided))
		out = append(out, d.packetLoss(message, undecided...))
	}
	return out
}

// lossyPartners returns the nodes with which each node loses pings, whichever end reports it. It
// also returns the nodes that both report loss and are reported. All lists are sorted.
func (d *Diagnosis) lossyPartners() (partners map[lb.NodeName][]lb.NodeName, both []lb.NodeName) {
	partners = map[lb.NodeName][]lb.NodeName{}
	isReported := map[lb.NodeName]bool{}
	reporters := d.nodesReporting(func(r report.Node) bool { return len(r.LossyPaths) > 0 })
	reporters = slices.DeleteFunc(reporters, func(n lb.NodeName) bool { return d.Survey.WithoutAPI[n] })
	for _, from := range reporters {
		for _, p := range d.States[from].LossyPaths {
			partners[from] = lb.SortedSet(append(partners[from], p.Node))
			partners[p.Node] = lb.SortedSet(append(partners[p.Node], from))
			isReported[p.Node] = true
		}
	}
	return partners, slices.DeleteFunc(reporters, func(n lb.NodeName) bool { return !isReported[n] })
}

// lossyLinksOf returns a text such as " on eth0", or "" for a tunnel.
func (d *Diagnosis) lossyLinksOf(node lb.NodeName) string {
	var links []string
	for _, p := range d.States[node].LossyPaths {
		if p.Link != "" {
			links = append(links, p.Link)
		}
	}
	if len(links) == 0 {
		return ""
	}
	return " on " + lb.JoinNames(lb.SortedSet(links))
}

func (d *Diagnosis) packetLoss(message string, nodes ...lb.NodeName) PacketLoss {
	command := GetCommand(d.Namespace, "configurationstates.metallb.io -o yaml")
	return PacketLoss{Nodes: nodes, Problem: NewProblem(string(lb.PacketLoss), message, command)}
}
