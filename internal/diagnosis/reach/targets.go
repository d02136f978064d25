package reach

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/lb"
)

const (
	// sampleSize limits the ports of a Service, and the addresses, nodes and pods of each port.
	sampleSize = 8
	// maxConnections limits the connections to one target in a round.
	maxConnections = 12
	// connectionsDespiteLoss are enough for one of them to pass a lossy link.
	connectionsDespiteLoss = 4

	defaultKubeletPort = 10250
	dnsPort            = 53
	unassignedPort     = 4
)

// Kind says what a target is.
type Kind string

// The kinds of targets. A kubelet only shows whether this machine reaches a node at all. A closed
// port shows whether something on the way answers in place of the cluster.
const (
	Address    Kind = "address"
	Node       Kind = "node"
	Pod        Kind = "pod"
	Kubelet    Kind = "kubelet"
	ClosedPort Kind = "closedPort"
)

// Target is something to connect to, with the results so far.
type Target struct {
	Kind Kind   `json:"kind"`
	Name string `json:"name"`
	// Address is not set for a pod, which is reached through a port-forward.
	Address  netip.Addr      `json:"address,omitzero"`
	Port     uint16          `json:"port,omitempty"`
	Protocol corev1.Protocol `json:"protocol"`
	// Wanted is the number of connections that are still to be opened.
	Wanted int `json:"-"`

	Tried    int `json:"tried"`
	Answered int `json:"answered"`
	Refused  int `json:"refused,omitempty"`
	// Late counts the answers that came only after a packet was sent again.
	Late int `json:"late,omitempty"`
	// Stalled counts the connections whose packets were lost after the handshake.
	Stalled int `json:"stalled,omitempty"`
	// Greets means that the server speaks first, as those do that expect a login.
	Greets bool `json:"-"`
	// NotTried says why the target has no result.
	NotTried string `json:"notTried,omitempty"`

	lateFails bool
}

// Reply is the result of one connection.
type Reply int

// The replies.
const (
	Silence Reply = iota
	Refusal
	Stall // the handshake succeeded, and nothing after it
	LateAnswer
	Answer
)

// Record counts one of the wanted connections.
func (t *Target) Record(r Reply) {
	t.Wanted--
	t.Tried++
	switch r {
	case Answer:
		t.Answered++
	case Stall:
		t.Stalled++
	case LateAnswer:
		t.Late++
		if !t.lateFails {
			t.Answered++
		}
	case Refusal:
		t.Refused++
	}
}

// Skip drops the results of a target, and gives the reason. An earlier reason stays.
func (t *Target) Skip(why string) {
	t.Tried, t.Answered, t.Refused, t.Late, t.Stalled = 0, 0, 0, 0, 0
	t.NotTried = cmp.Or(t.NotTried, why)
}

// path is the way of clients to one port of a Service, in one IP family.
type path struct {
	name, family                     string
	addresses, nodes, pods, kubelets []*Target
	closedPorts                      []*Target
	endpoints                        endpoints
	announcers                       []lb.NodeName
	losses                           []diagnosis.PacketLoss
	isLocal                          bool // externalTrafficPolicy is Local
	isOnLink                         bool // an address is in a network of this machine
	isRouted                         bool // a router has learned an address over BGP
	isBesideNodes                    bool // this machine and a node share a network
	isFiltered                       bool // the source ranges exclude this machine
}

// paths also returns a sentence for each list of which it takes only a sample.
func (in Input) paths() (out []*path, leftOut []string) {
	families := in.addressesByFamily()
	key := lb.ServiceKey{Namespace: in.Service.Namespace, Name: in.Service.Name}
	asksForLocal := in.Service.Spec.ExternalTrafficPolicy == corev1.ServiceExternalTrafficPolicyLocal
	for _, port := range sample(in.Service.Spec.Ports, "ports", &leftOut) {
		port.Protocol = cmp.Or(port.Protocol, corev1.ProtocolTCP)
		pods := sample(in.podTargets(port), "pods", &leftOut)
		for _, addresses := range families {
			family := lb.FamilyOf(addresses[0])
			p := &path{
				name: fmt.Sprintf("%d/%s", port.Port, port.Protocol), family: family, pods: pods,
				endpoints: in.endpointsOf(port, family), losses: in.Losses,
				isLocal: asksForLocal && !lb.HasPlaceholder(in.Cluster.Endpoints[key]),
			}
			if len(families) > 1 {
				p.name += " over " + family
			}
			p.addAddresses(in, port, sample(addresses, "addresses", &leftOut))
			p.addNodes(in, port, sample(in.nodesFor(p), "nodes", &leftOut))
			p.addClosedPorts(in)
			out = append(out, p)
		}
	}
	return out, lb.SortedSet(leftOut)
}

