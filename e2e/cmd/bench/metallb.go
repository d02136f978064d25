package main

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"time"

	"github.com/go-kit/log"
	"github.com/hashicorp/memberlist"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/internal/layer2"
	"github.com/herald-lb/herald/internal/lb"
)

// metalLB describes a stand-in for the speaker of MetalLB 0.16.2. The stand-in joins the ring with memberlist's default timing, and uses
// the SHA-256 hash of the Secret as its gossip key. It answers for the addresses if its node ranks first among all members.
type metalLB struct {
	Node      string
	Link      string
	Bind      netip.Addr
	Speakers  []string
	Secret    []byte
	Addresses []netip.Addr
}

// metalLBVariable is the environment variable that makes this program run the stand-in.
const metalLBVariable = "HERALD_BENCH_METALLB"

// startMetalLB starts the stand-in on the node of the owner. The returned function stops the stand-in with SIGTERM, as the kubelet would.
func (b *bench) startMetalLB(ctx context.Context) (stop func() error, err error) {
	s, err := b.simulation(ctx, 0) // without simulated members
	if err != nil {
		return nil, err
	}
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(metalLB{
		Node: string(b.owner), Link: "eth0", Bind: lab.AddressesOf(b.owner).V4, Speakers: s.Speakers, Secret: s.Key, Addresses: b.addresses,
	})
	if err != nil {
		return nil, err
	}
	command, err := b.cluster.NetnsOnly().Command(ctx, b.owner, "env", metalLBVariable+"="+string(text), self)
	if err != nil {
		return nil, err
	}
	return startProcess(command)
}

func startProcess(command *exec.Cmd) (stop func() error, err error) {
	command.Stderr = os.Stderr
	if err := command.Start(); err != nil {
		return nil, err
	}
	return func() error {
		if err := command.Process.Signal(syscall.SIGTERM); err != nil {
			return err
		}
		return command.Wait()
	}, nil
}

// runMetalLB does nothing unless metalLBVariable is set. If it is set, runMetalLB runs the stand-in and exits.
func runMetalLB() {
	text := os.Getenv(metalLBVariable)
	if text == "" {
		return
	}
	var m metalLB
	err := json.Unmarshal([]byte(text), &m)
	if err == nil {
		err = m.run()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "stand-in for MetalLB:", err)
		os.Exit(1)
	}
	os.Exit(0)
}

func (m metalLB) run() error {
	link, err := net.InterfaceByName(m.Link)
	if err != nil {
		return err
	}
	key := sha256.Sum256(m.Secret)
	c := memberlist.DefaultLANConfig()
	c.Name, c.BindAddr, c.AdvertiseAddr, c.SecretKey, c.LogOutput = m.Node, m.Bind.String(), m.Bind.String(), key[:], io.Discard
	ring, err := memberlist.Create(c)
	if err != nil {
		return err
	}
	if _, err := ring.Join(m.Speakers); err != nil {
		return err
	}

	stopping, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	answering, end := context.WithCancel(context.Background())
	announcer, ended := layer2.New(log.NewNopLogger(), layer2.Config{}), make(chan error, 1)
	go func() { ended <- announcer.Start(answering) }()
	links := []lb.Link{{Name: m.Link, Index: link.Index, MAC: link.HardwareAddr, ARP: true, NDP: true}}
	for stopping.Err() == nil {
		announcer.Set(links, m.owned(ring.Members()))
		time.Sleep(20 * time.Millisecond)
	}

	// MetalLB answers until it has sent its leave message to the other members.
	if err := ring.Leave(time.Second); err != nil {
		fmt.Fprintln(os.Stderr, "stand-in for MetalLB: leave:", err)
	}
	end()
	if err := <-ended; err != nil {
		return err
	}
	return ring.Shutdown()
}

// owned returns the addresses for which this node ranks first.
func (m metalLB) owned(members []*memberlist.Node) (announcements []lb.Announcement) {
	var candidates []lab.Host
	for _, member := range members {
		candidates = append(candidates, lab.Host(member.Name))
	}
	// MetalLB chooses one owner for both addresses, based on the first address.
	if herald.Ranking(m.Addresses[0], candidates)[0] != lab.Host(m.Node) {
		return nil
	}
	for _, a := range m.Addresses {
		announcements = append(announcements, lb.Announcement{Address: a})
	}
	return announcements
}
