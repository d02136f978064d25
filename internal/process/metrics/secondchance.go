package metrics

import "github.com/prometheus/client_golang/prometheus"

// SecondChance says how a node passes the segments of unknown connections to other nodes.
type SecondChance struct {
	Passed, Laps, Flood      uint64
	Proven, Waiting, Skipped int
}

// RegisterSecondChance registers the metrics of the second chance. It calls state() for each scrape.
func RegisterSecondChance(r prometheus.Registerer, state func() SecondChance) {
	const part = "second_chance"
	passed := desc(part, "passed_segments_total", "Number of TCP segments of unknown connections that this node passed to others, read every 10 s.")
	laps := desc(part, "laps_without_taker_total", "Number of TCP segments that came back because no node knows their connection.")
	flood := desc(part, "flood_segments_total", "Number of TCP segments that were not passed, because too many laps had no taker.")
	hops := desc(part, "hops", "Number of other nodes in the rings of this node, for each subnet: proven, waiting or skipped.", "state")
	r.MustRegister(source{descs: []*prometheus.Desc{passed, laps, flood, hops}, collect: func(ch chan<- prometheus.Metric) {
		s := state()
		ch <- counter(passed, s.Passed)
		ch <- counter(laps, s.Laps)
		ch <- counter(flood, s.Flood)
		ch <- gauge(hops, float64(s.Proven), "proven")
		ch <- gauge(hops, float64(s.Waiting), "waiting")
		ch <- gauge(hops, float64(s.Skipped), "skipped")
	}})
}
