package connect

import "golang.org/x/sys/unix"

func isInFinWait1(socket uintptr) bool {
	const finWait1 = 6 // TCPS_FIN_WAIT_1 in netinet/tcp_fsm.h
	info, err := unix.GetsockoptTCPConnectionInfo(int(socket), unix.IPPROTO_TCP, unix.TCP_CONNECTION_INFO)
	return err == nil && info.State == finWait1
}