func sample[T any](all []T, what string, leftOut *[]string) []T {
	if len(all) <= sampleSize {
		return all
	}
	*leftOut = append(*leftOut, fmt.Sprintf("not tried: %d of %d %s", len(all)-sampleSize, len(all), what))
	return all[:sampleSize]
}

func (in Input) addressesByFamily() [][]netip.Addr {
	var v4, v6 []netip.Addr
	for _, ingress := range in.Service.Status.LoadBalancer.Ingress {
		a, _ := netip.ParseAddr(ingress.IP) // a host name is neither
		switch {
		case a.Is4():
			v4 = append(v4, a)
		case a.Is6():
			v6 = append(v6, a)
		}
	}
	return slices.DeleteFunc([][]netip.Addr{v4, v6}, func(all []netip.Addr) bool { return len(all) == 0 })
}

// connectionsFor returns how many connections probably take each of several ways. A single pod gets
// few, because servers such as MySQL and SSH count connections that do not log in.
func connectionsFor(ways int) int { return min(max(1, 4*(ways-1)), maxConnections) }

func newTarget(kind Kind, name string, port corev1.ServicePort) *Target {
	t := &Target{Kind: kind, Name: name, Protocol: port.Protocol}
	isDNS := port.Protocol == corev1.ProtocolUDP && port.Port == dnsPort
	if port.Protocol != corev1.ProtocolTCP && !isDNS {
		t.Skip("the test knows only TCP and DNS")
	}
	return t
}

func (p *path) addAddresses(in Input, port corev1.ServicePort, addresses []netip.Addr) {
	ways := p.endpoints.count
	for _, a := range in.Why.Addresses {
		ways = max(ways, len(a.BGP))
		if slices.Contains(addresses, a.Address) && (len(a.BGP) > 0 || a.External) {
			p.isRouted = true
		}
	}
	for _, a := range addresses {
		t := newTarget(Address, a.String(), port)
		t.Address = a
		t.Port = uint16(port.Port)
		t.Wanted = connectionsFor(ways)
		p.addresses = append(p.addresses, t)
		if slices.ContainsFunc(in.Own, func(own netip.Prefix) bool { return own.Contains(a) }) {
			p.isOnLink = true
		}
	}
	p.isBesideNodes = slices.ContainsFunc(in.Own, func(own netip.Prefix) bool {
		hasNode := func(n lb.Node) bool { return slices.ContainsFunc(n.Addresses, own.Contains) }
		return lb.FamilyOf(own.Addr()) == p.family && slices.ContainsFunc(in.Cluster.Objects.Nodes, hasNode)
	})
}

// addClosedPorts adds targets that do not all answer, unless something on the way answers for them.
// A VPN such as sshuttle accepts TCP on all ports. A router redirects port 53 of all addresses.
func (p *path) addClosedPorts(in Input) {
	address := p.addresses[0]
	add := func(a netip.Addr, port uint16) {
		t := &Target{Kind: ClosedPort, Address: a, Port: port, Protocol: address.Protocol, Wanted: 1}
		p.closedPorts = append(p.closedPorts, t)
	}
	isOfNode := in.Cluster.NodeIPs[address.Address] != ""
	switch {
	case address.NotTried != "":
	case address.Port == dnsPort && !p.isOnLink && !isOfNode:
		for _, node := range p.kubelets {
			add(node.Address, dnsPort)
		}
	case address.Protocol == corev1.ProtocolTCP:
		add(address.Address, in.unusedPort())
	}
}

// unusedPort returns a TCP port that no Service has. IANA has not assigned the lowest even ports.
func (in Input) unusedPort() uint16 {
	port := lb.Port{Protocol: string(corev1.ProtocolTCP), Number: unassignedPort}
	hasIt := func(s diagnosis.Service) bool { return slices.Contains(s.Ports, port) }
	for slices.ContainsFunc(in.Cluster.Services, hasIt) {
		port.Number += 2
	}
	return port.Number
}

