//go:build e2e

package lab_test

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/forwarder"
)

func TestMain(m *testing.M) {
	forwarder.Init()
	m.Run()
}

func TestDisturbPackets(t *testing.T) {
	l := up(t, lab.Options{Name: "labpackets", Networks: 2, NetworkOnly: true})
	for _, network := range []lab.Network{lab.LAN, lab.LAN2} {
		checkPing := func(packets, want string) {
			output, _ := l.Exec(t.Context(), lab.Client, "ping", "-c2", "-i0.2", "-W3", network.AddressesOf("node1").V4.String()) // ping fails on loss
			if !strings.Contains(output, want) || strings.Contains(output, "duplicates") != (packets == "duplicated") {
				t.Errorf("%s, packets %s: ping printed %q", network.Link(), packets, output)
			}
		}
		checkPing("undisturbed", "2 received") // this ping also makes the client learn the MAC address
		for _, c := range []struct {
			packets string
			delays  forwarder.Delivery
			want    string
		}{
			{"delayed", forwarder.Delivery{{Fixed: time.Second}}, "time=2"}, // a second in each direction
			{"duplicated", forwarder.Delivery{{}, {}}, "2 received, +"},
			{"lost", nil, "0 received"},
		} {
			must.Succeed(t, l.DisturbPackets(t.Context(), network, "node1", c.delays, func() error {
				checkPing(c.packets, c.want)
				return nil
			}))
			checkPing("undisturbed again", "2 received")
		}
	}
}

// The kernel leaves checksums and the segmentation of large packets to the network card. So
// DisturbPackets must forward packets that are larger than the MTU or have an incomplete checksum.
func TestDisturbPacketsForwardsLargeTransfers(t *testing.T) {
	l := up(t, lab.Options{Name: "labpackets", NetworkOnly: true})
	sent := bytes.Repeat([]byte("0123456789abcdef"), 1<<16)
	listener, err := l.Listen(t.Context(), "node1", "tcp", ":8000")
	must.Succeed(t, err)
	defer listener.Close()
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				_, _ = io.Copy(conn, conn) // back to the client
			}()
		}
	}()
	immediately := forwarder.Delivery{{}}
	must.Succeed(t, l.DisturbPackets(t.Context(), lab.LAN, "node1", immediately, func() error {
		for _, address := range []string{lab.AddressesOf("node1").V4.String(), "[" + lab.AddressesOf("node1").V6.String() + "]"} {
			conn, err := l.Dial(t.Context(), lab.Client, "tcp", address+":8000")
			if err != nil {
				return err
			}
			defer conn.Close()
			go func() { _, _ = conn.Write(sent) }()
			received := make([]byte, len(sent))
			if _, err := io.ReadFull(conn, received); err != nil || !bytes.Equal(received, sent) {
				t.Errorf("%s: the echoed data is incomplete or differs; read error: %v", address, err)
			}
		}
		return nil
	}))
}
