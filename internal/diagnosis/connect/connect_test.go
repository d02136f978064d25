package connect

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"sync"
	"testing"

	"golang.org/x/net/dns/dnsmessage"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/streaming/pkg/httpstream"

	"github.com/herald-lb/herald/internal/diagnosis/reach"
)

func tryOnce(t *testing.T, server net.Addr, protocol corev1.Protocol) reach.Target {
	to := netip.MustParseAddrPort(server.String())
	target := reach.Target{Address: to.Addr(), Port: to.Port(), Protocol: protocol, Wanted: 1}
	All(t.Context(), []*reach.Target{&target}, nil)
	return target
}

// The kernel accepts the connection, and no program ever reads, writes or closes.
func TestAQuietServerAnswers(t *testing.T) {
	t.Parallel()
	server, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	to := netip.MustParseAddrPort(server.Addr().String())
	target := reach.Target{Address: to.Addr(), Port: to.Port(), Protocol: corev1.ProtocolTCP}
	if got := once(t.Context(), &target, onTime); got != (outcome{reply: reach.Answer}) {
		t.Errorf("got %+v", got)
	}
}

func TestAConnectionCarriesNoData(t *testing.T) {
	server, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	serving.Go(func() {
		connection, err := server.Accept()
		if err != nil {
			t.Error(err)
			return
		}
		defer connection.Close()
		if data, err := io.ReadAll(connection); err != nil || len(data) > 0 {
			t.Errorf("the server got %q, %v", data, err)
		}
	})
	if got := tryOnce(t, server.Addr(), corev1.ProtocolTCP); got.Answered != 1 || got.Greets {
		t.Fatalf("an open port: got %+v", got)
	}
	serving.Wait()
	server.Close()
	if got := tryOnce(t, server.Addr(), corev1.ProtocolTCP); got.Refused != 1 {
		t.Errorf("a closed port: got %+v", got)
	}
}

// The first server imitates AdGuard Home, and the second a forwarder that has lost its upstream.
func TestADNSServerMayDropOneOfTheQuestions(t *testing.T) {
	for _, dropped := range []string{"version.bind.", "localhost."} {
		server, err := net.ListenPacket("udp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		go echoQueries(server, dropped)
		if got := tryOnce(t, server.LocalAddr(), corev1.ProtocolUDP); got.Answered != 1 {
			t.Errorf("without %s: got %+v", dropped, got)
		}
		server.Close()
	}
}

func echoQueries(server net.PacketConn, dropped string) {
	packet := make([]byte, 512)
	for {
		n, client, err := server.ReadFrom(packet)
		if err != nil {
			return
		}
		var query dnsmessage.Message
		isValid := query.Unpack(packet[:n]) == nil && len(query.Questions) == 1
		if isValid && query.Questions[0].Name.String() != dropped {
			_, _ = server.WriteTo(packet[:n], client)
		}
	}
}

func TestAFailedPortForwardIsNotTried(t *testing.T) {
	pod := reach.Target{Kind: reach.Pod, Wanted: 1}
	All(t.Context(), []*reach.Target{&pod}, func(string) (httpstream.Dialer, error) {
		return nil, errors.New("error dialing backend: connection refused")
	})
	if pod.Tried != 0 || pod.NotTried == "" {
		t.Errorf("got %+v", pod)
	}
}
