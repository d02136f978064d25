//go:build e2e

package bgp

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/net/nstest"
)

// The tests with the build tag e2e need root, iproute2, frr and bird2. Each test starts a new
// router in a separate network namespace:
//
//	namespace of the test process            namespace bgp-PID
//	lan0 192.0.2.1, 2001:db8::1   ── veth ──   lan1 192.0.2.2, 2001:db8::2, FRR or BIRD

var routerNamespace = fmt.Sprintf("bgp-%d", os.Getpid())

func TestMain(m *testing.M) {
	nstest.Main(func() int {
		defer deleteRouterNamespace()
		if out, err := exec.Command("ip", "link", "set", "lo", "up").CombinedOutput(); err != nil {
			fmt.Printf("set up the loopback interface: %v: %s\n", err, out)
			return 1
		}
		return m.Run()
	})
}

func deleteRouterNamespace() { _ = exec.Command("ip", "netns", "delete", routerNamespace).Run() }

// createRouterNamespace replaces the namespace of the previous test.
func createRouterNamespace(t testing.TB) {
	t.Helper()
	deleteRouterNamespace()
	_ = exec.Command("ip", "link", "delete", "lan0").Run() // the kernel deletes a namespace and its links asynchronously
	runAll(t, "ip netns add "+routerNamespace, "ip -n "+routerNamespace+" link set lo up")
	createLink(t)
	configureLink(t, "address add 192.0.2.2/24 dev lan1")
	configureLink(t, "address add 2001:db8::2/64 dev lan1 nodad")
}

// createLink connects the node with the router's namespace.
func createLink(t testing.TB) {
	t.Helper()
	runAll(
		t, "ip link add lan0 type veth peer name lan1 netns "+routerNamespace,
		"ip address add 192.0.2.1/24 dev lan0",
		"ip address add 2001:db8::1/64 dev lan0 nodad",
		"ip link set lan0 up",
		"ip -n "+routerNamespace+" link set lan1 up",
	)
}

func runAll(t testing.TB, commands ...string) {
	t.Helper()
	for _, command := range commands {
		words := strings.Fields(command)
		if out, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", command, err, out)
		}
	}
}

// daemon is a program in the router's namespace. It runs until the end of the test.
type daemon struct {
	cmd *exec.Cmd

	mu     sync.Mutex
	output bytes.Buffer
}

// Write collects the daemon's output.
func (d *daemon) Write(p []byte) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.output.Write(p)
}

func (d *daemon) log() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.output.String()
}

func startDaemon(t testing.TB, words ...string) *daemon {
	t.Helper()
	d := &daemon{cmd: exec.Command("ip", append([]string{"netns", "exec", routerNamespace}, words...)...)}
	d.cmd.Stdout, d.cmd.Stderr = d, d
	if err := d.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		d.stop()
		if t.Failed() {
			t.Log(d.log())
		}
	})
	return d
}

// stop stops the daemon. It may be called more than once.
func (d *daemon) stop() {
	d.signal(syscall.SIGCONT)
	d.signal(syscall.SIGTERM)
	_ = d.cmd.Wait()
}

func (d *daemon) signal(s syscall.Signal) { _ = d.cmd.Process.Signal(s) }

// frr is a router with FRR's zebra and bgpd.
type frr struct {
	t           testing.TB
	directory   string
	zebra, bgpd *daemon
}

// startFRR starts FRR, and adds the given lines to the section "router bgp 64512" of its configuration.
func startFRR(t testing.TB, lines string) *frr { return startFRROnPort(t, "179", lines) }

// startFRROnPort starts FRR with the given BGP port. With port 0, FRR does not listen, and only
// opens connections.
func startFRROnPort(t testing.TB, port, lines string) *frr {
	t.Helper()
	createRouterNamespace(t)
	// The daemons run as user frr, without access to t.TempDir.
	directory, err := os.MkdirTemp("/tmp", "herald-frr-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(directory) })
	f := &frr{t: t, directory: directory}
	f.write("zebra.conf", "hostname router\nip nht resolve-via-default\n")
	f.write("bgpd.conf", "hostname router\nrouter bgp 64512\n bgp router-id 192.0.2.2\n no bgp ebgp-requires-policy\n no bgp network import-check\n"+lines)
	if out, err := exec.Command("chown", "-R", "frr:frr", directory).CombinedOutput(); err != nil {
		t.Fatalf("chown: %v: %s", err, out)
	}
	f.zebra, f.bgpd = f.start("zebra"), f.start("bgpd", "-p", port)
	f.await("show running-config", "router bgp")
	return f
}

func (f *frr) stop() {
	f.bgpd.stop()
	f.zebra.stop()
}

func (f *frr) write(name, text string) {
	if err := os.WriteFile(filepath.Join(f.directory, name), []byte(text), 0o644); err != nil {
		f.t.Fatal(err)
	}
}

func (f *frr) start(name string, args ...string) *daemon {
	d := f.directory
	words := []string{
		"/usr/lib/frr/" + name, "--vty_socket", d, "-z", d + "/zserv.api", "-i", d + "/" + name + ".pid", "-f", d + "/" + name + ".conf",
		"-A", "127.0.0.1", "-P", "0", "--log", "stdout", "--log-level", "debugging",
	}
	return startDaemon(f.t, append(words, args...)...)
}

// vtysh runs commands in FRR's shell, and returns the output with any error message.
func (f *frr) vtysh(commands ...string) string {
	words := []string{"netns", "exec", routerNamespace, "vtysh", "--vty_socket", f.directory}
	for _, c := range commands {
		words = append(words, "-c", c)
	}
	out, _ := exec.Command("ip", words...).CombinedOutput()
	return string(out)
}

// await waits until the output of a command contains all texts.
func (f *frr) await(command string, texts ...string) {
	f.t.Helper()
	awaitOutput(f.t, func() string { return f.vtysh(command) }, texts)
}

// bird is a router with BIRD.
type bird struct {
	t         testing.TB
	directory string
	daemon    *daemon
}

func startBIRD(t testing.TB, configuration string) *bird {
	t.Helper()
	createRouterNamespace(t)
	b := &bird{t: t, directory: t.TempDir()}
	file := filepath.Join(b.directory, "bird.conf")
	text := "log stderr all;\nrouter id 192.0.2.2;\nprotocol device { }\n" + configuration
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	b.daemon = startDaemon(t, "bird", "-f", "-c", file, "-s", filepath.Join(b.directory, "ctl"), "-P", filepath.Join(b.directory, "pid"))
	b.await("show status", "up and running")
	return b
}

// birdc runs a command in BIRD's shell, and returns the output with any error message.
func (b *bird) birdc(command string) string {
	out, _ := exec.Command("birdc", append([]string{"-s", filepath.Join(b.directory, "ctl")}, strings.Fields(command)...)...).CombinedOutput()
	return string(out)
}

// await waits until the output of a command contains all texts.
func (b *bird) await(command string, texts ...string) {
	b.t.Helper()
	awaitOutput(b.t, func() string { return b.birdc(command) }, texts)
}

func awaitOutput(t testing.TB, run func() string, texts []string) {
	t.Helper()
	output := ""
	await(t, fmt.Sprintf("%q", texts), func() bool {
		output = run()
		return !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(output, text) })
	}, &output)
}

// await waits until the condition is true. On a timeout, it logs the outputs and fails the test.
func await(t testing.TB, what string, condition func() bool, outputs ...*string) {
	t.Helper()
	for deadline := time.Now().Add(timeout); !condition(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			for _, output := range outputs {
				t.Log(*output)
			}
			t.Fatalf("timeout waiting for %s", what)
		}
	}
}
