package connect

import "golang.org/x/sys/unix"

// isInFinWait1 reports whether the peer has yet to acknowledge the FIN (RFC 9293, section 3.3.2).
func isInFinWait1(socket uintptr) bool {
	info, err := unix.GetsockoptTCPInfo(int(socket), unix.IPPROTO_TCP, unix.TCP_INFO)
	return err == nil && info.State == unix.BPF_TCP_FIN_WAIT1
}
