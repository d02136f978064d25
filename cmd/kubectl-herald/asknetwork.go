package main

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"

	"github.com/herald-lb/herald/internal/diagnosis/arpquery"
	"github.com/herald-lb/herald/internal/diagnosis/connect"
	"github.com/herald-lb/herald/internal/diagnosis/dhcpquery"
	"github.com/herald-lb/herald/internal/diagnosis/proposal"
)

// askedNodes limits the nodes that show whether a network can be reached.
const askedNodes = 3

// askedPorts need not be open: a refusal shows a machine, too.
var askedPorts = []uint16{22, 80, 443}

// askNetwork finds out which addresses answer this machine, in the best way that its place and its
// privileges allow.
func askNetwork(ctx context.Context, network netip.Prefix, nodes, addresses []netip.Addr) proposal.Answers {
	answers, asked := askOnLink(network, addresses)
	if asked {
		return answers
	}
	return askWithTCP(nodes, addresses, func(some []netip.Addr) []netip.Addr { return answeringTCP(ctx, some, askedPorts) })
}

// askOnLink returns false if this machine is in another network, or may not open raw sockets.
func askOnLink(network netip.Prefix, addresses []netip.Addr) (proposal.Answers, bool) {
	for _, link := range linksIn(network) {
		machines, err := arpquery.Ask(link.Name, addresses)
		if err != nil {
			continue
		}
		protocol := "NDP"
		if network.Addr().Is4() {
			protocol = "ARP"
		}
		used := slices.DeleteFunc(slices.Clone(addresses), func(a netip.Addr) bool { return len(machines[a]) == 0 })
		return proposal.Answers{Used: used, Method: protocol + " on " + link.Name}, true
	}
	return proposal.Answers{}, false
}

// askDHCP returns no offer if this machine is in another network, or may not open packet sockets.
func askDHCP(ctx context.Context, network netip.Prefix, address netip.Addr) map[netip.Addr]netip.Addr {
	for _, link := range linksIn(network) {
		offers, err := dhcpquery.Ask(ctx, link.Name, []netip.Addr{address})
		if err == nil {
			return offers
		}
	}
	return nil
}

// linksIn returns the links on which this machine can broadcast into a network.
func linksIn(network netip.Prefix) []net.Interface {
	links, _ := net.Interfaces()
	return slices.DeleteFunc(links, func(link net.Interface) bool {
		networks, _ := arpquery.Networks(link.Name)
		return !slices.Contains(networks, network) || link.Flags&net.FlagBroadcast == 0
	})
}

// askWithTCP also asks some nodes. If nothing answers, silence says nothing about an address.
func askWithTCP(nodes, addresses []netip.Addr, answering func([]netip.Addr) []netip.Addr) proposal.Answers {
	nodes = nodes[:min(len(nodes), askedNodes)]
	used := answering(slices.Concat(nodes, addresses))
	if len(used) == 0 {
		return proposal.Answers{Obstacle: "nothing in that network answers this machine; to check, run init as root on a machine in it"}
	}
	return proposal.Answers{
		Used:   slices.DeleteFunc(used, func(a netip.Addr) bool { return slices.Contains(nodes, a) }),
		Method: "TCP connections. That misses machines with a firewall; to find them, run init as root on a machine in that network",
	}
}

// answeringTCP returns the addresses that accept or refuse a connection on one of the ports.
func answeringTCP(ctx context.Context, addresses []netip.Addr, ports []uint16) (out []netip.Addr) {
	var (
		mu       sync.Mutex
		attempts sync.WaitGroup
	)
	for _, a := range addresses {
		for _, port := range ports {
			attempts.Go(func() {
				if !answersTCP(ctx, netip.AddrPortFrom(a, port)) {
					return
				}
				mu.Lock()
				defer mu.Unlock()
				out = append(out, a)
			})
		}
	}
	attempts.Wait()
	slices.SortFunc(out, netip.Addr.Compare)
	return slices.Compact(out)
}

func answersTCP(ctx context.Context, target netip.AddrPort) bool {
	dialer := net.Dialer{Timeout: connect.Timeout}
	connection, err := dialer.DialContext(ctx, "tcp", target.String())
	if err != nil {
		return connect.IsRefusal(err)
	}
	_ = connection.Close()
	return true
}
