package simulator

import (
	"slices"
	"time"
)

// Kind is a kind of fault.
type Kind int

// The kinds. If Fault.Other names a link, 0 is eth0, and odd numbers are the link of the clients.
const (
	PowerCut Kind = iota
	Shutdown
	// CablePulled: if Other/2 is odd, spanning tree blocks the port for a while after the cable is
	// back.
	CablePulled
	PortBlocked
	// SwitchFails: if Other/2 is odd, the ports keep their carrier.
	SwitchFails
	// UplinkFails separates Node, and the node Other, from the rest.
	UplinkFails
	// PingsDropped drops the pings between Node and the node Other.
	PingsDropped
	// Pause: if Other is odd, the node's clock stops, too.
	Pause
	NewMAC
	ProxyStops
	SpeakerCrashes
	SpeakerHangs
	SpeakerRestarts
	RollingRestart
	AllRestart
	Drain
	Cordon
	Prefer
	Unselect
	// PodReplaced starts a pod of the local Service on the node Other, and terminates the pod on Node.
	PodReplaced
	// OtherPodReplaced does the same for the Service with externalTrafficPolicy Cluster.
	OtherPodReplaced
	// PodAdded starts a pod on Node. If Other is odd, it belongs to the local Service.
	PodAdded
	NetworkUnavailable
	// Freeze stops all programs of a node, but not its kernel.
	Freeze
	// LatePodNetwork reboots a node. Its pod network starts at the end of the fault.
	LatePodNetwork
	// APILost hits all nodes if Other is a multiple of 3.
	APILost
	TunnelBlocked
	// AddressToggled removes the spare address of a Service, or adds it. Generate draws only the
	// kinds before this one.
	AddressToggled
	kinds
)

// description says how long a kind of fault can last, and how to inject it. A fault returns its
// repair, or nil if it is not possible right now.
type description struct {
	// name stands for the kind in scenario files.
	name string
	// shortest is the lowest duration that Generate draws.
	shortest time.Duration
	// longest is the highest duration that Generate draws. It may prolong the last faults beyond
	// that.
	longest time.Duration
	// inject begins the fault on a node.
	inject func(*world, *node, Fault) (repair func())
}

func (k Kind) describe() description {
	return [kinds]description{
		PowerCut:           {"PowerCut", 3 * time.Second, 25 * time.Second, (*world).powerCut},
		Shutdown:           {"Shutdown", 3 * time.Second, 25 * time.Second, (*world).shutdown},
		CablePulled:        {"CablePulled", 10 * ms, 20 * time.Second, (*world).pullCable},
		PortBlocked:        {"PortBlocked", 10 * ms, 20 * time.Second, (*world).blockPort},
		SwitchFails:        {"SwitchFails", 10 * ms, 12 * time.Second, (*world).failSwitch},
		UplinkFails:        {"UplinkFails", 10 * ms, 12 * time.Second, (*world).failUplink},
		PingsDropped:       {"PingsDropped", time.Second, 12 * time.Second, (*world).dropPings},
		Pause:              {"Pause", 50 * ms, 3 * time.Second, (*world).pause},
		NewMAC:             {"NewMAC", 0, 0, (*world).newMAC},
		ProxyStops:         {"ProxyStops", time.Second, 40 * time.Second, (*world).stopProxy},
		SpeakerCrashes:     {"SpeakerCrashes", 300 * ms, 12 * time.Second, (*world).crash},
		SpeakerHangs:       {"SpeakerHangs", 100 * ms, 12 * time.Second, (*world).hang},
		SpeakerRestarts:    {"SpeakerRestarts", 300 * ms, 5 * time.Second, (*world).restart},
		RollingRestart:     {"RollingRestart", 3 * time.Second, 12 * time.Second, (*world).rollingRestart},
		AllRestart:         {"AllRestart", 500 * ms, 4 * time.Second, (*world).restartAll},
		Drain:              {"Drain", 100 * ms, 40 * time.Second, (*world).drain},
		Cordon:             {"Cordon", 100 * ms, 40 * time.Second, (*world).cordon},
		Prefer:             {"Prefer", 100 * ms, 40 * time.Second, (*world).prefer},
		Unselect:           {"Unselect", 100 * ms, 40 * time.Second, (*world).unselect},
		PodReplaced:        {"PodReplaced", 500 * ms, 8 * time.Second, (*world).replaceLocalPod},
		OtherPodReplaced:   {"OtherPodReplaced", 100 * ms, 4 * time.Second, (*world).replaceOtherPod},
		PodAdded:           {"PodAdded", 0, 0, (*world).addPod},
		NetworkUnavailable: {"NetworkUnavailable", 100 * ms, 55 * time.Second, (*world).markUnavailable},
		Freeze:             {"Freeze", 100 * ms, 20 * time.Second, (*world).freeze},
		LatePodNetwork:     {"LatePodNetwork", rebootTime, 35 * time.Second, (*world).rebootWithoutPodNetwork},
		APILost:            {"APILost", 100 * ms, 30 * time.Second, (*world).loseAPI},
		TunnelBlocked:      {"TunnelBlocked", 100 * ms, 30 * time.Second, (*world).blockTunnel},
		AddressToggled:     {"AddressToggled", 0, 0, (*world).toggleAddress},
	}[k]
}

