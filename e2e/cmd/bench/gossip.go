package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/go-kit/log"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/internal/layer2"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/members"
	"github.com/herald-lb/herald/internal/ownership"
	"github.com/herald-lb/herald/internal/ownership/driver"
)

func (b *bench) ring(ctx context.Context) error      { return b.ringOf(ctx, 50) }
func (b *bench) largeRing(ctx context.Context) error { return b.ringOf(ctx, 100) }

// ringOf measures outages and the speakers' memory and CPU usage in a large gossip ring. Most members are simulated, since the machine
// cannot run so many nodes.
func (b *bench) ringOf(ctx context.Context, size int) error {
	command, err := b.simulate(ctx, size)
	if err != nil {
		return err
	}
	complete, err := command.StdoutPipe()
	if err != nil {
		return err
	}
	if err := command.Start(); err != nil {
		return err
	}
	if _, err = fmt.Fscanln(complete, new(string)); err == nil {
		time.Sleep(time.Duration(size) * newsTime)
		name := fmt.Sprintf("ring of %d", size)
		err = errors.Join(b.usageOf(ctx, "in a "+name), b.cuts(ctx, name+": "))
	}
	return errors.Join(err, command.Process.Signal(syscall.SIGTERM), command.Wait())
}

// newsTime is the pause before the measurement, per member of the ring. Gossip repeats each join many times, which keeps the speakers busy.
const newsTime = time.Second

// simulated is the host of the simulated members. The client's host cannot be used: speakers ignore some solicitations that come from the
// MAC address of a member.
const simulated = lab.Router2

// simulate returns a command that runs the simulated members. The command prints a line when every simulated member sees all members.
func (b *bench) simulate(ctx context.Context, size int) (*exec.Cmd, error) {
	s, err := b.simulation(ctx, size)
	if err != nil {
		return nil, err
	}
	for _, a := range s.Members {
		if _, err := b.cluster.Exec(ctx, simulated, "ip", "address", "replace", a.String()+"/24", "dev", "eth0"); err != nil {
			return nil, err
		}
	}
	text, err := json.Marshal(s)
	if err != nil {
		return nil, err
	}
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	command, err := b.cluster.Command(ctx, simulated, "env", simulationVariable+"=yes", self)
	if err != nil {
		return nil, err
	}
	command.Stdin, command.Stderr = bytes.NewReader(text), os.Stderr
	return command, nil
}

// simulation describes the simulated members and the ring that they join.
type simulation struct {
	Members  []netip.Addr
	Speakers []string
	Key      []byte
}

func (b *bench) simulation(ctx context.Context, size int) (s simulation, err error) {
	secret, err := b.cluster.Client().CoreV1().Secrets(herald.Namespace).Get(ctx, "memberlist", metav1.GetOptions{})
	if err != nil {
		return s, fmt.Errorf("read the gossip key: %w", err)
	}
	s.Key = secret.Data["secretkey"]
	for _, node := range b.cluster.NodeNames() {
		s.Speakers = append(s.Speakers, lab.AddressesOf(node).V4.String())
	}
	for a := netip.MustParseAddr("192.168.10.100"); len(s.Speakers)+len(s.Members) < size; a = a.Next() {
		s.Members = append(s.Members, a)
	}
	return s, nil
}

// simulationVariable is the environment variable that makes this program run simulated members.
const simulationVariable = "HERALD_BENCH_SIMULATED"

// runSimulation does nothing unless simulationVariable is set. If it is set, runSimulation runs the simulated members and exits.
func runSimulation() {
	if os.Getenv(simulationVariable) == "" {
		return
	}
	var s simulation
	err := json.NewDecoder(os.Stdin).Decode(&s)
	if err == nil {
		err = s.run()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "simulate members:", err)
		os.Exit(1)
	}
	os.Exit(0)
}

func (s simulation) run() error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	speakers := func(context.Context) ([]string, error) { return s.Speakers, nil }
	var all []*members.Members
	var running sync.WaitGroup
	for i, a := range s.Members {
		// The ring is sorted by name and wraps around. These names sort after the node names, so the first speaker follows the last simulated member.
		name := fmt.Sprintf("simulated-%03d", i)
		m, err := members.New(log.NewNopLogger(), members.Config{NodeName: name, BindAddr: a.String(), SecretKey: s.Key, Watched: true}, speakers)
		if err != nil {
			return err
		}
		// Only the last simulated member pings. The others would mostly watch each other.
		machine := ownership.Config{Self: ownership.Peer{Name: lb.NodeName(name)}, Interval: 50 * time.Millisecond, Pings: ownership.Nobody}
		if i == len(s.Members)-1 {
			machine.Pings = ownership.OnlyNodes
		}
		d := driver.New(log.NewNopLogger(), driver.Config{Machine: machine, Members: m, Announcer: layer2.New(log.NewNopLogger(), layer2.Config{})})
		d.SetLinks([]lb.Link{{Name: "eth0", ARP: true, Addrs: []netip.Prefix{netip.PrefixFrom(a, 24)}}})
		d.Post(ownership.Cluster{})
		all = append(all, m)
		running.Go(func() {
			if err := d.Start(ctx); err != nil {
				fmt.Fprintln(os.Stderr, err)
				stop()
			}
		})
	}
	for _, m := range all {
		for len(m.Alive()) < len(s.Speakers)+len(all) && ctx.Err() == nil {
			time.Sleep(100 * time.Millisecond)
		}
	}
	fmt.Println("complete")
	running.Wait()
	return nil
}
