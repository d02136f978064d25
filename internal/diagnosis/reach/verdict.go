package reach

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/internal/lb"
)

// Part names where connections fail.
type Part string

// The parts, from the client to the pod.
const (
	PartAddress     Part = "address"    // ARP, the route, or a filter in front of the nodes
	PartLink        Part = "link"       // a link that loses some packets
	PartNode        Part = "node"       // the proxy or the firewall of a node
	PartPodNetwork  Part = "podNetwork" // the way from a node to the pods of another
	PartPodAccess   Part = "podAccess"  // a policy, or a server that listens only on loopback
	PartApplication Part = "application"
)

// skipped is the outcome of a path that no test from this machine could try. Other paths can pass.
const skipped Outcome = "skipped"

// finding is the result for one path.
type finding struct {
	path         string
	outcome      Outcome
	part         Part
	text, remedy string
}

func wasTried(t *Target) bool         { return t.Tried > 0 }
func answers(t *Target) bool          { return t.Answered > 0 }
func fails(t *Target) bool            { return t.Answered < t.Tried }
func answersSometimes(t *Target) bool { return answers(t) && fails(t) }
func neverAnswers(t *Target) bool     { return wasTried(t) && !answers(t) }
func losesPackets(t *Target) bool     { return t.Answered+t.Refused < t.Tried }
func refuses(t *Target) bool          { return t.Refused > 0 }
func stalls(t *Target) bool           { return t.Stalled > 0 }
func alwaysStalls(t *Target) bool     { return stalls(t) && !answers(t) }
func replies(t *Target) bool          { return answers(t) || refuses(t) || stalls(t) }

func namesOf(all []*Target, matches func(*Target) bool) (out []string) {
	for _, t := range all {
		if matches(t) {
			out = append(out, t.Name)
		}
	}
	return out
}

func skipAll(all []*Target, why string) {
	for _, t := range all {
		t.Skip(why)
	}
}

// dropMisleadingResults skips the targets that fail only because of the place or the method of
// the test. They are tried first, because this machine cannot know about NAT on the way.
func (p *path) dropMisleadingResults(in Input) {
	overNetwork := slices.Concat(p.addresses, p.nodes)
	hasRoute := func(t *Target) bool { return t.Address.IsValid() && in.Source(t.Address).IsValid() }
	if !slices.ContainsFunc(overNetwork, hasRoute) {
		skipAll(overNetwork, "this machine has no route")
	}
	for _, t := range p.addresses {
		source := in.Source(t.Address)
		if neverAnswers(t) && excludes(in.Service.Spec.LoadBalancerSourceRanges, source) {
			t.Skip(fmt.Sprintf("loadBalancerSourceRanges exclude this machine (%s)", source))
			p.isFiltered = true
		}
	}
	if p.isIntercepted() {
		for _, t := range p.addresses {
			if !fails(t) {
				t.Skip("a closed port answers, too")
			}
		}
		return
	}
	if p.onlyAddressesAnswer() {
		return
	}
	// An address that answers proves that a node forwards, whatever its node port does.
	if slices.ContainsFunc(p.addresses, answers) && !slices.ContainsFunc(p.nodes, answers) {
		skipAll(p.nodes, "no node port is open to this machine")
	}
	// A port-forward connects to loopback. A server may listen only on the address of its pod.
	if slices.ContainsFunc(overNetwork, answers) && !slices.ContainsFunc(p.pods, answers) {
		skipAll(p.pods, "the server does not listen on loopback, as a port-forward needs")
	}
}

// isIntercepted reports whether something on the way answers, so that answers prove nothing.
func (p *path) isIntercepted() bool {
	return len(p.closedPorts) > 0 && !slices.ContainsFunc(p.closedPorts, fails)
}

// onlyAddressesAnswer reports whether the nodes contradict the addresses, and no pod supports them.
func (p *path) onlyAddressesAnswer() bool {
	addressesAnswer := slices.ContainsFunc(p.addresses, answers) && !slices.ContainsFunc(p.addresses, fails)
	othersAnswer := slices.ContainsFunc(slices.Concat(p.nodes, p.pods), answers)
	return addressesAnswer && !othersAnswer && slices.ContainsFunc(p.nodes, refuses)
}

// excludes follows kube-proxy, which applies only the ranges of the client's IP family.
func excludes(ranges []string, source netip.Addr) bool {
	isLimited := false
	for _, text := range ranges {
		prefix, err := netip.ParsePrefix(strings.TrimSpace(text))
		if err != nil || prefix.Addr().BitLen() != source.BitLen() {
			continue
		}
		if prefix.Contains(source) {
			return false
		}
		isLimited = true
	}
	return isLimited
}

func (p *path) failure(part Part, text, remedy string) finding {
	return finding{p.name, Failed, part, text, remedy}
}

