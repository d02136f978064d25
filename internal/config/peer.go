package config

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/lb"
)

const peerKind = "BGPPeer"

const (
	defaultPort     = 179              // RFC 4271, section 3
	defaultHoldTime = 90 * time.Second // RFC 4271, section 10
	// defaultRestartTime is also FRR's default.
	defaultRestartTime = 120 * time.Second
	// minKeepalive is the shortest interval that RFC 4271, section 4.4, permits.
	minKeepalive = time.Second
	// maxPassword is the longest key in bytes that the kernel accepts: TCP_MD5SIG_MAXKEYLEN in
	// linux/tcp.h.
	maxPassword = 80
)

func parsePeers(all *report, o Objects, refs references) []lb.Peer {
	var peers []lb.Peer
	taken := takenSessions{}
	for _, raw := range byPrecedence(peerKind, o.Peers, o.history.inUse) {
		r := all.forObject(refTo(peerKind, raw))
		known := refs.withFallback(o.history.references[r.object])
		secret := raw.Spec.PasswordSecret.Name
		if secret != "" && !o.concernsNode(raw.Spec) { // only the speakers of its nodes read it
			// The peers share the map, and a peer of this node may name the same Secret.
			known.Secrets = map[string]Secret{secret: placeholderSecret(secret)}
		}
		peer := parsePeer(r, *raw, known)
		peer.Nodes = selectNodes(r.selectors("spec.nodeSelectors", raw.Spec.NodeSelectors), o.Nodes)
		usable := !r.invalid
		free, isDuplicate := taken.check(r, peer, o)
		if isDuplicate {
			peer.Nodes = free
			usable = usable && len(free) > 0
		}
		if usable {
			taken.add(peer, o)
			peers = append(peers, peer)
		}
	}
	slices.SortFunc(peers, func(a, b lb.Peer) int { return cmp.Compare(a.Name, b.Name) })
	return peers
}

func parsePeer(r *objectReport, raw v1beta2.BGPPeer, refs references) lb.Peer {
	s := raw.Spec
	p := lb.Peer{
		Name:        lb.PeerName(raw.Name),
		ASNumbers:   lb.ASNumbers{MyASN: s.MyASN, LocalASN: s.LocalASN, ASN: s.PeerASN, DynamicASN: lb.DynamicASN(s.DynamicASN)},
		Remote:      lb.Remote{Interface: s.Interface, Port: cmp.Or(s.PeerPort, defaultPort), VRF: s.VRF},
		Passive:     s.Passive,
		BFDStrict:   s.BFDStrict,
		BFDMultiHop: s.BFDMultiHop,
		Restart:     lb.Restart{GracefulRestart: s.EnableGracefulRestart},
		MultiHop:    s.EBGPMultiHop,
		TTLSecurity: s.TTLSecurity,
		DualStack:   s.DualStackAddressFamily,
	}
	checkASNs(r, s)
	p.MyASNFrom = parseASNSource(r, s)
	p.Gateways = parseGatewayRule(r, raw)
	parseAddresses(r, s, &p)
	parseTimers(r, s, &p)
	checkHops(r, s, p)
	parsePassword(r, raw, refs, &p)
	if s.BFDProfile != "" {
		profile, err := refs.bfdProfile(raw.Name, s.BFDProfile)
		if err != nil {
			r.addVerbatim("spec.bfdProfile", err.Error())
		}
		p.BFD = profile
	}
	return p
}

func checkASNs(r *objectReport, s v1beta2.BGPPeerSpec) {
	if s.MyASN == 0 && s.MyASNFrom == nil {
		r.add("spec.myASN", "missing local ASN: it must be 1 to 4294967295")
	}
	if (s.PeerASN == 0) == (s.DynamicASN == "") {
		r.add("spec.peerASN", "exactly one of peerASN and dynamicASN must be set")
	}
	if s.DynamicASN != "" && s.DynamicASN != v1beta2.DynamicASNInternal && s.DynamicASN != v1beta2.DynamicASNExternal {
		r.add("spec.dynamicASN", "invalid dynamicASN %q: it must be internal or external", s.DynamicASN)
	}
}

