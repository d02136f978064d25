package bgp

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"net/netip"
	"runtime/debug"
	"slices"
	"time"

	"github.com/go-kit/log/level"
	"github.com/osrg/gobgp/v4/pkg/packet/bgp"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
)

// connection is the state machine of RFC 4271, section 8, for one TCP connection. Each step is a
// function that returns an error if the connection has to end, or nil if the connection enters the
// next state.
type connection struct {
	session   *session
	peer      lb.Peer
	local     netip.Addr
	transport *transport
	open      openParams

	negotiated negotiated
	adjRIBOut  adjRIBOut
	refresh    refreshRequests
	refused    [][]byte // capabilities that the router refused
	// loggedTooMany is true if this connection has already logged a route with too many communities.
	loggedTooMany bool
}

func newConnection(s *session, p lb.Peer, conn net.Conn, open openParams) *connection {
	return &connection{
		session: s, peer: p, local: localAddress(p, conn), transport: newTransport(conn, s.status), open: open,
		refresh: refreshRequests{ready: wake.New()},
	}
}

// localAddress returns the local address of a connection.
func localAddress(p lb.Peer, conn net.Conn) netip.Addr {
	local := address(conn.LocalAddr())
	if p.Interface != "" {
		return local.WithZone(p.Interface)
	}
	return local
}

// run uses the connection until an error occurs or ctx ends, and returns why the connection ended.
func (c *connection) run(ctx context.Context) *sessionError {
	ctx, end := context.WithCancelCause(ctx)
	interrupted := c.transport.interruptAfter(ctx)
	err := c.handshake(ctx)
	if err == nil {
		err = c.established(ctx, end)
	}
	end(err)
	<-interrupted
	if n := c.negotiated.closingNotification(err); n != nil {
		c.transport.sendAndClose(n)
	}
	return err
}

// closingNotification returns the NOTIFICATION for a connection that ends with this error, or nil
// to send none.
func (n negotiated) closingNotification(err *sessionError) *notification {
	switch {
	case n.gracefulRestart && (err == errStopped || err == errReconfigured):
		return nil // routers keep the routes if the connection ends without a NOTIFICATION (RFC 4724, section 4.2)
	case n.restartNotification && err.withdraws:
		return err.notify.asHardReset()
	}
	return err.notify
}

// handshake exchanges OPEN and KEEPALIVE messages in the states OpenSent and OpenConfirm.
func (c *connection) handshake(ctx context.Context) (err *sessionError) {
	defer func() { err = suspectTTLSecurity(err, c.peer) }()
	defer c.recoverPanic(&err)
	open, encodeErr := c.open.bytes()
	if encodeErr != nil {
		return &sessionError{reason: lb.ProtocolError, text: fmt.Sprintf("encode the OPEN: %v", encodeErr)}
	}
	c.session.status.enter(lb.OpenSent)
	if err := c.transport.send(ctx, bgp.BGP_MSG_OPEN, open, 1); err != nil {
		return err
	}
	timeout := c.session.speaker.handshakeTimeout
	body, err := c.expect(ctx, bgp.BGP_MSG_OPEN, timeout)
	if err != nil {
		return c.explainSilence(err)
	}
	if c.negotiated, err = c.open.negotiate(body, c.peer); err != nil {
		return err
	}
	c.transport.sendHoldTime = max(minSendHoldTime, 2*c.negotiated.holdTime)
	if c.negotiated.holdTime == 0 {
		if err := c.transport.enableTCPKeepalive(); err != nil {
			return connectionError("enable TCP keepalive", err)
		}
	}

	c.session.status.enter(lb.OpenConfirm)
	if err := c.transport.send(ctx, bgp.BGP_MSG_KEEPALIVE, keepalive, 1); err != nil && err.reason != lb.ConnectionLost {
		return err
	} // If the router closed the connection, its NOTIFICATION can still be read.
	_, err = c.expect(ctx, bgp.BGP_MSG_KEEPALIVE, cmp.Or(c.negotiated.holdTime, timeout))
	return err
}

