package members

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/go-kit/log"
	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/memberlist"

	"github.com/herald-lb/herald/internal/lb"
)

const testPort = 27946

// patience is the timeout for steps that normally take much less time.
const patience = 2 * time.Minute

// slowGossip declares a member dead only after several seconds. With the usual timing, working members would be declared dead on a busy machine.
const slowGossip = `{"ProbeInterval": "500ms", "ProbeTimeout": "300ms", "SuspicionMult": 12, "SuspicionMaxTimeoutMult": 1, "AwarenessMaxMultiplier": 2,
	"GossipInterval": "50ms", "GossipNodes": 3, "GossipToTheDeadTime": "30s", "PushPullInterval": "5s", "TCPTimeout": "10s", "IndirectChecks": 3,
	"RetransmitMult": 4, "HandoffQueueDepth": 1024, "UDPBufferSize": 1400, "QueueCheckInterval": "30s"}`

// lan is a set of loopback addresses that belong to one test alone.
type lan struct {
	net   byte
	nodes int
}

func (l *lan) addr(node int) string { return fmt.Sprintf("127.46.%d.%d", l.net, node) }

// discover lists the addresses of all nodes, as the pods of a DaemonSet would.
func (l *lan) discover(context.Context) ([]string, error) {
	var out []string
	for node := 1; node <= l.nodes; node++ {
		out = append(out, l.addr(node))
	}
	return out, nil
}

func (l *lan) config(node int) Config {
	return Config{
		NodeName: fmt.Sprintf("node-%d", node), BindAddr: l.addr(node), BindPort: testPort, SecretKey: []byte("secret"), Overrides: []byte(slowGossip),
		RestartTime: 30 * time.Second,
	}
}

// start starts a member, and returns a function that stops it.
func (l *lan) start(t *testing.T, cfg Config) (*Members, func()) {
	t.Helper()
	m := l.member(t, cfg)
	return m, run(t, m)
}

// member returns a member that is not started yet.
func (l *lan) member(t *testing.T, cfg Config) *Members {
	t.Helper()
	m, err := New(log.NewNopLogger(), cfg, l.discover)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// run starts a member, and returns a function that stops it.
func run(t *testing.T, m *Members) func() { return runWith(t, m, nil) }

// runWith is like [run], but gives the member a Pinger.
func runWith(t *testing.T, m *Members, p Pinger) func() {
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- m.Start(ctx, p) }()
	stop := func() {
		cancel()
		if err, ok := <-ended; ok && err != nil {
			t.Errorf("Start: %v", err)
		}
		close(ended)
	}
	stopOnce := func() {
		if ctx.Err() == nil {
			stop()
		}
	}
	t.Cleanup(stopOnce)
	return stopOnce
}

// wait waits until m sees these members alive.
func wait(t *testing.T, m *Members, want ...string) {
	t.Helper()
	deadline := time.After(patience)
	for {
		got := names(m)
		if slices.Equal(got, want) {
			return
		}
		select {
		case <-m.Changed():
		case <-deadline:
			t.Fatalf("live members: %v, want %v", got, want)
		}
	}
}

func names(m *Members) []string {
	var out []string
	for _, member := range m.Alive() {
		out = append(out, member.Name)
	}
	return out
}

func TestMembersFindEachOtherAndLeave(t *testing.T) {
	t.Parallel()
	l := &lan{net: 1, nodes: 3}
	m1, _ := l.start(t, l.config(1))
	wait(t, m1, "node-1")
	m2, stop2 := l.start(t, l.config(2))
	m3, _ := l.start(t, l.config(3))
	for _, m := range []*Members{m1, m2, m3} {
		wait(t, m, "node-1", "node-2", "node-3")
	}
	stop2()
	for _, m := range []*Members{m1, m3} {
		wait(t, m, "node-1", "node-3")
		await(t, "LastSeen reports that the member left", func() bool { return m.LastSeen("node-2").Left })
	}
	if seen := m1.LastSeen("node-9"); seen != (LastSeen{}) {
		t.Errorf("LastSeen for a member that never existed: %+v", seen)
	}
}

func TestNoMemberIsAliveBeforeStart(t *testing.T) {
	t.Parallel()
	l := &lan{net: 2, nodes: 1}
	m, err := New(log.NewNopLogger(), l.config(1), l.discover)
	if err != nil {
		t.Fatal(err)
	}
	if m.Ready() || len(m.Alive()) != 0 {
		t.Errorf("ready %t, alive %v", m.Ready(), m.Alive())
	}
}

// waitJoined waits until a member may take addresses. It first connects the member's node to lan4.
func waitJoined(t *testing.T, m *Members) {
	t.Helper()
	m.SetNetworks(lan4)
	waitNetworks(t, m, lan4)
}

// lan4 and lan6 are the networks of the nodes in these tests.
var (
	lan4 = []lb.Network{{Link: "eth0", Addr: netip.MustParsePrefix("192.168.10.7/24")}}
	lan6 = []lb.Network{{Link: "eth0", Addr: netip.MustParsePrefix("2001:db8::7/64")}}
)

// waitNetworks waits until a member takes the addresses of exactly these networks.
func waitNetworks(t *testing.T, m *Members, want []lb.Network) {
	t.Helper()
	own := func() []lb.Network {
		for _, o := range m.Alive() {
			if o.Name == m.config.Name {
				return o.Networks
			}
		}
		return nil
	}
	for deadline := time.Now().Add(patience); !m.Ready() || !slices.Equal(own(), want); time.Sleep(time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("the member takes the addresses of %v, want %v", own(), want)
		}
	}
}

