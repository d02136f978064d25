package connect

import (
	"encoding/binary"
	"syscall"
)

func isInFinWait1(socket uintptr) bool {
	const sioTCPInfo, finWait1 = 0xd8000027, 5 // SIO_TCP_INFO and TCPSTATE_FIN_WAIT_1 in mstcpip.h
	var version [4]byte
	var info [88]byte // TCP_INFO_v0, which begins with the state
	err := syscall.WSAIoctl(syscall.Handle(socket), sioTCPInfo,
		&version[0], uint32(len(version)), &info[0], uint32(len(info)), new(uint32), nil, 0)
	return err == nil && binary.LittleEndian.Uint32(info[:]) == finWait1
}
