package diagnosis

import (
	"fmt"
	"math"
	"strings"

	"github.com/herald-lb/herald/internal/lb"
)

// NodeRows returns the name and the verdicts of each node. Nodes with the same verdicts share one row.
func NodeRows(nodes []NodeVerdict) [][]string {
	var rows [][]string
	for _, n := range nodes {
		rows = append(rows, []string{string(n.Node), n.Layer2, n.BGP})
	}
	return MergeRows(rows)
}

// MergeRows merges rows that differ only in their first cell (the node name). This keeps tables
// short in a cluster with hundreds of nodes.
func MergeRows(rows [][]string) [][]string {
	var out [][]string
	for _, same := range groupBy(rows, func(row []string) string { return strings.Join(row[1:], "\n") }) {
		var nodes []string
		for _, row := range same {
			nodes = append(nodes, row[0])
		}
		out = append(out, append([]string{lb.JoinNames(nodes)}, same[0][1:]...))
	}
	return out
}

// InUse returns how many addresses are in use, such as "3 of 51", or "" for a pool without
// addresses of the family.
func InUse(assigned, available int64) string {
	switch {
	case assigned == 0 && available == 0:
		return ""
	case available == math.MaxInt64:
		return fmt.Sprint(assigned)
	}
	return fmt.Sprintf("%d of %d", assigned, assigned+available)
}
