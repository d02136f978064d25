package metrics

import "github.com/prometheus/client_golang/prometheus"

// NewLeaseWrites registers the counter of writes to the leader's Lease. In an idle cluster, these
// are Herald's only writes.
func NewLeaseWrites(r prometheus.Registerer) prometheus.Counter {
	c := prometheus.NewCounter(prometheus.CounterOpts{
		Namespace: namespace, Subsystem: "controller", Name: "lease_writes_total",
		Help: "Number of updates of the leader's Lease by this replica.",
	})
	r.MustRegister(c)
	return c
}