// A speaker of MetalLB publishes no metadata. In this test, that speaker fails without sending a leave message.
func TestTheFailureOfAMemberWithoutMetadataIsNoticed(t *testing.T) {
	t.Parallel()
	l := &lan{net: 4, nodes: 2}
	m, _ := l.start(t, l.config(1))
	other := l.plain(t, 2, hashedKey)
	m.rejoin.Notify()
	wait(t, m, "node-1", "node-2")
	if member := m.Alive()[1]; !member.Usable {
		t.Errorf("%+v is not usable", member)
	}
	seen := time.Now()
	awaitProbe(t, m, "node-2", seen)
	if err := other.Shutdown(); err != nil {
		t.Fatal(err)
	}
	died := time.Now()
	wait(t, m, "node-1") // takes seconds
	if last := m.LastSeen("node-2"); last.Left || last.Time.Before(seen) || last.Time.After(died.Add(time.Since(died)/2)) {
		t.Errorf("LastSeen for a member that answered at %s and failed at %s: %+v", seen, died, last)
	}
}

// awaitProbe waits until a member has answered a probe after the given time.
func awaitProbe(t *testing.T, m *Members, member string, after time.Time) {
	t.Helper()
	deadline := time.Now().Add(patience)
	for !m.LastSeen(member).Time.After(after) {
		if time.Now().After(deadline) {
			t.Fatalf("%s has answered no probe", member)
		}
		time.Sleep(10 * time.Millisecond)
	}
}

func TestMembersWithDifferentKeysDoNotJoin(t *testing.T) {
	t.Parallel()
	l := &lan{net: 5, nodes: 2}
	m1, _ := l.start(t, l.config(1))
	cfg := l.config(2)
	cfg.SecretKey = []byte("another")
	m2, _ := l.start(t, cfg)
	waitJoined(t, m1)
	waitJoined(t, m2)
	if diff := cmp.Diff([][]string{{"node-1"}, {"node-2"}}, [][]string{names(m1), names(m2)}); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// serve starts a member that announces.
func (l *lan) serve(t *testing.T, node int) (*Members, func()) {
	t.Helper()
	m, stop := l.start(t, l.config(node))
	waitJoined(t, m)
	m.SetInPlace(lan4)
	return m, stop
}

func waitUsable(t *testing.T, m *Members, node int, want bool) {
	t.Helper()
	waitMember(t, m, node, fmt.Sprintf("is usable: %v", want), func(o Member) bool { return o.Usable == want })
}

// waitMember waits until the node, as m sees it, meets a condition.
func waitMember(t *testing.T, m *Members, node int, what string, holds func(Member) bool) {
	t.Helper()
	deadline := time.After(patience)
	name := fmt.Sprintf("node-%d", node)
	for {
		if slices.ContainsFunc(m.Alive(), func(o Member) bool { return o.Name == name && holds(o) }) {
			return
		}
		select {
		case <-m.Changed():
		case <-deadline:
			t.Fatalf("live members: %+v; condition not met: %s %s", m.Alive(), name, what)
		}
	}
}

func TestStartReportsWhereItCannotListen(t *testing.T) {
	t.Parallel()
	l := &lan{net: 7, nodes: 1}
	other, err := net.Listen("tcp", net.JoinHostPort(l.addr(1), strconv.Itoa(testPort)))
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	m := l.member(t, l.config(1))
	if err := m.Start(t.Context(), nil); err == nil || !strings.Contains(err.Error(), l.addr(1)+" port 27946") {
		t.Errorf("got error %v", err)
	}
}

func TestLogLinesOfMemberlist(t *testing.T) {
	var out strings.Builder
	l := newLogAdapter(log.NewLogfmtLogger(&out))
	l.Printf("[DEBUG] memberlist: Stream connection from=%s", "192.0.2.1:99")
	l.Printf("[ERR] memberlist: Push/Pull with %s failed", "node-a")
	want := `level=debug msg="memberlist says" text="Stream connection from=192.0.2.1:99"
level=info msg="memberlist says" text="Push/Pull with node-a failed"
`

	if diff := cmp.Diff(want, out.String()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestAMemberThatLostAllOthersLearnsThatTheyTookItsAddresses(t *testing.T) {
	self, b, c := Member{Name: "node-1", Usable: true}, Member{Name: "node-2", Usable: true}, Member{Name: "node-3", Usable: true}
	for name, tc := range map[string]struct {
		others  []Member
		left    bool
		returns Member
		want    bool
	}{
		"the only other member returns":      {[]Member{b}, false, b, true},
		"a third member stayed in contact":   {[]Member{b, c}, false, b, false},
		"the other member had left the ring": {[]Member{b}, true, b, false},
		"the other member has restarted":     {[]Member{b}, false, Member{Name: "node-2"}, false},
		"a new member joins":                 {[]Member{b}, false, c, false},
	} {
		r := newRing(log.NewNopLogger(), &memberlist.Config{Name: self.Name})
		for _, m := range append(tc.others, self) {
			r.update(m)
		}
		if tc.left {
			r.recordLeave(b.Name, false)
		}
		r.remove(b.Name)
		if r.update(tc.returns); r.Replaced() != tc.want {
			t.Errorf("%s: replaced %t, want %t", name, !tc.want, tc.want)
		}
	}
}
