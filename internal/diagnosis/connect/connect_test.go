package connect

import (
	"errors"
	"io"
	"net"
	"net/netip"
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

func TestAConnectionCarriesNoData(t *testing.T) {
	server, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	if got := tryOnce(t, server.Addr(), corev1.ProtocolTCP); got.Answered != 1 {
		t.Fatalf("an open port: got %+v", got)
	}
	connection, err := server.Accept()
	if err != nil {
		t.Fatal(err)
	}
	defer connection.Close()
	if data, err := io.ReadAll(connection); err != nil || len(data) > 0 {
		t.Errorf("the server got %q, %v", data, err)
	}
	server.Close()
	if got := tryOnce(t, server.Addr(), corev1.ProtocolTCP); got.Refused != 1 {
		t.Errorf("a closed port: got %+v", got)
	}
}

func TestUDPGetsADNSQuery(t *testing.T) {
	server, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	go func() {
		packet := make([]byte, 512)
		n, client, _ := server.ReadFrom(packet)
		var query dnsmessage.Message
		if query.Unpack(packet[:n]) == nil && len(query.Questions) == 1 {
			_, _ = server.WriteTo(packet[:n], client)
		}
	}()
	if got := tryOnce(t, server.LocalAddr(), corev1.ProtocolUDP); got.Answered != 1 {
		t.Errorf("got %+v", got)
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
