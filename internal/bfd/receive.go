package bfd

import "net/netip"

// handle processes a packet that arrived.
func (s *speaker) handle(a *arrival) {
	var reason drop
	switch a.kind {
	case singleHop, multiHop:
		reason = s.handleControl(a)
	case returnedEcho:
		reason = s.handleReturnedEcho(a)
	case peerEcho:
		reason = s.handlePeerEcho(a)
	}
	s.drops[reason]++
}

// handleControl makes the checks of RFC 5880 section 6.8.6 and RFC 5881 section 5, and passes the
// packet to its session.
func (s *speaker) handleControl(a *arrival) drop {
	if a.kind == singleHop && a.ttl != 255 {
		return dropTTL
	}
	var p packet
	if reason := p.parse(a.payload); reason != accepted {
		return reason
	}
	session, reason := s.find(p.yourDiscriminator, a)
	if reason != accepted {
		return reason
	}
	if a.kind == multiHop {
		session.recordTTL(a.ttl)
	}
	if a.kind == multiHop && !session.acceptsTTL(a.ttl) {
		s.update(session)
		return dropTTL
	}
	session.stats.ControlPacketsReceived++
	session.do(session.fsm.receive(&p, s.now), s.now)
	if session.removed() && p.state <= stateDown { // the peer has confirmed our AdminDown
		session.removeAt = s.now
	}
	s.update(session)
	return accepted
}

// find returns the session of a packet. It searches by our discriminator, or by the addresses if
// the peer does not know the discriminator yet (RFC 5880 section 6.8.6, RFC 5881 section 3, RFC
// 5883 section 4). The addresses have to match even if the discriminator matches. The RFCs do not
// require this check, but it stops an attacker who has guessed the discriminator but sends from
// another address.
func (s *speaker) find(discriminator uint32, a *arrival) (*session, drop) {
	if discriminator != 0 {
		session := s.byDiscriminator[discriminator]
		switch {
		case session == nil:
			return nil, dropUnknownDiscriminator
		case !session.accepts(a):
			return nil, dropWrongSource
		}
		return session, accepted
	}
	for _, session := range s.sessions {
		if !session.removed() && session.accepts(a) {
			return session, accepted
		}
	}
	return nil, dropUnknownPeer
}

func (s *speaker) handleReturnedEcho(a *arrival) drop {
	discriminator, cookie := parseEcho(a.payload)
	session := s.byDiscriminator[discriminator]
	if session == nil || session.cookie != cookie {
		return dropUnknownEcho
	}
	session.stats.EchoPacketsReceived++
	session.fsm.receiveEcho(s.now)
	s.update(session)
	return accepted
}

// handlePeerEcho returns an echo packet to the peer that sent it. Only FRR needs this: see echo.go.
// A TTL of 255 proves that the peer is one hop away. We send the packet back with TTL 254, so that
// two nodes cannot return the same packet to each other forever.
func (s *speaker) handlePeerEcho(a *arrival) drop {
	if a.ttl != 255 {
		return dropTTL
	}
	for _, session := range s.sessions {
		if session.echo != nil && session.fsm.state == stateUp && session.matches(a) {
			if session.echo.reflect(a.payload, netip.AddrPortFrom(a.source, a.sourcePort), a.link) != nil {
				return dropSendError
			}
			return accepted
		}
	}
	return dropUnknownPeer
}
