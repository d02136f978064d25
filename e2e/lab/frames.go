package lab

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"time"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"
)

// Frame is the beginning of an Ethernet frame, with the time at which the switch's kernel has
// received it.
type Frame struct {
	At   time.Time
	Data []byte
}

// neighborFilter passes ARP, and neighbor solicitations and advertisements.
var neighborFilter = []bpf.Instruction{
	bpf.LoadAbsolute{Off: 12, Size: 2},
	bpf.JumpIf{Cond: bpf.JumpEqual, Val: unix.ETH_P_ARP, SkipTrue: 6},
	bpf.JumpIf{Cond: bpf.JumpEqual, Val: unix.ETH_P_IPV6, SkipFalse: 6},
	bpf.LoadAbsolute{Off: 20, Size: 1},
	bpf.JumpIf{Cond: bpf.JumpEqual, Val: unix.IPPROTO_ICMPV6, SkipFalse: 4},
	bpf.LoadAbsolute{Off: 54, Size: 1},
	bpf.JumpIf{Cond: bpf.JumpEqual, Val: 135, SkipTrue: 1},
	bpf.JumpIf{Cond: bpf.JumpEqual, Val: 136, SkipFalse: 1},
	bpf.RetConstant{Val: 128},
	bpf.RetConstant{},
}

// RecordNeighborFrames records the ARP and NDP frames that the switch receives on the port of a
// host. They wait in a socket until the caller ends the recording with the returned function.
func (l *Lab) RecordNeighborFrames(network Network, host Host) (stop func() ([]Frame, error), err error) {
	fd := -1
	err = inNamespace(lanNamespace(l.Name), func() (err error) {
		fd, err = openRecorder(network.port(host))
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("record the frames of %s: %w", host, err)
	}
	return func() ([]Frame, error) {
		defer func() { _ = unix.Close(fd) }()
		return readFrames(fd)
	}, nil
}

func openRecorder(port string) (int, error) {
	link, err := net.InterfaceByName(port)
	if err != nil {
		return -1, err
	}
	program, err := bpf.Assemble(neighborFilter)
	if err != nil {
		return -1, err
	}
	var filter []unix.SockFilter
	for _, in := range program {
		filter = append(filter, unix.SockFilter{Code: in.Op, Jt: in.Jt, Jf: in.Jf, K: in.K})
	}
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return -1, err
	}
	err = errors.Join(
		unix.SetsockoptSockFprog(fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}),
		unix.SetsockoptInt(fd, unix.SOL_PACKET, unix.PACKET_IGNORE_OUTGOING, 1),
		unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_TIMESTAMPNS_NEW, 1),
		unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, 64<<20),
		unix.Bind(fd, &unix.SockaddrLinklayer{Ifindex: link.Index, Protocol: unix.ETH_P_ALL << 8}), // in network byte order
	)
	if err != nil {
		return -1, errors.Join(err, unix.Close(fd))
	}
	return fd, nil
}

func readFrames(fd int) (frames []Frame, _ error) {
	data, control := make([]byte, 128), make([]byte, 128)
	for {
		n, controlLength, _, _, err := unix.Recvmsg(fd, data, control, 0)
		switch {
		case errors.Is(err, unix.EAGAIN):
			slices.SortStableFunc(frames, func(a, b Frame) int { return a.At.Compare(b.At) })
			return frames, nil
		case errors.Is(err, unix.ENETDOWN): // the cable was pulled
			continue
		case err != nil:
			return nil, os.NewSyscallError("recvmsg", err)
		}
		_, stamp, _, err := unix.ParseOneSocketControlMessage(control[:controlLength])
		if err != nil {
			return nil, err
		}
		at := time.Unix(int64(binary.NativeEndian.Uint64(stamp)), int64(binary.NativeEndian.Uint64(stamp[8:])))
		frames = append(frames, Frame{at, slices.Clone(data[:n])})
	}
}
