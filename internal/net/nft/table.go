// Package nft installs nftables tables that fail open, and makes idle TCP clients send a segment.
//
// The rules of a [Table] apply only while a flag is set. A flag is a set with one element, which
// expires, so the rules stop applying if the process is killed or frozen. A packet to the loopback
// address renews the element. A netlink transaction could do that, too, but would wait for the
// transactions of kube-proxy, and would make iptables-nft start its own again.
//
// This package needs the capability CAP_NET_ADMIN, and [Nudge] also CAP_NET_RAW.
package nft

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"syscall"
	"time"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// Lifetime is how long a call of [Table.SetFlags] has an effect in a table from [Open].
const Lifetime = 4 * time.Second

// Flag describes a flag of a table.
type Flag struct {
	Name string
	// Lifetime is how long a call of [Table.SetFlags] has an effect.
	Lifetime time.Duration
}

// Family holds what differs between IPv4 and IPv6.
type Family struct {
	// Number is the family in netfilter and for sockets.
	Number byte
	// ICMP is the protocol number of ICMP, and EchoRequest the type of a ping.
	ICMP, EchoRequest byte
	// TTL, Source and Destination are offsets in the IP header.
	TTL, Source, Destination uint32

	loopback netip.Addr
}

// The IP families.
var (
	IPv4 = Family{unix.NFPROTO_IPV4, unix.IPPROTO_ICMP, 8, 8, 12, 16, netip.AddrFrom4([4]byte{127, 0, 0, 1})}
	IPv6 = Family{unix.NFPROTO_IPV6, unix.IPPROTO_ICMPV6, 128, 7, 8, 24, netip.IPv6Loopback()}
)

// FamilyOf returns the family of an address.
func FamilyOf(a netip.Addr) Family {
	if a.Is4() {
		return IPv4
	}
	return IPv6
}

// AddressType returns the type of the family's addresses in a set.
func (f Family) AddressType() nftables.SetDatatype {
	if f == IPv4 {
		return nftables.TypeIPAddr
	}
	return nftables.TypeIP6Addr
}

// Table is a table for the packets of one IP family. SetFlags may run beside the other methods.
type Table struct {
	table  *nftables.Table
	family Family
	// flags are switched by commands. A command is one byte, with a bit for each.
	flags []Flag
	// socket sends the commands to itself. It is nil for a table from [OpenIP].
	socket *net.UDPConn
	// port is where the commands go if there is no socket.
	port uint16
	// reader stays open, because a new netlink socket costs more than a read.
	reader *nftables.Conn
}

// Open returns a Table of type inet with up to eight flags. It installs nothing yet.
func Open(name string, f Family, flagNames ...string) (*Table, error) {
	var flags []Flag
	for _, name := range flagNames {
		flags = append(flags, Flag{name, Lifetime})
	}
	t, err := open(&nftables.Table{Family: nftables.TableFamilyINet, Name: name}, f, flags)
	if err != nil {
		return nil, err
	}
	t.socket, err = listen(f)
	if err != nil {
		return nil, errors.Join(err, t.reader.CloseLasting())
	}
	return t, nil
}

// OpenIP is like Open, for a table of type ip or ip6. Only these types have [Rule.Dup].
//
// Such a table keeps no port open. Its rules take the commands for a port, which no other table of
// that IP family may use.
func OpenIP(name string, f Family, port uint16, flags ...Flag) (*Table, error) {
	t, err := open(&nftables.Table{Family: nftables.TableFamily(f.Number), Name: name}, f, flags)
	if err == nil {
		t.port = port
	}
	return t, err
}

// OpenLasting returns a Table of type inet without flags. Its rules always apply.
func OpenLasting(name string) (*Table, error) {
	return open(&nftables.Table{Family: nftables.TableFamilyINet, Name: name}, Family{}, nil)
}

func open(table *nftables.Table, f Family, flags []Flag) (*Table, error) {
	reader, err := nftables.New(nftables.AsLasting())
	if err != nil {
		return nil, fmt.Errorf("open a netlink socket: %w", err)
	}
	return &Table{table: table, family: f, flags: flags, reader: reader}, nil
}

func listen(f Family) (*net.UDPConn, error) {
	listener := net.ListenConfig{Control: Privileged}
	anyPort := netip.AddrPortFrom(f.loopback, 0)
	socket, err := listener.ListenPacket(context.Background(), "udp", anyPort.String())
	if err != nil {
		return nil, fmt.Errorf("open a socket on %s: %w", f.loopback, err)
	}
	return socket.(*net.UDPConn), nil
}

// ownPriority tells the packets of this process from others. A priority above 6 needs NET_ADMIN or
// NET_RAW: see socket(7). Unlike a mark, it does not meet the routing rules of a network plugin.
// Queues look at the low four bits, which mean "best effort".
const ownPriority = 0x48520000