func (k Kind) String() string { return k.describe().name }

// takesNode reports whether a fault of this kind needs a failover, if its node has clients.
func (k Kind) takesNode() bool { return k == PowerCut || k == CablePulled || k == PortBlocked }

// isPlanned reports whether an operator or a rollout does this to a working cluster.
func (k Kind) isPlanned() bool {
	return k >= SpeakerRestarts && k <= PodAdded || k == AddressToggled
}

// inject injects a fault of the scenario.
func (w *world) inject(f Fault) {
	before := w.episode
	w.recordEpisode(f.Kind)
	if happened := w.apply(f); !happened {
		w.episode = before
	}
}

// apply carries out a fault, or a part of one. It reports whether that was possible.
func (w *world) apply(f Fault) bool {
	simple := w.active == 0 && w.now >= w.changedAt+settleTime
	n := w.nodes[f.Node%len(w.nodes)]
	expected := w.expectFailover(n, f)
	repair := f.Kind.describe().inject(w, n, f)
	if repair == nil {
		return false
	}
	w.active++
	w.alone = simple
	w.changed()
	if f.Kind.takesNode() {
		w.checkFailover(expected)
	}
	if f.Kind == PowerCut {
		w.checkRemoval(n, expected)
	}
	w.after(f.Lasts, func() {
		repair()
		w.active--
		w.alone = false
		w.changed()
	})
	return true
}

// then returns a repair that tells what it does.
func (w *world) then(n *node, what string, repair func()) func() {
	return func() {
		w.tell("** %s: %s", n.name, what)
		repair()
	}
}

func (w *world) linkOf(f Fault) int { return f.Other % w.links() }

func (w *world) powerCut(n *node, f Fault) func() {
	if n.off || n.paused {
		return nil
	}
	w.tell("** %s loses power", n.name)
	w.hit(n, hitAll, f.Lasts)
	w.stopSpeaker(n, 0)
	n.off = true
	n.proxyStarted = false
	n.frozen = false
	n.rules = [maxAddresses][]pod{}
	n.hadSpeaker = false
	return w.then(n, "boots", func() {
		n.off = false
		w.startSpeaker(n, w.between(time.Second, 3*time.Second))
	})
}

func (w *world) shutdown(n *node, f Fault) func() {
	if !n.speaker.runs() {
		return nil
	}
	w.tell("** %s shuts down", n.name)
	w.hit(n, hitAll, f.Lasts)
	w.leave(n, false, time.Hour)
	boot := func() { w.stopSpeaker(n, 0) }
	w.after(600*ms, func() {
		if repair := w.powerCut(n, f); repair != nil {
			boot = repair
			w.changed()
		}
	})
	return func() { boot() }
}

func (w *world) pullCable(n *node, f Fault) func() {
	link := w.linkOf(f)
	w.tell("** %s: the cable of %s is pulled", n.name, linkNames[link])
	w.hit(n, hitAll, f.Lasts)
	n.ports[link].unplugged++
	return w.then(n, "the cable of "+linkNames[link]+" is back", func() {
		n.ports[link].unplugged--
		if f.Other/2%2 == 1 {
			if w.alone && link == w.clientLink() {
				w.checkBlockedPort(n)
			}
			w.apply(Fault{Kind: PortBlocked, Node: n.index, Other: link, Lasts: w.between(0, 4*time.Second)})
		}
	})
}

func (w *world) blockPort(n *node, f Fault) func() {
	link := w.linkOf(f)
	w.tell("** %s: the switch port of %s stops forwarding", n.name, linkNames[link])
	w.hit(n, hitAll, f.Lasts)
	n.ports[link].blocked++
	return w.then(n, "the switch port of "+linkNames[link]+" forwards again", func() { n.ports[link].blocked-- })
}

func (w *world) failSwitch(_ *node, f Fault) func() {
	link := w.linkOf(f)
	count := &w.switchOff[link]
	if f.Other/2%2 == 1 {
		count = &w.switchStuck[link]
	}
	w.tell("** the switch of %s fails; its ports keep their carrier: %t", linkNames[link], f.Other/2%2 == 1)
	for _, n := range w.nodes {
		w.hit(n, hitAll, f.Lasts)
	}
	*count++
	return func() {
		w.tell("** the switch of %s works again", linkNames[link])
		*count--
	}
}

