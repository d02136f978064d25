package diagnosis

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

// MetalLBModes are the BGP modes of MetalLB. Each accepts other fields.
var MetalLBModes = []string{"native", "frr", "frr-k8s"}

var anyMode, native, withFRR, frrK8s = MetalLBModes, MetalLBModes[:1], MetalLBModes[1:], MetalLBModes[2:]

// fate is what becomes of a field on the way back to MetalLB.
type fate int

const (
	// ignored means that MetalLB works without the field.
	ignored fate = iota
	// refused means that the field must go.
	refused
	// needsEdit means that the field must go, and that only the user knows what replaces it.
	needsEdit
)

// difference is a field of a spec that MetalLB 0.16.2 does not treat as Herald does.
type difference struct {
	kind, field string
	modes       []string
	fate        fate
	// text says what is lost. With needsEdit, it says what to do.
	text string
}

// fieldDifferences apply whenever the field is set. A test fails if a field of api/ is neither here
// nor known to be the same.
var fieldDifferences = []difference{
	{"IPAddressPool", "nodeAddresses", anyMode, needsEdit, "Move its Services to a pool with addresses, and delete the pool."},
	{"IPAddressPool", "followNetwork", anyMode, needsEdit, "Replace it by addresses, with the ranges in status.addresses."},
	{"IPAddressPool", "maxAddressesPerService", anyMode, ignored, "a Service gets one address of each IP family"},
	{"IPAddressPool", "allowClusterAddresses", anyMode, ignored, "MetalLB assigns these addresses anyway"},
	{"IPAddressPool", "conflictDetection", anyMode, ignored, "MetalLB does not look for conflicts"},
	{"IPAddressPool", "answerPing", anyMode, ignored, "the addresses no longer answer ping"},
	{"IPAddressPool", "announcedExternally", anyMode, ignored, "MetalLB needs no advertisement to assign addresses"},
	{"L2Advertisement", "drainTime", anyMode, ignored, "clients follow a moved address at once"},

	{"BGPPeer", "myASNFrom", anyMode, needsEdit, "Write one BGPPeer for each AS number, with myASN and nodeSelectors."},
	{"BGPPeer", "defaultGateway", anyMode, needsEdit, "Write one BGPPeer for each router, with peerAddress and nodeSelectors."},
	{"BGPPeer", "dynamicASN", native, needsEdit, "Replace it by peerASN."},
	{"BGPPeer", "interface", native, needsEdit, "Replace it by an IPv4 peerAddress."},
	{"BGPPeer", "vrf", native, needsEdit, "Peer with a router outside the VRF."},
	{"BGPPeer", "localASN", native, needsEdit, "Remove it, and put its number into myASN."},
	{"BGPPeer", "localASN", frrK8s, ignored, "sessions stay down until the router accepts myASN"},
	{"BGPPeer", "sourceAddress", frrK8s, ignored, "sessions stay down until the router accepts the address that the node chooses"},
	{"BGPPeer", "enableGracefulRestart", native, refused, "routers drop the routes while a speaker restarts"},
	{"BGPPeer", "bfdProfile", native, refused, "routers notice a dead node only when the hold time ends"},
	{"BGPPeer", "keepaliveTime", native, refused, "only holdTime sets the timers"},
	{"BGPPeer", "connectTime", native, refused, "the pause between attempts grows to two minutes"},
	{"BGPPeer", "dualStackAddressFamily", native, refused, "the sessions carry only IPv4 routes"},
	{"BGPPeer", "disableMP", native, refused, "nothing changes"},
	{"BGPPeer", "gracefulRestartTime", anyMode, ignored, "graceful restart has its default time"},
	{"BGPPeer", "gracefulRestartNotification", anyMode, ignored, "routers may drop the routes of a speaker that hangs"},
	{"BGPPeer", "passive", anyMode, ignored, "sessions stay down until the router accepts connections"},
	{"BGPPeer", "ttlSecurity", anyMode, ignored, "sessions may stay down until you turn off TTL security on the router"},
	{"BGPPeer", "bfdStrict", anyMode, ignored, "sessions do not wait for BFD"},
	{"BGPPeer", "bfdMultiHop", anyMode, ignored, "BFD stays down if the router expects the other kind"},

	{"BGPAdvertisement", "asPathPrepend", MetalLBModes[:2], ignored, "the AS path gets shorter, so routers may choose other routes"},
	{"BGPAdvertisement", "med", anyMode, ignored, "the routes have no MED, so routers may choose other routes"},
	{"BGPAdvertisement", "weighted", anyMode, ignored, "all nodes get equal shares"},
	{"BGPAdvertisement", "terminatingEndpoints", anyMode, ignored, "nodes with terminating endpoints keep their routes"},
	{"BGPAdvertisement", "relayPacketTooBig", anyMode, ignored, "large answers may hang for clients behind a smaller MTU"},
}

