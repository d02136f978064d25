// Package connect opens the connections of "kubectl herald test". It needs no privileges, and
// sends no data except a DNS query. Package reach chooses the targets and judges the results.
package connect

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"net/netip"
	"sync"
	"syscall"
	"time"

	"golang.org/x/net/dns/dnsmessage"
	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/internal/diagnosis/reach"
)

const (
	// timeout allows for one lost packet.
	timeout = 2500 * time.Millisecond
	// onTime ends just before TCP sends its first packet again (RFC 6298, section 2.1).
	onTime = 900 * time.Millisecond
	// spacing keeps the connections to one target from filling a short listen queue.
	spacing = 25 * time.Millisecond
	// windowsRefused is WSAECONNREFUSED.
	windowsRefused = syscall.Errno(10061)
)

// All opens the wanted connections to all targets at the same time, and records the replies.
func All(ctx context.Context, targets []*reach.Target, pods Pods) {
	var all sync.WaitGroup
	for _, t := range targets {
		if t.Kind == reach.Pod {
			all.Go(func() { pods.try(ctx, t) })
		} else {
			all.Go(func() { try(ctx, t) })
		}
	}
	all.Wait()
}

func try(ctx context.Context, t *reach.Target) {
	replies := make([]reach.Reply, t.Wanted)
	var all sync.WaitGroup
	for i := range replies {
		all.Go(func() { replies[i] = once(ctx, t, timeout) })
		time.Sleep(spacing)
	}
	all.Wait()
	for _, r := range replies {
		t.Record(r)
	}
}

func once(ctx context.Context, t *reach.Target, limit time.Duration) reach.Reply {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	exchange := handshake
	if t.Protocol == corev1.ProtocolUDP {
		exchange = queryDNS
	}
	start := time.Now()
	err := exchange(ctx, netip.AddrPortFrom(t.Address, t.Port))
	switch {
	case err == nil && time.Since(start) > onTime:
		return reach.LateAnswer
	case err == nil:
		return reach.Answer
	case IsRefusal(err):
		return reach.Refusal
	}
	return reach.Silence
}

// IsRefusal reports whether a machine has refused a connection.
func IsRefusal(err error) bool {
	return errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, windowsRefused)
}

func handshake(ctx context.Context, to netip.AddrPort) error {
	connection, err := new(net.Dialer).DialContext(ctx, "tcp", to.String())
	if err == nil {
		_ = connection.Close()
	}
	return err
}

// queryDNS asks in the class CHAOS, which a server answers or refuses without asking another one.
// Any reply shows that the way works.
func queryDNS(ctx context.Context, to netip.AddrPort) error {
	message := dnsmessage.Message{
		Header: dnsmessage.Header{ID: uint16(rand.Uint32())},
		Questions: []dnsmessage.Question{{
			Name: dnsmessage.MustNewName("version.bind."), Type: dnsmessage.TypeTXT, Class: dnsmessage.ClassCHAOS,
		}},
	}
	query, err := message.Pack()
	if err != nil {
		return err
	}
	connection, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(to))
	if err != nil {
		return err
	}
	defer connection.Close()
	stop := context.AfterFunc(ctx, func() { _ = connection.Close() })
	defer stop()
	if _, err := connection.Write(query); err != nil {
		return err
	}
	repeat := time.AfterFunc(time.Second, func() { _, _ = connection.Write(query) }) // as TCP would
	defer repeat.Stop()
	_, err = connection.Read(make([]byte, 1500))
	return err
}

// Source returns the address from which this machine would connect, or the zero value if it has no
// route. It sends no packet.
func Source(to netip.Addr) netip.Addr {
	const anyPort = 9
	connection, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(netip.AddrPortFrom(to, anyPort)))
	if err != nil {
		return netip.Addr{}
	}
	defer connection.Close()
	return connection.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap()
}
