package bgp

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"time"

	"github.com/osrg/gobgp/v4/pkg/packet/bgp"

	"github.com/herald-lb/herald/internal/lb"
)

// sessionError is the reason why a session ended or could not be established.
type sessionError struct {
	reason lb.Reason
	text   string
	// guess follows the text. It names the settings that may be wrong.
	guess  string
	notify *notification // the NOTIFICATION to send to the router, or nil
	// withdraws is true if the router must remove the routes, even if it normally keeps them after
	// a NOTIFICATION (RFC 8538).
	withdraws bool
	// linkDown is true if no packet can reach the router, because the link to the router is down or
	// has lost the local address.
	linkDown bool
	// vague is true if the error does not show the root cause, and may be only a consequence of an
	// earlier error.
	vague bool
	// reconfigured is true if the session ended because its settings may have changed, on this node
	// or on the router.
	reconfigured bool
	// routerStops is true if the router has said that it stops BGP for this node.
	routerStops bool
}

func (e *sessionError) Error() string { return e.text + e.guess }

// The reasons for which the speaker closes a session.
var (
	errStopped = &sessionError{
		reason: lb.Connecting, text: "the speaker on this node is shutting down",
		notify: cease(bgp.BGP_ERROR_SUB_ADMINISTRATIVE_SHUTDOWN, "the speaker on this node is shutting down"),
	}
	errNodeStopped = &sessionError{
		reason: lb.Connecting, text: "the node is shutting down", withdraws: true,
		notify: cease(bgp.BGP_ERROR_SUB_ADMINISTRATIVE_SHUTDOWN, "the node is shutting down"),
	}
	errRemoved = &sessionError{
		reason: lb.Connecting, text: "the peer was removed from the configuration", withdraws: true,
		notify: cease(bgp.BGP_ERROR_SUB_PEER_DECONFIGURED, ""),
	}
	errReconfigured = &sessionError{
		reason: lb.Connecting, text: "the configuration of the peer changed", reconfigured: true,
		notify: cease(bgp.BGP_ERROR_SUB_OTHER_CONFIGURATION_CHANGE, ""),
	}
)

// errAwaitingBFD is the state of a session with bfdStrict until BFD has reported that the path is up.
var errAwaitingBFD = &sessionError{reason: lb.BFDSessionDown, text: "waiting for BFD to come up, because the BGPPeer sets bfdStrict"}

// initialPathError returns why a session has to wait for the first report of BFD, or nil if it need
// not wait.
func initialPathError(p lb.Peer) *sessionError {
	if p.BFD != nil && p.BFDStrict {
		return errAwaitingBFD
	}
	return nil
}

func errPathDown(diagnostic string) *sessionError {
	const bfdDown = 10 // RFC 9384
	return &sessionError{reason: lb.BFDSessionDown, text: "BFD: " + diagnostic, withdraws: true, notify: cease(bfdDown, "")}
}

func errHoldTimer(holdTime time.Duration) *sessionError {
	return &sessionError{
		reason: lb.HoldTimerExpired, text: fmt.Sprintf("the router sent nothing for %s", holdTime),
		notify: &notification{code: bgp.BGP_ERROR_HOLD_TIMER_EXPIRED},
	}
}

// errProtocol returns the error for a protocol violation. The format and its arguments describe
// what the router sent.
func errProtocol(code, subcode uint8, data []byte, format string, a ...any) *sessionError {
	return &sessionError{
		reason: lb.ProtocolError, text: "the router sent " + fmt.Sprintf(format, a...),
		notify: &notification{code: code, subcode: subcode, data: data},
	}
}

// errASNRefused returns the error for a router that refuses this node's ASN. The router does not
// say which ASN it expects. The parameter "router" is the router's own ASN, or 0 if it is not known.
func errASNRefused(own, router uint32, n *notification) *sessionError {
	text := fmt.Sprintf("the router does not accept this node's ASN %d", own)
	if router != 0 {
		text += fmt.Sprintf(" (the router's ASN is %d)", router)
	}
	return &sessionError{reason: lb.WrongASN, text: text + ": " + n.String()}
}

// cause returns why ctx ended.
func cause(ctx context.Context) *sessionError { return connectionError("", context.Cause(ctx)) }

// connectionError explains an error of an open connection.
func connectionError(operation string, err error) *sessionError {
	if e, ok := errors.AsType[*sessionError](err); ok {
		return e
	}
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return &sessionError{reason: lb.ConnectionLost, vague: true, text: operation + ": the router closed the connection"}
	case errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE):
		return &sessionError{reason: lb.ConnectionLost, vague: true, text: operation + ": the router reset the connection"}
	case errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH):
		return &sessionError{reason: lb.NoRoute, text: operation + ": there is no longer a route to the router"}
	}
	// Unwrap net.OpError: its text has the local port, so the same error would look new at each
	// attempt.
	if op, ok := errors.AsType[*net.OpError](err); ok {
		err = op.Err
	}
	return &sessionError{reason: lb.ConnectionLost, vague: true, text: fmt.Sprintf("%s: %v", operation, err)}
}

// dialError explains why a connection could not be opened. onLink is true if the router is in one
// of this node's networks.
func dialError(err error, p lb.Peer, onLink bool) *sessionError {
	e := &sessionError{reason: lb.NoRoute, text: err.Error()}
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		e.reason, e.vague = lb.ConnectionRefused, true
	case errors.Is(err, syscall.ECONNRESET):
		e.reason, e.vague = lb.ConnectionLost, true
	case errors.Is(err, syscall.EADDRNOTAVAIL) && p.SourceAddress.IsValid():
		e.reason = lb.SourceAddressMissing
	case isTimeout(err) && p.Password != "":
		e.reason = lb.PasswordSuspected
		e.guess = "; probable TCP MD5 password mismatch"
	case isTimeout(err):
		e.reason = lb.NoAnswer
		e.guess = "; the router may expect a TCP MD5 password"
		if singleHop(p) {
			e.guess += ", or ttlSecurity"
		}
	}
	if p.Passive {
		e.text = "the router has not connected, and the node cannot connect to the router: " + e.text
	}
	if singleHop(p) && !onLink && (isTimeout(err) || errors.Is(err, syscall.EHOSTUNREACH)) {
		e.guess += "; the router is not in a network of this node, so the BGPPeer needs ebgpMultiHop"
	}
	return e
}

// suspectTTLSecurity adds a possible cause to the error of a new connection that the router did not
// answer or ended without a reason. A router with TTL security (RFC 5082) may accept the
// connection, and then drop the packets of a node that sends with a TTL of 1.
func suspectTTLSecurity(err *sessionError, p lb.Peer) *sessionError {
	if err == nil || !singleHop(p) {
		return err
	}
	if !err.vague && err.reason != lb.NoAnswer && err.reason != lb.HoldTimerExpired {
		return err
	}
	suspected := *err
	suspected.guess += "; the router may expect ttlSecurity"
	return &suspected
}

func isTimeout(err error) bool {
	var n net.Error
	if errors.As(err, &n) && n.Timeout() {
		return true
	}
	return errors.Is(err, syscall.ETIMEDOUT) || errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, context.DeadlineExceeded)
}
