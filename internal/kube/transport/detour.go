package transport

import (
	"context"
	"math/rand/v2"
	"net"
	"net/netip"
	"sync/atomic"
)

// Detour connects to the API servers' own addresses when their usual address fails. A pod uses a
// cluster IP, which needs a default route and the rules of kube-proxy. kube-proxy needs neither. So
// only the failure of both ways says something about its connection. TLS still checks the usual
// name. The zero value knows no address.
type Detour struct {
	servers atomic.Pointer[func() []netip.AddrPort]
}

// Use sets the function that returns the addresses of the API servers.
func (d *Detour) Use(servers func() []netip.AddrPort) { d.servers.Store(&servers) }

// around returns a function that tries the API servers in random order after "dial" has failed. If
// all fail, it returns the first error.
func (d *Detour) around(dial dialFunc) dialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, usualErr := dial(ctx, network, address)
		known := d.servers.Load()
		if usualErr == nil || known == nil {
			return conn, usualErr
		}
		servers := (*known)()
		for _, i := range rand.Perm(len(servers)) {
			if conn, err := dial(ctx, network, servers[i].String()); err == nil {
				return conn, nil
			}
		}
		return nil, usualErr
	}
}
