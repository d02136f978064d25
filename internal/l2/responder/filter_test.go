package responder

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/net/bpf"
)

func TestSpans(t *testing.T) {
	addr := func(last ...byte) []netip.Addr {
		var out []netip.Addr
		for _, l := range last {
			out = append(out, netip.AddrFrom4([4]byte{192, 0, 2, l}))
		}
		return out
	}
	at := func(first, last uint32) span { return span{0xc0000200 + first, 0xc0000200 + last} }
	for name, c := range map[string]struct {
		addrs []netip.Addr
		want  []span
	}{
		"no address":                            {nil, nil},
		"one address":                           {addr(7), []span{at(7, 7)}},
		"adjacent, separate and last addresses": {addr(7, 8, 9, 11, 255), []span{at(7, 9), at(11, 11), at(255, 255)}},
		"IPv6 addresses that differ only in their first bits": {
			[]netip.Addr{netip.MustParseAddr("2001:db8::c000:209"), netip.MustParseAddr("2001:db8:1::c000:208")}, []span{at(8, 9)},
		},
	} {
		t.Run(name, func(t *testing.T) {
			if diff := cmp.Diff(c.want, spansOf(keysOf(c.addrs)), cmp.AllowUnexported(span{})); diff != "" {
				t.Errorf("spans (-want +got):\n%s", diff)
			}
		})
	}
}

func TestSpansAreLimitedAndCoverAllAddresses(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for _, n := range []int{1, 99, 100, 101, 102, 1000, 20_000} {
		var addrs []netip.Addr
		for range n {
			raw := [4]byte{}
			binary.BigEndian.PutUint32(raw[:], r.Uint32()>>r.IntN(24))
			addrs = append(addrs, netip.AddrFrom4(raw))
		}
		spans := spansOf(keysOf(addrs))
		if len(spans) > maxSpans {
			t.Errorf("%d addresses: %d spans", n, len(spans))
		}
		for i := range spans {
			if spans[i].first > spans[i].last || i > 0 && spans[i].first <= spans[i-1].last {
				t.Errorf("%d addresses: spans out of order: %v", n, spans)
			}
		}
		for _, a := range addrs {
			if !passes(spans, a) {
				t.Errorf("%d addresses: %s is in no span", n, a)
			}
		}
	}
}

// The node owns every third address of a pool.
func TestMostOfManyNewAddressesNeedNoNewFilter(t *testing.T) {
	var keys []uint32
	var last []span
	filters := 0
	for i := range uint32(2000) {
		keys = append(keys, 3*i)
		if spans := spansOf(keys); !slices.Equal(spans, last) {
			last = spans
			filters++
		}
	}
	if filters > 200 {
		t.Errorf("2,000 addresses need %d filters, want at most 200", filters)
	}
}

func passes(spans []span, a netip.Addr) bool {
	return slices.ContainsFunc(spans, func(s span) bool { return s.first <= key(a) && key(a) <= s.last })
}

func keysOf(addrs []netip.Addr) []uint32 {
	var out []uint32
	for _, a := range addrs {
		out = append(out, key(a))
	}
	return out
}

// withoutKernelChecks returns the filter without its checks of packet type and link, which need the
// kernel.
func withoutKernelChecks(t *testing.T, program []bpf.Instruction) *bpf.VM {
	t.Helper()
	if _, err := bpf.Assemble(program); err != nil {
		t.Fatal(err)
	}
	vm, err := bpf.NewVM(program[6:])
	if err != nil {
		t.Fatal(err)
	}
	return vm
}

func TestFiltersPassRequestsForTheirTargets(t *testing.T) {
	r := rand.New(rand.NewPCG(3, 4))
	for _, n := range []int{0, 1, 2, 3, 50, maxSpans} {
		var v4, v6 []netip.Addr
		for i := range n {
			v4 = append(v4, netip.AddrFrom4([4]byte{10, 0, byte(i), byte(r.IntN(250))}))
			v6 = append(v6, netip.AddrFrom16([16]byte{0: 0x20, 1: 0x01, 14: byte(i), 15: byte(r.IntN(250))}))
		}
		spans4, spans6 := spansOf(keysOf(v4)), spansOf(keysOf(v6))
		arp, ndp := withoutKernelChecks(t, arpFilter(1, spans4)), withoutKernelChecks(t, solicitationFilter(1, spans6))
		check := func(vm *bpf.VM, frame []byte, addr netip.Addr, want bool) {
			t.Helper()
			got, err := vm.Run(frame)
			if err != nil || (got > 0) != want {
				t.Errorf("%d targets: request for %s passes: %v %v, want %t", n, addr, got, err, want)
			}
		}
		for i := range n {
			for _, a := range []netip.Addr{v4[i], v4[i].Next(), v4[i].Prev()} {
				check(arp, requestFrame(t, broadcast, client4, a), a, passes(spans4, a))
			}
			for _, a := range []netip.Addr{v6[i], v6[i].Next(), v6[i].Prev()} {
				check(ndp, solicitFrame(t, a), a, passes(spans6, a))
			}
		}
		check(arp, requestFrame(t, broadcast, client4, foreign4), foreign4, false)
	}
}

func TestFiltersDropOtherFrames(t *testing.T) {
	arp, ndp := withoutKernelChecks(t, arpFilter(1, allTargets)), withoutKernelChecks(t, solicitationFilter(1, allTargets))
	reply, advertisement := new(frameBuffer), new(frameBuffer)
	p := endpoint{mac: mac{2, 0, 0, 0, 0, 1}}
	router := solicitFrame(t, vip6)
	router[54] = typeSolicitation - 1
	for name, c := range map[string]struct {
		vm    *bpf.VM
		frame []byte
		want  bool
	}{
		"ARP request":            {arp, requestFrame(t, broadcast, client4, vip4), true},
		"ARP reply":              {arp, gratuitousReply(reply, &p, vip4), false},
		"truncated ARP request":  {arp, requestFrame(t, broadcast, client4, vip4)[:40], false},
		"neighbor solicitation":  {ndp, solicitFrame(t, vip6), true},
		"neighbor advertisement": {ndp, unsolicitedAdvertisement(advertisement, &p, vip6), true},
		"router advertisement":   {ndp, router, false},
		"truncated solicitation": {ndp, solicitFrame(t, vip6)[:70], false},
		"empty frame":            {ndp, nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			if got, err := c.vm.Run(c.frame); err != nil || (got > 0) != c.want {
				t.Errorf("passes: %v %v, want %t", got, err, c.want)
			}
		})
	}
}

// BenchmarkFilter measures the cost of computing the filter's spans, which happens whenever an
// address changes.
func BenchmarkFilter(b *testing.B) {
	for _, n := range []int{10, 5000} {
		b.Run(fmt.Sprintf("of %d", n), func(b *testing.B) {
			var keys []uint32
			for i := range n {
				keys = append(keys, key(netip.AddrFrom4([4]byte{10, 0, byte(i / 80), byte(i % 80 * 3)})))
			}
			b.ReportAllocs()
			for b.Loop() {
				spansOf(keys)
			}
		})
	}
}
