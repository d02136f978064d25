//go:build e2e

// These tests run the members for the address of the API server on hosts without a cluster. A small
// HTTPS server stands in for each API server. The suite "kubeadm" has the real ones.
package apiaddress

import (
	"context"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/probe"
	"github.com/herald-lb/herald/e2e/lab"
)

const root = "../../.."

var ipv4, ipv6 = netip.MustParseAddr("192.168.10.10"), netip.MustParseAddr("fd00:10::10")

func TestMain(m *testing.M) {
	herald.RunTestMain(func(context.Context) (int, error) { return m.Run(), nil })
}

// site is a lab with three nodes. Port 80 of each tells the name of the node and the address of the
// client.
type site struct {
	*lab.Lab
	t       *testing.T
	ctx     context.Context
	address netip.Addr
	nodes   []lab.Host
	servers map[lab.Host]*httptest.Server
	// unready holds the nodes whose API server fails its readiness check.
	unready sync.Map
}

func newSite(t *testing.T, address netip.Addr) *site {
	const name = "apiaddress"
	s := &site{t: t, address: address, servers: map[lab.Host]*httptest.Server{}}
	s.Lab = must.Get(lab.Up(t.Context(), lab.Options{Name: name, NetworkOnly: true}))(t)
	t.Cleanup(func() { must.Succeed(t, lab.Down(context.Background(), name)) })
	ctx, cancel := context.WithTimeout(herald.BeginWith(t, func(context.Context) {
		for _, node := range s.nodes {
			text, _ := os.ReadFile(s.LogFile(node, "member"))
			t.Logf("%s\n%s", node, text)
		}
	}), 2*time.Minute)
	t.Cleanup(cancel)
	s.ctx, s.nodes = ctx, s.NodeNames()
	for _, node := range s.nodes {
		s.serve(node, 80, func(w http.ResponseWriter, r *http.Request) {
			switch r.URL.Path {
			case "/client": // like the web server of the lab
				fmt.Fprint(w, r.RemoteAddr)
			case "/client-ip":
				fmt.Fprint(w, netip.MustParseAddrPort(r.RemoteAddr).Addr())
			default:
				fmt.Fprint(w, node)
			}
		}).Start()
	}
	return s
}

// running returns a site with ready API servers and members, and the owner of the address.
func running(t *testing.T, address netip.Addr) (*site, lab.Host) {
	s := newSite(t, address)
	for _, node := range s.nodes {
		s.startAPIServer(node)
		s.startMember(node, secret)
	}
	s.awaitMembers()
	return s, s.awaitOwner(herald.AnyHost)
}

func (s *site) serve(node lab.Host, port uint16, handler http.HandlerFunc) *httptest.Server {
	network := map[bool]string{true: "tcp4", false: "tcp6"}[s.address.Is4()]
	listener := must.Get(s.Listen(s.ctx, node, network, fmt.Sprint(":", port)))(s.t)
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: handler, ErrorLog: log.New(io.Discard, "", 0)}}
	s.t.Cleanup(server.Close)
	return server
}

func (s *site) startAPIServer(node lab.Host) {
	s.servers[node] = s.serve(node, herald.APIPort, func(w http.ResponseWriter, _ *http.Request) {
		if _, unready := s.unready.Load(node); unready {
			http.Error(w, "[-]etcd failed: reason withheld", http.StatusInternalServerError)
		}
	})
	s.servers[node].StartTLS()
}

const secret = "the secret that all nodes of the cluster have"

func (s *site) startMember(node lab.Host, secret string) { s.startMemberOf(root, node, secret) }

// startMemberOf runs the two containers of the manifest, with their capabilities, and with the
// program that was built in a source tree.
func (s *site) startMemberOf(tree string, node lab.Host, secret string) {
	dir := s.HostDir(node)
	must.Succeed(s.t, os.MkdirAll(dir, 0o755))
	must.Succeed(s.t, os.WriteFile(dir+"/secret", []byte(secret), 0o600))
	program := []string{must.Get(filepath.Abs(tree + "/build/bin/speaker"))(s.t), "api-server-address", "--address", s.address.String(), "--key-file", dir + "/key"}
	s.run(node, append(program, "--derive-key-from", dir+"/secret")...)
	must.Succeed(s.t, s.Start(s.ctx, node, "member", slices.Concat(
		[]string{"sh", "-c", `echo $$ >"$0"; exec setpriv --bounding-set=-all,+net_admin,+net_raw "$@"`, dir + "/pid"}, program, []string{"--node-name", string(node), "--extra-ports", "80"})...))
}

