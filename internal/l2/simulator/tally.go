package simulator

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// Tally counts what has been checked in some scenarios. The zero value is ready for use.
type Tally struct {
	// Prices sums up what the clients have paid in all scenarios.
	Prices Prices
	// Scenarios counts the calls of Run.
	Scenarios int
	// Violations counts the scenarios that violated an invariant.
	Violations int
	// Checks counts the checks of an address after a change.
	Checks int
	// Breaks counts the connections that have broken, also those that Prices leaves out.
	Breaks int
	// Failovers counts the failovers that kept their promised time, by that time.
	Failovers map[time.Duration]int
	// Late counts the failovers that took longer. They are violations, unless they come with
	// further faults or an exemption.
	Late int
	// PowerCuts counts the faults of the kind PowerCut that took place.
	PowerCuts int
	// TimedRemovals counts the power cuts after which enough speakers were there to have the pods
	// taken out.
	TimedRemovals int
	// Exempted counts the scenarios that needed an exemption, by its name.
	Exempted map[string]int
}

// Run runs a scenario, and adds it to the Tally. It returns the first violation, or nil.
func (t *Tally) Run(s Scenario) *Violation {
	if t.Failovers == nil {
		t.Failovers = map[time.Duration]int{}
		t.Exempted = map[string]int{}
	}
	w := newWorld(s, nil)
	w.tally = t
	w.measures = true
	v := w.run()
	t.Scenarios++
	if v != nil {
		t.Violations++
	}
	for name := range w.exempted {
		t.Exempted[name]++
	}
	return v
}

func (t *Tally) String() string {
	var out strings.Builder
	all := t.Late
	for _, count := range t.Failovers {
		all += count
	}
	fmt.Fprintf(&out, "%d scenarios, %d violations\n%s", t.Scenarios, t.Violations, t.Prices)
	fmt.Fprintf(&out, "%d checks of an address, %d broken connections of any kind\n", t.Checks, t.Breaks)
	fmt.Fprintf(&out, "%d power cuts; the removal of pods was timed for %d\n", t.PowerCuts, t.TimedRemovals)
	fmt.Fprintf(&out, "%d failovers were timed; %d were late\n", all, t.Late)
	for _, limit := range slices.Sorted(maps.Keys(t.Failovers)) {
		fmt.Fprintf(&out, "%8d within %s\n", t.Failovers[limit], limit)
	}
	fmt.Fprintln(&out, "scenarios that needed an exemption:")
	for _, e := range exemptions {
		fmt.Fprintf(&out, "%8d %s\n", t.Exempted[e.name], e.name)
	}
	return out.String()
}
