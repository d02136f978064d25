package process

import "testing"

// controller-runtime serves no metrics with the address "0". With ":0", it would choose a port.
func TestPortZeroTurnsMetricsOff(t *testing.T) {
	for port, want := range map[int]string{0: "0", 9120: ":9120"} {
		f := Flags{MetricsPort: port}
		if got := f.metrics().BindAddress; got != want {
			t.Errorf("port %d: the address is %q, want %q", port, got, want)
		}
	}
}
