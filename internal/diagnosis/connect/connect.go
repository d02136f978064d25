// Package connect opens the connections of "kubectl herald test". It needs no privileges, and
// sends no data except DNS queries. Package reach chooses the targets and judges the results.
package connect

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/herald-lb/herald/internal/diagnosis/reach"
)

const (
	// Timeout allows for one lost packet, and for Windows, which reports a refusal only after 2 s.
	Timeout = 2500 * time.Millisecond
	// onTime ends just before TCP sends its first packet again (RFC 6298, section 2.1).
	onTime = 900 * time.Millisecond
	// spacing keeps the connections to one target from filling a short listen queue.
	spacing = 25 * time.Millisecond
	// LoginPause is twice what OpenSSH charges a source for a connection without a login. It blocks
	// a source that runs up 15 s: see PerSourcePenalties in sshd_config(5).
	LoginPause = 2 * time.Second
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

// try gives the first connection a head start. If the server greets, no other follows: such servers,
// as SSH and MySQL, count the connections without a login, and block their source.
func try(ctx context.Context, t *reach.Target) {
	limit := Timeout
	if t.Kind == reach.ClosedPort {
		limit = onTime // silence is the usual result, and must not slow down each test
	}
	replies := make(chan outcome, t.Wanted)
	open := func() { replies <- once(ctx, t, limit) }
	record := func(r outcome) {
		t.Record(r.reply)
		t.Greets = t.Greets || r.greets
	}
	further := t.Wanted - 1
	go open()
	select {
	case first := <-replies:
		record(first)
	case <-time.After(onTime):
	}
	if t.Greets && t.Tried == 1 {
		t.Wanted = 0
		time.Sleep(LoginPause) // the user may repeat the test at once
		return
	}
	for range further {
		go open()
		time.Sleep(spacing)
	}
	for t.Wanted > 0 {
		record(<-replies)
	}
}

// outcome describes one connection.
type outcome struct {
	reply  reach.Reply
	greets bool // the server has sent data over TCP
}

func once(ctx context.Context, t *reach.Target, limit time.Duration) (r outcome) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	start := time.Now()
	to := netip.AddrPortFrom(t.Address, t.Port)
	connection, err := new(net.Dialer).DialContext(ctx, strings.ToLower(string(t.Protocol)), to.String())
	if err != nil {
		return outcome{reply: failure(err)}
	}
	defer connection.Close()
	took := time.Since(start)
	if tcp, isTCP := connection.(*net.TCPConn); isTCP {
		r = finish(ctx, tcp)
	} else {
		r.reply = queryDNS(ctx, connection)
		took = time.Since(start)
	}
	if r.reply == reach.Answer && took > onTime {
		r.reply = reach.LateAnswer
	}
	return r
}

func failure(err error) reach.Reply {
	if IsRefusal(err) {
		return reach.Refusal
	}
	return reach.Silence
}

// IsRefusal reports whether a machine has refused a connection.
func IsRefusal(err error) bool {
	return errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, windowsRefused)
}

// finish sends a FIN, to see whether packets still arrive after the handshake. A server then greets,
// closes or resets. If it does none of these, its kernel still acknowledges the FIN.
func finish(ctx context.Context, connection *net.TCPConn) outcome {
	stop := context.AfterFunc(ctx, func() { _ = connection.SetReadDeadline(time.Now()) })
	defer stop()
	_ = connection.CloseWrite() // fails only after a reset, which Read reports, too
	n, err := connection.Read(make([]byte, 1500))
	isStalled := false
	raw, rawErr := connection.SyscallConn()
	if errors.Is(err, os.ErrDeadlineExceeded) && rawErr == nil {
		_ = raw.Control(func(socket uintptr) { isStalled = isInFinWait1(socket) })
	}
	if isStalled {
		return outcome{reply: reach.Stall}
	}
	return outcome{reply: reach.Answer, greets: n > 0}
}

// questions need no other server. The second is for servers that forward the first nevertheless.
// It is not sent at once, because AdGuard Home drops it, and limits the rate of queries.
var questions = []dnsmessage.Question{
	{Name: dnsmessage.MustNewName("localhost."), Type: dnsmessage.TypeA, Class: dnsmessage.ClassINET},
	{Name: dnsmessage.MustNewName("version.bind."), Type: dnsmessage.TypeTXT, Class: dnsmessage.ClassCHAOS},
}

// queryDNS repeats its questions after a second, as TCP would. Any reply shows that the way works.
func queryDNS(ctx context.Context, connection net.Conn) reach.Reply {
	stop := context.AfterFunc(ctx, func() { _ = connection.Close() })
	defer stop()
	const gap = 50 * time.Millisecond
	for i, wait := range []time.Duration{gap, time.Second - gap, gap, Timeout} {
		message := dnsmessage.Message{
			Header:    dnsmessage.Header{ID: uint16(rand.Uint32()), RecursionDesired: true},
			Questions: []dnsmessage.Question{questions[i%len(questions)]},
		}
		query, _ := message.Pack() // the questions are valid
		_ = connection.SetReadDeadline(time.Now().Add(wait))
		_, err := connection.Write(query)
		if err == nil {
			_, err = connection.Read(make([]byte, 1500))
		}
		if err == nil {
			return reach.Answer
		}
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			return failure(err)
		}
	}
	return reach.Silence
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
