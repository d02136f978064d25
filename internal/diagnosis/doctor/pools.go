package doctor

import (
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

// checkOverlaps checks that the pools contain no addresses that the cluster or other machines use.
func checkOverlaps(d *diagnosis.Diagnosis) Check {
	out := Check{Name: "Pools contain only unused addresses"}
	for _, p := range d.View.Config.Pools {
		for _, text := range d.Objects.OverlapWarnings(p) {
			out.Problems = append(out.Problems, diagnosis.Problem{Message: text, Reason: string(lb.ClusterAddress), Remedy: "Remove these addresses from the pool."})
		}
	}
	for i := range d.Objects.Pools {
		if used := config.Quarantine(d.Objects.Pools[i : i+1]); len(used) > 0 {
			message := "IPAddressPool " + d.Objects.Pools[i].Name + " contains addresses of other machines: " + lb.JoinNames(used)
			out.Problems = append(out.Problems, diagnosis.NewProblem(string(lb.Quarantine), message, "kubectl herald pools"))
		}
	}
	return out
}
