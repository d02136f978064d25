package reporter

import (
	"net/netip"
	"sync"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/metrics"
)

// announcedAddresses are the addresses that this node announces, for metrics.
type announcedAddresses struct {
	node lb.NodeName

	mu        sync.Mutex
	addresses map[announcedService][]netip.Addr
}

// announcedService is a Service and the protocol that announces it.
type announcedService struct {
	key      lb.ServiceKey
	protocol string
}

// set replaces the addresses that a protocol announces for a Service.
func (a *announcedAddresses) set(service lb.ServiceKey, protocol string, addrs []netip.Addr) {
	a.mu.Lock()
	defer a.mu.Unlock()
	key := announcedService{service, protocol}
	if len(addrs) == 0 {
		delete(a.addresses, key)
		return
	}
	a.addresses[key] = addrs
}

func (a *announcedAddresses) metrics() []metrics.Announced {
	a.mu.Lock()
	defer a.mu.Unlock()
	var out []metrics.Announced
	for service, addrs := range a.addresses {
		for _, addr := range addrs {
			out = append(out, metrics.Announced{Service: service.key.String(), Protocol: service.protocol, Node: string(a.node), IP: addr.String()})
		}
	}
	return out
}
