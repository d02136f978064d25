package doctor

import (
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

const (
	noSpeakerRuns = "no speaker runs, and no pool needs one"
	noReports     = "not checked: no speaker reports"
)

func hasNoReports(d *diagnosis.Diagnosis) bool {
	return len(d.States) == 0 && !d.Lacks("ConfigurationState")
}

// checkReports returns a Check with the node problems that speakers report for the given reasons.
func checkReports(d *diagnosis.Diagnosis, name string, reasons ...lb.Reason) Check {
	out := Check{Name: name, Problems: d.ReportedProblems(reasons...)}
	if hasNoReports(d) {
		out.Skipped = noReports
	}
	if d.RunsMetalLB() {
		out.Skipped = metalLBRuns
	}
	if d.DoesWithoutSpeakers() {
		out.Skipped = noSpeakerRuns
	}
	return needs(d, out, "ConfigurationState")
}

func checkGossip(d *diagnosis.Diagnosis) Check {
	const name = "Speakers reach each other on the gossip port"
	out := checkReports(d, name, lb.SpeakersUnreachable, lb.StatusContested)
	if len(out.Problems) == 0 && d.LacksGossip() {
		out.Skipped = "gossip is off"
	}
	return out
}

func checkNetworks(d *diagnosis.Diagnosis) Check {
	const name = "Nodes are connected to their networks"
	return checkReports(d, name, lb.NoUsableLink, lb.NetworksLost, lb.TooManyNetworks, lb.PacketLoss)
}

func checkKernels(d *diagnosis.Diagnosis) Check {
	return checkReports(d, "Kernel settings of the nodes allow the traffic", lb.NodeMisconfigured)
}
