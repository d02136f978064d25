// Package metrics defines the Prometheus metrics. Metrics that also exist in MetalLB have the same
// names, so that MetalLB's dashboards and alerts work.
package metrics

import (
	"github.com/prometheus/client_golang/prometheus"
)

const namespace = "metallb"

// Client has the metrics of the Kubernetes client and of the configuration that it reads.
type Client struct {
	updates, updateErrors prometheus.Counter
	loaded, stale         prometheus.Gauge
}

// NewClient registers the metrics of a Kubernetes client.
func NewClient(r prometheus.Registerer) *Client {
	c := &Client{
		updates: prometheus.NewCounter(prometheus.CounterOpts{
			Namespace: namespace, Subsystem: "k8s_client", Name: "updates_total",
			Help: "Number of processed Service changes.",
		}),
		updateErrors: prometheus.NewCounter(prometheus.CounterOpts{
			Namespace: namespace, Subsystem: "k8s_client", Name: "update_errors_total",
			Help: "Number of Service changes that failed and were retried.",
		}),
		loaded: prometheus.NewGauge(prometheus.GaugeOpts{
			Namespace: namespace, Subsystem: "k8s_client", Name: "config_loaded_bool",
			Help: "1 if the configuration has been loaded.",
		}),
		stale: prometheus.NewGauge(prometheus.GaugeOpts{
			Namespace: namespace, Subsystem: "k8s_client", Name: "config_stale_bool",
			Help: "1 while a configuration object is invalid. Herald uses the last valid version of the object.",
		}),
	}
	r.MustRegister(c.updates, c.updateErrors, c.loaded, c.stale)
	return c
}

// Processed counts changes of Services that were processed, or that failed with an error.
func (c *Client) Processed(changes int, err error) {
	if err != nil {
		c.updateErrors.Add(float64(changes))
		return
	}
	c.updates.Add(float64(changes))
}

// Loaded records that the configuration has been loaded, and whether the configuration has invalid
// objects.
func (c *Client) Loaded(invalid bool) {
	c.loaded.Set(1)
	c.stale.Set(oneIf(invalid))
}

// source is a collector that computes its values for each scrape.
type source struct {
	descs   []*prometheus.Desc
	collect func(chan<- prometheus.Metric)
}

// Describe sends the descriptions.
func (s source) Describe(ch chan<- *prometheus.Desc) {
	for _, d := range s.descs {
		ch <- d
	}
}

// Collect sends the values.
func (s source) Collect(ch chan<- prometheus.Metric) { s.collect(ch) }

// column is a metric that has one time series for each row of type T.
type column[T any] struct {
	name, help string
	of         func(T) float64
	kind       prometheus.ValueType
}

// registerColumns registers metrics that have the same labels. It calls rows() for each scrape.
// labels returns the label values of a row.
func registerColumns[T any](r prometheus.Registerer, subsystem string, labelNames []string, columns []column[T], labels func(T) []string, rows func() []T) {
	s := source{}
	for _, c := range columns {
		s.descs = append(s.descs, desc(subsystem, c.name, c.help, labelNames...))
	}
	s.collect = func(ch chan<- prometheus.Metric) {
		for _, row := range rows() {
			for i, c := range columns {
				ch <- prometheus.MustNewConstMetric(s.descs[i], c.kind, c.of(row), labels(row)...)
			}
		}
	}
	r.MustRegister(s)
}

func desc(subsystem, name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(prometheus.BuildFQName(namespace, subsystem, name), help, labels, nil)
}

func gauge(d *prometheus.Desc, v float64, labels ...string) prometheus.Metric {
	return prometheus.MustNewConstMetric(d, prometheus.GaugeValue, v, labels...)
}

func counter(d *prometheus.Desc, v uint64, labels ...string) prometheus.Metric {
	return prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(v), labels...)
}
