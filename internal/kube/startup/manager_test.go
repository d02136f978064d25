package startup

import (
	"strings"
	"testing"
)

// controller-runtime serves no metrics if the address is "0". With ":0", it would choose a free port.
func TestPortZeroTurnsMetricsOff(t *testing.T) {
	for port, want := range map[int]string{0: "0", 9120: ":9120"} {
		var o Options
		o.MetricsPort = port
		if got := o.metrics().BindAddress; got != want {
			t.Errorf("port %d: the address is %q, want %q", port, got, want)
		}
	}
}

func TestAMissingCertificateForMetricsEndsTheProcess(t *testing.T) {
	var o Options
	o.MetricsCertDir = t.TempDir()
	if err := o.checkMetricsCertificate(); err != nil {
		t.Errorf("without metrics: %v", err)
	}
	o.MetricsPort = 9120
	err := o.checkMetricsCertificate()
	if err == nil || !strings.Contains(err.Error(), "--metrics-cert-dir") {
		t.Errorf("got the error %v, want one that names the flag", err)
	}
}
