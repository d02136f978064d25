package ipam_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"

	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/lb"
)

// statusWriter writes the status of Services as the controller does: writes happen in any order,
// and some of them fail.
type statusWriter struct {
	*rand.Rand
	allocator *ipam.Allocator
	services  map[lb.ServiceKey]lb.Service
	// queue holds the Services whose status may be out of date.
	queue map[lb.ServiceKey]bool
}

func (w *statusWriter) write(key lb.ServiceKey, fails bool) {
	delete(w.queue, key)
	svc := w.services[key]
	d := w.allocator.Assign(svc)
	w.enqueueNewlyAssigned()
	part := w.allocator.Showable(svc, d)
	if fails {
		w.queue[key] = true
		return
	}
	svc.Addresses, svc.Pool = part.Addresses, part.Pool
	w.services[key] = svc
	w.allocator.SetShown(key, part.Addresses)
	w.enqueueNewlyAssigned()
}

func (w *statusWriter) enqueueNewlyAssigned() {
	for _, key := range w.allocator.NewlyAssigned() {
		w.queue[key] = true
	}
}

// change changes the request of a Service, or the pools.
func (w *statusWriter) change() {
	if w.IntN(4) > 0 {
		svc := service(fmt.Sprint("s", w.IntN(6)))
		svc.Addresses, svc.Pool = w.services[svc.Key].Addresses, w.services[svc.Key].Pool
		if w.IntN(3) > 0 {
			svc.Request.Addresses = addrs(fmt.Sprint("192.0.2.", w.IntN(5)))
		}
		w.services[svc.Key], w.queue[svc.Key] = svc, true
		return
	}
	first := w.IntN(3)
	all := slices.Collect(maps.Values(w.services))
	for i, d := range w.allocator.Load([]lb.Pool{pool("p", fmt.Sprintf("192.0.2.%d-192.0.2.%d", first, first+w.IntN(3)))}, false, all) {
		if !slices.Equal(d.Addresses, all[i].Addresses) {
			w.queue[all[i].Key] = true
		}
	}
	w.enqueueNewlyAssigned()
}

func (w *statusWriter) check() error {
	shown := map[netip.Addr]lb.ServiceKey{}
	for key, svc := range w.services {
		for _, a := range svc.Addresses {
			if other, taken := shown[a]; taken {
				return fmt.Errorf("%s and %s both show %s", key, other, a)
			}
			shown[a] = key
		}
	}
	return nil
}

func TestTwoServicesNeverShowOneAddress(t *testing.T) {
	for seed := range uint64(200) {
		w := &statusWriter{rand.New(rand.NewPCG(seed, 0)), ipam.NewAllocator(), map[lb.ServiceKey]lb.Service{}, map[lb.ServiceKey]bool{}}
		for range 200 {
			if queued := slices.SortedFunc(maps.Keys(w.queue), lb.ServiceKey.Compare); len(queued) > 0 && w.IntN(3) > 0 {
				w.write(queued[w.IntN(len(queued))], w.IntN(4) == 0)
			} else {
				w.change()
			}
			if err := w.check(); err != nil {
				t.Fatalf("seed %d: %s", seed, err)
			}
		}
		for writes := 0; len(w.queue) > 0; writes++ {
			if writes > 100 {
				t.Fatalf("seed %d: the status writes never end, still queued: %v", seed, w.queue)
			}
			w.write(slices.SortedFunc(maps.Keys(w.queue), lb.ServiceKey.Compare)[0], false)
		}
		for key, svc := range w.services {
			if want := w.allocator.Addresses(key); !slices.Equal(svc.Addresses, want) {
				t.Errorf("seed %d: in the end, the status of %s shows %v, but the Allocator has recorded %v", seed, key, svc.Addresses, want)
			}
		}
	}
}

// The pools change after an address is assigned, but before the status write completes.
func TestClearMessageForAddressLostDuringStatusWrite(t *testing.T) {
	a, svc := ipam.NewAllocator(), service("web")
	a.SetPools([]lb.Pool{pool("blue", "192.0.2.1-192.0.2.1")}, false)
	a.Assign(svc)
	a.Load([]lb.Pool{pool("green", "198.51.100.1-198.51.100.1")}, false, []lb.Service{svc})
	svc.Addresses, svc.Pool = addrs("192.0.2.1"), "blue"
	a.SetShown(svc.Key, svc.Addresses)
	const want = "released 192.0.2.1: 192.0.2.1 is in no pool"
	if got := a.Assign(svc).ClearMessage; got != want {
		t.Errorf("the message is %q, want %q", got, want)
	}
}
