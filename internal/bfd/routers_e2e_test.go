//go:build e2e

package bfd

import (
	"encoding/json"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// router is FRR or BIRD on a host.
type router struct {
	w    *world
	host int
	dir  string
	kill func()
}

// frr starts FRR's zebra and bfdd, and adds the given lines to the configuration section "bfd".
func (w *world) frr(host int, lines string) *router {
	w.t.Helper()
	r := &router{w: w, host: host, dir: w.t.TempDir()}
	r.setOwner("frr")
	w.daemon(host, r.frrCommand("zebra"))
	eventually(w.t, "zebra runs", r.accepts("zebra.vty"))
	r.startBFDD()
	r.configure(lines)
	return r
}

func (r *router) frrCommand(name string) string {
	return fmt.Sprintf("/usr/lib/frr/%s --vty_socket %s -i %s/%s.pid -z %s/zserv.api -f /dev/null --log stdout", name, r.dir, r.dir, name, r.dir)
}

func (r *router) startBFDD() {
	r.w.t.Helper()
	_ = os.Remove(filepath.Join(r.dir, "bfdd.vty"))
	r.kill = r.w.daemon(r.host, r.frrCommand("bfdd")+" --bfdctl "+r.dir+"/bfdd.sock")
	eventually(r.w.t, "bfdd runs", r.accepts("bfdd.vty"))
}

// setOwner makes the directory accessible to the user of a daemon.
func (r *router) setOwner(name string) {
	r.w.t.Helper()
	u, err := user.Lookup(name)
	if err != nil {
		r.w.t.Fatal(err)
	}
	uid, _ := strconv.Atoi(u.Uid)
	gid, _ := strconv.Atoi(u.Gid)
	if err := os.Chown(r.dir, uid, gid); err != nil {
		r.w.t.Fatal(err)
	}
	for dir := filepath.Dir(r.dir); dir != os.TempDir() && dir != "/"; dir = filepath.Dir(dir) {
		if err := os.Chmod(dir, 0o755); err != nil {
			r.w.t.Fatal(err)
		}
	}
}

// accepts returns a function that reports whether a daemon accepts connections. The socket file
// appears a little before the daemon is ready.
func (r *router) accepts(socket string) func() bool {
	return func() bool {
		conn, err := net.Dial("unix", filepath.Join(r.dir, socket))
		if err == nil {
			conn.Close()
		}
		return err == nil
	}
}

// configure adds lines to the section "bfd" of bfdd's configuration.
func (r *router) configure(lines string) {
	r.w.t.Helper()
	args := []string{"netns", "exec", r.w.hosts[r.host], "vtysh", "--vty_socket", r.dir, "-d", "bfdd", "-c", "configure terminal", "-c", "bfd"}
	for line := range strings.Lines(lines) {
		args = append(args, "-c", strings.TrimSpace(line))
	}
	if out, err := exec.Command("ip", args...).CombinedOutput(); err != nil || regexp.MustCompile("% (Unknown|Ambiguous|Command)").Match(out) {
		r.w.t.Fatalf("configure bfdd: %v: %s", err, out)
	}
}

// frrPeer is a peer in the output of "show bfd peers json". Intervals are in milliseconds.
type frrPeer struct {
	Peer, Status     string
	ID               uint32
	PassiveMode      bool   `json:"passive-mode"`
	Diagnostic       string `json:"diagnostic"`
	RemoteDiagnostic string `json:"remote-diagnostic"`
	RemoteReceive    int    `json:"remote-receive-interval"`
	RemoteTransmit   int    `json:"remote-transmit-interval"`
	RemoteEcho       int    `json:"remote-echo-receive-interval"`
	RemoteMultiplier int    `json:"remote-detect-multiplier"`
	ReceiveInterval  int    `json:"receive-interval"`
	TransmitInterval int    `json:"transmit-interval"`
	Multiplier       int    `json:"detect-multiplier"`
}

// peers returns the peers of bfdd.
func (r *router) peers() []frrPeer { return showBFDD[frrPeer](r, "show bfd peers json") }

// echoesReturned returns how many echo packets of bfdd's only session have come back.
func (r *router) echoesReturned() (count int) {
	type counters struct {
		EchoInput int `json:"echo-packet-input"`
	}
	for _, c := range showBFDD[counters](r, "show bfd peers counters json") {
		count += c.EchoInput
	}
	return count
}

// showBFDD returns the entries in the output of a command of bfdd.
func showBFDD[T any](r *router, command string) (entries []T) {
	r.w.t.Helper()
	out, err := exec.Command("ip", "netns", "exec", r.w.hosts[r.host], "vtysh", "--vty_socket", r.dir, "-d", "bfdd", "-c", command).Output()
	if err != nil {
		r.w.t.Fatalf("%s: %v", command, err)
	}
	if err := json.Unmarshal(out, &entries); err != nil {
		r.w.t.Fatalf("%s: %v: %s", command, err, out)
	}
	return entries
}

// awaitPeer waits until the only session of bfdd fulfills a condition.
func (r *router) awaitPeer(what string, condition func(frrPeer) bool) frrPeer {
	r.w.t.Helper()
	var last []frrPeer
	for deadline := time.Now().Add(timeout); time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		if last = r.peers(); len(last) == 1 && condition(last[0]) {
			return last[0]
		}
	}
	r.w.t.Fatalf("timeout: the session of bfdd is not %s: %+v", what, last)
	return frrPeer{}
}