func (p *path) noVerdict(text, remedy string) finding {
	return finding{p.name, NoVerdict, "", text, remedy}
}

// judge begins at the pods, because a part also fails when one behind it does.
func (p *path) judge() finding {
	const avoidInterception = "A VPN such as sshuttle, a proxy, or a router that redirects DNS " +
		"may answer in place of the Service. Test without it, or from the nodes' network."
	reachesNodes := slices.ContainsFunc(slices.Concat(p.nodes, p.kubelets), replies)
	isInside := reachesNodes || p.isOnLink || slices.ContainsFunc(p.addresses, replies)
	clientsFail := isInside && slices.ContainsFunc(slices.Concat(p.addresses, p.nodes), fails)
	switch {
	case p.endpoints.areKnown && p.endpoints.count == 0:
		return p.failure(PartApplication, "no ready pod matches its selector and this port",
			"Check that the pods are Ready, and that the Service's selector and targetPort match them.")
	case p.lossExplains():
		return p.judgeLoss()
	case slices.ContainsFunc(p.addresses, alwaysStalls):
		text := "connections to " + lb.JoinNames(namesOf(p.addresses, alwaysStalls)) + " open, and then hang"
		return p.failure(PartAddress, text, "Look for a stateful firewall that the requests pass, "+
			`but the replies do not: see "Stateful firewalls" in the documentation of routers.`)
	case p.onlyAddressesAnswer():
		return p.noVerdict("the address answers, but the nodes refuse connections",
			"Check the Service's targetPort and the application. "+avoidInterception)
	case slices.ContainsFunc(p.pods, fails):
		return p.judgePods(clientsFail)
	case slices.ContainsFunc(p.nodes, fails) && reachesNodes:
		return p.judgeNodes()
	case slices.ContainsFunc(p.addresses, fails):
		return p.judgeAddresses(isInside)
	case p.isFiltered:
		return p.noVerdict("its loadBalancerSourceRanges exclude this machine",
			"Add this machine to the ranges, or run the test on a machine that they permit.")
	case p.isIntercepted():
		closed := p.closedPorts[0]
		text := fmt.Sprintf("port %d of %s should be closed, but answers", closed.Port, closed.Address)
		return p.noVerdict(text, avoidInterception)
	case !slices.ContainsFunc(p.addresses, wasTried):
		return finding{path: p.name, outcome: skipped, text: p.addresses[0].NotTried}
	}
	return finding{path: p.name, outcome: Passed}
}

// judgePods needs a second sign if all pods refuse, because a port-forward connects to loopback.
func (p *path) judgePods(clientsFail bool) finding {
	port := p.pods[slices.IndexFunc(p.pods, fails)].Port
	if !slices.ContainsFunc(p.pods, answers) {
		text := fmt.Sprintf("no pod accepts connections on port %d", port)
		remedy := "Compare the Service's targetPort with the port on which the application listens."
		if clientsFail {
			return p.failure(PartApplication, text, remedy)
		}
		return p.noVerdict(text+" from a port-forward, which connects to loopback", remedy+
			" If it listens only on its pod's address, test from the clients' network, without a VPN.")
	}
	text := fmt.Sprintf("port %d is closed in %s", port, lb.JoinNames(namesOf(p.pods, fails)))
	return p.failure(PartApplication, text,
		"Check the application there, and the Service's selector. A readiness probe keeps clients away.")
}

func (p *path) judgeNodes() finding {
	checkPodNetwork := p.dnsAdvice() + "Check the pod network: its plugin, " +
		"a firewall for its tunnel (often UDP 8472 or 4789), and NetworkPolicies."
	sometimes := namesOf(p.nodes, answersSometimes)
	isRefused := !slices.ContainsFunc(p.nodes, losesPackets)
	switch {
	case !slices.ContainsFunc(p.nodes, answers):
		return p.podAccess("no node passes a connection to a pod", isRefused)
	case slices.ContainsFunc(p.nodes, p.missesOwnPods): // the others then miss these pods, too
		return p.nodeFailure()
	case len(sometimes) > 0 && (isRefused || p.isLocal):
		return p.podAccess("some pods accept no connection from "+lb.JoinNames(sometimes), isRefused)
	case len(sometimes) > 0:
		text := "only a share of the connections through " + lb.JoinNames(sometimes) + " reaches a pod"
		return p.failure(PartPodNetwork, text, checkPodNetwork)
	case !isRefused && p.onlyNodesWithPodsAnswer():
		return p.failure(PartPodNetwork, "only the node with the pods answers", checkPodNetwork)
	}
	return p.nodeFailure()
}

// missesOwnPods reports whether a node never answers, although several of its connections must
// have gone to its own pods, for which it needs no pod network.
func (p *path) missesOwnPods(node *Target) bool {
	const several = 4
	own := p.endpoints.onNode[lb.NodeName(node.Name)]
	return neverAnswers(node) && own > 0 && node.Tried*own >= several*p.waysFrom(node)
}

