package driver

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"time"

	"github.com/herald-lb/herald/internal/l2/grading"
	"github.com/herald-lb/herald/internal/l2/ownership"
)

// askProxy asks the kube-proxy of another node, and posts the answer.
func (d *Driver) askProxy(q ownership.ProxyQuestion) {
	d.Post(ownership.ProxyAnswer{Node: q.Node, Hangs: hangs(q.Addr, grading.ProxyTimeout)})
}

// hangs reports whether a port accepts a connection, and then sends nothing. The kernel accepts
// connections for a program that does not run.
func hangs(addr netip.AddrPort, timeout time.Duration) bool {
	dialer := net.Dialer{Timeout: timeout}
	conn, err := dialer.DialContext(context.Background(), "tcp", addr.String())
	if err != nil {
		return false
	}
	defer conn.Close()
	if _, err := conn.Write([]byte("GET /healthz HTTP/1.0\r\n\r\n")); err != nil {
		return false
	}
	if err := conn.SetReadDeadline(time.Now().Add(timeout)); err != nil {
		return false
	}
	_, err = conn.Read(make([]byte, 1024))
	return errors.Is(err, os.ErrDeadlineExceeded)
}
