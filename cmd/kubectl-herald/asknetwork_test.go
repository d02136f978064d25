package main

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"testing"

	"github.com/herald-lb/herald/internal/diagnosis/proposal"
)

// askImaginaryNetwork sends nothing. Only 192.168.10.0/24 can be reached, and has a machine at
// 192.168.10.245.
func askImaginaryNetwork(_ context.Context, network netip.Prefix, nodes, addresses []netip.Addr) proposal.Answers {
	return askWithTCP(nodes, addresses, func(asked []netip.Addr) []netip.Addr {
		if network.String() != "192.168.10.0/24" {
			return nil
		}
		return slices.DeleteFunc(asked, func(a netip.Addr) bool { return !slices.Contains(nodes, a) && a.String() != "192.168.10.245" })
	})
}

func TestAnOpenAndAClosedPortBothShowAMachine(t *testing.T) {
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	target := listener.Addr().(*net.TCPAddr).AddrPort()
	if !answersTCP(t.Context(), target) {
		t.Error("an open port does not count as an answer")
	}
	if err := listener.Close(); err != nil {
		t.Fatal(err)
	}
	if !answersTCP(t.Context(), target) {
		t.Error("a refusal does not count as an answer")
	}
}
