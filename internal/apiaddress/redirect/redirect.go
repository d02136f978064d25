// Package redirect makes the kernel deliver the packets for an address to this node, although no
// interface has that address. The kernel therefore never answers ARP for it and never uses it as a
// source, and the kubelet cannot take it for the address of the node.
//
// The package installs one nftables table, whose rules stop applying if the process is killed or
// frozen: see package nft. The table does not deliver the connections of [nft.Privileged] sockets
// to this node: they reach another machine that answers for the address.
package redirect

import (
	"fmt"
	"net/netip"
	"strings"

	"github.com/herald-lb/herald/internal/net/nft"
)

// Config configures a Redirect.
type Config struct {
	// Address is the shared address, and To an address of this node.
	Address, To netip.Addr
	// Link is the name of the link on which clients send to the address.
	Link string
	// Ports are the TCP ports that are delivered, besides pings. Other ports stay closed, because
	// firewalld accepts all translated connections.
	Ports []uint16
}

// State says which rules apply.
type State struct {
	// Deliver sends new connections to this node, also those of the node itself and of its pods. It
	// resets their older connections, which lead to another node.
	Deliver bool
	// Unassigned says that no interface has the address. Otherwise, connections without a
	// translation end on this node, and no rule disturbs them.
	Unassigned bool
	// HideRefusals drops the reset with which the kernel refuses a connection to a closed port. The
	// client then repeats its SYN after a second, and reaches the next owner of the address.
	HideRefusals bool
	// Evict resets the connections that were delivered earlier, unless Deliver is set. Those of the
	// node itself and of its pods would otherwise outlast a move.
	Evict bool
}

// Redirect owns the table for one address. Only Set, Nudge and Repair may be called at the same time.
type Redirect struct {
	Config
	table *nft.Table
}

// Open installs the table, and replaces the table of an earlier process. No rule applies yet.
func Open(c Config) (*Redirect, error) {
	name := "herald-" + strings.ReplaceAll(c.Address.String(), ":", "-")
	table, err := nft.Open(name, nft.FamilyOf(c.Address), flagNames...)
	if err != nil {
		return nil, err
	}
	r := &Redirect{c, table}
	if err := r.Repair(); err != nil {
		_ = table.Close() // it fails for the same reason
		return nil, err
	}
	return r, nil
}

// Set applies a state for the [nft.Lifetime]. It does not block, and can return [nft.ErrMissing].
func (r *Redirect) Set(s State) error {
	return r.table.SetFlags(s.Deliver, s.Unassigned, s.HideRefusals, s.Evict)
}

// Repair installs the table again. No rule applies until the next call of Set.
func (r *Redirect) Repair() error {
	if err := r.table.Replace(r.addRules); err != nil {
		return fmt.Errorf("install the nftables table for %s (this needs NET_ADMIN, and a kernel with nftables and NAT): %w", r.Address, err)
	}
	return nil
}

// Close deletes the table.
func (r *Redirect) Close() error { return r.table.Close() }
