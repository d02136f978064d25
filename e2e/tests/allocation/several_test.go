//go:build e2e

package allocation

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
)

const addressCount = "metallb.io/address-count"

func counting(count string) option { return withAnnotation(addressCount, count) }

func TestSeveralAddressesByCount(t *testing.T) {
	f := newFixture(t)
	pool := ranges("10.58.0.0/30").with(`{"autoAssign": false}`)
	f.setPool("count", pool)
	other := f.createService("other", requestAddresses("10.58.0.1"))
	f.awaitAddresses(other, "count", "10.58.0.1")
	svc := f.createService("counted", fromPool("count"), counting("2"))
	f.awaitEvent(svc, corev1.EventTypeWarning, "AdditionalAssignFailed", "maxAddressesPerService")
	f.setPool("count", pool.with(`{"maxAddressesPerService": 4}`))
	f.awaitAddresses(svc, "count", "10.58.0.0", "10.58.0.2")

	f.updateService(svc, counting("4"))
	f.awaitAssignment(svc, `pool "count" has no further IPv4 address`)
	first := f.createService("first", fromPool("count"))
	f.awaitFailure(first, "AllocationFailed", "no available IPs")
	f.deleteService(other)
	f.awaitAddresses(first, "count", "10.58.0.1")
	f.deleteService(first)
	f.awaitAddresses(svc, "count", "10.58.0.0", "10.58.0.2", "10.58.0.3", "10.58.0.1")

	f.updateService(svc, counting("many"))
	f.awaitEvent(svc, corev1.EventTypeWarning, "LoadBalancerFailed", addressCount+`: "many"`)
	restartController(f.ctx, t, (*Controller).Kill, func() {})
	f.awaitProcessed()
	f.updateService(svc, counting("2"))
	f.awaitAddresses(svc, "count", "10.58.0.0", "10.58.0.2")
	f.checkHistory(svc, "", "10.58.0.0", "10.58.0.0,10.58.0.2", "10.58.0.0,10.58.0.2,10.58.0.3", "10.58.0.0,10.58.0.2,10.58.0.3,10.58.0.1", "10.58.0.0,10.58.0.2")
	f.checkNoConflicts()
}

func TestSeveralAddressesOfTwoPools(t *testing.T) {
	f := newFixture(t)
	f.setPool("private", ranges("10.58.1.0/29").with(`{"autoAssign": false}`))
	f.setPool("public", ranges("10.58.2.0/29").with(`{"autoAssign": false, "serviceAllocation": {"serviceSelectors": [{"matchLabels": {"exposed": "yes"}}]}}`))
	svc := f.createService("listed", requestAddresses("10.58.2.1,10.58.1.1"))
	f.awaitAssignment(svc, "its serviceAllocation does not select the service")
	f.updateService(svc, withLabel("exposed", "yes"))
	f.awaitAssignment(svc, "all addresses: 10.58.1.1 (private), 10.58.2.1 (public)")
	f.awaitAddresses(svc, "private", "10.58.1.1", "10.58.2.1")

	f.updateService(svc, requestAddresses("10.58.2.1,10.58.1.256"))
	f.awaitEvent(svc, corev1.EventTypeWarning, "LoadBalancerFailed", "10.58.1.256")
	f.updateService(svc, requestAddresses("10.58.2.1"))
	f.awaitAddresses(svc, "public", "10.58.2.1")
	f.checkHistory(svc, "", "10.58.1.1", "10.58.1.1,10.58.2.1", "10.58.2.1")
}

func TestSeveralAddressesComeBackFromABackup(t *testing.T) {
	f := newFixture(t)
	f.setPool("backup", ranges("10.58.3.0/29", "fd58::/64").with(`{"autoAssign": false, "maxAddressesPerService": 2}`))
	options := []option{fromPool("backup"), dualStack}
	gone := f.createService("gone", options...)
	f.awaitAddresses(gone, "backup", "10.58.3.0", "fd58::")
	svc := f.createService("saved", append(options, counting("2"))...)
	want := []string{"10.58.3.1", "fd58::1", "10.58.3.2", "fd58::2"}
	f.awaitAddresses(svc, "backup", want...)
	saved := f.get(svc).Annotations
	f.deleteService(gone)
	f.deleteService(svc)
	restartController(f.ctx, t, (*Controller).Stop, func() {})
	f.awaitAddresses(f.createService("saved", dualStack, func(svc *corev1.Service) { svc.Annotations = saved }), "backup", want...)
}