func (s *site) signalMember(node lab.Host, signal string) {
	s.run(node, "sh", "-c", `kill -$1 $(cat "$0")`, s.HostDir(node)+"/pid", signal)
}

func (s *site) stopMember(node lab.Host, signal syscall.Signal) {
	must.Succeed(s.t, s.Stop(node, "member", signal))
}

func (s *site) run(host lab.Host, args ...string) string {
	s.t.Helper()
	return must.Get(s.Exec(s.ctx, host, args...))(s.t)
}

func (s *site) awaitMembers() {
	s.t.Helper()
	must.Succeed(s.t, herald.AwaitAPIMembers(s.ctx, s.Lab, s.address, s.nodes...))
}

// awaitLog waits until the member of a node has logged a text.
func (s *site) awaitLog(node lab.Host, text string) {
	s.t.Helper()
	read := func(context.Context) string { return string(must.Get(os.ReadFile(s.LogFile(node, "member")))(s.t)) }
	must.Succeed(s.t, herald.AwaitTexts(s.ctx, read, text))
}

// awaitOwner waits until one node answers ARP or NDP, and the client reaches that node.
func (s *site) awaitOwner(wanted func(lab.Host) bool) lab.Host {
	s.t.Helper()
	var owner lab.Host
	must.Succeed(s.t, herald.Await(s.ctx, "the client to reach the owner", func(ctx context.Context) (err error) {
		if owner, err = herald.AwaitOwner(ctx, s.Lab, s.address, wanted); err != nil {
			return err
		}
		return s.check(lab.Client, "/", string(owner))
	}))
	return owner
}

// await waits until a host gets an answer from port 80 of the address.
func (s *site) await(from lab.Host, path, want string) {
	s.t.Helper()
	must.Succeed(s.t, herald.Await(s.ctx, fmt.Sprint("the answer to ", from), func(context.Context) error { return s.check(from, path, want) }))
}

func (s *site) check(from lab.Host, path, want string) error {
	got, err := s.Exec(s.ctx, from, "curl", "--silent", "--show-error", "--noproxy", "*", "--max-time", "1", "http://"+netip.AddrPortFrom(s.address, 80).String()+path)
	if err == nil && got != want {
		err = fmt.Errorf("got %q, want %q", got, want)
	}
	return err
}

// stays runs a function, and then waits for longer than a burst of gratuitous frames. All that
// time, the client must reach only the owner.
func (s *site) stays(owner lab.Host, during func()) {
	s.t.Helper()
	s.staysFor([]lab.Host{lab.Client}, owner, during)
}

// staysFor is like stays, with a client on each of some hosts.
func (s *site) staysFor(hosts []lab.Host, owner lab.Host, during func()) {
	s.t.Helper()
	probes := map[lab.Host]*probe.Probe{}
	for _, host := range hosts {
		probes[host] = probe.Start(probe.Options{Dial: s.DialFrom(host), Address: netip.AddrPortFrom(s.address, 80), Path: "/", AllowSlow: true})
		defer probes[host].Stop()
	}
	during()
	time.Sleep(6 * time.Second)
	for host, p := range probes {
		p.Stop()
		attempts := p.Attempts()
		if i := slices.IndexFunc(attempts, func(a probe.Attempt) bool { return a.Answer != string(owner) }); i >= 0 {
			a := attempts[i]
			s.t.Errorf("at %s, %s got %q, %v; want only answers of %s", a.Start.Format(time.StampMilli), host, a.Answer, a.Err, owner)
		}
	}
}

func (s *site) others(node lab.Host) []lab.Host {
	return slices.DeleteFunc(slices.Clone(s.nodes), herald.Only(node))
}

// delivers reports whether the kernel of a node delivers packets for the address.
func (s *site) delivers(node lab.Host) bool {
	return strings.Contains(s.run(node, "sh", "-c", "nft list ruleset | sed -n '/set deliver/,/}/p'"), "expires")
}

func (s *site) awaitRelease(node lab.Host) {
	s.t.Helper()
	must.Succeed(s.t, herald.Await(s.ctx, "the kernel to release the address", func(context.Context) error {
		if s.delivers(node) {
			return fmt.Errorf("%s still delivers the packets", node)
		}
		return nil
	}))
}

func (s *site) dial(from lab.Host) net.Conn {
	conn := must.Get(s.Dial(s.ctx, from, "tcp", netip.AddrPortFrom(s.address, 80).String()))(s.t)
	s.t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func bothFamilies(t *testing.T, test func(*testing.T, netip.Addr)) {
	t.Run("IPv4", func(t *testing.T) { test(t, ipv4) })
	t.Run("IPv6", func(t *testing.T) { test(t, ipv6) })
}
