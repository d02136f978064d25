package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Neighbors counts what a speaker has found out about the other nodes and their speakers.
type Neighbors struct {
	Suspicions, FalseFailures, Late uint64
	// Detections holds the detected failures by kind.
	Detections map[string]Detection
}

// Detection holds a number of failures, and the total time needed to notice them.
type Detection struct {
	Failures uint64
	Time     time.Duration
}

// RegisterNeighbors registers the metrics of the other nodes and their speakers. It calls
// neighbors() for each scrape.
func RegisterNeighbors(r prometheus.Registerer, neighbors func() Neighbors) {
	detections := desc("speaker", "failure_detection_seconds", "Time from a failure until this speaker noticed it, by kind: "+
		"node (the node or its link failed), hang (its speaker stopped answering) or crash (its speaker crashed). "+
		"A crash is noticed immediately, and counts as 0.", "kind")
	suspicions := desc("speaker", "node_suspicions_total", "Number of times that this speaker suspected a node: the node missed pings while other nodes answered.")
	falseFailures := desc("speaker", "node_false_failures_total",
		"Number of times that a node was wrongly detected as failed: it answered again within a second, or gossip still reached it.")
	late := desc("speaker", "node_checks_late_total", "Number of times that this speaker ignored a round of node checks because it got no CPU time.")
	r.MustRegister(source{
		descs: []*prometheus.Desc{detections, suspicions, falseFailures, late},
		collect: func(ch chan<- prometheus.Metric) {
			now := neighbors()
			for kind, d := range now.Detections {
				ch <- prometheus.MustNewConstSummary(detections, d.Failures, d.Time.Seconds(), nil, kind)
			}
			ch <- counter(suspicions, now.Suspicions)
			ch <- counter(falseFailures, now.FalseFailures)
			ch <- counter(late, now.Late)
		},
	})
}
