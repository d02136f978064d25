package main

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/internal/controller/deadpods"
	"github.com/herald-lb/herald/internal/kube"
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

// judge takes the current reports, and returns the verdict.
func (t *testimonies) judge(nodes []corev1.Node, roster lb.Roster, states map[lb.NodeName]report.Node, now time.Time) deadpods.Verdict {
	reports, silences := testimonies{}, map[lb.NodeName][]lb.Silence{}
	for witness, state := range states {
		r := (*t)[witness]
		if !slices.Equal(state.Silences, r.silences) {
			r = testimony{state.Silences, now}
		}
		reports[witness], silences[witness] = r, nil
		if now.Sub(r.seen) < reportLife {
			silences[witness] = r.silences
		}
	}
	*t = reports
	var ready []lb.NodeName
	for node := range slices.Values(nodes) {
		if kube.Ready(&node) {
			ready = append(ready, lb.NodeName(node.Name))
		}
	}
	return deadpods.Judge(ready, roster, silences)
}
