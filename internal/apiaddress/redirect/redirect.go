// Package redirect makes the kernel deliver the packets for an address to this node, although no interface has that address. The kernel
// therefore never answers ARP for it and never uses it as a source, and the kubelet cannot take it for the address of the node.
//
// The package installs one nftables table, whose rules apply only while a set has an element. The elements of the sets expire, so the rules
// stop applying if the process is killed or frozen. A packet to the loopback address renews an element. A netlink transaction could do that, too,
// but would wait for the transactions of kube-proxy, and would make iptables-nft start its own again.
//
// This package needs the capability CAP_NET_ADMIN, and [Redirect.Nudge] also CAP_NET_RAW.
package redirect

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"syscall"
	"time"
)

// Lifetime is how long a call of [Redirect.Set] has an effect.
const Lifetime = 4 * time.Second

// Config configures a Redirect.
type Config struct {
	// Address is the shared address, and To an address of this node.
	Address, To netip.Addr
	// Link is the index of the link on which clients send to the address.
	Link int
	// Ports are the TCP ports that are delivered, besides pings. Other ports stay closed, because firewalld accepts all translated connections.
	Ports []uint16
}

// State says which rules apply.
type State struct {
	// Deliver sends new connections to this node, also those of the node itself and of its pods. It resets their older connections, which
	// lead to another node.
	Deliver bool
	// Unassigned says that no interface has the address. Otherwise, connections without a translation end on this node, and no rule disturbs them.
	Unassigned bool
	// HideRefusals drops the reset with which the kernel refuses a connection to a closed port. The client then repeats its SYN after a
	// second, and reaches the next owner of the address.
	HideRefusals bool
	// Evict resets the connections that were delivered earlier, unless Deliver is set. Those of the node itself and of its pods would
	// otherwise outlast a move.
	Evict bool
}

// Redirect owns the table for one address. Only Set, Nudge and Repair may be called at the same time.
type Redirect struct {
	Config
	// socket sends the commands to itself.
	socket *net.UDPConn
}

// Open installs the table, and replaces the table of an earlier process. No rule applies yet.
func Open(c Config) (*Redirect, error) {
	loopback := netip.IPv6Loopback()
	if c.Address.Is4() {
		loopback = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	}
	socket, err := (&net.ListenConfig{Control: Privileged}).ListenPacket(context.Background(), "udp", netip.AddrPortFrom(loopback, 0).String())
	if err != nil {
		return nil, fmt.Errorf("open a socket on %s: %w", loopback, err)
	}
	r := &Redirect{c, socket.(*net.UDPConn)}
	if err := r.Repair(); err != nil {
		return nil, errors.Join(err, socket.Close())
	}
	return r, nil
}

// ownPriority tells the packets of this process from others. A priority above 6 needs NET_ADMIN or NET_RAW: see socket(7). Unlike a mark, it
// does not meet the routing rules of a network plugin. Queues look at the low four bits, which mean "best effort".
const ownPriority = 0x48520000

// Privileged is for net.Dialer.Control. The table takes commands only from such a socket, and does not deliver its connections to this node: they
// reach another machine that answers for the address.
func Privileged(_, _ string, c syscall.RawConn) error {
	var refusal error
	err := c.Control(func(fd uintptr) {
		refusal = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_PRIORITY, ownPriority)
	})
	if refusal != nil {
		return fmt.Errorf("set the priority of a socket (this needs NET_ADMIN): %w", refusal)
	}
	return err
}

// ErrMissing means that another program has deleted the table, for example with "nft flush ruleset".
var ErrMissing = errors.New("the nftables table is gone")

// Set applies a state for the Lifetime. It does not block.
func (r *Redirect) Set(s State) error {
	var command byte
	for flag, on := range [...]bool{deliver: s.Deliver, unassigned: s.Unassigned, hide: s.HideRefusals, evict: s.Evict} {
		if on {
			command |= 1 << flag
		}
	}
	_, err := r.socket.WriteToUDPAddrPort([]byte{command}, r.local())
	switch {
	case errors.Is(err, syscall.EPERM): // the last rule has dropped the packet
		return nil
	case err == nil:
		return ErrMissing
	}
	return fmt.Errorf("renew the redirect of %s: %w", r.Address, err)
}

func (r *Redirect) local() netip.AddrPort { return r.socket.LocalAddr().(*net.UDPAddr).AddrPort() }

// Repair installs the table again. No rule applies until the next call of Set.
func (r *Redirect) Repair() error {
	if err := r.replaceTable(r.addRules); err != nil {
		return fmt.Errorf("install the nftables table for %s (this needs NET_ADMIN, and a kernel with nftables and NAT): %w", r.Address, err)
	}
	return nil
}

// Close deletes the table.
func (r *Redirect) Close() error {
	if err := errors.Join(r.replaceTable(nil), r.socket.Close()); err != nil {
		return fmt.Errorf("delete the nftables table for %s: %w", r.Address, err)
	}
	return nil
}
