package herald

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/herald-lb/herald/e2e/internal/probe"
	"github.com/herald-lb/herald/e2e/lab"
)

// APIPort is the port of the API servers.
const APIPort = 6443

// The manifests of static pods on a node.
const (
	APIAddressManifest = "/etc/kubernetes/manifests/herald-api-server-address.yaml"
	APIServerManifest  = "/etc/kubernetes/manifests/kube-apiserver.yaml"
)

// Plugin returns the program kubectl-herald. "make build" builds it.
func Plugin(root string) string {
	file, _ := filepath.Abs(filepath.Join(root, "build", "bin", "kubectl-herald")) // without a working directory, the program is not found
	return file
}

// AddAPIAddress saves the output of "kubectl herald api-server-manifest" as a static pod on some nodes.
func AddAPIAddress(ctx context.Context, l *lab.Lab, root string, address netip.Addr, nodes ...lab.Host) error {
	manifest, err := exec.CommandContext(ctx, Plugin(root), "api-server-manifest", "--address", address.String()).Output()
	if err != nil {
		return fmt.Errorf("kubectl herald api-server-manifest: %w", err)
	}
	for _, node := range nodes {
		err = errors.Join(err, l.WriteFile(ctx, node, APIAddressManifest, string(manifest)))
	}
	return err
}

// CreateCluster follows the how-to for kubeadm, in a lab with the option Kubeadm.
func CreateCluster(ctx context.Context, l *lab.Lab, root string, address netip.Addr) error {
	if err := errors.Join(LoadImages(ctx, l, root), AddAPIAddress(ctx, l, root, address, l.NodeNames()...)); err != nil {
		return err
	}
	return l.RunKubeadm(ctx, netip.AddrPortFrom(address, APIPort))
}

// APIReady asks for /readyz at an address, from a host.
func APIReady(ctx context.Context, l *lab.Lab, from lab.Host, address netip.Addr) error {
	_, err := l.NetnsOnly().Exec(ctx, from, "curl", "--silent", "--show-error", "--fail", "--insecure", "--noproxy", "*", "--max-time", "3",
		"https://"+netip.AddrPortFrom(address, APIPort).String()+"/readyz")
	return err
}

// AwaitAPIServers waits until the API servers of some nodes are ready.
func AwaitAPIServers(ctx context.Context, l *lab.Lab, family netip.Addr, nodes ...lab.Host) error {
	return Await(ctx, "the API servers to be ready", func(ctx context.Context) error {
		for _, node := range nodes {
			if err := APIReady(ctx, l, lab.Client, NodeAddress(node, family)); err != nil {
				time.Sleep(300 * time.Millisecond) // an API server that starts needs the CPU time
				return err
			}
		}
		return nil
	})
}

// NodeAddress returns the address of a node that has the same IP family as another address.
func NodeAddress(node lab.Host, family netip.Addr) netip.Addr {
	if family.Is4() {
		return lab.AddressesOf(node).V4
	}
	return lab.AddressesOf(node).V6
}

// AwaitAPIMembers waits until the metrics of each node show that it sees all nodes, and that its
// API server is ready.
func AwaitAPIMembers(ctx context.Context, l *lab.Lab, address netip.Addr, nodes ...lab.Host) error {
	return Await(ctx, "the members to see each other", func(ctx context.Context) error {
		for _, node := range nodes {
			text, err := APIAddressMetrics(ctx, l, address, node)
			for name, value := range map[string]int{"members": len(nodes), "ready": 1} {
				if want := fmt.Sprintf("metallb_api_server_address_%s{ip=%q} %d\n", name, address, value); err == nil && !strings.Contains(text, want) {
					err = fmt.Errorf("the metrics of %s lack %q", node, want)
				}
			}
			if err != nil {
				time.Sleep(300 * time.Millisecond)
				return err
			}
		}
		return nil
	})
}

// APIAddressMetrics returns the metrics of the member on a node.
func APIAddressMetrics(ctx context.Context, l *lab.Lab, address netip.Addr, node lab.Host) (string, error) {
	return APIAddressPage(ctx, l, address, node, "/metrics")
}

// APIAddressPage returns what the member on a node serves at a path.
func APIAddressPage(ctx context.Context, l *lab.Lab, address netip.Addr, node lab.Host, path string) (string, error) {
	port := uint16(7948)
	if address.Is6() {
		port = 7949
	}
	return l.Exec(ctx, lab.Client, "curl", "--silent", "--show-error", "--fail", "--noproxy", "*", "--max-time", "3",
		"http://"+netip.AddrPortFrom(NodeAddress(node, address), port).String()+path)
}