func (w *world) failUplink(n *node, f Fault) func() {
	if slices.ContainsFunc(w.nodes, func(n *node) bool { return n.behindUplink }) {
		return nil
	}
	other := w.nodes[f.Other%len(w.nodes)]
	w.tell("** the switch of %s and %s loses its uplink", n.name, other.name)
	w.hit(n, hitAll, f.Lasts)
	w.hit(other, hitAll, f.Lasts)
	n.behindUplink = true
	other.behindUplink = true
	return w.then(n, "the uplink is back", func() {
		n.behindUplink = false
		other.behindUplink = false
	})
}

func (w *world) dropPings(n *node, f Fault) func() {
	other := w.nodes[f.Other%len(w.nodes)]
	if other == n || len(w.filtered) > 0 {
		return nil
	}
	w.tell("** pings between %s and %s are dropped", n.name, other.name)
	w.filtered = [][2]*node{{n, other}}
	return func() {
		w.tell("** pings pass again")
		w.filtered = nil
	}
}

func (w *world) pause(n *node, f Fault) func() {
	if n.off || n.paused {
		return nil
	}
	w.tell("** %s pauses; its clock stops: %t", n.name, f.Other%2 == 1)
	tolerated := f.Lasts <= w.Tolerance-100*ms && !w.oldSpeakerRuns() && w.now >= w.pausedUntil+time.Second
	if !tolerated {
		w.hit(n, hitAll, f.Lasts)
	}
	n.paused = true
	w.pausedUntil = w.now + f.Lasts
	return w.then(n, "continues", func() {
		n.paused = false
		if f.Other%2 == 1 {
			n.clockBehind += f.Lasts
		}
	})
}

func (w *world) newMAC(n *node, f Fault) func() {
	if !n.speaker.hasStarted() || w.oldSpeakerRuns() {
		return nil
	}
	w.tell("** %s: %s gets a new MAC address", n.name, linkNames[w.linkOf(f)])
	w.hit(n, hitAll, 0)
	n.ports[w.linkOf(f)].mac[3]++
	return func() {}
}

func (w *world) crash(n *node, f Fault) func() {
	if !n.speaker.runs() {
		return nil
	}
	w.tell("** %s: the speaker crashes", n.name)
	w.closeConnections(n)
	w.stopSpeaker(n, f.Lasts)
	return func() {}
}

func (w *world) restart(n *node, f Fault) func() {
	if !n.speaker.runs() || n.apiLost > 0 {
		return nil
	}
	w.tell("** %s: the speaker's pod is deleted", n.name)
	w.speakerEnds(n.speaker)
	w.leave(n, true, f.Lasts)
	return func() {}
}

func (w *world) rollingRestart(first *node, f Fault) func() {
	each := f.Lasts / time.Duration(len(w.nodes))
	for i := range w.nodes {
		w.after(time.Duration(i)*(each+700*ms), func() { w.apply(Fault{Kind: SpeakerRestarts, Node: first.index + i, Lasts: each}) })
	}
	return func() {}
}

func (w *world) restartAll(_ *node, f Fault) func() {
	for _, n := range w.nodes {
		w.after(w.between(0, 30*ms), func() { w.apply(Fault{Kind: SpeakerRestarts, Node: n.index, Lasts: w.between(100*ms, f.Lasts)}) })
	}
	return func() {}
}

// set changes a flag of a Node, and returns the function that changes it back.
func (w *world) set(n *node, flag *bool, what string) func() {
	if *flag || !w.apiWorks() {
		return nil
	}
	w.tell("** %s is %s", n.name, what)
	*flag = true
	w.configChanged()
	return w.then(n, "is no longer "+what, func() {
		*flag = false
		w.configChanged()
	})
}

func (w *world) drain(n *node, _ Fault) func() {
	return w.set(n, &w.objects[n.index].Excluded, "drained")
}

func (w *world) cordon(n *node, _ Fault) func() {
	return w.set(n, &w.objects[n.index].Cordoned, "cordoned")
}

// choose names a node in the L2Advertisement, and returns the function that removes it.
func (w *world) choose(n *node, field **node, what string) func() {
	if *field != nil || !w.apiWorks() {
		return nil
	}
	w.tell("** the L2Advertisement %s %s", what, n.name)
	*field = n
	w.configChanged()
	return w.then(n, "the L2Advertisement is as before", func() {
		*field = nil
		w.configChanged()
	})
}

func (w *world) prefer(n *node, _ Fault) func() { return w.choose(n, &w.preferred, "prefers") }

func (w *world) unselect(n *node, _ Fault) func() {
	return w.choose(n, &w.unselected, "no longer selects")
}
