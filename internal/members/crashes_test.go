package members

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/go-kit/log"

	"github.com/herald-lb/herald/internal/lb"
)

// processVariable is the environment variable that makes the test binary run one member instead of the tests. The member runs until stdin is closed.
const processVariable = "HERALD_TEST_MEMBER"

func TestMain(m *testing.M) {
	if os.Getenv(processVariable) != "" {
		runProcess()
		return
	}
	os.Exit(m.Run())
}

// hanging is the test network in which the last member hangs. That member runs in its own process, so that the test can freeze it.
var hanging = &lan{net: 65, nodes: 3}

// network returns the network of the node's gossip address.
func (l *lan) network(node int) []lb.Network {
	return []lb.Network{{Link: "lo", Addr: netip.PrefixFrom(netip.MustParseAddr(l.addr(node)), 24)}}
}

func runProcess() {
	own := hanging.network(hanging.nodes)
	m, err := New(log.NewNopLogger(), hanging.config(hanging.nodes), hanging.discover)
	if err != nil {
		panic(err)
	}
	go func() { panic(m.Start(context.Background(), nil)) }() // Start returns only after an error
	go func() {
		for m.SetNetworks(own); ; time.Sleep(10 * time.Millisecond) {
			if m.SetInPlace(own); m.Replaced() {
				fmt.Println("replaced")
			}
		}
	}()
	_, _ = io.Copy(io.Discard, os.Stdin)
}

// The gossip probe interval is longer than the test's timeout, so only the guards can detect the hang.
// The hanging speaker also learns that other nodes have taken its addresses.
func TestASpeakerThatHangsIsNoticedBeforeGossipKnows(t *testing.T) {
	t.Parallel()
	var others []*Members
	for node := 1; node < hanging.nodes; node++ {
		m := hanging.member(t, hanging.config(node))
		m.config.ProbeInterval = 10 * patience
		runWith(t, m, fakePinger{})
		m.SetNetworks(hanging.network(node))
		waitNetworks(t, m, hanging.network(node))
		m.SetInPlace(hanging.network(node))
		others = append(others, m)
	}
	process := exec.CommandContext(t.Context(), os.Args[0])
	process.Env, process.Stderr = append(os.Environ(), processVariable+"=yes"), os.Stderr
	process.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL} // otherwise, a frozen process keeps its port if the test is interrupted
	if _, err := process.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	output, err := process.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := process.Start(); err != nil {
		t.Fatal(err)
	}
	signal := func(s syscall.Signal) {
		if err := process.Process.Signal(s); err != nil {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() {
		_ = process.Process.Kill()
		_ = process.Wait()
	})
	for _, m := range others {
		waitUsable(t, m, hanging.nodes, true)
	}

	// A guard detects a hang only if the member has answered a ping before. So the loop resumes and freezes the process until the hang is detected.
	noticed := func() bool { return len(others[0].Alive())+len(others[1].Alive()) == 4 }
	for deadline := time.Now().Add(patience); !noticed(); {
		if time.Now().After(deadline) {
			t.Fatal("the other members do not notice that the speaker hangs")
		}
		signal(syscall.SIGCONT)
		time.Sleep(guardPause)
		signal(syscall.SIGSTOP)
		for stopped := time.Now(); !noticed() && time.Since(stopped) < 5*guardPause; {
			time.Sleep(time.Millisecond)
		}
	}
	for _, m := range others {
		if !m.LastSeen("node-3").Hangs {
			t.Error("LastSeen does not report that the speaker hangs")
		}
	}
	signal(syscall.SIGCONT)
	for _, m := range others {
		waitUsable(t, m, hanging.nodes, true)
	}
	if got := others[0].Crashes(); got.Hung == 0 || got.Silent == 0 {
		t.Errorf("counted %+v, want a speaker that hung", got)
	}
	if line, err := bufio.NewReader(output).ReadString('\n'); line != "replaced\n" {
		t.Errorf("the process printed %q, %v", line, err)
	}
}

// The gossip probe interval is longer than the test's timeout, so only the guards can detect the crash.
func TestACrashedSpeakerIsNoticedBeforeGossipKnows(t *testing.T) {
	t.Parallel()
	l := &lan{net: 63, nodes: 4}
	var all []*Members
	for node := range l.nodes {
		m := l.member(t, l.config(node+1))
		m.config.ProbeInterval = 10 * patience
		run(t, m)
		waitJoined(t, m)
		m.SetInPlace(lan4)
		all = append(all, m)
	}
	for node := range l.nodes {
		waitUsable(t, all[0], node+1, true)
	}
	awaitGuards(t, all[3], guards)
	// Older speaker versions close guard connections immediately. So a closed connection counts as a crash only if it was open for a while.
	time.Sleep(5 * guardPause)

	// Close the sockets, as the kernel does when a process ends.
	if err := all[3].transport.Shutdown(); err != nil {
		t.Fatal(err)
	}
	for _, m := range all[:3] {
		wait(t, m, "node-1", "node-2", "node-3")
	}
	time.Sleep(2 * confirmTime)
	for _, m := range all[:3] {
		wait(t, m, "node-1", "node-2", "node-3")
		if absent := m.Absent(); len(absent) != 1 || absent[0].Name != "node-4" {
			t.Errorf("absent members: %v, want node-4", absent)
		}
		if seen := m.LastSeen("node-4"); seen.Left || seen.Hangs {
			t.Errorf("last seen %+v, want a crashed speaker", seen)
		}
		if got := m.Crashes(); got != (Crashes{Crashed: 1}) {
			t.Errorf("counted %+v, want one crash", got)
		}
	}
}

// awaitGuards waits until other members keep the wanted number of connections to m.
func awaitGuards(t *testing.T, m *Members, want int) {
	t.Helper()
	for deadline := time.Now().Add(patience); m.transport.held.Load() != int32(want); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("%d members keep a connection, want %d", m.transport.held.Load(), want)
		}
	}
}

func TestASpeakerIsAliveAgainIfGossipDoesNotConfirmItsCrash(t *testing.T) {
	t.Parallel()
	l := &lan{net: 64, nodes: 2}
	m1, _ := l.serve(t, 1)
	m2, _ := l.serve(t, 2)
	waitUsable(t, m1, 2, true)
	repeat(t, "the speaker counts as crashed", func() {
		m2.outbox.add(outgoing{message: message{Crashed: "node-2"}})
	}, func() bool { return len(m1.Alive()) == 1 })
	waitUsable(t, m1, 2, true)
	if absent := m1.Absent(); len(absent) != 0 {
		t.Errorf("absent members: %v, want none", absent)
	}
}
