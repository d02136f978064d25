package conflict

import (
	"net/netip"
	"slices"
	"time"

	"github.com/herald-lb/herald/internal/lb"
)

const (
	// If a request is not answered after firstProgress, the speaker reports that it works on it,
	// and again after each progressPause.
	firstProgress = 500 * time.Millisecond
	progressPause = 2 * time.Second
	// maxNewcomers limits [lb.Round.Newcomers].
	maxNewcomers = 64
	// releaseTime is how long nodes may go on answering for the address of a deleted Service.
	releaseTime = time.Minute
)

// probes is the state of the controller's requests.
type probes struct {
	// waiting is the request whose inquiry has not begun. Its ID is 0 if there is none.
	waiting Probe
	// pending is the progress of the last request. Its ID is 0 once that is answered or given up.
	pending lb.ProbeProgress
	// progressAt is the time of the next report of progress.
	progressAt Time
	// newcomers is the value for [lb.Round.Newcomers].
	newcomers []netip.Addr
}

func (e Probe) apply(d *Detector) {
	p := &d.probes
	p.waiting = e
	p.pending = lb.ProbeProgress{ID: e.ID}
	p.progressAt = d.now + firstProgress
	if e.Pace == lb.AtRest {
		p.progressAt = d.now + progressPause
	}
	d.due = d.now
}

func (e Released) apply(d *Detector) { d.released[netip.Addr(e)] = d.now + releaseTime }

// beginRequest begins the inquiry for the waiting request, unless this node could not hear the
// answers for one of the addresses. The controller then asks another speaker.
func (d *Detector) beginRequest() {
	p := &d.probes
	r := p.waiting
	p.waiting = Probe{}
	if slices.ContainsFunc(r.Addresses, d.cannotProbe) {
		d.endRequest(r.ID)
		return
	}
	switch {
	case r.Pace == lb.AtRest:
	case r.Pace == lb.Measured: // the search for the addresses of a Service goes on
		all := slices.Concat(p.newcomers, r.Addresses)
		p.newcomers = all[max(0, len(all)-maxNewcomers):]
	case len(r.Addresses) <= lb.SingleService:
		p.newcomers = r.Addresses
	default:
		p.newcomers = nil
	}
	d.beginInquiry(r.ID, r.Pace, r.Addresses)
}

// cannotProbe reports whether a machine with an address may be on a link that does not work. The
// silence of the other links would prove nothing.
func (d *Detector) cannotProbe(a netip.Addr) bool {
	links := d.cluster.ProbeLinks(a)
	fails := func(link string) bool { return !d.cluster.CanAsk(a, link) }
	return len(links) == 0 || slices.ContainsFunc(links, fails)
}

// endRequest stops the reports of progress for a request.
func (d *Detector) endRequest(id uint64) {
	if d.probes.pending.ID == id {
		d.probes.pending = lb.ProbeProgress{}
	}
}

// reportProgress keeps the controller from giving up on a request that takes long.
func (d *Detector) reportProgress() {
	p := &d.probes
	if p.pending.ID == 0 {
		return
	}
	if d.now >= p.progressAt {
		p.pending.Count++
		p.progressAt = d.now + progressPause
		d.status.Probed.Progress = p.pending
		d.out.StatusChanged = true
	}
	d.wakeAt(p.progressAt)
}

// answerRequest sets the result for the controller.
func (d *Detector) answerRequest(q *inquiry) {
	result := d.resultOf(q)
	usedByStranger := func(a netip.Addr) bool {
		return slices.ContainsFunc(result.Used, func(o lb.Conflict) bool { return o.Address == a && o.Node == "" })
	}
	d.probes.newcomers = slices.DeleteFunc(slices.Clone(d.probes.newcomers), usedByStranger)
	d.endRequest(q.id)
	d.status.Probed = result
	d.out.StatusChanged = true
}

// resultOf returns the result of a request. A node can have more addresses than Kubernetes knows.
// But its answer does not count if a Service has just had the address: its speaker, or its
// kube-proxy in IPVS mode, may not know of the change yet. The result names a node only if no
// stranger has the address, too.
func (d *Detector) resultOf(q *inquiry) lb.ProbeResult {
	result := lb.ProbeResult{ID: q.id}
	for _, s := range d.usersOf(q) {
		node, proxy := d.machineOf(s)
		ofService := d.released[s.Address] != 0 || d.cluster.HasService(s.Address)
		found := lb.Conflict{Address: s.Address, MAC: s.MAC.String(), Node: node}
		i := slices.IndexFunc(result.Used, func(o lb.Conflict) bool { return o.Address == s.Address })
		switch {
		case proxy:
			result.Proxies = lb.SortedSet(append(result.Proxies, s.MAC.String()))
		case node != "" && ofService:
		case i < 0:
			result.Used = append(result.Used, found)
		case node == "" && result.Used[i].Node != "":
			result.Used[i] = found
		}
	}
	return result
}

// usersOf returns the answers for the addresses of an inquiry. It adds the addresses of this node,
// because the kernel does not answer its own node.
func (d *Detector) usersOf(q *inquiry) (users []Sighting) {
	for _, o := range q.questions {
		if _, isControl := q.controls[o.Address]; !isControl {
			users = append(users, o.answers...)
		}
	}
	for _, l := range d.cluster.Links() {
		for _, p := range l.Addrs {
			if slices.Contains(q.addresses, p.Addr()) {
				users = append(users, Sighting{Address: p.Addr(), MAC: lb.MACOf(l.MAC)})
			}
		}
	}
	return users
}
