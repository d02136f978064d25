// Package packaging tests the Helm chart (install, upgrade, uninstall, and installation over the
// manifest) and the monitoring with Prometheus.
package packaging