func TestFRR(t *testing.T) {
	profile := lb.BFDProfile{
		ReceiveInterval: 150 * ms, TransmitInterval: 120 * ms, DetectMultiplier: 4, EchoInterval: 50 * ms, MinimumTTL: 254,
	}
	const timers = "detect-multiplier 5\nreceive-interval 100\ntransmit-interval 200\n"
	for _, tt := range []struct {
		name, peer, options string
		session             lb.BFDSession
		change              func(*lb.BFDProfile)
		hosts               int
	}{
		{name: "IPv4", peer: "peer 10.0.0.1 local-address 10.0.0.2 interface l0", session: lb.BFDSession{Peer: address(0, 2)}},
		{name: "IPv6", peer: "peer fd00::1 local-address fd00::2 interface l0", session: lb.BFDSession{Peer: address6(0, 2)}},
		{
			name: "two hops", peer: "peer 10.0.0.1 multihop local-address 10.0.1.2", hosts: 3,
			session: lb.BFDSession{Peer: address(1, 2), Local: address(0, 1), MultiHop: true},
		},
		{
			name: "two hops, IPv6", peer: "peer fd00::1 multihop local-address fd00:0:0:1::2", hosts: 3,
			session: lb.BFDSession{Peer: address6(1, 2), Local: address6(0, 1), MultiHop: true},
		},
		{
			name: "Herald is passive", peer: "peer 10.0.0.1 local-address 10.0.0.2 interface l0", session: lb.BFDSession{Peer: address(0, 2)},
			change: func(p *lb.BFDProfile) { p.PassiveMode = true },
		},
		{
			name: "FRR is passive", peer: "peer 10.0.0.1 local-address 10.0.0.2 interface l0", options: "passive-mode\n",
			session: lb.BFDSession{Peer: address(0, 2)},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, max(2, tt.hosts))
			r := w.frr(len(w.hosts)-1, tt.peer+"\n"+timers+tt.options+"no shutdown\n")
			session := tt.session
			session.Profile = profile
			if tt.change != nil {
				tt.change(&session.Profile)
			}
			h := w.start(0)
			h.Set([]lb.BFDSession{session})
			h.awaitStatus(session.Peer, lb.BFDUp)
			// The longer interval wins. Herald sends every max(120, FRR's 100) ms, and FRR sends
			// every max(200, Herald's 150) ms.
			h.await(session.Peer, "negotiated", func(s lb.BFDState) bool {
				return s.TransmitInterval == 120*ms && s.DetectionTime == 5*200*ms
			})
			r.awaitPeer("up with our values", func(p frrPeer) bool {
				return p.Status == "up" && p.RemoteTransmit == 120 && p.RemoteReceive == 150 && p.RemoteMultiplier == 4
			})
			testChangesWithFRR(t, h, r, session, tt.peer)
		})
	}
}

