package diagnosis

import (
	"slices"

	"github.com/herald-lb/herald/internal/lb"
)

// The values of [Survival.Caveat].
const (
	// LostCanHang means that the proxy keeps its connections in eBPF, where Herald cannot read them.
	LostCanHang = "lostCanHang"
	// UnlessCiliumIsProxy means that Cilium runs beside kube-proxy. A speaker cannot see which of
	// them serves the Services.
	UnlessCiliumIsProxy = "unlessCiliumIsProxy"
)

// withLimitsOfEBPF corrects the answer for some nodes whose second chance works. Their probes do
// not show what eBPF programs do with the segments of clients.
func (d *Diagnosis) withLimitsOfEBPF(s Survival, nodes []lb.NodeName) Survival {
	// No other proxy has a second chance, but no filter.
	hasCalicoEBPF := slices.ContainsFunc(nodes, func(node lb.NodeName) bool {
		filter := d.States[node].Filter
		return filter != nil && filter.State == lb.FilterNoEffect
	})
	hasCilium := slices.ContainsFunc(nodes, func(node lb.NodeName) bool {
		host := d.States[node].Host
		return host != nil && host.Cilium
	})
	switch {
	case s.Survive && hasCilium:
		s.Caveat = UnlessCiliumIsProxy
		s.Message += ", unless Cilium's kubeProxyReplacement is on"
	case s.Survive && hasCalicoEBPF:
		s.Caveat = LostCanHang
		s.Message += "; with Calico in eBPF mode, they can hang without a reset if that node dies or reboots"
		s.Remedy = "Give clients timeouts or TCP keepalives."
	case s.Reason == HopsNotProven && hasCalicoEBPF:
		s.Remedy += " With Calico in eBPF mode, a host endpoint on that link drops the probes, " +
			"and moved connections hang."
	}
	return s
}
