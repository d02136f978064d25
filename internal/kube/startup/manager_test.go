package startup

import "testing"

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
