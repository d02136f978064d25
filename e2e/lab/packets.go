package lab

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"

	"golang.org/x/sys/unix"

	"github.com/herald-lb/herald/e2e/lab/forwarder"
)

// DisturbPackets calls the function "during". While that function runs, the Delivery decides what
// happens to each packet from and to a host. Not all kernels have tc-netem(8), so a forwarder
// connects the port of the host with the switch. The program must call [forwarder.Init].
func (l *Lab) DisturbPackets(ctx context.Context, network Network, host Host, deliver forwarder.Delivery, during func() error) (err error) {
	port, bridge := network.port(host), segments[network].bridge
	own, other := port+"-a", port+"-b" // a veth pair: one end for the forwarder, one end for the switch
	err = l.setPort(ctx, network, host, fmt.Sprintf("link add %s type veth peer name %s", own, other), "link set "+own+" up", "link set "+other+" up")
	if err != nil {
		return err
	}
	defer func() {
		err = errors.Join(err, l.setPort(ctx, network, host, "link delete "+own))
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
	stop, err := forwarder.Start(ctx, sockets[0], sockets[1], deliver)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, stop()) }()
	// The new port joins the switch first. Leaving can take so long that the host counts as dead.
	replace := func(old, next string) error {
		return l.setPort(ctx, network, host, "link set "+next+" master "+bridge, "link set "+old+" nomaster")
	}
	defer func() { err = errors.Join(err, replace(other, port)) }()
	if err := replace(port, other); err != nil {
		return err
	}
	return during()
}

// openPacketSocket opens a socket that receives and sends packets on a link. Each packet begins
// with a header that says whether the checksum is complete and whether the packet still needs
// segmentation (packet(7), PACKET_VNET_HDR).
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
