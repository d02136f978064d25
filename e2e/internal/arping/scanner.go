package arping

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"golang.org/x/sys/unix"
)

// Scanner asks for many addresses of both families on one link. It is not safe for concurrent use.
type Scanner struct {
	arp    *socket
	ndp    *ndpSocket
	sender netip.Addr // of ARP requests
}

// Answer says that the host with a MAC address has answered for an IP address.
type Answer struct {
	Address netip.Addr
	MAC     string
}

// NewScanner opens a Scanner whose requests have these source addresses. The link must have the
// IPv6 address.
func NewScanner(link string, sender4, sender6 netip.Addr) (*Scanner, error) {
	const readTimeout = time.Millisecond // Receive reads only sockets that have a packet
	arp, err := open(link, opReply, readTimeout)
	if err != nil {
		return nil, err
	}
	ndp, err := openNDP(link, readTimeout)
	if err != nil {
		arp.close()
		return nil, err
	}
	s := &Scanner{arp: arp, ndp: ndp, sender: sender4}
	if err := unix.Bind(ndp.fd, &unix.SockaddrInet6{Addr: sender6.As16()}); err != nil {
		s.Close()
		return nil, fmt.Errorf("bind ICMPv6 socket to %s: %w", sender6, err)
	}
	return s, nil
}

// Close closes the sockets.
func (s *Scanner) Close() {
	s.arp.close()
	s.ndp.close()
}

// Ask sends an ARP request or a neighbor solicitation.
func (s *Scanner) Ask(target netip.Addr) error {
	if target.Is4() {
		return s.arp.send(s.sender, target)
	}
	return s.ndp.send(netip.Addr{}, target)
}

// Receive waits for the next packet of either family, and returns the answers that it has read.
// There are none after the timeout, and after gratuitous ARP or an unsolicited advertisement.
func (s *Scanner) Receive(timeout time.Duration) ([]Answer, error) {
	sockets := []asker{s.arp, s.ndp}
	polled := []unix.PollFd{{Fd: int32(s.arp.fd), Events: unix.POLLIN}, {Fd: int32(s.ndp.fd), Events: unix.POLLIN}}
	_, err := unix.Poll(polled, int(max(timeout.Milliseconds(), 1)))
	if err != nil && !errors.Is(err, unix.EINTR) { // Go's scheduler sends signals
		return nil, fmt.Errorf("wait for answers: %w", err)
	}
	var answers []Answer
	for i, socket := range sockets {
		if polled[i].Revents == 0 {
			continue
		}
		p, ok, err := socket.read()
		if err != nil {
			return nil, err
		}
		if ok && !p.isGratuitous() {
			answers = append(answers, Answer{Address: p.address, MAC: net.HardwareAddr(p.mac[:]).String()})
		}
	}
	return answers, nil
}
