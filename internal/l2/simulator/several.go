package simulator

import (
	"math/rand/v2"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/plan"
)

// Several says which Service has several addresses.
type Several int

// That Service has three addresses with clients, and a spare one without, which the fault
// AddressToggled adds and removes.
const (
	OneAddressEach Several = iota
	SeveralForCluster
	SeveralForLocal
)

const (
	// maxAddresses counts the addresses of both Services.
	maxAddresses = 5
	spareIndex   = maxAddresses - 1
	// homesPause is how long the controller takes to record homes.
	homesPause = time.Second
)

// WithSeveralAddresses returns the scenario with several addresses for one of its Services. Some
// addresses come and go between the faults.
func (s Scenario) WithSeveralAddresses() Scenario {
	r := rand.New(rand.NewPCG(s.Seed, 6))
	s.Several = SeveralForCluster + Several(r.IntN(2))
	s.SpareFirst = r.IntN(2) == 0
	s.Faults = slices.Clone(s.Faults)
	for range min(r.IntN(4), len(s.Faults)) {
		i := r.IntN(len(s.Faults))
		s.Faults = slices.Insert(s.Faults, i, Fault{At: s.Faults[i].At - between(r, 0, 3*time.Second).Round(ms), Kind: AddressToggled})
		s.Faults[i].At = max(0, s.Faults[i].At)
	}
	return s
}

// spreadService returns the first address of the Service that has several, or nil.
func (w *world) spreadService() *service {
	if w.Several == OneAddressEach {
		return nil
	}
	return w.services[w.Several-SeveralForCluster]
}

// addFurtherAddresses gives one Service its other addresses.
func (w *world) addFurtherAddresses() {
	first := w.spreadService()
	if first == nil {
		return
	}
	for i := len(w.services); i < maxAddresses; i++ {
		s := w.addAddress(first.workload, furtherHost+i)
		if i != spareIndex {
			w.services = append(w.services, s)
			first.addresses = append(first.addresses, s.address)
		}
	}
	if w.SpareFirst {
		first.addresses = slices.Insert(first.addresses, 0, w.known[spareIndex].address)
	}
	w.tell("Service %s has the addresses %v", first.address, first.addresses)
}

func (w *world) toggleAddress(*node, Fault) func() {
	s := w.spreadService()
	if s == nil || !w.apiWorks() {
		return nil
	}
	spare := w.known[spareIndex].address
	if i := slices.Index(s.addresses, spare); i >= 0 {
		s.addresses = slices.Delete(slices.Clone(s.addresses), i, i+1)
	} else {
		s.addresses = append(slices.Clip(s.addresses), spare)
	}
	w.tell("** Service %s has the addresses %v", s.address, s.addresses)
	s.version++
	return func() {}
}

// syncHomes lets the controller look at the homes after its pause.
func (w *world) syncHomes() {
	if w.Several == OneAddressEach || w.placing || len(w.services) == 0 {
		return
	}
	w.placing = true
	w.after(homesPause, func() {
		w.placing = false
		if w.apiWorks() {
			w.recordHomes()
		}
	})
}

// recordHomes is no change of the world: the checks that wait for calm go on, and must not notice it.
func (w *world) recordHomes() {
	s := w.spreadService()
	view := w.view
	view.Speakers = []lb.NodeName{}
	view.Reports = map[lb.NodeName]plan.Report{}
	for _, n := range w.nodes {
		if n.speaker != nil && !slices.Contains(w.deadNodes, n.name) {
			view.Speakers = append(view.Speakers, n.name)
			view.Reports[n.name] = n.speaker.machine.Status().Report
		}
	}
	isAway := func(name lb.NodeName) bool { return w.named(name).off || slices.Contains(w.deadNodes, name) }
	group := []plan.ServiceEndpoints{*w.serviceEvent(s, firstNamespace, w.nodes[0]).ServiceEndpoints}
	homes := plan.New(view).Homes(group, 0, isAway)
	if slices.Equal(homes, s.homes) {
		return
	}
	w.tell("the controller records the homes %v", homes)
	s.homes = homes
	s.version++
	w.homesAt = w.now
	for _, n := range w.nodes {
		if n.speaker != nil {
			w.syncAPI(n.speaker)
		}
	}
}

// checkSpread checks invariant 11.
func (w *world) checkSpread() {
	s := w.spreadService()
	if s == nil || w.oldSpeakerRuns() {
		return
	}
	var loads []int
	for _, n := range w.nodes {
		if !w.permitted(n, s) {
			continue
		}
		load := 0
		for _, a := range s.addresses {
			if draws(n.speaker.table[w.serviceAt(a).index]) {
				load++
			}
		}
		loads = append(loads, load)
	}
	if slices.Max(loads) > slices.Min(loads)+1 {
		w.violate(11, "the candidates for %v announce %v of them", s.addresses, loads)
	}
}
