package nodefailure

import (
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report"
)

// reportLife is how long an unchanged report counts. A speaker withdraws its report earlier, unless it has stopped.
const reportLife = 70 * time.Second

// testimonies holds what each speaker says about silent nodes.
type testimonies map[lb.NodeName]testimony

// testimony is the word of one speaker, with the time at which this replica first saw it.
type testimony struct {
	silences []lb.Silence
	seen     time.Time
}

// updated returns the testimonies in the current reports. An unchanged one keeps its time.
func (t testimonies) updated(reports map[lb.NodeName]report.Node, now time.Time) testimonies {
	next := testimonies{}
	for witness, r := range reports {
		next[witness] = t[witness]
		if !slices.Equal(r.Silences, t[witness].silences) {
			next[witness] = testimony{r.Silences, now}
		}
	}
	return next
}

// silences returns what still counts. Every speaker has an entry.
func (t testimonies) silences(now time.Time) map[lb.NodeName][]lb.Silence {
	out := map[lb.NodeName][]lb.Silence{}
	for witness, word := range t {
		out[witness] = nil
		if now.Sub(word.seen) < reportLife {
			out[witness] = word.silences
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
