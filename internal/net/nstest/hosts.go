package nstest

import (
	"errors"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/vishvananda/netns"
)

// IP runs the command ip of iproute2 in the namespace of the tests.
func IP(t *testing.T, arguments string) {
	t.Helper()
	run(t, "ip "+arguments)
}

// Neighbor is another network namespace, whose kernel answers like a machine on the same link.
type Neighbor struct{ pid string }

// NewNeighbor creates a Neighbor, and connects its link eth0 to a new link in the namespace of the
// tests. Both links are up and have no addresses. They are deleted after the test.
func NewNeighbor(t *testing.T, link string) Neighbor {
	t.Helper()
	holder := exec.Command("cat") // keeps the namespace until its input ends
	holder.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET}
	input, err := holder.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := holder.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = input.Close()
		_ = holder.Wait()
	})
	n := Neighbor{pid: strconv.Itoa(holder.Process.Pid)}
	IP(t, "link add "+link+" type veth peer name eth0 netns "+n.pid)
	t.Cleanup(func() { IP(t, "link delete "+link) })
	IP(t, "link set "+link+" addrgenmode none")
	IP(t, "link set "+link+" up")
	n.IP(t, "link set eth0 addrgenmode none")
	n.IP(t, "link set eth0 up")
	return n
}

// IP runs the command ip in the namespace of the Neighbor, and returns its output.
func (n Neighbor) IP(t *testing.T, arguments string) string {
	t.Helper()
	return run(t, "nsenter --net --target "+n.pid+" ip "+arguments)
}

// Inside calls a function in the namespace of the Neighbor. Its sockets stay there.
func (n Neighbor) Inside(t *testing.T, do func() error) {
	t.Helper()
	result := make(chan error)
	go func() {
		runtime.LockOSThread() // the thread ends with the goroutine
		namespace, err := netns.GetFromPath("/proc/" + n.pid + "/ns/net")
		if err == nil {
			err = errors.Join(netns.Set(namespace), namespace.Close())
		}
		if err == nil {
			err = do()
		}
		result <- err
	}()
	if err := <-result; err != nil {
		t.Fatal(err)
	}
}

// Succeeds runs a command in the namespace of the Neighbor, and reports whether its exit code is 0.
func (n Neighbor) Succeeds(command string) bool {
	return n.command(command).Run() == nil
}

// Start runs a server in the namespace of the Neighbor, until the test ends or calls stop, which
// returns the output.
func (n Neighbor) Start(t *testing.T, command string) (stop func() string) {
	t.Helper()
	var output strings.Builder
	server := n.command(command)
	server.Stdout, server.Stderr = &output, &output
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	stop = sync.OnceValue(func() string {
		_ = server.Process.Kill()
		_ = server.Wait()
		return output.String()
	})
	t.Cleanup(func() { t.Logf("%s:\n%s", command, stop()) })
	return stop
}

func (n Neighbor) command(line string) *exec.Cmd {
	return exec.Command("nsenter", append([]string{"--net", "--target", n.pid}, strings.Fields(line)...)...)
}

func run(t *testing.T, command string) string {
	t.Helper()
	words := strings.Fields(command)
	out, err := exec.Command(words[0], words[1:]...).CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", command, err, out)
	}
	return string(out)
}

// LoadAtBoot requires that nft loads a saved ruleset in a namespace without links, as at boot.
func LoadAtBoot(t *testing.T, ruleset string) {
	t.Helper()
	load := exec.CommandContext(t.Context(), "unshare", "--net", "nft", "--file", "-")
	load.Stdin = strings.NewReader(ruleset)
	if output, err := load.CombinedOutput(); err != nil {
		t.Errorf("the saved ruleset does not load: %v\n%s", err, output)
	}
}