// testChangesWithFRR takes a session down in different ways, and expects it to come up again.
func testChangesWithFRR(t *testing.T, h *host, r *router, session lb.BFDSession, peer string) {
	t.Helper()
	h.newDowns()

	// A new profile changes only the intervals.
	session.Profile.ReceiveInterval, session.Profile.TransmitInterval, session.Profile.DetectMultiplier = 300*ms, 300*ms, 3
	h.Set([]lb.BFDSession{session})
	r.awaitPeer("up with the new profile", func(p frrPeer) bool {
		return p.Status == "up" && p.RemoteTransmit == 300 && p.RemoteReceive == 300 && p.RemoteMultiplier == 3
	})
	h.await(session.Peer, "negotiated", func(s lb.BFDState) bool { return s.TransmitInterval == 300*ms && s.DetectionTime == 5*300*ms })
	if changes := h.newDowns(); len(changes) > 0 {
		t.Errorf("the session went down with the new profile: %v", changes)
	}

	// The router shuts its session down.
	r.configure(peer + "\nshutdown")
	got := h.awaitStatus(session.Peer, lb.BFDDown)
	if got.Diagnostic != "Neighbor Signaled Session Down" || got.RemoteStatus != lb.BFDAdminDown {
		t.Errorf("after the router's shutdown, got %+v", got)
	}
	r.configure(peer + "\nno shutdown")
	h.awaitStatus(session.Peer, lb.BFDUp)

	// The link goes down.
	link := fmt.Sprintf("l%d", r.host-1)
	r.w.in(r.host, "ip link set "+link+" down")
	got = h.awaitStatus(session.Peer, lb.BFDDown)
	if got.Diagnostic != "Control Detection Time Expired" {
		t.Errorf("after the link went down, got %+v", got)
	}
	r.w.in(r.host, "ip link set "+link+" up")
	r.w.in(r.host, fmt.Sprintf("ip address replace %s/64 dev %s nodad", address6(r.host-1, 2), link))
	r.w.addRoutes(r.host)
	h.awaitStatus(session.Peer, lb.BFDUp)

	// Herald removes its session.
	h.Set(nil)
	gone := r.awaitPeer("down", func(p frrPeer) bool { return p.Status == "down" })
	if gone.RemoteDiagnostic != "administratively down" && gone.Diagnostic != "neighbor signaled session down" {
		t.Errorf("after the removal, the router has %+v", gone)
	}
	h.Set([]lb.BFDSession{session})
	h.awaitStatus(session.Peer, lb.BFDUp)

	// The router's daemon is killed.
	const detection = 5 * 300 * ms
	h.await(session.Peer, "up with the new Detection Time", func(s lb.BFDState) bool { return s.DetectionTime == detection })
	h.newDowns()
	r.kill()
	killed := time.Now()
	got = h.awaitStatus(session.Peer, lb.BFDDown)
	if got.Diagnostic != "Control Detection Time Expired" {
		t.Errorf("after the router was killed, got %+v", got)
	}
	t.Logf("detected after %s, with a Detection Time of %s", h.newDowns()[0].at.Sub(killed), detection)
}

// Herald has to return FRR's echo packets, even without echoMode. FRR always needs this over IPv6,
// and before version 9 also over IPv4. Herald's own echo packets are forwarded by the router's kernel.
func TestFRREcho(t *testing.T) {
	for name, tt := range map[string]struct {
		peer       string
		router     netip.Addr
		forwarding string
	}{
		"IPv4": {"peer 10.0.0.1 local-address 10.0.0.2 interface l0\n", address(0, 2), "net.ipv4.ip_forward"},
		"IPv6": {"peer fd00::1 local-address fd00::2 interface l0\n", address6(0, 2), "net.ipv6.conf.all.forwarding"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, 2)
			r := w.frr(1, tt.peer+"detect-multiplier 10\nreceive-interval 300\ntransmit-interval 300\necho-mode\necho transmit-interval 200\necho receive-interval 200\nno shutdown\n")
			h := w.start(0)
			session := lb.BFDSession{Peer: tt.router, Profile: profileOf(300*ms, 10)} // a busy machine can delay FRR by a second
			session.Profile.EchoInterval = 200 * ms
			h.Set([]lb.BFDSession{session})
			h.awaitStatus(session.Peer, lb.BFDUp)
			r.awaitPeer("up with the Echo function", func(p frrPeer) bool { return p.Status == "up" && p.RemoteEcho == 200 })
			eventually(t, "FRR's echo packets come back", func() bool { return r.echoesReturned() > 10 })

			session.Profile.EchoMode = true
			h.Set([]lb.BFDSession{session})
			eventually(t, "Herald's echo packets come back", func() bool { return h.Stats().Sessions[session.Key()].EchoPacketsReceived > 10 })
			h.newDowns()
			time.Sleep(3 * time.Second)
			if changes := h.newDowns(); len(changes) > 0 {
				t.Fatalf("the session went down: %v", changes)
			}

			// Without forwarding, control packets still arrive, but our echo packets do not come back.
			w.in(1, "sysctl -qw "+tt.forwarding+"=0")
			broken := time.Now()
			eventually(t, "the loss of echo packets is reported", func() bool {
				for _, c := range h.newDowns() {
					if c.state.Diagnostic == "Echo Function Failed" {
						t.Logf("detected after %s", c.at.Sub(broken))
						return true
					}
				}
				return false
			})
		})
	}
}

