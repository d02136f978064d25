package diagnosis

import (
	"cmp"
	"net/netip"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
)

// Quarantined is an address of a pool that another machine uses.
type Quarantined = v1beta1.QuarantinedAddress

// whyConflict returns the conflict of a Service with another machine, or nil.
func whyConflict(s Service) *fault {
	if c := s.Conflict; c != nil && c.Status == metav1.ConditionTrue {
		return &fault{effect: inConflict, reason: c.Reason, message: c.Message}
	}
	return nil
}

// quarantineFor returns the quarantined addresses that a Service requests. For a Service that
// requests none and has none, it returns those of all pools.
func (d *Diagnosis) quarantineFor(s Service) (out []Quarantined) {
	for i := range d.Objects.Pools {
		for _, q := range d.Objects.Pools[i].Status.Quarantined {
			a, _ := netip.ParseAddr(q.Address)
			fromPool := cmp.Or(string(s.Request.Pool), d.Objects.Pools[i].Name) == d.Objects.Pools[i].Name
			if slices.Contains(s.Request.Addresses, a) || len(s.Request.Addresses) == 0 && !s.Holds() && fromPool {
				out = append(out, q)
			}
		}
	}
	return out
}

// Machine returns the MAC address of the machine that uses a quarantined address, followed by its
// node if it is one.
func Machine(q Quarantined) string {
	return lb.Conflict{MAC: q.MAC, Node: lb.NodeName(q.Node)}.Machine()
}
