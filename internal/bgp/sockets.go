package bgp

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"os"
	"slices"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// tcpSocket is a TCP socket of this node.
type tcpSocket struct {
	state         uint8 // such as netlink.TCP_ESTABLISHED
	local, remote netip.AddrPort
	link          int // the index of the interface to which the socket is bound, or 0
	inode         uint32
	// sentNoOpen means that the other end has acknowledged too few bytes for an OPEN. It is false
	// if the kernel does not count them.
	sentNoOpen bool
}

// shortestOpen is the length of an OPEN without parameters (RFC 4271, section 4.2).
const shortestOpen = 29

// socketQuery selects sockets in the kernel, because a node may have many thousands. The port 0
// matches all ports.
type socketQuery struct {
	states                uint32 // one bit for each state
	localPort, remotePort uint16
}

// otherSockets returns the sockets that other processes have open.
func otherSockets(q socketQuery) ([]tcpSocket, error) {
	before, err := listSockets(q)
	if err != nil || len(before) == 0 {
		return nil, err
	}
	own, err := ownFiles()
	if err != nil {
		return nil, err
	}
	// A socket that this process has just closed or opened is missing in its files, but also in one
	// of the two lists.
	after, err := listSockets(q)
	return slices.DeleteFunc(after, func(s tcpSocket) bool {
		lasted := slices.ContainsFunc(before, func(b tcpSocket) bool { return b.inode == s.inode })
		return !lasted || own[fmt.Sprintf("socket:[%d]", s.inode)]
	}), err
}

// ownFiles returns the names of the files that this process has open. See proc_pid_fd(5).
func ownFiles() (map[string]bool, error) {
	const dir = "/proc/self/fd/"
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("list the speaker's own sockets: %w", err)
	}
	names := map[string]bool{}
	for _, entry := range entries {
		name, _ := os.Readlink(dir + entry.Name()) // an error means that the file has been closed
		names[name] = true
	}
	return names, nil
}

// listSockets leaves out the sockets without an inode: no process has accepted them yet, or their
// process has closed them.
func listSockets(q socketQuery) (out []tcpSocket, err error) {
	for _, family := range []uint8{unix.AF_INET, unix.AF_INET6} {
		request := nl.NewNetlinkRequest(nl.SOCK_DIAG_BY_FAMILY, unix.NLM_F_DUMP)
		request.AddRawData(q.encode(family))
		messages, err := request.Execute(unix.NETLINK_INET_DIAG, nl.SOCK_DIAG_BY_FAMILY)
		if err != nil {
			return nil, fmt.Errorf("list TCP sockets: %w", err)
		}
		for _, message := range messages {
			if s := decodeSocket(message); s.inode != 0 {
				out = append(out, s)
			}
		}
	}
	return out, nil
}

// encode returns a struct inet_diag_req_v2 of sock_diag(7).
func (q socketQuery) encode(family uint8) []byte {
	b := make([]byte, 56)
	b[0], b[1] = family, unix.IPPROTO_TCP
	b[2] = 1 << (netlink.INET_DIAG_INFO - 1) // asks for the struct tcp_info
	binary.NativeEndian.PutUint32(b[4:], q.states)
	binary.BigEndian.PutUint16(b[8:], q.localPort)
	binary.BigEndian.PutUint16(b[10:], q.remotePort)
	return b
}

// decodeSocket reads a struct inet_diag_msg of sock_diag(7).
func decodeSocket(b []byte) tcpSocket {
	const size = 72 // attributes follow
	if len(b) < size {
		return tcpSocket{}
	}
	acknowledged, isCounted := bytesAcknowledged(b[size:])
	end := func(address, port []byte) netip.AddrPort {
		a := netip.AddrFrom16([16]byte(address)).Unmap()
		if b[0] == unix.AF_INET {
			a = netip.AddrFrom4([4]byte(address))
		}
		return netip.AddrPortFrom(a, binary.BigEndian.Uint16(port))
	}
	return tcpSocket{
		state: b[1], local: end(b[8:], b[4:]), remote: end(b[24:], b[6:]), link: int(binary.NativeEndian.Uint32(b[40:])),
		inode:      binary.NativeEndian.Uint32(b[68:]),
		sentNoOpen: isCounted && acknowledged < shortestOpen,
	}
}

// bytesAcknowledged reads tcpi_bytes_acked from the attributes of a socket. Linux has it since 4.1.
// It includes 1 for the SYN of a socket that has dialed, and no retransmissions.
func bytesAcknowledged(attributes []byte) (bytes uint64, isCounted bool) {
	const offset = 120 // in struct tcp_info of linux/tcp.h
	parsed, err := nl.ParseRouteAttr(attributes)
	if err != nil {
		return 0, false
	}
	for _, a := range parsed {
		if a.Attr.Type == netlink.INET_DIAG_INFO && len(a.Value) >= offset+8 {
			return binary.NativeEndian.Uint64(a.Value[offset:]), true
		}
	}
	return 0, false
}

// The states for a socketQuery.
const (
	listening = 1 << netlink.TCP_LISTEN
	connected = 1 << netlink.TCP_ESTABLISHED
)
