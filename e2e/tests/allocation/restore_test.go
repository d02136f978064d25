//go:build e2e

package allocation

import (
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

const lastAddresses = "herald-lb.io/last-addresses"

// The Services come back in reverse order, with their annotations but no status, after one pool and
// before the other.
func TestARestoreKeepsTheAddresses(t *testing.T) {
	f := newFixture(t)
	first, second := ranges("10.57.0.0/31"), ranges("10.57.1.0/29", "fd57::/64")
	f.setPool("restore-a", first)
	f.setPool("restore-b", second)
	type saved struct {
		name, pool string
		options    []option
		addresses  []string
		svc        *corev1.Service
	}
	backup := []saved{
		{name: "web", pool: "restore-a", addresses: []string{"10.57.0.0"}},
		{name: "mail", pool: "restore-a", addresses: []string{"10.57.0.1"}},
		{name: "git", pool: "restore-b", addresses: []string{"10.57.1.0"}},
		{name: "dns-tcp", pool: "restore-b", addresses: []string{"10.57.1.1", "fd57::"}, options: []option{dualStack, sharing("dns"), port(53)}},
		{name: "dns-udp", pool: "restore-b", addresses: []string{"10.57.1.1", "fd57::"}, options: []option{dualStack, sharing("dns"), port(53), udp}},
	}
	for i, s := range backup {
		svc := f.createService(s.name, s.options...)
		f.awaitAddresses(svc, s.pool, s.addresses...)
		backup[i].svc = f.get(svc)
	}
	for _, s := range backup {
		f.deleteService(s.svc)
	}
	f.deletePool("restore-b")
	restartController(f.ctx, t, (*Controller).Stop, func() {})

	for i, s := range slices.Backward(backup) {
		annotated := func(svc *corev1.Service) { svc.Annotations = s.svc.Annotations }
		backup[i].svc = f.createService(s.name, append(s.options, annotated)...)
	}
	f.awaitFailure(backup[2].svc, "AllocationFailed", "the Service had 10.57.1.0, which is in no pool")
	copied := f.createService("copy", withAnnotation(lastAddresses, "default/git=10.57.1.0"))
	f.setPool("restore-b", second)
	for _, s := range backup {
		f.awaitAddresses(s.svc, s.pool, s.addresses...)
	}
	f.awaitAddresses(copied, "restore-b", "10.57.1.2")
	if got := f.get(copied).Annotations[lastAddresses]; got != "default/copy=10.57.1.2" {
		t.Errorf("the copy remembers %q", got)
	}
	f.checkNoConflicts()
}

// Only the IPv4 range is wrong, twice in a row. The controller restarts before the repair.
func TestUndoingWrongPoolEditsGivesTheAddressesBack(t *testing.T) {
	f := newFixture(t)
	const delay = "--address-reuse-delay=10m"
	useController(f.ctx, t, controllerKubeconfig, delay)
	right := ranges("10.58.10.0/28", "fd58::/120")
	f.setPool("mistyped", right)
	// The Services are renumbered by age, and then by name. Both orders are the same.
	dns := f.createService("undone-dns", dualStack)
	f.awaitAddresses(dns, "mistyped", "10.58.10.0", "fd58::")
	web := f.createService("undone-web")
	f.awaitAddresses(web, "mistyped", "10.58.10.1")

	for _, wrong := range [][]string{{"10.58.1."}, {"10.58.2.", "10.58.3."}} {
		for _, network := range wrong {
			f.setPool("mistyped", ranges(network+"0/28", "fd58::/120"))
			f.awaitAddresses(web, "mistyped", network+"1")
			f.awaitAddresses(dns, "mistyped", network+"0", "fd58::")
		}
		if len(wrong) > 1 {
			replaceController(f.ctx, t, (*Controller).Stop, func() {}, controllerKubeconfig, delay)
		}
		f.setPool("mistyped", right)
		f.awaitAddresses(web, "mistyped", "10.58.10.1")
		f.awaitAddresses(dns, "mistyped", "10.58.10.0", "fd58::")
	}
	f.checkNoConflicts()
}