func parseAddresses(r *objectReport, s v1beta2.BGPPeerSpec, p *lb.Peer) {
	if s.DefaultGateway == nil && (s.PeerAddress == "") == (s.Interface == "") {
		r.add("spec.peerAddress", "exactly one of peerAddress and interface must be set, or else defaultGateway")
	}
	if a, err := netip.ParseAddr(strings.TrimSpace(s.PeerAddress)); err == nil && a.Is6() && a.IsLinkLocalUnicast() {
		r.add("spec.peerAddress", "invalid BGPPeer address %q: for a router with a link-local address, set interface instead of peerAddress", s.PeerAddress)
	} else {
		p.Address = r.address("spec.peerAddress", s.PeerAddress, "BGPPeer address")
	}
	p.SourceAddress = r.address("spec.sourceAddress", s.SourceAddress, "source address")
	familyKnown := p.Address.IsValid() || p.Interface != "" // unnumbered sessions run over IPv6
	if familyKnown && p.SourceAddress.IsValid() && p.SourceAddress.Is4() != p.Address.Is4() {
		r.add("spec.sourceAddress", "source address %s and the router's address are of different families", p.SourceAddress)
	}
	checkGatewaySource(r, *p)
	p.RouterID = r.address("spec.routerID", s.RouterID, "router ID")
	if p.RouterID.Is6() {
		r.add("spec.routerID", "invalid router ID %q: it must be written as an IPv4 address", s.RouterID)
	}
}

// address parses a unicast address. Empty text gives the zero Addr.
func (r *objectReport) address(field, text, what string) netip.Addr {
	if text == "" {
		return netip.Addr{}
	}
	a, ok := lb.ParseAddress(text)
	if !ok || a.IsUnspecified() || a.IsMulticast() {
		r.add(field, "invalid %s %q%s", what, text, lb.AddressHint(text))
		return netip.Addr{}
	}
	return a
}

// parseTimers sets the timers of a peer. If only the keepalive time is set, the hold time is three
// times as long. A missing keepalive time stays 0, because its default depends on the negotiated
// hold time.
func parseTimers(r *objectReport, s v1beta2.BGPPeerSpec, p *lb.Peer) {
	hold, keepalive := defaultHoldTime, duration(s.KeepaliveTime)
	switch {
	case s.HoldTime != nil:
		hold = s.HoldTime.Duration
	case keepalive > 0:
		hold = 3 * max(keepalive, minKeepalive)
	}
	p.HoldTime = hold.Truncate(time.Second)
	if keepalive > 0 {
		p.KeepaliveTime = min(max(keepalive, minKeepalive), p.HoldTime)
	}
	switch {
	case hold < 0 || p.HoldTime != 0 && p.HoldTime < 3*time.Second || p.HoldTime > 65535*time.Second:
		r.add("spec.holdTime", "invalid hold time %s: it must be 0 or 3s to 65535s", hold)
	case keepalive < 0 || keepalive > hold:
		r.add("spec.keepaliveTime", "invalid keepalive time %s: it must be between 0 and the hold time of %s", keepalive, hold)
	}
	p.ConnectTime = duration(s.ConnectTime)
	if s.ConnectTime != nil && (p.ConnectTime < time.Second || p.ConnectTime > 65535*time.Second || p.ConnectTime%time.Second != 0) {
		r.add("spec.connectTime", "invalid connect time %s: it must be 1s to 65535s, in whole seconds", p.ConnectTime)
	}
	p.RestartTime, p.RestartNotification = defaultRestartTime, s.EnableGracefulRestart && s.GracefulRestartNotification
	if s.GracefulRestartTime != nil {
		p.RestartTime = s.GracefulRestartTime.Duration
	}
	if p.RestartTime < time.Second || p.RestartTime > 4095*time.Second || p.RestartTime%time.Second != 0 { // 12 bits in RFC 4724, section 3
		r.add("spec.gracefulRestartTime", "invalid restart time %s: it must be 1s to 4095s, in whole seconds", p.RestartTime)
	}
}

func duration(d *metav1.Duration) time.Duration {
	if d == nil {
		return 0
	}
	return d.Duration
}

func checkHops(r *objectReport, s v1beta2.BGPPeerSpec, p lb.Peer) {
	if s.EBGPMultiHop && s.PeerASN != 0 && s.PeerASN == p.EffectiveASN() {
		r.add("spec.ebgpMultiHop", "ebgpMultiHop is for external peers: peerASN must differ from myASN, or from localASN if that is set")
	}
	if s.EBGPMultiHop && s.TTLSecurity {
		r.add("spec.ttlSecurity", "ttlSecurity and ebgpMultiHop are mutually exclusive: ttlSecurity is for a router that is one hop away")
	}
}

// parsePassword sets the password of a peer. Problem messages must never contain the password.
func parsePassword(r *objectReport, raw v1beta2.BGPPeer, refs references, p *lb.Peer) {
	field := "spec.password"
	p.Password = withoutNewline(lb.Secret(raw.Spec.Password))
	if raw.Spec.PasswordSecret.Name != "" {
		if p.Password != "" {
			r.add(field, "password and passwordSecret are mutually exclusive")
			return
		}
		field = "spec.passwordSecret"
		password, err := refs.password(raw)
		if err != nil {
			r.addVerbatim(field, err.Error())
		}
		p.Password = password
	}
	if len(p.Password) > maxPassword {
		r.add(field, "the password has %d bytes, but TCP MD5 allows at most %d", len(p.Password), maxPassword)
	}
}
