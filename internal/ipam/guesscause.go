package ipam

import (
	"strings"

	"github.com/herald-lb/herald/internal/lb"
)

// causePhrases are parts of today's messages, and of those of earlier controllers. The first match
// counts. A phrase stays when the wording of its cause changes.
var causePhrases = []struct {
	phrase string
	cause  lb.Cause
}{
	{"there is no IPAddressPool", noPools},
	{"unknown pool", unknownPool},
	{"its serviceAllocation does not select", notSelected},
	{"no pool with autoAssign", noAutomaticPool},
	{"is not among the hosts", unknownHostPart},
	{"is in use by", portInUse},
	{"is reserved for", portReserved},
	{"is in IPVS mode", proxyMode},
	{"the service proxy of kube-router", proxyMode},
	{"no node has an address", noNodeAddress},
	{"it is in no pool", outsidePools},
	{"but the Service requests pool", inOtherPool},
	{"do not match the IP families", wrongFamilies},
	{"has the same sharing key", sharingRefused},
	{"can't share", notShareable},
	{"is used by another machine", usedByMachine},
	{"does not have allowClusterAddresses", neededByCluster},
	{"the address that Herald provides for the API server", apiAddress},
	{"which address the API server has", apiAddressUnknown},
	{"no speaker answers the question", noProbeAnswer},
	{"no available IPs so far", slowSearch},
	{"other machines use", manyQuarantined},
	{"has no network to follow", noNetwork},
	{"has no IPv4 range", familyMissing},
	{"has no IPv6 range", familyMissing},
	{"no available IPs", poolsFull},
}

// GuessCause guesses the cause from a message with the reason lb.AllocationFailed, or returns "".
// It is the last resort of a reader that has no event with the cause, and cannot get it from
// [Allocator.CauseFor].
func GuessCause(message string) lb.Cause {
	for _, p := range causePhrases {
		if strings.Contains(message, p.phrase) {
			return p.cause
		}
	}
	return ""
}
