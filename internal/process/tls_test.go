package process

import (
	"crypto/tls"
	"fmt"
	"net"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
)

func TestOldTLSVersionsWorkWithAWarning(t *testing.T) {
	for name, want := range map[string]struct {
		version uint16
		warning bool
	}{
		"VersionTLS10": {tls.VersionTLS10, true}, "VersionTLS11": {tls.VersionTLS11, true},
		"VersionTLS12": {tls.VersionTLS12, false}, "": {tls.VersionTLS13, false},
	} {
		f := TLSFlags{minVersion: name}
		if err := f.check(); err != nil {
			t.Fatal(err)
		}
		var c tls.Config
		var logged strings.Builder
		f.Apply(&c)
		f.Warn(log.NewLogfmtLogger(&logged))
		if c.MinVersion != want.version || strings.Contains(logged.String(), "level=warn") != want.warning {
			t.Errorf("%q: version %#x and log %q, want %+v", name, c.MinVersion, logged.String(), want)
		}
	}
}

func TestAFloodOfHandshakesIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var c tls.Config
		LimitHandshakes(&c)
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