var keepalive, _ = bgp.NewBGPKeepAliveMessage().Serialize()

// expect returns the body of the next message, which must have this type.
func (c *connection) expect(ctx context.Context, kind uint8, timeout time.Duration) ([]byte, *sessionError) {
	m, err := c.transport.receive(ctx, timeout)
	switch {
	case err != nil:
		return nil, err
	case m.kind == kind:
		return m.body, nil
	case m.kind == bgp.BGP_MSG_NOTIFICATION:
		return nil, c.notificationReceived(m.body)
	}
	subcode := uint8(1) // RFC 6608: in OpenSent
	if kind == bgp.BGP_MSG_KEEPALIVE {
		subcode = 2 // in OpenConfirm
	}
	return nil, errProtocol(bgp.BGP_ERROR_FSM_ERROR, subcode, []byte{m.kind}, "%s instead of %s", messageTypes[m.kind].name, messageTypes[kind].name)
}

// explainSilence returns a more specific error if the router did not answer the OPEN. It returns
// other errors unchanged.
func (c *connection) explainSilence(err *sessionError) *sessionError {
	if err.reason != lb.HoldTimerExpired {
		return err
	}
	text := fmt.Sprintf("the router accepted the connection, but sent no OPEN within %s", c.session.speaker.handshakeTimeout)
	silence := &sessionError{reason: lb.NoAnswer, text: text, notify: err.notify}
	if c.peer.TTLSecurity {
		silence.guess = "; ttlSecurity drops packets that arrive with a TTL below 255"
	}
	return silence
}

func (c *connection) notificationReceived(body []byte) *sessionError {
	n, err := parseNotification(body)
	if err != nil {
		return err
	}
	if n.code == bgp.BGP_ERROR_OPEN_MESSAGE_ERROR && n.subcode == bgp.BGP_ERROR_SUB_BAD_PEER_AS {
		return errASNRefused(c.open.asn, cmp.Or(c.negotiated.asn, c.peer.ASN), n)
	}
	if n.code == bgp.BGP_ERROR_OPEN_MESSAGE_ERROR && n.subcode == bgp.BGP_ERROR_SUB_UNSUPPORTED_CAPABILITY {
		open := c.open
		for _, capability := range n.capabilities() {
			if open.omit(capability) {
				c.refused = append(c.refused, capability)
			}
		}
	}
	reason := lb.NotificationReceived
	if c.peer.Passive && n.code == bgp.BGP_ERROR_CEASE && n.subcode == bgp.BGP_ERROR_SUB_CONNECTION_COLLISION_RESOLUTION {
		reason = lb.Connecting // the router has opened another connection, and prefers it
	}
	return &sessionError{
		reason: reason, text: "the router closed the session: " + n.String(),
		vague: n.isVague(), reconfigured: n.followsAnEdit(), routerStops: n.announcesAStop(),
	}
}

// established runs the Established state: it sends and receives messages until either direction fails.
func (c *connection) established(ctx context.Context, end context.CancelCauseFunc) *sessionError {
	c.session.status.establish(c.negotiated.reported())
	c.session.refuseIncoming() // the router has chosen this connection
	select {
	case <-c.session.retryNow: // discard an old signal, so that it does not skip the pause after a later failure
	default:
	}
	received := make(chan struct{})
	go func() {
		defer close(received)
		end(c.receive(ctx))
	}()
	err := c.send(ctx)
	if err.reason == lb.ConnectionLost { // the router may have sent a NOTIFICATION before it closed the connection
		select {
		case <-received:
		case <-ctx.Done():
		case <-time.After(closeTimeout):
		}
	}
	end(err)
	<-received
	return cause(ctx)
}

