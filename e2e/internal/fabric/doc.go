// Package fabric runs Herald on the lab's racks as the page "Racks" describes, and counts what
// patient clients behind the spine see during changes and faults. The suite racks checks these
// counts, and the benchmark publishes them.
//
//	page.go      How does a lab get the configuration of the page?
//	cluster.go   Which pods and Services run, and when is the cluster healthy?
//	events.go    Which changes and faults are there?
//	measure.go   What do the clients count?
package fabric