// Privileged is for net.Dialer.Control. [Rule.Own] matches the packets of such a socket.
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

// SetFlags turns the flags on or off, in the order of their names. It does not block.
func (t *Table) SetFlags(flags ...bool) error {
	var command byte
	for i, on := range flags {
		if on {
			command |= 1 << i
		}
	}
	socket := t.socket
	if socket == nil {
		brief, err := listen(t.family)
		if err != nil {
			return err
		}
		defer func() { _ = brief.Close() }()
		socket = brief
	}
	_, err := socket.WriteToUDPAddrPort([]byte{command}, t.local())
	switch {
	case errors.Is(err, syscall.EPERM): // the last rule has dropped the packet
		return nil
	case err == nil:
		return ErrMissing
	}
	return fmt.Errorf("renew the nftables table %s: %w", t.table.Name, err)
}

// local returns where the commands go.
func (t *Table) local() netip.AddrPort {
	if t.socket == nil {
		return netip.AddrPortFrom(t.family.loopback, t.port)
	}
	return t.socket.LocalAddr().(*net.UDPAddr).AddrPort()
}

// Replace replaces the table in one transaction, also that of an earlier process. The flags begin
// with the given values, and otherwise unset.
func (t *Table) Replace(fill func(*Builder), flags ...bool) error {
	c, err := t.beginWithDeletion()
	if err != nil {
		return err
	}
	b := &Builder{conn: c, table: c.AddTable(t.table)}
	if len(t.flags) > 0 {
		b.addFlags(t, flags)
	}
	fill(b)
	if b.err != nil {
		return b.err
	}
	return firstOf(c.Flush())
}

// firstOf returns the first of several joined errors. The kernel refuses each rule by itself.
func firstOf(err error) error {
	var joined interface{ Unwrap() []error }
	for errors.As(err, &joined) {
		err = joined.Unwrap()[0]
	}
	return err
}

// maxTransaction is the size of the buffers that have to take a whole transaction, and its echo.
const maxTransaction = 4 << 20

// connOption is a variable so that a test can imitate the kernel.
var connOption = nftables.WithSockOptions(func(c *netlink.Conn) error {
	return errors.Join(c.SetWriteBuffer(maxTransaction), c.SetReadBuffer(maxTransaction))
})

func (t *Table) beginWithDeletion() (*nftables.Conn, error) {
	c, err := nftables.New(connOption)
	if err != nil {
		return nil, err
	}
	// A kernel without nf_tables refuses a transaction with one answer, and Flush would wait for
	// ever for the others. A deadline would also fail a transaction that waits for kube-proxy's.
	if _, err := c.ListTablesOfFamily(t.table.Family); err != nil {
		return nil, fmt.Errorf("list the tables of nf_tables: %w", err)
	}
	c.DelTable(c.AddTable(t.table)) // the deletion of a missing table would fail
	return c, nil
}

// Elements returns the elements of a set.
func (t *Table) Elements(set string) ([]nftables.SetElement, error) {
	return t.reader.GetSetElements(&nftables.Set{Table: t.table, Name: set})
}

// Restore adds elements from [Table.Elements] to a set, for the time that they have left.
func (t *Table) Restore(set string, elements []nftables.SetElement) error {
	target := &nftables.Set{Table: t.table, Name: set, HasTimeout: true}
	for some := range slices.Chunk(elements, elementsPerMessage) {
		for i, e := range some {
			// A timeout of 0 would mean "for ever".
			some[i] = nftables.SetElement{Key: e.Key, Timeout: max(e.Expires, time.Second)}
		}
		if err := t.reader.SetAddElements(target, some); err != nil {
			return err
		}
		if err := t.reader.Flush(); err != nil {
			return err
		}
	}
	return nil
}

// Increase returns by how much a counter from [Builder.Count] exceeds *counted, and updates that.
// It is 0 if another program has deleted the table, or has reset the counter.
func (t *Table) Increase(counter string, counted *uint64) uint64 {
	before := *counted
	*counted, _ = t.packets(counter)
	return max(*counted, before) - before
}

func (t *Table) packets(counter string) (uint64, error) {
	rules, err := t.reader.GetRules(t.table, &nftables.Chain{Name: counter})
	if err != nil {
		return 0, err
	}
	for _, rule := range rules {
		for _, e := range rule.Exprs {
			if c, ok := e.(*expr.Counter); ok {
				return c.Packets, nil
			}
		}
	}
	return 0, ErrMissing
}

// Close deletes the table.
func (t *Table) Close() error {
	c, err := t.beginWithDeletion()
	if err == nil {
		err = c.Flush()
	}
	if t.socket != nil {
		err = errors.Join(err, t.socket.Close())
	}
	if err := errors.Join(err, t.reader.CloseLasting()); err != nil {
		return fmt.Errorf("delete the nftables table %s: %w", t.table.Name, err)
	}
	return nil
}