// nodesFor returns all nodes, those first that say most about clients.
func (in Input) nodesFor(p *path) []lb.Node {
	rank := func(n lb.Node) int {
		switch {
		case in.announces(n.Name):
			return 0
		case in.whyNoClients(p, n) == "":
			return 1
		}
		return 2
	}
	nodes := slices.Clone(in.Cluster.Objects.Nodes)
	if len(nodes) > sampleSize {
		slices.SortStableFunc(nodes, func(a, b lb.Node) int { return rank(a) - rank(b) })
	}
	return nodes
}

func (in Input) announces(node lb.NodeName) bool {
	return slices.ContainsFunc(in.Why.Addresses, func(a diagnosis.Address) bool {
		return a.Layer2 == node || a.OwnedBy == node || slices.Contains(a.BGP, node)
	})
}

// whyNoClients says why a node need not answer, or returns "".
func (in Input) whyNoClients(p *path, n lb.Node) string {
	switch {
	case in.announces(n.Name):
		return ""
	case in.Dead[n.Name]:
		return "does not answer the other nodes"
	case !in.Cluster.Ready[n.Name]:
		return "not Ready"
	case n.Excluded:
		return "excluded from load balancers"
	case p.isLocal && p.endpoints.onNode[n.Name] == 0:
		return "policy Local, and no ready pod is known there"
	}
	return ""
}

func (p *path) addNodes(in Input, port corev1.ServicePort, nodes []lb.Node) {
	if in.Cluster.Lacks("Node") {
		t := newTarget(Node, "all", port)
		t.Skip("you may not list Nodes")
		p.nodes = append(p.nodes, t)
	}
	for _, n := range nodes {
		if in.announces(n.Name) {
			p.announcers = append(p.announcers, n.Name)
		}
		t := newTarget(Node, string(n.Name), port)
		p.nodes = append(p.nodes, t)
		addresses := slices.Concat(n.Addresses, n.ExternalAddresses)
		i := slices.IndexFunc(addresses, func(a netip.Addr) bool { return lb.FamilyOf(a) == p.family })
		if i < 0 {
			t.Skip("the Node has no " + p.family + " address")
			continue
		}
		t.Address = addresses[i]
		t.Port = uint16(port.NodePort)
		t.Wanted = connectionsFor(p.waysFrom(t))
		if port.NodePort == 0 {
			t.Skip("the Service has no node port")
		}
		if why := in.whyNoClients(p, n); why != "" {
			t.Skip(why)
		}
		p.kubelets = append(p.kubelets, &Target{
			Kind: Kubelet, Name: t.Name, Address: t.Address,
			Port: cmp.Or(n.KubeletPort, defaultKubeletPort), Protocol: corev1.ProtocolTCP,
		})
	}
}

// waysFrom returns the number of endpoints to which a node sends connections.
func (p *path) waysFrom(node *Target) int {
	if p.isLocal {
		return p.endpoints.onNode[lb.NodeName(node.Name)]
	}
	return p.endpoints.count
}

// planSecondRound asks for what tells the causes of a failure apart: whether a node answers never
// or sometimes, and whether this machine reaches the nodes at all.
func (p *path) planSecondRound() {
	// One delay may be a slow ARP reply. If it repeats, one of several ways drops packets, and
	// the second packet has taken another.
	for _, t := range slices.Concat(p.addresses, p.nodes) {
		if t.Late > 0 {
			t.Wanted = min(2*t.Tried, maxConnections)
			t.lateFails = true
		}
		mayBeLoss := stalls(t) || len(p.lossesBefore(t)) > 0
		if mayBeLoss && neverAnswers(t) && !t.Greets {
			t.Wanted = max(t.Wanted, connectionsDespiteLoss)
		}
	}
	nodesAnswer := slices.ContainsFunc(p.nodes, answers)
	addressFails := slices.ContainsFunc(p.addresses, fails)
	switch {
	case nodesAnswer && (addressFails || slices.ContainsFunc(p.nodes, fails)):
		for _, t := range p.nodes {
			if p.waysFrom(t) > 1 && !answersSometimes(t) {
				t.Wanted = maxConnections
			}
		}
	case addressFails:
		for _, t := range p.kubelets {
			t.Wanted = 1
		}
	}
}
