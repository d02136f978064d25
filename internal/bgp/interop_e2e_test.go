//go:build e2e

package bgp

import (
	"fmt"
	"net/netip"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

// routerPeer returns the speaker's configuration for the router in routerNamespace.
func routerPeer(address string) lb.Peer {
	return lb.Peer{
		Name: "tor", ASNumbers: lb.ASNumbers{MyASN: 64500, ASN: 64512},
		Remote: lb.Remote{Address: netip.MustParseAddr(address), Port: 179}, Timers: lb.Timers{HoldTime: 90 * time.Second},
	}
}

var (
	med       = uint32(7)
	rich      = lb.Attributes{MED: &med, Prepend: 2, LocalPref: 300, Communities: []lb.Community{64500<<16 | 1, 64500<<16 | 2}, LargeCommunities: []lb.LargeCommunity{{Global: 64500, Local1: 2, Local2: 3}}}
	plain4    = route("198.51.100.1/32", lb.Attributes{})
	rich4     = route("198.51.100.2/32", rich)
	rich6     = route("2001:db8:100::2/128", rich)
	aggregate = route("203.0.113.0/24", lb.Attributes{})
)

func TestFRRReceivesAttributes(t *testing.T) {
	f := startFRR(t, ` neighbor 192.0.2.1 remote-as 64500
`)
	s, _ := start(t, lb.Session{Peer: routerPeer("192.0.2.2"), Routes: []lb.Route{plain4, rich4, aggregate}})
	awaitState(t, s, "tor", established(3))
	f.await("show bgp ipv4 unicast 198.51.100.2/32", "64500 64500 64500\n", "192.0.2.1 from 192.0.2.1 (192.0.2.1)", "metric 7,", "Community: 64500:1 64500:2", "Large Community: 64500:2:3")
	f.await("show bgp ipv4 unicast", "198.51.100.1/32", "203.0.113.0/24", "Displayed  3 routes")
	if strings.Contains(f.vtysh("show bgp ipv4 unicast 198.51.100.2/32"), "localpref 300") {
		t.Error("the external router received a LOCAL_PREF")
	}
}

func TestFRRReceivesLocalPrefFromAnInternalPeer(t *testing.T) {
	f := startFRR(t, ` neighbor 192.0.2.1 remote-as 64512
`)
	p := routerPeer("192.0.2.2")
	p.MyASN = 64512
	s, _ := start(t, lb.Session{Peer: p, Routes: []lb.Route{plain4, rich4}})
	awaitState(t, s, "tor", established(2))
	f.await("show bgp ipv4 unicast 198.51.100.2/32", "Local\n", "localpref 300", "internal")
	f.await("show bgp ipv4 unicast 198.51.100.1/32", "Local\n", "localpref 100")
}

func TestFRROverIPv6(t *testing.T) {
	f := startFRR(t, ` neighbor 2001:db8::1 remote-as 64500
 address-family ipv6 unicast
  neighbor 2001:db8::1 activate
`)
	s, _ := start(t, lb.Session{Peer: routerPeer("2001:db8::2"), Routes: []lb.Route{plain4, rich6}})
	awaitState(t, s, "tor", established(1))
	f.await("show bgp ipv6 unicast 2001:db8:100::2/128", "64500 64500 64500\n", "2001:db8::1 from 2001:db8::1 (192.0.2.1)", "Large Community: 64500:2:3")
}

func TestFRRReceivesDualStackRoutesOverIPv4AndIPv6(t *testing.T) {
	for node, router := range map[string]string{"192.0.2.1": "192.0.2.2", "2001:db8::1": "2001:db8::2"} {
		f := startFRR(t, fmt.Sprintf(` neighbor %[1]s remote-as 64500
 address-family ipv4 unicast
  neighbor %[1]s activate
 exit-address-family
 address-family ipv6 unicast
  neighbor %[1]s activate
`, node))
		p := routerPeer(router)
		p.DualStack = true
		s, stop := start(t, lb.Session{Peer: p, Routes: []lb.Route{plain4, rich4, rich6}})
		awaitState(t, s, "tor", established(3))
		f.await("show bgp ipv4 unicast 198.51.100.2/32", "192.0.2.1 from "+node, "valid")
		f.await("show bgp ipv6 unicast 2001:db8:100::2/128", "2001:db8::1 from "+node, "valid")
		stop()
		f.stop()
	}
}

func TestFRRWithPassword(t *testing.T) {
	for node, router := range map[string]string{"192.0.2.1": "192.0.2.2", "2001:db8::1": "2001:db8::2"} {
		f := startFRR(t, fmt.Sprintf(" neighbor %[1]s remote-as 64500\n neighbor %[1]s password old\n address-family ipv6 unicast\n neighbor %[1]s activate\n", node))
		p := routerPeer(router)
		p.Password = "wrong"
		s, stop := start(t, lb.Session{Peer: p})
		awaitState(t, s, "tor", down(lb.PasswordSuspected))
		p.Password = "old"
		s.Set([]lb.Session{{Peer: p}})
		awaitState(t, s, "tor", established(0))
		f.vtysh("configure terminal", "router bgp 64512", fmt.Sprintf("neighbor %s password new", node))
		p.Password = "new"
		s.Set([]lb.Session{{Peer: p, Routes: []lb.Route{plain4, rich6}}})
		awaitState(t, s, "tor", established(1))
		stop()
		f.stop()
	}
}

func TestFRRWithTTLSecurity(t *testing.T) {
	for node, router := range map[string]string{"192.0.2.1": "192.0.2.2", "2001:db8::1": "2001:db8::2"} {
		f := startFRR(t, fmt.Sprintf(" neighbor %[1]s remote-as 64500\n neighbor %[1]s ttl-security hops 1\n address-family ipv6 unicast\n neighbor %[1]s activate\n", node))
		p := routerPeer(router)
		p.TTLSecurity, p.HoldTime = true, 3*time.Second
		s, stop := start(t, lb.Session{Peer: p})
		awaitState(t, s, "tor", func(st lb.SessionState) bool {
			return st.Status == lb.Established && st.Messages.KeepalivesReceived > 3 // longer than the hold time
		})
		stop()
		f.stop()
	}
}

func TestARouterThatBeginsToDemandTTLSecurity(t *testing.T) {
	f := startFRR(t, " neighbor 192.0.2.1 remote-as 64500\n")
	s := newSpeaker(t)
	s.handshakeTimeout = time.Second
	p := routerPeer("192.0.2.2")
	p.HoldTime = 3 * time.Second
	s.Set([]lb.Session{{Peer: p}})
	run(t, s)
	awaitState(t, s, "tor", established(0))
	f.vtysh("configure terminal", "router bgp 64512", "neighbor 192.0.2.1 ttl-security hops 1", "end", "clear bgp *")
	st := awaitState(t, s, "tor", func(st lb.SessionState) bool {
		return strings.Contains(st.LastError, "the router may expect ttlSecurity")
	})
	t.Log(st.LastError)
}

func TestTTLSecurityFailsIfBIRDDoesNotUseIt(t *testing.T) {
	startBIRD(t, `
protocol bgp node { local 192.0.2.2 as 64512; neighbor 192.0.2.1 as 64500; ipv4 { import all; export none; }; }
`)
	p := routerPeer("192.0.2.2")
	p.TTLSecurity = true
	s := newSpeaker(t)
	s.handshakeTimeout = time.Second
	s.Set([]lb.Session{{Peer: p}})
	run(t, s)
	st := awaitState(t, s, "tor", down(lb.NoAnswer))
	if !strings.Contains(st.LastError, "ttlSecurity drops packets") {
		t.Errorf("the last error is %q", st.LastError)
	}
}

const unnumberedFRR = ` neighbor lan1 interface remote-as external
 address-family ipv4 unicast
  neighbor lan1 activate
 exit-address-family
 address-family ipv6 unicast
  neighbor lan1 activate
`

func TestFRRWithUnnumberedSession(t *testing.T) {
	f := startFRR(t, unnumberedFRR)
	p := routerPeer("::")
	p.Address, p.Interface = netip.Addr{}, "lan0"
	s, _ := start(t, lb.Session{Peer: p, Routes: []lb.Route{plain4, rich4, rich6}})
	st := awaitState(t, s, "tor", established(3))
	if !st.Address.IsLinkLocalUnicast() || st.Address.Zone() != "lan0" {
		t.Errorf("the address of the router is %s", st.Address)
	}
	f.await("show bgp ipv4 unicast 198.51.100.2/32", "fe80::", "from lan1", "valid")
	f.await("show bgp ipv6 unicast 2001:db8:100::2/128", "fe80::", "from lan1", "valid")
	f.await("show ip route bgp", "198.51.100.2/32", "via fe80::")
}

// The new router has a different MAC address, and therefore a different link-local address.
func TestFRRThatIsReplacedInAnUnnumberedSession(t *testing.T) {
	f := startFRR(t, unnumberedFRR)
	p := routerPeer("::")
	p.Address, p.Interface = netip.Addr{}, "lan0"
	s, _ := start(t, lb.Session{Peer: p, Routes: []lb.Route{plain4}})
	before := awaitState(t, s, "tor", established(1))
	f.stop()
	startFRR(t, unnumberedFRR)
	awaitState(t, s, "tor", func(st lb.SessionState) bool { return established(1)(st) && st.Address != before.Address })
}

// There is a switch between the node and the router, so the router does not notice when the node's
// link is down or deleted. The router accepts a new session only after it has learned that the old
// session has ended.
func TestSessionWithFRRFollowsItsLink(t *testing.T) {
	for node, router := range map[string]string{"192.0.2.1": "192.0.2.2", "2001:db8::1": "2001:db8::2"} {
		f := startFRR(t, fmt.Sprintf(" neighbor %[1]s remote-as 64500\n address-family ipv6 unicast\n neighbor %[1]s activate\n", node))
		addSwitch(t)
		s, stop := start(t, lb.Session{Peer: routerPeer(router)})
		awaitState(t, s, "tor", established(0))
		for _, link := range []struct {
			name     string
			down, up func()
		}{
			{"down", func() { configureLink(t, "link set lan1 down") }, func() { configureLink(t, "link set lan1 up") }},
			{"deleted", func() { configureLink(t, "link delete lan1") }, func() {
				createLink(t)
				configureLink(t, "link set lan1 master switch")
			}},
		} {
			changed := time.Now()
			link.down()
			st := awaitState(t, s, "tor", down(lb.NoRoute))
			t.Logf("link %s: the session ended after %s", link.name, st.Since.Sub(changed))
			if link.name == "down" && st.LastError != "the link is down: lan0" {
				t.Errorf("the last error is %q", st.LastError)
			}
			time.Sleep(time.Second) // long enough that TCP would back off before it retransmits a lost packet
			changed = time.Now()
			link.up()
			st = awaitState(t, s, "tor", established(0))
			t.Logf("link %s: established %s after its return", link.name, st.Since.Sub(changed))
		}
		stop()
		f.stop()
	}
}

// DHCPv6 assigns addresses with the prefix length 128. Such an address has no network, so only the
// route shows that the router is on the link.
func TestSessionWithHostPrefixAddressFollowsItsLink(t *testing.T) {
	for node, router := range map[string]string{"192.0.2.1/32": "192.0.2.2", "2001:db8::1/128": "2001:db8::2"} {
		address, _, _ := strings.Cut(node, "/")
		f := startFRR(t, fmt.Sprintf(" neighbor %[1]s remote-as 64500\n address-family ipv6 unicast\n neighbor %[1]s activate\n", address))
		addSwitch(t)
		runAll(t, "ip address flush dev lan0 scope global", "ip address add "+node+" dev lan0", "ip route add "+router+" dev lan0")
		s, stop := start(t, lb.Session{Peer: routerPeer(router)})
		awaitState(t, s, "tor", established(0))
		configureLink(t, "link set lan1 down")
		if st := awaitState(t, s, "tor", down(lb.NoRoute)); st.LastError != "the link is down: lan0" {
			t.Errorf("%s: the last error is %q", node, st.LastError)
		}
		configureLink(t, "link set lan1 up")
		awaitState(t, s, "tor", established(0))
		stop()
		f.stop()
	}
}

// addSwitch puts a switch between the node and the router. The link lan1 becomes a port of the switch.
func addSwitch(t *testing.T) {
	t.Helper()
	for _, command := range []string{
		"link add switch type bridge",
		"link add port type veth peer name router0",
		"link set port master switch up",
		"link set switch up",
		"address flush dev lan1",
		"link set lan1 master switch",
		"link set router0 up",
		"address add 192.0.2.2/24 dev router0",
		"address add 2001:db8::2/64 dev router0 nodad",
	} {
		configureLink(t, command)
	}
}

// configureLink runs an "ip" command in the router's namespace.
func configureLink(t testing.TB, command string) {
	t.Helper()
	if out, err := exec.Command("ip", append([]string{"-n", routerNamespace}, strings.Fields(command)...)...).CombinedOutput(); err != nil {
		t.Fatalf("ip %s: %v: %s", command, err, out)
	}
}

func TestFRRReceivesShutdown(t *testing.T) {
	f := startFRR(t, " neighbor 192.0.2.1 remote-as 64500\n")
	s, stop := start(t, lb.Session{Peer: routerPeer("192.0.2.2"), Routes: []lb.Route{plain4}})
	awaitState(t, s, "tor", established(1))
	// Wait for the route first: FRR may miss the NOTIFICATION if the session ends right after the
	// handshake.
	f.await("show bgp ipv4 unicast", "198.51.100.1/32")
	stop()
	f.await("show bgp neighbors 192.0.2.1", "Cease/Administrative Shutdown")
	f.await("show bgp ipv4 unicast", "No BGP prefixes displayed")
}

func TestShutdownMessageFromFRRIsReported(t *testing.T) {
	f := startFRR(t, " neighbor 192.0.2.1 remote-as 64500\n")
	s, _ := start(t, lb.Session{Peer: routerPeer("192.0.2.2")})
	awaitState(t, s, "tor", established(0))
	f.vtysh("configure terminal", "router bgp 64512", "neighbor 192.0.2.1 shutdown message rack 7 moves")
	st := awaitState(t, s, "tor", down(lb.NotificationReceived))
	if !strings.Contains(st.LastError, `administrative shutdown (code 6, subcode 2): "rack 7 moves"`) {
		t.Errorf("the last error is %q", st.LastError)
	}
	f.vtysh("configure terminal", "router bgp 64512", "no neighbor 192.0.2.1 shutdown")
	awaitState(t, s, "tor", established(0))
}

func TestFRRWithWrongASN(t *testing.T) {
	startFRR(t, " neighbor 192.0.2.1 remote-as 64500\n")
	p := routerPeer("192.0.2.2")
	p.ASN = 64999
	s, _ := start(t, lb.Session{Peer: p})
	st := awaitState(t, s, "tor", down(lb.WrongASN))
	if want := "the router's ASN is 64512, but the BGPPeer expects 64999 (this node's ASN is 64500)"; st.LastError != want {
		t.Errorf("the last error is %q, want %q", st.LastError, want)
	}
	p.ASN, p.MyASN = 64512, 64501
	s.Set([]lb.Session{{Peer: p}})
	st = awaitState(t, s, "tor", down(lb.WrongASN))
	if !strings.Contains(st.LastError, "does not accept this node's ASN 64501 (the router's ASN is 64512)") {
		t.Errorf("the last error is %q", st.LastError)
	}
}

func TestFRRWithDynamicAndLocalASN(t *testing.T) {
	f := startFRR(t, " neighbor 192.0.2.1 remote-as 4200000001\n")
	p := routerPeer("192.0.2.2")
	p.ASN, p.DynamicASN, p.LocalASN = 0, lb.ExternalASN, 4200000001
	s, _ := start(t, lb.Session{Peer: p, Routes: []lb.Route{plain4}})
	awaitState(t, s, "tor", established(1))
	f.await("show bgp ipv4 unicast 198.51.100.1/32", "\n  4200000001\n")
	p.DynamicASN = lb.InternalASN
	s.Set([]lb.Session{{Peer: p}})
	awaitState(t, s, "tor", down(lb.WrongASN))
}

func TestSessionEndsWhenFRRHangs(t *testing.T) {
	f := startFRR(t, " neighbor 192.0.2.1 remote-as 64500\n")
	p := routerPeer("192.0.2.2")
	p.HoldTime = 3 * time.Second
	s, _ := start(t, lb.Session{Peer: p})
	awaitState(t, s, "tor", established(0))
	f.bgpd.signal(syscall.SIGSTOP)
	st := awaitState(t, s, "tor", down(lb.HoldTimerExpired))
	if st.LastError != "the router sent nothing for 3s" {
		t.Errorf("the last error is %q", st.LastError)
	}
	f.bgpd.signal(syscall.SIGCONT)
	awaitState(t, s, "tor", established(0))
}

func TestBIRDReceivesAttributes(t *testing.T) {
	b := startBIRD(t, `
protocol bgp node { local 192.0.2.2 as 64512; neighbor 192.0.2.1 as 64500; password "secret"; ttl security on;
  ipv4 { import all; export none; }; ipv6 { import all; export none; }; }
`)
	p := routerPeer("192.0.2.2")
	p.Password, p.TTLSecurity, p.DualStack = "secret", true, true
	s, _ := start(t, lb.Session{Peer: p, Routes: []lb.Route{plain4, rich4, rich6}})
	awaitState(t, s, "tor", established(3))
	attributes := []string{
		"BGP.as_path: 64500 64500 64500", "BGP.med: 7", "BGP.community: (64500,1) (64500,2)", "BGP.large_community: (64500, 2, 3)",
	}
	b.await("show route all 198.51.100.2/32", append(attributes, "BGP.next_hop: 192.0.2.1")...)
	b.await("show route all 2001:db8:100::2/128", append(attributes, "BGP.next_hop: 2001:db8::1")...)
}

func TestMissingSourceAddress(t *testing.T) {
	startFRR(t, " neighbor 192.0.2.77 remote-as 64500\n")
	p := routerPeer("192.0.2.2")
	p.SourceAddress, p.VRF = netip.MustParseAddr("192.0.2.77"), "lan0"
	s, _ := start(t, lb.Session{Peer: p})
	awaitState(t, s, "tor", down(lb.SourceAddressMissing))
	if out, err := exec.Command("ip", "address", "add", "192.0.2.77/24", "dev", "lan0").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	t.Cleanup(func() { _ = exec.Command("ip", "address", "del", "192.0.2.77/24", "dev", "lan0").Run() })
	awaitState(t, s, "tor", established(0))
}

func TestMissingVRF(t *testing.T) {
	p := routerPeer("192.0.2.2")
	p.VRF = "red"
	s, _ := start(t, lb.Session{Peer: p})
	st := awaitState(t, s, "tor", down(lb.NoRoute))
	if !strings.Contains(st.LastError, "bind to device red: no such device") {
		t.Errorf("the last error is %q", st.LastError)
	}
}

func TestBIRDReceivesShutdown(t *testing.T) {
	b := startBIRD(t, `
protocol bgp node { local 192.0.2.2 as 64512; neighbor 192.0.2.1 as 64500; ipv4 { import all; export none; }; }
`)
	s, stop := start(t, lb.Session{Peer: routerPeer("192.0.2.2"), Routes: []lb.Route{plain4}})
	awaitState(t, s, "tor", established(1))
	stop()
	b.await("show protocols all node", "Last error:       Received: Administrative shutdown")
	await(t, "the message in the log of BIRD", func() bool { return strings.Contains(b.daemon.log(), `"the speaker on this node is shutting down"`) })
}
