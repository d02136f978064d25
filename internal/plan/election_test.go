package plan

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/herald-lb/herald/internal/lb"
)

func candidatesOf(nodes ...string) []candidate {
	var cs []candidate
	for _, n := range nodes {
		cs = append(cs, candidate{node: lb.NodeName(n)})
	}
	return cs
}

// ranked returns the candidates in failover order: each candidate becomes the owner when all
// earlier candidates have failed.
func ranked(addr netip.Addr, cs []candidate) []lb.NodeName {
	var out []lb.NodeName
	for cs = slices.Clone(cs); len(cs) > 0; {
		owner := firstRanked(addr, cs)
		out = append(out, owner)
		cs = slices.DeleteFunc(cs, func(c candidate) bool { return c.node == owner })
	}
	return out
}

// During a migration, MetalLB and Herald must choose the same owner. The expected orders below are
// MetalLB's results.
func TestOwnerMatchesMetalLB(t *testing.T) {
	kind := []string{"kind-control-plane", "kind-worker", "kind-worker2"}
	kindOrder := []lb.NodeName{"kind-worker2", "kind-worker", "kind-control-plane"}
	for _, tc := range []struct {
		addr  string
		nodes []string
		want  []lb.NodeName
	}{
		{"10.0.0.1", []string{"node-a", "node-b", "node-c"}, []lb.NodeName{"node-b", "node-a", "node-c"}},
		{"10.0.0.2", []string{"node-a", "node-b", "node-c"}, []lb.NodeName{"node-b", "node-c", "node-a"}},
		{"10.20.30.1", []string{"node-a", "node-b"}, []lb.NodeName{"node-b", "node-a"}},
		{"10.20.30.1", []string{"edge-a", "edge-b"}, []lb.NodeName{"edge-b", "edge-a"}},
		{"10.0.0.1", kind, kindOrder},
		{"192.168.10.1", kind, kindOrder},
		{"172.18.255.200", kind, kindOrder},
	} {
		t.Run(fmt.Sprint(tc.addr, tc.nodes), func(t *testing.T) {
			got := ranked(netip.MustParseAddr(tc.addr), candidatesOf(tc.nodes...))
			if diff := cmp.Diff(tc.want, got); diff != "" {
				t.Errorf("order (-want +got):\n%s", diff)
			}
		})
	}
}

func TestHigherscoreWins(t *testing.T) {
	cs := candidatesOf("node-a", "node-b", "node-c") // with equal scores, the hashes give the order b, a, c
	cs[2].score = 10
	got := ranked(netip.MustParseAddr("10.0.0.1"), cs)
	if want := []lb.NodeName{"node-c", "node-b", "node-a"}; !slices.Equal(got, want) {
		t.Errorf("order %v, want %v", got, want)
	}
}

func TestNoCandidates(t *testing.T) {
	if owner := firstRanked(netip.MustParseAddr("10.0.0.1"), nil); owner != "" {
		t.Errorf("owner %q without candidates", owner)
	}
}

func TestOrderOfCandidatesDoesNotMatter(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		cs := candidatesOf()
		for i := range 1 + rng.IntN(12) {
			cs = append(cs, candidate{node: lb.NodeName(fmt.Sprintf("node-%d", i)), score: rng.Int64N(3)})
		}
		addr := netip.AddrFrom4([4]byte{10, byte(rng.Uint32()), byte(rng.Uint32()), byte(rng.Uint32())})
		owner := firstRanked(addr, cs)
		rng.Shuffle(len(cs), func(i, j int) { cs[i], cs[j] = cs[j], cs[i] })
		if again := firstRanked(addr, cs); again != owner {
			t.Fatalf("owner %s, but %s with another order of candidates", owner, again)
		}
		lost := cs[rng.IntN(len(cs))].node
		rest := slices.DeleteFunc(slices.Clone(cs), func(c candidate) bool { return c.node == lost })
		if now := firstRanked(addr, rest); lost != owner && now != owner {
			t.Fatalf("the failure of %s changed the owner from %s to %s", lost, owner, now)
		}
	}
}

func BenchmarkOwnerAmong100(b *testing.B) {
	cs := candidatesOf()
	for i := range 100 {
		cs = append(cs, candidate{node: lb.NodeName(fmt.Sprintf("worker-%03d.example.com", i))})
	}
	addr := netip.MustParseAddr("192.0.2.1")
	b.ReportAllocs()
	for b.Loop() {
		firstRanked(addr, cs)
	}
}