// receive reads messages until the router closes the session, or is silent for the hold time.
func (c *connection) receive(ctx context.Context) (err *sessionError) {
	defer c.recoverPanic(&err)
	// FRR with TTL security may read the OPEN before it begins to drop packets. Each new session
	// then falls silent after the handshake.
	mayBeFiltered := c.session.status.snapshot().LastError != ""
	for {
		m, err := c.transport.receive(ctx, c.negotiated.holdTime)
		if err != nil && mayBeFiltered && err.reason == lb.HoldTimerExpired {
			return suspectTTLSecurity(err, c.peer)
		}
		if err != nil {
			return err
		}
		mayBeFiltered = false
		switch m.kind {
		case bgp.BGP_MSG_KEEPALIVE, bgp.BGP_MSG_UPDATE:
		case bgp.BGP_MSG_ROUTE_REFRESH:
			f := bgp.NewFamily(binary.BigEndian.Uint16(m.body[:2]), m.body[3]) // RFC 2918, section 3
			if c.negotiated.has(f) {
				c.refresh.add(f)
			}
		case bgp.BGP_MSG_NOTIFICATION:
			return c.notificationReceived(m.body)
		default:
			return errProtocol(bgp.BGP_ERROR_FSM_ERROR, 3, []byte{m.kind}, "%s in an established session", messageTypes[m.kind].name)
		}
	}
}

// nextHopInterval is how often the session checks those next hops that differ from the connection's
// local address. The node may get such addresses after the session is established, for example
// while it boots.
const nextHopInterval = 10 * time.Second

// probeTime is how long a probe waits for a TCP acknowledgment or reset. A probe is a KEEPALIVE
// that tests whether the router still has the connection. After a power loss, for example, a router
// forgets the connection and opens a new one before our hold timer expires.
const probeTime = time.Second

// errRouterReconnected ends a connection that the router no longer has. Normally, a TCP reset from
// the router ends such a connection. But with a TCP MD5 password, this node drops an unsigned reset
// (RFC 2385, section 4.1).
var errRouterReconnected = &sessionError{reason: lb.NoAnswer, text: "the router has opened a new connection, and does not answer on the old one"}

// send advertises the routes and their changes, and sends keepalives.
func (c *connection) send(ctx context.Context) (err *sessionError) {
	defer c.recoverPanic(&err)
	interfaces, _ := c.session.speaker.kernel.interfaces() // if this fails, the local address is the only next hop
	c.adjRIBOut.encoder = encoder{asn: c.open.asn, negotiated: c.negotiated, nextHops: c.nextHops(interfaces)}
	if err := c.advertise(ctx); err != nil {
		return err
	}
	if err := c.sendUpdates(ctx, c.adjRIBOut.endOfRIB()); err != nil {
		return err
	}
	interval := c.keepaliveInterval()
	nextKeepalive := after(interval)
	var checkNextHops <-chan time.Time
	if len(c.negotiated.families) > 1 || c.adjRIBOut.encoder.nextHops.linkLocal.IsValid() {
		checkNextHops = time.Tick(nextHopInterval)
	}
	var refuseIncoming <-chan time.Time
	for err == nil {
		select {
		case <-ctx.Done():
			return cause(ctx)
		case <-c.session.probe:
			err = c.transport.send(ctx, bgp.BGP_MSG_KEEPALIVE, keepalive, 1)
			refuseIncoming = time.After(probeTime)
		case <-refuseIncoming:
			if len(c.session.incoming) > 0 && c.transport.hasUnacknowledged() {
				return errRouterReconnected
			}
			c.session.refuseIncoming()
		case <-c.session.updated:
			err = c.advertise(ctx)
			if changed := c.keepaliveInterval(); changed != interval {
				interval, nextKeepalive = changed, after(changed)
			}
		case <-c.refresh.ready:
			err = c.sendUpdates(ctx, c.adjRIBOut.refresh(c.refresh.take()))
		case <-checkNextHops:
			if c.replaceNextHops() {
				err = c.advertise(ctx)
			}
		case <-nextKeepalive:
			err = c.transport.send(ctx, bgp.BGP_MSG_KEEPALIVE, keepalive, 1)
			nextKeepalive = after(interval)
		}
	}
	return err
}