// ProbeAPI opens connections to the API server from the host "client". An attempt succeeds if the
// process answers: the kernel alone also accepts connections for a process that hangs. The probe
// speaks plain HTTP and takes the refusal as the answer, because 100 TLS handshakes a second would
// load the machine.
func ProbeAPI(l *lab.Lab, address netip.Addr, timeout time.Duration) *probe.Probe {
	dial := func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := l.Dial(ctx, lab.Client, network, address)
		if err != nil {
			return nil, err
		}
		deadline, _ := ctx.Deadline()
		if err = conn.SetDeadline(deadline); err == nil {
			_, err = io.WriteString(conn, "GET /")
		}
		if err == nil {
			_, err = conn.Read(make([]byte, 256))
		}
		if err != nil {
			return nil, errors.Join(err, conn.Close())
		}
		return conn, nil
	}
	return probe.Start(probe.Options{Dial: dial, Address: netip.AddrPortFrom(address, APIPort), Timeout: timeout})
}

// PIDsOn returns the processes of a node whose command line matches a regular expression.
func PIDsOn(ctx context.Context, l *lab.Lab, node lab.Host, pattern string) ([]string, error) {
	found, err := l.Exec(ctx, node, "sh", "-c", `grep -lszE "$1" /proc/[0-9]*/cmdline | cut -d/ -f3`, "sh", pattern)
	if err == nil && found == "" {
		err = fmt.Errorf("no process on %s matches %s", node, pattern)
	}
	return strings.Fields(found), err
}

// Patterns for PIDsOn. Each matches one argument.
const (
	APIServerProcess = "^kube-apiserver$"
	MemberProcess    = "^api-server-address$"
)

// SignalOn sends a signal, such as STOP, to the processes that PIDsOn finds.
func SignalOn(ctx context.Context, l *lab.Lab, node lab.Host, pattern, signal string) error {
	pids, err := PIDsOn(ctx, l, node, pattern)
	if err == nil {
		_, err = l.Exec(ctx, node, slices.Concat([]string{"kill", "-" + signal}, pids)...)
	}
	return err
}

// ReplaceAPIServer changes the manifest of an API server, as "kubeadm upgrade" does, and waits
// until the new one is ready. "delay" is its --shutdown-delay-duration. The kubelet kills the new
// server 2 s after that delay, and not after 30 s: by then, it only serves old watches.
func ReplaceAPIServer(ctx context.Context, l *lab.Lab, node lab.Host, family netip.Addr, delay time.Duration) error {
	old, _ := PIDsOn(ctx, l, node, APIServerProcess) // it may have been killed
	before, err := os.ReadFile(l.NodeFile(node, APIServerManifest))
	if err != nil {
		return err
	}
	const mark = " # set by the lab\n"
	var manifest strings.Builder
	for line := range strings.Lines(string(before)) {
		if !strings.HasSuffix(line, mark) {
			manifest.WriteString(line)
		}
		switch line {
		case "  annotations:\n":
			fmt.Fprintf(&manifest, "    lab.herald/restarted: \"%d\"%s", time.Now().UnixNano(), mark)
		case "spec:\n":
			fmt.Fprintf(&manifest, "  terminationGracePeriodSeconds: %.0f%s", delay.Seconds()+2, mark)
		case "    - kube-apiserver\n":
			fmt.Fprintf(&manifest, "    - --shutdown-delay-duration=%s%s", delay, mark)
		}
	}
	if err := l.WriteFile(ctx, node, APIServerManifest, manifest.String()); err != nil {
		return err
	}
	if err := Await(ctx, "a new API server on "+string(node), func(ctx context.Context) error {
		time.Sleep(300 * time.Millisecond)
		now, err := PIDsOn(ctx, l, node, APIServerProcess)
		if err == nil && len(old) > 0 && slices.Contains(now, old[0]) {
			err = errors.New("the old one still runs")
		}
		return err
	}); err != nil {
		return err
	}
	return AwaitAPIServers(ctx, l, family, node)
}

// CutAllPower kills all nodes, starts them again, and waits until they are Ready.
func CutAllPower(ctx context.Context, l *lab.Lab) error {
	for _, node := range l.NodeNames() {
		if err := l.Kill(ctx, node); err != nil {
			return err
		}
	}
	var starts errgroup.Group
	for _, node := range l.NodeNames() {
		starts.Go(func() error { return l.PowerOn(ctx, node) })
	}
	return starts.Wait()
}
