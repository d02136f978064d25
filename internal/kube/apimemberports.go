package kube

import (
	"cmp"
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/internal/lb"
)

// apiMemberPorts returns the ports and the nodes of the pods that provide an address for the API
// server. Both are sorted.
func apiMemberPorts(byAddress map[netip.Addr][]corev1.Pod) (ports []lb.Port, nodes []lb.NodeName) {
	for _, pods := range byAddress {
		for _, pod := range pods {
			nodes = append(nodes, lb.NodeName(pod.Spec.NodeName))
			for _, c := range pod.Spec.Containers {
				ports = append(ports, lb.APIAddressPorts(slices.Concat(c.Command, c.Args))...)
			}
		}
	}
	slices.SortFunc(ports, func(a, b lb.Port) int { return cmp.Compare(a.String(), b.String()) })
	return slices.Compact(ports), lb.SortedSet(nodes)
}
