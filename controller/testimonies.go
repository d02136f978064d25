package main

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/controller/deadpods"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

// reportLife is how long an unchanged report counts. A speaker withdraws its report earlier, unless it has stopped.
const reportLife = 70 * time.Second

// testimonies holds what each speaker says about silent nodes.
type testimonies map[lb.NodeName]testimony

// testimony is the word of one speaker, with the time at which this replica first saw it.
type testimony struct {
	text string
	seen time.Time
}

// judge takes the current reports, and returns the verdict.
func (t *testimonies) judge(nodes []corev1.Node, roster lb.Roster, states map[lb.NodeName]v1beta1.ConfigurationStateStatus, now time.Time) deadpods.Verdict {
	reports, silences := testimonies{}, map[lb.NodeName][]lb.Silence{}
	for witness, state := range states {
		r := (*t)[witness]
		if text := kube.Message(state, lb.SilentNodes); text != r.text {
			r = testimony{text, now}
		}
		reports[witness], silences[witness] = r, nil
		if now.Sub(r.seen) < reportLife {
			silences[witness] = lb.ParseSilences(r.text)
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
