package filtering

import (
	"context"
	"net"
	"testing"

	"github.com/herald-lb/herald/internal/lb"
)

func TestAPodAnswersIfItAcceptsOrRefuses(t *testing.T) {
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	pod := lb.Socket{Address: listener.Addr().(*net.TCPAddr).AddrPort(), Protocol: "TCP"}
	if !Answers(t.Context(), pod) {
		t.Error("an open port does not count as an answer")
	}
	expired, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	if Answers(expired, pod) {
		t.Error("a timeout counts as an answer")
	}
	_ = listener.Close()
	if !Answers(t.Context(), pod) {
		t.Error("a closed port does not count as an answer")
	}
}
