package chaos

import (
	"cmp"
	"context"
	"net/netip"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/herald-lb/herald/e2e/internal/chaos/arpprobe"
	"github.com/herald-lb/herald/e2e/lab"
)

// responderMonitor records which hosts answer ARP and NDP requests for the addresses of Services.
type responderMonitor struct {
	probes [lab.MaxNetworks]*networkProbe
	nodes  map[string]lab.Host // by MAC address

	mu       sync.Mutex // guards the fields below, and the targets of the probes
	timeline *timeline
	err      error // set when the probe fails
}

// networkProbe is the probe of one network, with its addresses.
type networkProbe struct {
	*arpprobe.Probe
	targets arpprobe.Targets
}

// watchResponders starts one probe per network. The probes run on the host "client". Call setHeld
// to add addresses.
func watchResponders(ctx context.Context, l *lab.Lab) (*responderMonitor, error) {
	m := &responderMonitor{nodes: map[string]lab.Host{}, timeline: newTimeline()}
	command := func(ctx context.Context, args ...string) (*exec.Cmd, error) {
		return l.Command(ctx, lab.Client, args...)
	}
	for i := range m.probes {
		network := lab.Network(i)
		for _, node := range l.NodeNames() {
			mac, err := l.Exec(ctx, node, "cat", "/sys/class/net/"+network.Link()+"/address")
			if err != nil {
				return nil, err
			}
			m.nodes[strings.TrimSpace(mac)] = node
		}
		client := network.AddressesOf(lab.Client)
		probe, err := arpprobe.Start(ctx, command, arpprobe.Source{Link: network.Link(), V4: client.V4, V6: client.V6})
		if err != nil {
			return nil, err
		}
		m.probes[i] = &networkProbe{probe, arpprobe.Targets{}}
	}
	for _, p := range m.probes {
		go m.readResults(p)
	}
	return m, nil
}

func (m *responderMonitor) readResults(p *networkProbe) {
	for {
		result, err := p.Next()
		m.mu.Lock()
		if err != nil {
			m.err = err
			m.mu.Unlock()
			return
		}
		changes := map[netip.Addr][]lab.Host{}
		for address, macs := range result.Changes {
			changes[address] = m.nodesWithMACs(macs)
		}
		m.timeline.add(result.Time, changes)
		m.mu.Unlock()
	}
}

// nodesWithMACs returns the nodes with these MAC addresses. For an unknown MAC address, it returns
// the MAC address as the host name.
func (m *responderMonitor) nodesWithMACs(macs []string) (hosts []lab.Host) {
	for _, mac := range macs {
		hosts = append(hosts, cmp.Or(m.nodes[mac], lab.Host(mac)))
	}
	slices.Sort(hosts)
	return hosts
}

// setHeld probes an address frequently while a Service has it, and rarely after that.
func (m *responderMonitor) setHeld(address netip.Addr, held bool) {
	if contains(routedPool, address) {
		return
	}
	every := 1
	if !held {
		every = arpprobe.RareEvery
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	p := m.probes[lab.NetworkOf(address)]
	if p.targets[address] == every {
		return
	}
	p.targets[address] = every
	if err := p.SetTargets(p.targets); err != nil && m.err == nil {
		m.err = err
	}
}

// read passes the timeline to a function. The timeline is valid only during the call. The function
// must not read the Services, or it could deadlock: the watch of the Services holds its own lock
// while it calls setHeld.
func (m *responderMonitor) read(view func(*timeline)) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	view(m.timeline)
	return m.err
}

// discard removes what happened before the given time.
func (m *responderMonitor) discard(before time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.timeline.discard(before)
}
