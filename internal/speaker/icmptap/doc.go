// Package icmptap reads one kind of ICMP message for the addresses of Services, and sends packets
// in response. Packages echo and relay decide what to send.
//
// A [Tap] reads a copy of each message from a packet socket. That needs only CAP_NET_RAW. It cannot
// stop the original: the kernel forwards it, so it may come back, or reach another node. The socket
// exists only while there is an address to read for.
//
//   - packet.go: what is a valid message, and how does it become a packet?
//   - limits.go: was the message handled before, and do too many arrive?
//   - socket.go: which packets reach this process?
//   - tap.go: when is the socket open, and who reads it?
package icmptap
