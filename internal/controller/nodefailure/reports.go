package nodefailure

import (
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report"
)

// reportLife is how long an unchanged report counts. A speaker withdraws its report earlier, unless
// it has stopped.
const reportLife = 70 * time.Second

// witnessReports holds what each speaker says about silent nodes.
type witnessReports map[lb.NodeName]witnessReport

// witnessReport is what one speaker reports, with the time at which this replica first saw it.
type witnessReport struct {
	silences []lb.Silence
	seen     time.Time
}

// updated returns what the current reports say. An unchanged one keeps its time.
func (t witnessReports) updated(reports map[lb.NodeName]report.Node, now time.Time) witnessReports {
	next := witnessReports{}
	for witness, r := range reports {
		next[witness] = t[witness]
		if !slices.Equal(r.Silences, t[witness].silences) {
			next[witness] = witnessReport{r.Silences, now}
		}
	}
	return next
}

// silences returns what still counts. Every speaker has an entry.
func (t witnessReports) silences(now time.Time) map[lb.NodeName][]lb.Silence {
	out := map[lb.NodeName][]lb.Silence{}
	for witness, r := range t {
		out[witness] = nil
		if now.Sub(r.seen) < reportLife {
			out[witness] = r.silences
		}
	}
	return out
}

func namesANode(silences map[lb.NodeName][]lb.Silence) bool {
	for _, named := range silences {
		if len(named) > 0 {
			return true
		}
	}
	return false
}
