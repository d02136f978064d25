package ring

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"

	"github.com/go-kit/log/level"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// newAddress returns the new address of this node if the node has lost the address that gossip
// uses. For example, a DHCP server may have assigned another address. The result is invalid if
// nothing has changed.
func (m *Monitor) newAddress(ctx context.Context) netip.Addr {
	var node corev1.Node
	err := m.nodes.Get(ctx, client.ObjectKey{Name: string(m.settings.Node)}, &node)
	present, presentErr := m.interfaceAddrs()
	if err != nil || presentErr != nil {
		level.Info(m.logger).Log("msg", "cannot check the address of this node", "error", errors.Join(err, presentErr))
		return netip.Addr{}
	}
	return replacement(m.members.Addr().Addr(), node.Status.Addresses, present)
}

// replacement returns the address that replaces old: the node's new InternalIP of the same family,
// as Kubernetes reports it. The result is invalid while an interface still has the old address, or
// no interface has the new address yet.
func replacement(old netip.Addr, reported []corev1.NodeAddress, present []net.Addr) netip.Addr {
	if contains(present, old) {
		return netip.Addr{}
	}
	for _, r := range reported {
		a, err := netip.ParseAddr(r.Address)
		isInternalIP := err == nil && r.Type == corev1.NodeInternalIP
		if isInternalIP && a.Is4() == old.Is4() && contains(present, a) {
			return a
		}
	}
	return netip.Addr{}
}

// lostAddress reports whether no interface has the address that gossip uses.
func (m *Monitor) lostAddress() bool {
	present, err := m.interfaceAddrs() // newAddress logs the error
	return err == nil && !contains(present, m.members.Addr().Addr())
}

func contains(present []net.Addr, a netip.Addr) bool {
	return slices.ContainsFunc(present, func(p net.Addr) bool {
		prefix, err := netip.ParsePrefix(p.String())
		return err == nil && prefix.Addr() == a
	})
}