// after is like time.After, but never fires if d is 0.
func after(d time.Duration) <-chan time.Time {
	if d == 0 {
		return nil
	}
	return time.After(d)
}

// keepaliveInterval returns the configured interval, or a third of the hold time if that is
// shorter. It returns 0 if the hold time is 0.
func (c *connection) keepaliveInterval() time.Duration {
	interval := c.negotiated.holdTime / 3
	if configured := c.session.peer().KeepaliveTime; configured > 0 {
		interval = min(interval, configured)
	}
	return interval
}

func (c *connection) nextHops(interfaces []interfaceAddresses) nextHops {
	return findNextHops(inVRFOf(c.peer, c.local, interfaces), c.peer, c.local, c.negotiated.extendedNextHop)
}

// replaceNextHops replaces next hops that are not stable addresses of this node anymore. It reports
// whether it replaced any.
func (c *connection) replaceNextHops() bool {
	interfaces, err := c.session.speaker.kernel.interfaces()
	own := inVRFOf(c.peer, c.local, interfaces)
	return err == nil && c.adjRIBOut.replaceNextHops(c.nextHops(interfaces), func(a netip.Addr) bool { return isStable(own, a) })
}

// advertise sends the difference between the desired routes and the routes that the router has.
func (c *connection) advertise(ctx context.Context) *sessionError {
	routes := c.session.routes()
	updates, pending := c.adjRIBOut.set(routes)
	if pending > 0 {
		c.logTooManyCommunities(routes)
	}
	if err := c.sendUpdates(ctx, updates); err != nil {
		return err
	}
	c.session.status.setAdvertised(len(c.adjRIBOut.routes), pending, c.adjRIBOut.omittedFamily(routes))
	return nil
}

// logTooManyCommunities logs the first route that does not fit into a message. It logs at most once
// per connection.
func (c *connection) logTooManyCommunities(routes []lb.Route) {
	i := slices.IndexFunc(routes, func(r lb.Route) bool { return !fitsMessage(r.Attributes) })
	if i < 0 || c.loggedTooMany {
		return
	}
	c.loggedTooMany = true
	level.Error(c.session.status.logger).Log("msg", "route not advertised: its communities do not fit into a BGP message",
		"prefix", routes[i].Prefix, "communities", len(routes[i].Communities), "largeCommunities", len(routes[i].LargeCommunities))
}

// sendUpdates writes UPDATEs in chunks of about 64 KiB.
func (c *connection) sendUpdates(ctx context.Context, updates updates) *sessionError {
	const chunk = 64 << 10
	buffer, count := make([]byte, 0, maxMessageLength), 0
	for update, err := range updates {
		if err != nil {
			return &sessionError{reason: lb.ProtocolError, text: fmt.Sprintf("encode an UPDATE: %v", err)}
		}
		buffer, count = append(buffer, update...), count+1
		if len(buffer) >= chunk {
			if err := c.transport.send(ctx, bgp.BGP_MSG_UPDATE, buffer, count); err != nil {
				return err
			}
			buffer, count = buffer[:0], 0
		}
	}
	if count == 0 {
		return nil
	}
	return c.transport.send(ctx, bgp.BGP_MSG_UPDATE, buffer, count)
}

// recoverPanic turns a panic into the end of this connection. Otherwise, the panic would end the
// process and all its sessions.
func (c *connection) recoverPanic(err **sessionError) {
	if r := recover(); r != nil {
		level.Error(c.session.status.logger).Log("msg", "panic in a BGP session", "panic", r, "stack", string(debug.Stack()))
		*err = &sessionError{
			reason: lb.ProtocolError, text: fmt.Sprintf("internal error: %v", r), notify: cease(bgp.BGP_ERROR_SUB_OUT_OF_RESOURCES, ""),
		}
	}
}
