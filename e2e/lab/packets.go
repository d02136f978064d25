package lab

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

// Delivery decides what happens to one packet. It returns a delay for each copy of the packet to deliver. An empty list drops the packet.
// Packets with different delays can change their order.
type Delivery func() []time.Duration

// DisturbPackets calls the function "during". While that function runs, the Delivery decides what happens to each packet from and to a host.
// Not all kernels have tc-netem(8), so this process forwards the packets between the port of the host and the switch.
func (l *Lab) DisturbPackets(ctx context.Context, network Network, host Host, deliver Delivery, during func() error) (err error) {
	port, bridge := network.port(host), segments[network].bridge
	own, other := port+"-a", port+"-b" // a veth pair: one end for this process, one end for the switch
	err = l.setPort(ctx, network, host, fmt.Sprintf("link add %s type veth peer name %s", own, other), "link set "+own+" up", "link set "+other+" up")
	if err != nil {
		return err
	}
	defer func() {
		err = errors.Join(err, l.setPort(ctx, network, host, "link delete "+own, fmt.Sprintf("link set %s master %s", port, bridge)))
	}()
	var sockets [2]*os.File
	for i, link := range []string{port, own} {
		err := inNamespace(lanNamespace(l.Name), func() (err error) {
			sockets[i], err = openPacketSocket(link)
			return err
		})
		if err != nil {
			return fmt.Errorf("open packet socket on %s: %w", link, err)
		}
		defer sockets[i].Close()
	}
	go forward(sockets[0], sockets[1], deliver)
	go forward(sockets[1], sockets[0], deliver)
	if err := l.setPort(ctx, network, host, "link set "+port+" nomaster", fmt.Sprintf("link set %s master %s", other, bridge)); err != nil {
		return err
	}
	return during()
}

// openPacketSocket opens a socket that receives and sends packets on a link. Each packet begins with a header that says whether
// the checksum is complete and whether the packet still needs segmentation (packet(7), PACKET_VNET_HDR).
func openPacketSocket(name string) (*os.File, error) {
	link, err := net.InterfaceByName(name)
	if err != nil {
		return nil, err
	}
	fd, err := unix.Socket(unix.AF_PACKET, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	socket := os.NewFile(uintptr(fd), name)
	err = errors.Join(
		unix.SetsockoptInt(fd, unix.SOL_PACKET, unix.PACKET_VNET_HDR, 1),
		unix.SetsockoptInt(fd, unix.SOL_PACKET, unix.PACKET_IGNORE_OUTGOING, 1),
		unix.Bind(fd, &unix.SockaddrLinklayer{Ifindex: link.Index, Protocol: unix.ETH_P_ALL << 8}), // in network byte order
	)
	if err != nil {
		return nil, errors.Join(err, socket.Close())
	}
	return socket, nil
}

// forward forwards packets until the source socket is closed.
func forward(from, to *os.File, deliver Delivery) {
	for buffer := make([]byte, 1<<17); ; {
		n, err := from.Read(buffer)
		if errors.Is(err, os.ErrClosed) {
			return
		}
		packet := slices.Clone(buffer[:n])
		for _, delay := range deliver() {
			time.AfterFunc(delay, func() { _, _ = to.Write(packet) }) // the packet is lost if the link is down
		}
	}
}
