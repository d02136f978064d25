package lb

import (
	"crypto/sha256"
	"fmt"
	"strings"
	"time"
)

// RestartFields returns the fields of a BGPPeer whose change needs a new connection with the
// router. Without any, the session continues. For a peer with myASNFrom, pass the AS number of one
// node in MyASN.
func RestartFields(before, after Peer) (fields []string) {
	check := func(field string, changed bool) {
		if changed {
			fields = append(fields, field)
		}
	}
	staysGraceful := before.GracefulRestart && after.GracefulRestart
	check("myASN", before.MyASN != after.MyASN)
	check("localASN", before.LocalASN != after.LocalASN)
	check("peerASN", before.ASN != after.ASN)
	check("dynamicASN", before.DynamicASN != after.DynamicASN)
	check("peerAddress", before.Address != after.Address)
	check("interface", before.Interface != after.Interface)
	check("defaultGateway", (before.Gateways == nil) != (after.Gateways == nil))
	check("peerPort", before.Port != after.Port)
	check("vrf", before.VRF != after.VRF)
	check("sourceAddress", before.SourceAddress != after.SourceAddress)
	check("holdTime", before.HoldTime != after.HoldTime)
	check("routerID", before.RouterID != after.RouterID)
	check("password", before.Password != after.Password)
	check("bfdStrict", before.waitsForBFD() != after.waitsForBFD())
	check("enableGracefulRestart", before.GracefulRestart != after.GracefulRestart)
	check("gracefulRestartTime", staysGraceful && before.RestartTime != after.RestartTime)
	check("gracefulRestartNotification", staysGraceful && before.RestartNotification != after.RestartNotification)
	check("ebgpMultiHop", before.MultiHop != after.MultiHop)
	check("ttlSecurity", before.TTLSecurity != after.TTLSecurity)
	check("dualStackAddressFamily", before.DualStack != after.DualStack)
	return fields
}

func (p Peer) waitsForBFD() bool { return p.BFDStrict && p.BFD != nil }

// SameRouter reports whether both peers connect to the same router, and that router sees them as
// the same neighbor. A router identifies its neighbors by their addresses. A different port means a
// different BGP daemon.
func (p Peer) SameRouter(o Peer) bool {
	sameDaemon := p.Address == o.Address && p.Port == o.Port
	samePath := p.Interface == o.Interface && p.VRF == o.VRF && p.SourceAddress == o.SourceAddress
	return sameDaemon && samePath
}

// TurnTime is how long a node has to restart its session before the next node begins. A router may
// refuse the first attempts, and BFD needs up to 3 s to come up.
const TurnTime = 5 * time.Second

// MaxTurns limits how long a node keeps old settings, such as a revoked password, to one minute.
const MaxTurns = 12

// Turn says when a node restarts its sessions with a peer: it has one of Count turns. The zero
// value means at once.
type Turn struct{ Index, Count int }

// TurnGroup holds the peers with one router, and their nodes, sorted. These nodes take turns,
// whether they share a BGPPeer or have one each.
type TurnGroup struct {
	Peers []PeerName
	Nodes []NodeName
}

// TurnGroupOf returns the group of a peer. "all" must include that peer.
func TurnGroupOf(p Peer, all []Peer) (g TurnGroup) {
	for _, o := range all {
		sameRouter := p.Address == o.Address && p.Interface == o.Interface && p.VRF == o.VRF
		if sameRouter {
			g.Peers = append(g.Peers, o.Name)
			g.Nodes = append(g.Nodes, o.Nodes...)
		}
	}
	g.Nodes = SortedSet(g.Nodes)
	return g
}

// TurnCount returns the number of turns. A single node waits for nobody.
func (g TurnGroup) TurnCount() int {
	if len(g.Nodes) < 2 {
		return 0
	}
	return min(len(g.Nodes), MaxTurns)
}

const unknownPassword = "\x00unknown "

// UnknownPassword stands for the password in a Secret that the process does not read. Each name has
// its own placeholder.
func UnknownPassword(secretName string) Secret {
	return Secret(fmt.Sprintf("%s%x", unknownPassword, sha256.Sum256([]byte(secretName))))
}

// IsUnknown reports whether the text comes from [UnknownPassword].
func (s Secret) IsUnknown() bool { return strings.HasPrefix(string(s), unknownPassword) }
