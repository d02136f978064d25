package bfd

import (
	"encoding/binary"
	"net/netip"
	"slices"

	"golang.org/x/net/bpf"
)

// maxFiltered is the maximum number of routers in a socket filter, because a BPF jump can skip at
// most 255 instructions.
const maxFiltered = 255

// receiveFilter drops the packets that no session can use, so that a flood does not keep our
// real-time threads busy:
//
//   - Single-hop packets with a TTL (IPv6: hop limit) below 255, because they may come from another
//     network (RFC 5881 section 5). The socket options IP_MINTTL and IPV6_MINHOPCOUNT cannot do
//     this: they have no effect on UDP.
//   - Packets whose source is not one of the routers. For IPv6, the filter compares only the last
//     four bytes. With more than maxFiltered routers, the filter accepts all sources. The sessions
//     check the source again.
func receiveFilter(key listenerKey, routers []netip.Addr) []bpf.Instruction {
	const ipHeader = 0xfff00000 // SKF_NET_OFF in linux/filter.h
	ttl, source := uint32(ipHeader+8), uint32(ipHeader+12)
	if key.ipv6 {
		ttl, source = ipHeader+7, ipHeader+20
	}
	routers = slices.Compact(slices.SortedFunc(slices.Values(routers), netip.Addr.Compare))
	drop, accept := bpf.RetConstant{Val: 0}, bpf.RetConstant{Val: 1 << 16}
	var filter []bpf.Instruction
	if key.kind != multiHop {
		filter = append(filter, bpf.LoadAbsolute{Off: ttl, Size: 1}, bpf.JumpIf{Cond: bpf.JumpEqual, Val: 255, SkipTrue: 1}, drop)
	}
	if len(routers) > maxFiltered {
		return append(filter, accept)
	}
	filter = append(filter, bpf.LoadAbsolute{Off: source, Size: 4})
	for i, r := range routers {
		address := r.AsSlice()
		lastBytes := binary.BigEndian.Uint32(address[len(address)-4:])
		filter = append(filter, bpf.JumpIf{Cond: bpf.JumpEqual, Val: lastBytes, SkipTrue: uint8(len(routers) - i)}) // jumps to accept
	}
	return append(filter, drop, accept)
}