// bird starts BIRD with the given lines in its section "protocol bfd".
func (w *world) bird(host int, lines string) *router {
	w.t.Helper()
	r := &router{w: w, host: host, dir: w.t.TempDir()}
	config := filepath.Join(r.dir, "bird.conf")
	text := "router id 10.0.0.2;\nprotocol device {}\nprotocol bfd {\n" + lines + "}\n"
	if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
		w.t.Fatal(err)
	}
	r.kill = w.daemon(host, fmt.Sprintf("bird -f -c %s -s %s/bird.ctl", config, r.dir))
	eventually(w.t, "bird runs", r.accepts("bird.ctl"))
	return r
}

// show returns BIRD's list of sessions.
func (r *router) show() string {
	r.w.t.Helper()
	return r.w.in(r.host, "birdc -s "+r.dir+"/bird.ctl show bfd sessions")
}

func TestBIRD(t *testing.T) {
	const timers = "min rx interval 100 ms; min tx interval 200 ms; idle tx interval 1 s; multiplier 5;"
	profile := lb.BFDProfile{
		ReceiveInterval: 150 * ms, TransmitInterval: 120 * ms, DetectMultiplier: 4, EchoInterval: 50 * ms, MinimumTTL: 254,
	}
	for _, tt := range []struct {
		name, config string
		session      lb.BFDSession
		hosts        int
	}{
		{"IPv4", `interface "l0" {` + timers + `}; neighbor 10.0.0.1 dev "l0" local 10.0.0.2;`, lb.BFDSession{Peer: address(0, 2)}, 2},
		{"IPv6", `interface "l0" {` + timers + `}; neighbor fd00::1 dev "l0" local fd00::2;`, lb.BFDSession{Peer: address6(0, 2)}, 2},
		{"passive", `interface "l0" {` + timers + ` passive yes; }; neighbor 10.0.0.1 dev "l0" local 10.0.0.2;`, lb.BFDSession{Peer: address(0, 2)}, 2},
		{
			"two hops", `multihop {` + timers + `}; neighbor 10.0.0.1 local 10.0.1.2 multihop on;`,
			lb.BFDSession{Peer: address(1, 2), Local: address(0, 1), MultiHop: true},
			3,
		},
		{
			"two hops, IPv6", `multihop {` + timers + `}; neighbor fd00::1 local fd00:0:0:1::2 multihop on;`,
			lb.BFDSession{Peer: address6(1, 2), Local: address6(0, 1), MultiHop: true},
			3,
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, tt.hosts)
			r := w.bird(tt.hosts-1, tt.config)
			session := tt.session
			session.Profile = profile
			session.Profile.MinimumTTL = 63 // over several hops, BIRD sends with a TTL of 64
			h := w.start(0)
			h.Set([]lb.BFDSession{session})
			h.awaitStatus(session.Peer, lb.BFDUp)
			h.await(session.Peer, "negotiated", func(s lb.BFDState) bool {
				return s.TransmitInterval == 120*ms && s.DetectionTime == 5*200*ms
			})
			eventually(t, "BIRD is up", func() bool { return strings.Contains(r.show(), "Up") })
			testChangesWithBIRD(t, h, r, session)
		})
	}
}

// testChangesWithBIRD takes a session down in different ways, and expects it to come up again.
func testChangesWithBIRD(t *testing.T, h *host, r *router, session lb.BFDSession) {
	t.Helper()
	h.newDowns()
	session.Profile.ReceiveInterval, session.Profile.TransmitInterval = 300*ms, 300*ms
	h.Set([]lb.BFDSession{session})
	h.await(session.Peer, "negotiated", func(s lb.BFDState) bool { return s.TransmitInterval == 300*ms && s.DetectionTime == 5*300*ms })
	if changes := h.newDowns(); len(changes) > 0 {
		t.Errorf("the session went down with the new profile: %v", changes)
	}

	h.Set(nil)
	eventually(t, "BIRD is down", func() bool { return !strings.Contains(r.show(), "Up") })
	h.Set([]lb.BFDSession{session})
	h.awaitStatus(session.Peer, lb.BFDUp)

	const detection = 5 * 300 * ms
	h.await(session.Peer, "up with the new Detection Time", func(s lb.BFDState) bool { return s.DetectionTime == detection })
	h.newDowns()
	r.kill()
	killed := time.Now()
	if got := h.awaitStatus(session.Peer, lb.BFDDown); got.Diagnostic != "Control Detection Time Expired" {
		t.Errorf("after the router was killed, got %+v", got)
	}
	t.Logf("detected after %s, with a Detection Time of %s", h.newDowns()[0].at.Sub(killed), detection)
}
