package diagnosis

import (
	"strings"

	"github.com/herald-lb/herald/internal/lb"
)

const createPool = "Create an IPAddressPool with free addresses of your network, and an L2Advertisement or BGPAdvertisement."

// allocationRemedies lists remedies for Services that did not get the address that they want. The reason is always AllocationFailed, as with
// MetalLB, so only the controller's message shows the cause.
var allocationRemedies = []struct{ cause, remedy string }{
	{"there is no IPAddressPool", createPool},
	{"unknown pool", "Correct the name in the annotation metallb.io/address-pool, or create the pool."},
	{"its serviceAllocation does not select", "Request another pool, or add the namespace and the labels of the Service to the serviceAllocation of this pool."},
	{"no pool with autoAssign", "Name a pool in the Service's annotation metallb.io/address-pool, or create a pool for all Services."},
	{"it is in no pool", "Request an address that is in a pool, or add the requested address to a pool."},
	{"but the Service requests pool", "Request an address that is in this pool, or remove the annotation metallb.io/address-pool."},
	{"do not match the IP families", "Request one address for each IP family of the Service."},
	{"can't share", "Request another address. To share the requested address, give both Services the same annotation metallb.io/allow-shared-ip, and different ports."},
	{"no available IPs", "Add addresses of the missing IP family to the pool."},
}

// remedyFor returns a remedy that fits the message better than the default remedy for the reason. It returns "" if there is none.
func remedyFor(reason, message string) string {
	if lb.Explain(reason).Reason != lb.AllocationFailed {
		return ""
	}
	for _, r := range allocationRemedies {
		if strings.Contains(message, r.cause) {
			return r.remedy
		}
	}
	return ""
}
