package responder

import (
	"encoding/binary"
	"net/netip"
	"slices"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"
)

// span is a range of target addresses, both ends included. A target is represented by the last 32
// bits of its address. These bits are nearly always enough to tell IPv6 addresses apart.
type span struct {
	// first is the lowest target in the range.
	first uint32
	// last is the highest target in the range.
	last uint32
}

// maxSpans limits the length of the filter, because a BPF jump can skip at most 255 instructions.
const maxSpans = 100

// key returns the last 32 bits of an address.
func key(addr netip.Addr) uint32 {
	raw := addr.As16()
	return binary.BigEndian.Uint32(raw[12:])
}

// spansOf returns at most maxSpans spans that cover the keys. It sorts the keys in place. If
// necessary, the spans also cover other keys, so the filter may pass requests for addresses that
// this node does not announce. They then consist of aligned blocks, so that most new addresses need
// no new filter, which the kernel would have to compile.
func spansOf(keys []uint32) []span {
	slices.Sort(keys)
	for hostBits := 0; ; hostBits += 6 {
		if spans := join(keys, 1<<hostBits-1); len(spans) <= maxSpans {
			return spans
		}
	}
}

// join merges sorted keys into spans. Each key stands for the block that differs from it only in
// the bits of hostMask. The function stops when there are more than maxSpans spans.
func join(keys []uint32, hostMask uint32) []span {
	var spans []span
	for _, key := range keys {
		n := len(spans)
		block := span{key &^ hostMask, key | hostMask}
		switch {
		case n > 0 && key <= spans[n-1].last:
		case n > 0 && block.first == spans[n-1].last+1:
			spans[n-1].last = block.last
		case n > maxSpans:
			return spans
		default:
			spans = append(spans, block)
		}
	}
	return spans
}

// allTargets passes requests for any address.
var allTargets = []span{{0, ^uint32(0)}}

// The kernel runs a filter on each frame before the frame reaches the socket, so that requests for
// other hosts' addresses do not wake the speaker. The filter first drops frames that are not for
// this link:
//   - frames for other hosts, which arrive in promiscuous mode, and frames of a VLAN without an
//     interface on this node;
//   - frames of a VLAN with an interface on this node. The kernel also delivers these frames,
//     without their tag, to sockets on the parent link. A reply from such a socket would have no
//     VLAN tag.

// arpFilter passes ARP requests for these targets.
func arpFilter(link int, targets []span) []bpf.Instruction {
	return filter(link, []check{
		{bpf.LoadAbsolute{Off: 20, Size: 2}, bpf.JumpEqual, arpRequest}, // operation
	}, targets, bpf.LoadAbsolute{Off: 38, Size: 4})
}

// solicitationFilter passes neighbor solicitations for these targets, and advertisements in which
// other hosts claim these targets.
func solicitationFilter(link int, targets []span) []bpf.Instruction {
	return filter(link, ndpChecks, targets, bpf.LoadAbsolute{Off: 74, Size: 4})
}

var ndpChecks = []check{
	{bpf.LoadAbsolute{Off: 20, Size: 1}, bpf.JumpEqual, protocolICMPv6}, // next header
	{bpf.LoadAbsolute{Off: 54, Size: 1}, bpf.JumpGreaterOrEqual, typeSolicitation},
	{bpf.LoadAbsolute{Off: 54, Size: 1}, bpf.JumpLessOrEqual, typeAdvertisement}, // typeSolicitation + 1
}

// arpUseFilter passes ARP packets from these addresses, and probes for them.
func arpUseFilter(link int, targets []span) []bpf.Instruction {
	return filter(link, nil, targets,
		bpf.LoadAbsolute{Off: 28, Size: 4}, bpf.JumpIf{Cond: bpf.JumpEqual, Val: 0, SkipFalse: 1}, bpf.LoadAbsolute{Off: 38, Size: 4})
}

// ndpUseFilter passes neighbor advertisements and duplicate address detection for these targets.
func ndpUseFilter(link int, targets []span) []bpf.Instruction {
	return filter(link, ndpChecks, targets,
		bpf.LoadAbsolute{Off: 54, Size: 1}, bpf.JumpIf{Cond: bpf.JumpEqual, Val: typeAdvertisement, SkipTrue: 3},
		bpf.LoadAbsolute{Off: 22, Size: 4}, bpf.JumpIf{Cond: bpf.JumpEqual, Val: 0, SkipTrue: 1}, bpf.RetConstant{}, // the source is "::"
		bpf.LoadAbsolute{Off: 74, Size: 4})
}

// check is a field of the frame and the condition for its value.
type check struct {
	// load reads the field from the frame.
	load bpf.Instruction
	// test compares the field with the value. The frame is dropped if that fails.
	test bpf.JumpTest
	// value is the right side of the comparison.
	value uint32
}

// filter returns a BPF program that runs the checks, and then looks for the target in the sorted
// spans. If a load reads past the end of a frame, the kernel drops the frame.
func filter(link int, checks []check, targets []span, loadTarget ...bpf.Instruction) []bpf.Instruction {
	pass, drop := bpf.RetConstant{Val: 1 << 16}, bpf.RetConstant{Val: 0}
	program := []bpf.Instruction{
		bpf.LoadExtension{Num: bpf.ExtType},
		bpf.JumpIf{Cond: bpf.JumpGreaterThan, Val: unix.PACKET_MULTICAST, SkipFalse: 1},
		drop,
		bpf.LoadExtension{Num: bpf.ExtInterfaceIndex},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: uint32(link), SkipTrue: 1},
		drop,
	}
	for _, c := range checks {
		program = append(program, c.load, bpf.JumpIf{Cond: c.test, Val: c.value, SkipTrue: 1}, drop)
	}
	program = append(program, loadTarget...)
	for i, s := range targets {
		toPass := uint8(2*(len(targets)-1-i) + 1) // skip the following spans and the drop
		program = append(program,
			bpf.JumpIf{Cond: bpf.JumpGreaterThan, Val: s.last, SkipTrue: 1},
			bpf.JumpIf{Cond: bpf.JumpGreaterOrEqual, Val: s.first, SkipTrue: toPass, SkipFalse: toPass - 1})
	}
	return append(program, drop, pass)
}