// checkValues finds the values that MetalLB refuses in fields that it has.
func (w *wayBack) checkValues() {
	for _, pool := range w.Objects.Pools {
		w.rewrite("IPAddressPool", pool.Name, "addresses", pool.Spec.Addresses, plainRange)
	}
	for _, ad := range w.Objects.BGPAdvertisements {
		w.rewrite("BGPAdvertisement", ad.Name, "communities", ad.Spec.Communities, w.plainCommunity)
		if slices.ContainsFunc(ad.Spec.Communities, isLarge) {
			w.needsEdit("BGPAdvertisement", ad.Name, native, "large communities", "Remove them.")
		}
	}
	for _, c := range w.Objects.Communities {
		if slices.ContainsFunc(c.Spec.Communities, func(a v1beta1.CommunityAlias) bool { return isLarge(a.Value) }) {
			w.needsEdit("Community", c.Name, native, "large communities", "Remove them, first from the BGPAdvertisements.")
		}
	}
	for _, p := range w.Objects.BFDProfiles {
		if p.Spec.EchoInterval != nil && *p.Spec.EchoInterval == 0 {
			w.needsEdit("BFDProfile", p.Name, withFRR, "an echoInterval of 0", "Remove the field.")
		}
	}
	for _, p := range w.Objects.Peers {
		if p.Spec.EBGPMultiHop && p.Spec.MyASN == p.Spec.PeerASN {
			w.needsEdit("BGPPeer", p.Name, anyMode, "ebgpMultiHop with the same myASN and peerASN", "Put the number of localASN into myASN.")
		}
		if strings.Contains(p.Spec.PeerAddress, ":") {
			w.needsEdit("BGPPeer", p.Name, native, "an IPv6 peerAddress", "Use the IPv4 address of the router.")
		}
	}
	w.checkIPv6()
	w.checkPeersOfNodes()
}

// checkIPv6 looks at the pools with IPv6 addresses that are advertised over BGP.
func (w *wayBack) checkIPv6() {
	for _, pool := range w.View.Config.Pools {
		hasIPv6 := slices.ContainsFunc(pool.Ranges, func(r lb.Range) bool { return r.First.Is6() })
		if !hasIPv6 {
			continue
		}
		for _, ad := range w.advertisements[pool.Name].BGP {
			w.needsEdit("IPAddressPool", string(pool.Name), native, "IPv6 addresses over BGP", "Remove them, or announce the pool only over layer 2.")
			for _, p := range w.View.Config.Peers {
				if p.BFD != nil && p.BFD.EchoMode && ad.SelectsPeer(p.Name) {
					w.needsEdit("BGPPeer", string(p.Name), withFRR, "BFD echo beside IPv6 addresses", "Remove echoMode from the BFDProfile.")
				}
			}
		}
	}
}

