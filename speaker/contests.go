package main

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
)

// contestMonitor reports which programs keep changing the status objects of this node.
type contestMonitor struct {
	*reporter
	options options
	// contestedBy holds functions that return, for each kind of status object, the programs that keep changing objects of that kind. No two functions
	// return the same kind.
	contestedBy []func() map[string][]string
}

// Start runs until ctx ends.
func (m *contestMonitor) Start(ctx context.Context) error {
	for wake.Pause(ctx, ringCheckInterval) {
		contested := map[string][]string{}
		for _, by := range m.contestedBy {
			maps.Copy(contested, by())
		}
		m.reportNodeProblems(lb.StatusContested, contestProblems(contested, m.layer2Statuses.Rivals(), m.options.gossip.bindPort))
	}
	return nil
}

// contestProblems returns one message for each kind and program. rivals are the nodes that announce the same Services as this node.
// If there are rivals, the message about ServiceL2Statuses names the rivals instead of the programs.
func contestProblems(programs map[string][]string, rivals []string, port int) []string {
	var out []string
	for _, kind := range slices.Sorted(maps.Keys(programs)) {
		if kind == "ServiceL2Status" && len(rivals) > 0 {
			out = append(out, fmt.Sprintf("other nodes announce the same Services as this node: %s. Allow port %d, TCP and UDP, between all nodes", lb.JoinNames(rivals), port))
			continue
		}
		for _, program := range programs[kind] {
			out = append(out, fmt.Sprintf("%s keeps changing objects of kind %s", program, kind))
		}
	}
	return out
}
