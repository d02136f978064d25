package passing

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/herald-lb/herald/internal/filter/wire"
)

// largestState has the longest addresses that there are.
func largestState(link int) State {
	address := func(i, j, k int) netip.Addr {
		return netip.MustParseAddr(fmt.Sprintf("fc00:1111:1111:1111:1111:1%03x:1%03x:1%03x", i, j, k))
	}
	s := State{Lifetime: time.Minute}
	for i := range MaxRings {
		r := Ring{Link: link, LinkName: "eth0", Self: address(i, 0, 0)}
		for j := range MaxRanges / MaxRings {
			r.Ranges = append(r.Ranges, [2]netip.Addr{address(i, j+1, 0), address(i, j+1, 9)})
		}
		for k := range MaxRingNodes - 1 {
			r.Others = append(r.Others, address(i, 0, k+1))
		}
		r.Carriers = r.Others
		s.Rings = append(s.Rings, r)
	}
	return s
}

func TestTheLargestStateFitsIntoALine(t *testing.T) {
	line, _ := json.Marshal(largestState(1))
	if _, err := parseState(line); err != nil || len(line) >= wire.MaxLine {
		t.Errorf("%d bytes, error %v", len(line), err)
	}
}

func TestAnInvalidStateNamesItsField(t *testing.T) {
	ipv4 := netip.MustParseAddr("10.0.0.1")
	for field, spoil := range map[string]func(*State){
		"rings[1].link":      func(s *State) { s.Rings[1].Link = 0 },
		"rings[1].linkName":  func(s *State) { s.Rings[1].LinkName = "sixteen-letters." },
		"rings[1].bridgeMAC": func(s *State) { s.Rings[1].BridgeMAC = []byte{1} },
		"rings[0].ranges":    func(s *State) { s.Rings[0].Ranges[0][0] = ipv4 },
		"rings[2].ranges":    func(s *State) { s.Rings[2].Ranges = nil },
		"rings[3].ranges":    func(s *State) { s.Rings[3].Self = netip.Addr{} },
		"rings[0].others":    func(s *State) { s.Rings[0].Others = append(s.Rings[0].Others, s.Rings[0].Self) },
		"rings[0].carriers":  func(s *State) { s.Rings[0].Carriers = []netip.Addr{ipv4} },
		"rings: more":        func(s *State) { s.Rings = append(s.Rings, s.Rings[0]) },
		"rings[1].entries":   func(s *State) { s.Rings[1].Entries = []Entry{{}} },
		"rings[1].inTunnel":  func(s *State) { s.Rings[1].InTunnel = true },
		"tunnel.self":        func(s *State) { s.Tunnel = &Tunnel{} },
		"tunnel.peers": func(s *State) {
			s.Tunnel = &Tunnel{Self: TunnelEnd{Outer: ipv4}, Peers: []TunnelEnd{{Outer: ipv4, Inner: []netip.Addr{ipv4}}}}
		},
		"lifetime": func(s *State) { s.Lifetime = 0 },
	} {
		s := largestState(1)
		spoil(&s)
		line, _ := json.Marshal(s)
		got, err := parseState(line)
		if err == nil || !strings.Contains(err.Error(), field) || got.Rings != nil {
			t.Errorf("%s: got %d rings, and the error %v", field, len(got.Rings), err)
		}
	}
}

func FuzzParseState(f *testing.F) {
	f.Add([]byte(`{"lifetime":60000000000,"rings":[{"link":2,"self":"10.0.0.1","ranges":[["10.0.0.8","10.0.0.9"]],"others":["10.0.0.2"]}]}`))
	f.Fuzz(func(t *testing.T, line []byte) {
		s, _ := parseState(line)
		for _, r := range s.Rings {
			if len(r.Ranges) == 0 || !r.Self.IsValid() {
				t.Errorf("accepted %+v", r)
			}
		}
	})
}

func TestAnEarlierSpeakerNamesNoLink(t *testing.T) {
	const loopback = 1
	s := largestState(loopback)
	s.Rings[0].LinkName = ""
	line, _ := json.Marshal(s)
	if got, err := parseState(line); err != nil || got.Rings[0].LinkName != "lo" {
		t.Errorf("error %v", err)
	}
}

// A change that compares equal would not reach the kernel.
func TestEachFieldOfARingCounts(t *testing.T) {
	ring := largestState(1).Rings[0]
	other := largestState(2).Rings[1]
	other.LinkName = "br0"
	other.InTunnel = true
	other.Entries = []Entry{{Name: "eth1"}}
	other.BridgeMAC = []byte{2, 0, 0, 0, 0, 1}
	for i := range reflect.TypeFor[Ring]().NumField() {
		changed := ring
		reflect.ValueOf(&changed).Elem().Field(i).Set(reflect.ValueOf(other).Field(i))
		if ring.equal(changed) {
			t.Errorf("equal ignores %s", reflect.TypeFor[Ring]().Field(i).Name)
		}
	}
}
