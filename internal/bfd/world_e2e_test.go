//go:build e2e

package bfd

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/go-kit/log"
	"github.com/vishvananda/netns"

	"github.com/herald-lb/herald/internal/lb"
)

// These tests use the real kernel, in new network namespaces. They need root and iproute2; some
// need FRR or BIRD.

// timeout is much longer than anything that a test waits for.
const timeout = 2 * time.Minute

// world is a chain of hosts. Each host is a network namespace. Veth pairs connect neighboring
// hosts: r0 of host 0 to l0 of host 1, r1 of host 1 to l1 of host 2, and so on.
type world struct {
	t     testing.TB
	hosts []string
}

var worlds atomic.Int32

func newWorld(t testing.TB, hosts int) *world {
	t.Helper()
	w := &world{t: t}
	id := worlds.Add(1)
	for i := range hosts {
		name := fmt.Sprintf("bfdtest-%d-%d-%d", os.Getpid(), id, i)
		w.run("ip netns add " + name)
		t.Cleanup(func() { w.run("ip netns delete " + name) })
		w.hosts = append(w.hosts, name)
		w.in(i, "ip link set lo up")
		w.in(i, "sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1")
	}
	for i := range hosts - 1 {
		w.connect(i)
	}
	for i := range hosts {
		w.addRoutes(i)
	}
	return w
}

// connect connects a host to the next one.
func (w *world) connect(i int) {
	left, right := fmt.Sprintf("r%d", i), fmt.Sprintf("l%d", i)
	w.run(fmt.Sprintf("ip link add %s netns %s type veth peer name %s netns %s", left, w.hosts[i], right, w.hosts[i+1]))
	for host, link := range map[int]string{i: left, i + 1: right} {
		w.in(host, fmt.Sprintf("ip address add %s/24 dev %s", address(i, host-i+1), link))
		w.in(host, fmt.Sprintf("ip address add %s/64 dev %s nodad", address6(i, host-i+1), link))
		w.in(host, fmt.Sprintf("sysctl -qw net.ipv6.conf.%s.accept_dad=0", link))
		w.in(host, "ip link set "+link+" up")
	}
}

// addRoutes gives a host a route to each network that it is not directly connected to.
func (w *world) addRoutes(host int) {
	for link := range len(w.hosts) - 1 {
		via := host
		end := 2
		if link < host-1 {
			via, end = host-1, 1
		} else if link <= host {
			continue
		}
		w.in(host, fmt.Sprintf("ip route replace 10.0.%d.0/24 via %s", link, address(via, end)))
		w.in(host, fmt.Sprintf("ip route replace fd00:0:0:%d::/64 via %s", link, address6(via, end)))
	}
}

// address returns the address of the left (1) or right (2) end of a link.
func address(link, end int) netip.Addr {
	return netip.MustParseAddr(fmt.Sprintf("10.0.%d.%d", link, end))
}

func address6(link, end int) netip.Addr {
	return netip.MustParseAddr(fmt.Sprintf("fd00:0:0:%d::%d", link, end))
}

func (w *world) run(command string) string {
	w.t.Helper()
	fields := strings.Fields(command)
	out, err := exec.Command(fields[0], fields[1:]...).CombinedOutput()
	if err != nil {
		w.t.Fatalf("%s: %v: %s", command, err, out)
	}
	return string(out)
}

func (w *world) in(host int, command string) string {
	w.t.Helper()
	return w.run("ip netns exec " + w.hosts[host] + " " + command)
}

// linkLocal returns the link-local address of a link.
func (w *world) linkLocal(host int, link string) netip.Addr {
	w.t.Helper()
	for _, field := range strings.Fields(w.in(host, "ip -6 -o address show dev "+link+" scope link")) {
		if p, err := netip.ParsePrefix(field); err == nil {
			return p.Addr()
		}
	}
	w.t.Fatalf("%s has no link-local address", link)
	return netip.Addr{}
}

// daemon starts a program on a host, and returns a function that kills it.
func (w *world) daemon(host int, command string) (kill func()) {
	w.t.Helper()
	fields := append([]string{"netns", "exec", w.hosts[host]}, strings.Fields(command)...)
	cmd := exec.Command("ip", fields...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	out := &strings.Builder{}
	cmd.Stdout, cmd.Stderr = out, out
	if err := cmd.Start(); err != nil {
		w.t.Fatalf("%s: %v", command, err)
	}
	kill = sync.OnceFunc(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_ = cmd.Wait()
		if w.t.Failed() {
			w.t.Logf("output of %s:\n%s", command, out)
		}
	})
	w.t.Cleanup(kill)
	return kill
}

// host is a Process that runs in the namespace of a host.
type host struct {
	*Process
	t    testing.TB
	stop func()

	mu      sync.Mutex
	changes []change
}

func (w *world) start(i int) *host {
	w.t.Helper()
	h := &host{t: w.t}
	h.Process = NewProcess(log.NewNopLogger(),
		[]string{"ip", "netns", "exec", w.hosts[i], "env", serveVariable + "=yes", os.Args[0]}, h.recordChange)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- h.Start(ctx) }()
	h.stop = sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			h.t.Error(err)
		}
	})
	h.t.Cleanup(h.stop)
	return h
}

// serveVariable is an environment variable. If it is set, the test binary runs as the child process
// of a Process.
const serveVariable = "HERALD_TEST_SERVE_BFD"

func TestMain(m *testing.M) {
	if os.Getenv(serveVariable) == "" {
		os.Exit(m.Run())
	}
	if err := Serve(os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// recordChange ignores a session that comes up: States shows that earlier, so the test has gone on.
func (h *host) recordChange(key lb.BFDKey, state lb.BFDState) {
	if state.Status == lb.BFDUp {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.changes = append(h.changes, change{key, state, time.Now()})
}

// inNamespace runs a function on a new thread in a network namespace. Sockets that the function
// opens belong to that namespace.
func inNamespace(name string, do func() error) error {
	ended := make(chan error)
	go func() {
		runtime.LockOSThread()
		ns, err := netns.GetFromName(name)
		if err == nil {
			defer ns.Close()
			err = netns.Set(ns)
		}
		if err == nil {
			err = do()
		}
		ended <- err
	}()
	return <-ended
}

// await waits until the state of the session with a peer fulfills a condition.
func (h *host) await(peer netip.Addr, what string, condition func(lb.BFDState) bool) lb.BFDState {
	h.t.Helper()
	deadline := time.After(timeout)
	for {
		var last lb.BFDState
		for key, state := range h.States() {
			if last = state; key.Peer == peer && condition(state) {
				return state
			}
		}
		select {
		case <-h.Changed():
		case <-deadline:
			h.t.Fatalf("timeout: the session with %s is not %s: %+v; dropped packets: %v", peer, what, last, h.Stats().Drops)
		}
	}
}

func (h *host) awaitStatus(peer netip.Addr, status lb.BFDStatus) lb.BFDState {
	h.t.Helper()
	return h.await(peer, string(status), func(s lb.BFDState) bool { return s.Status == status })
}

// newDowns returns the sessions that went down since the last call.
func (h *host) newDowns() []change {
	h.mu.Lock()
	defer h.mu.Unlock()
	out := h.changes
	h.changes = nil
	return out
}

func (h *host) dropped(reason drop) uint64 { return h.Stats().Drops[reason.String()] }

// eventually polls until a condition is fulfilled.
func eventually(t testing.TB, what string, condition func() bool) {
	t.Helper()
	for deadline := time.Now().Add(timeout); !condition(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("timeout: it is not true that %s", what)
		}
	}
}