func (p *path) nodeFailure() finding {
	text := "no connection passes " + lb.JoinNames(namesOf(p.nodes, neverAnswers))
	if slices.ContainsFunc(p.addresses, answers) && !slices.ContainsFunc(p.addresses, fails) {
		text += "; the address has answered, but clients may fail once they are sent there"
	} else {
		text += ", but other nodes answer"
	}
	remedy := "Check kube-proxy, the firewall and IP forwarding there"
	lacksPod := func(t *Target) bool { return neverAnswers(t) && !p.hasPod(t) }
	switch {
	case p.isLocal:
		remedy += ", and then the pods there"
	case slices.ContainsFunc(p.nodes, lacksPod):
		remedy += ", and then the pod network"
	}
	return p.failure(PartNode, text, remedy+".")
}

func (p *path) hasPod(node *Target) bool { return p.endpoints.onNode[lb.NodeName(node.Name)] > 0 }

// onlyNodesWithPodsAnswer needs two failing nodes. A single one may as well have its own fault.
func (p *path) onlyNodesWithPodsAnswer() bool {
	contradicts := func(t *Target) bool { return wasTried(t) && answers(t) != p.hasPod(t) }
	isOneNode := len(p.endpoints.onNode) == 1
	return isOneNode && len(namesOf(p.nodes, fails)) > 1 && !slices.ContainsFunc(p.nodes, contradicts)
}

// podAccess describes pods that get no connection from the nodes.
func (p *path) podAccess(text string, isRefused bool) finding {
	if !slices.ContainsFunc(p.pods, answers) {
		remedy := "Check the Service's targetPort, the application, NetworkPolicies, " +
			"and that the nodes' firewall permits forwarded packets."
		if !isRefused {
			remedy = p.dnsAdvice() + remedy
		}
		return p.failure("", text+", and the pods were not tried", remedy)
	}
	remedy := "Look for a NetworkPolicy that drops the connections, " +
		"and check that the nodes' firewall permits forwarded packets."
	if isRefused {
		wildcard := `"0.0.0.0"`
		if p.addresses[0].Address.Is6() {
			wildcard = `"::" ("0.0.0.0" covers only IPv4)`
		}
		remedy = "Check that the server listens on " + wildcard + ", not only on loopback. " +
			"Then look at NetworkPolicies, the nodes' firewall and kube-proxy."
	}
	return p.failure(PartPodAccess, text+", although the pods answer a port-forward", remedy)
}

func (p *path) judgeAddresses(isInside bool) finding {
	failing := lb.JoinNames(namesOf(p.addresses, fails))
	text := "connections to " + failing + " fail"
	if slices.ContainsFunc(p.addresses, answersSometimes) {
		text = "some " + text
	}
	switch {
	case !isInside:
		return p.noVerdict("nothing answers, so this machine may be outside the nodes' network",
			"Run the test on a machine in the network of the clients.")
	case !slices.ContainsFunc(p.nodes, answers):
		return p.failure("", text+", and no node port shows where",
			"Check ARP or the route for the address, then the nodes' firewall and NetworkPolicies."+p.routerAdvice())
	}
	remedy := "Check the router's route to the address, and filters between this machine and the nodes."
	if p.isOnLink {
		remedy = `Check who answers ARP or NDP, as root: "kubectl herald doctor --from-lan INTERFACE". ` +
			"Then look for a filter in front of the nodes."
	}
	remedy += p.routerAdvice()
	if len(p.announcers) > 0 {
		remedy += fmt.Sprintf(" The firewall of %s must also permit port %d, not only the node port.",
			lb.JoinNames(p.announcers), p.addresses[0].Port)
	}
	return p.failure(PartAddress, "the nodes answer, but "+text, remedy)
}

// dnsAdvice returns a sentence to begin a remedy, or "". Over UDP, a server can choose to be silent.
func (p *path) dnsAdvice() string {
	if p.addresses[0].Protocol != corev1.ProtocolUDP { // the test tries no other UDP than DNS
		return ""
	}
	return "The DNS server may answer only its pod's subnet: in Pi-hole, set the listening mode ALL. "
}

// routerAdvice returns sentences to append to a remedy, or "".
func (p *path) routerAdvice() string {
	if !p.isRouted || p.isOnLink {
		return ""
	}
	advice := " If the router lacks the route, check its import filter."
	if p.isBesideNodes { // routers redirect only within one network (RFC 1812, section 5.2.7.2)
		advice += " This machine is in the nodes' network, so an ICMP redirect may still lead it to a former node: " +
			`"ip route get ADDRESS" shows that. Turn off redirects on the router.`
	}
	return advice
}
