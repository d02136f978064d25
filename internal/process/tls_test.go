package process

import (
	"crypto/tls"
	"fmt"
	"net"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"
)

func TestAFloodOfHandshakesIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c tls.Config
		limitHandshakes(&c)
		accepted := 0
		for start := time.Now(); time.Since(start) < time.Minute; time.Sleep(time.Millisecond) {
			if _, err := c.GetConfigForClient(from(1)); err == nil {
				accepted++
			}
		}
		if accepted < 600 || accepted > 800 {
			t.Errorf("%d handshakes in a minute", accepted)
		}
		others := 0
		for host := range 20 {
			if _, err := c.GetConfigForClient(from(100 + host)); err == nil {
				others++
			}
		}
		if others < 15 { // some clients may share the limit of the flooding client
			t.Errorf("only %d of 20 other clients could connect", others)
		}
		time.Sleep(time.Second)
		if _, err := c.GetConfigForClient(from(1)); err != nil {
			t.Errorf("a connection after the flood: %v", err)
		}
	})
}

// from returns the TLS ClientHello of the client with the given host number.
func from(host int) *tls.ClientHelloInfo {
	return &tls.ClientHelloInfo{Conn: connection{address: fmt.Sprintf("192.0.2.%d:5000", host)}}
}

type connection struct {
	net.Conn
	address string
}

func (c connection) RemoteAddr() net.Addr {
	return net.TCPAddrFromAddrPort(netip.MustParseAddrPort(c.address))
}