// checkPeersOfNodes compares each peer with the first peer of each of its nodes, because FRR has
// one identifier for a node, and one AS number for each VRF.
func (w *wayBack) checkPeersOfNodes() {
	routerIDs := map[lb.NodeName]netip.Addr{}
	numbers := map[[2]string]uint32{}
	for _, p := range w.View.Config.Peers {
		for _, node := range p.Nodes {
			otherID := differsFromFirst(routerIDs, node, p.RouterID)
			otherASN := p.MyASN != 0 && differsFromFirst(numbers, [2]string{string(node), p.VRF}, p.MyASN)
			if otherID || otherASN {
				w.needsEdit("BGPPeer", string(p.Name), withFRR, "a second routerID or myASN for a node", "Give all BGPPeers of a node the same values.")
			}
		}
	}
}

func differsFromFirst[K, V comparable](first map[K]V, key K, value V) bool {
	if _, known := first[key]; !known {
		first[key] = value
	}
	return first[key] != value
}

// checkService finds the Services whose addresses MetalLB would not keep.
func (w *wayBack) checkService(s Service) {
	requested := s.Request.Addresses
	hasRequested := len(requested) == len(s.ClusterIPs) && !slices.ContainsFunc(requested, func(a netip.Addr) bool {
		return !slices.Contains(s.Addresses, a)
	})
	var what, remedy string
	switch {
	case len(s.Addresses) == 0:
		return
	case lb.HasSeveral(s.Addresses):
		what = "several addresses of one IP family"
		remedy = "Remove metallb.io/address-count, and list one address of each family in metallb.io/loadBalancerIPs."
	case s.OddRequest || s.Request.InvalidReason != "" || len(requested) > 0 && !hasRequested:
		what = "the requested addresses"
		remedy = "Request exactly the present addresses, one for each IP family of the Service, separated by a comma."
	case w.View.PoolOf(s.Service, s.Addresses[0]) != w.View.PoolOf(s.Service, s.Addresses[len(s.Addresses)-1]):
		what = "addresses from two pools"
		remedy = "Put both addresses into one pool."
	default:
		return
	}
	w.add(finding{kind: "Service", namespace: s.Key.Namespace, what: what, fate: needsEdit, text: remedy}, s.Key.Name)
}

func isLarge(community string) bool { return strings.HasPrefix(community, "large:") }

// plainRange returns a range as a CIDR or as two addresses, the only spellings of MetalLB.
func plainRange(text string) string {
	first, last, _ := strings.Cut(text, "-")
	_, notCIDR := netip.ParsePrefix(text)
	_, badFirst := netip.ParseAddr(strings.TrimSpace(first))
	_, badLast := netip.ParseAddr(strings.TrimSpace(last))
	isPlain := notCIDR == nil || badFirst == nil && badLast == nil
	r, err := config.ParseRange(text)
	if isPlain || err != nil {
		return text
	}
	return fmt.Sprintf("%s-%s", r.First, r.Last)
}

// plainCommunity replaces a well-known name by its number, unless it is also an alias.
func (w *wayBack) plainCommunity(text string) string {
	number, isWellKnown := config.WellKnownCommunity(text)
	isAlias := slices.ContainsFunc(w.Objects.Communities, func(c v1beta1.Community) bool {
		return slices.ContainsFunc(c.Spec.Communities, func(a v1beta1.CommunityAlias) bool { return a.Name == text })
	})
	if !isWellKnown || isAlias {
		return text
	}
	return fmt.Sprintf("%d:%d", number>>16, number&0xffff)
}

// Postpone adds to advice that it is for later, if MetalLB runs and may refuse a field in it. Names
// such as "interface" do not count, because they are also ordinary words.
func (c Cluster) Postpone(advice string) string {
	var fields []string
	for _, d := range fieldDifferences {
		isWord := d.field == strings.ToLower(d.field)
		if !isWord && slices.Contains(d.modes, "native") && strings.Contains(advice, d.field) {
			fields = append(fields, d.field)
		}
	}
	if len(fields) == 0 || !c.RunsMetalLB() {
		return advice
	}
	return strings.TrimSuffix(advice, ".") + ". Set " + lb.JoinAll(fields) + " only after the switch from MetalLB to Herald."
}
