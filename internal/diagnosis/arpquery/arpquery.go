// Package arpquery finds out which machines in a network answer ARP requests and neighbor
// solicitations for given addresses. If several machines answer for one address, clients switch
// between those machines.
package arpquery

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"time"

	"github.com/mdlayher/arp"
	"github.com/mdlayher/ndp"
	"golang.org/x/net/ipv6"
)

const (
	// rounds is the number of requests for each address. One is not enough, because requests and
	// answers can get lost.
	rounds = 3
	// chunk is the number of addresses that are requested together. It is small enough that all
	// answers fit into the socket buffer.
	chunk = 100
	// wait is the time to wait for the answers to one chunk of requests.
	wait = 300 * time.Millisecond
)

// Networks returns the networks of a link, except link-local networks.
func Networks(link string) ([]netip.Prefix, error) {
	i, err := net.InterfaceByName(link)
	if err != nil {
		return nil, fmt.Errorf("interface %s: %w", link, err)
	}
	addrs, err := i.Addrs()
	if err != nil {
		return nil, fmt.Errorf("read the addresses of interface %s: %w", link, err)
	}
	var out []netip.Prefix
	for _, a := range addrs {
		if p, err := netip.ParsePrefix(a.String()); err == nil && !p.Addr().IsLinkLocalUnicast() {
			out = append(out, p.Masked())
		}
	}
	return out, nil
}

// Ask returns, for each address, the sorted hardware addresses that answer for it on a link. Ask
// needs the capability NET_RAW. The link must have an address of each requested IP family.
func Ask(link string, addrs []netip.Addr) (map[netip.Addr][]string, error) {
	i, err := net.InterfaceByName(link)
	if err != nil {
		return nil, fmt.Errorf("interface %s: %w", link, err)
	}
	answers := map[netip.Addr][]string{}
	var ipv4, ipv6 []netip.Addr
	for _, a := range addrs {
		answers[a] = nil
		if a.Is4() {
			ipv4 = append(ipv4, a)
		} else {
			ipv6 = append(ipv6, a)
		}
	}
	if err := ask(i, dialARP, ipv4, answers); err != nil {
		return nil, fmt.Errorf("ask with ARP on %s: %w", link, err)
	}
	if err := ask(i, dialNDP, ipv6, answers); err != nil {
		return nil, fmt.Errorf("ask with NDP on %s: %w", link, err)
	}
	return answers, nil
}

// protocol is ARP or NDP on a link.
type protocol interface {
	// Request asks for an address.
	Request(netip.Addr) error
	// answer reads a packet. The result is empty if the packet is not an answer.
	answer() (netip.Addr, net.HardwareAddr, error)
	SetReadDeadline(time.Time) error
	Close() error
}

func ask(i *net.Interface, dial func(*net.Interface) (protocol, error), addrs []netip.Addr, answers map[netip.Addr][]string) error {
	if len(addrs) == 0 {
		return nil
	}
	p, err := dial(i)
	if err != nil {
		return fmt.Errorf("open a socket: %w", err)
	}
	defer p.Close()
	for some := range slices.Chunk(addrs, chunk) {
		for range rounds {
			for _, a := range some {
				if err := p.Request(a); err != nil {
					return fmt.Errorf("send a request for %s: %w", a, err)
				}
			}
			if err := collect(p, answers); err != nil {
				return fmt.Errorf("read packets: %w", err)
			}
		}
	}
	return nil
}

// collect reads answers for the duration "wait", and adds them to the map.
func collect(p protocol, answers map[netip.Addr][]string) error {
	end := time.Now().Add(wait)
	if err := p.SetReadDeadline(end); err != nil {
		return err
	}
	for time.Now().Before(end) {
		addr, mac, err := p.answer()
		if errors.Is(err, os.ErrDeadlineExceeded) {
			return nil
		}
		if err != nil || mac == nil {
			continue // any host in the network can send invalid packets
		}
		known, asked := answers[addr]
		if asked && !slices.Contains(known, mac.String()) {
			answers[addr] = append(known, mac.String())
			slices.Sort(answers[addr])
		}
	}
	return nil
}

type arpClient struct{ *arp.Client }

func dialARP(i *net.Interface) (protocol, error) {
	c, err := arp.Dial(i)
	return arpClient{c}, err
}

func (c arpClient) answer() (netip.Addr, net.HardwareAddr, error) {
	packet, _, err := c.Read()
	if err != nil || packet.Operation != arp.OperationReply {
		return netip.Addr{}, nil, err
	}
	return packet.SenderIP, packet.SenderHardwareAddr, nil
}

type ndpClient struct {
	*ndp.Conn
	own net.HardwareAddr
}

func dialNDP(i *net.Interface) (protocol, error) {
	c, _, err := ndp.Listen(i, ndp.LinkLocal)
	if err != nil {
		return nil, err
	}
	var answers ipv6.ICMPFilter
	answers.SetAll(true)
	answers.Accept(ipv6.ICMPTypeNeighborAdvertisement)
	if err := c.SetICMPFilter(&answers); err != nil {
		_ = c.Close()
		return nil, err
	}
	return ndpClient{c, i.HardwareAddr}, nil
}

func (c ndpClient) Request(a netip.Addr) error {
	group, err := ndp.SolicitedNodeMulticast(a)
	if err != nil {
		return err
	}
	return c.WriteTo(&ndp.NeighborSolicitation{
		TargetAddress: a, Options: []ndp.Option{&ndp.LinkLayerAddress{Direction: ndp.Source, Addr: c.own}},
	}, nil, group)
}

func (c ndpClient) answer() (netip.Addr, net.HardwareAddr, error) {
	message, _, _, err := c.ReadFrom()
	answer, ok := message.(*ndp.NeighborAdvertisement)
	if err != nil || !ok {
		return netip.Addr{}, nil, err
	}
	for _, o := range answer.Options {
		if address, ok := o.(*ndp.LinkLayerAddress); ok && address.Direction == ndp.Target {
			return answer.TargetAddress, address.Addr, nil
		}
	}
	return netip.Addr{}, nil, nil
}
