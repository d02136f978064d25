package diagnosis

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
)

// heartbeatInterval is how often a kubelet renews its Lease by default. A node has failed at most
// that long after the last renewal. The speakers' reports about it end before most hold times do.
const heartbeatInterval = 10 * time.Second

// ShortenFailover returns the advice for a BGPPeer without BFD, which MetalLB's native mode refuses.
func (c Cluster) ShortenFailover() string {
	if c.RunsMetalLB() {
		return `Set "holdTime: 9s" in the BGPPeer.`
	}
	return `Set "holdTime: 9s" or a bfdProfile in the BGPPeer.`
}

// shortRestartTime is the gracefulRestartTime of the manual's examples.
const shortRestartTime = 30 * time.Second

// IsLongHoldTime reports whether a hold time deserves that advice. With 0, there is no hold timer.
func IsLongHoldTime(hold time.Duration) bool { return hold == 0 || hold > 30*time.Second }

// NeedsHeartbeats reports whether a router may have the routes of a node that has failed.
func (c Cluster) NeedsHeartbeats() bool {
	dead := c.survey().Dead
	return slices.ContainsFunc(c.Sessions, func(s v1beta1.BGPSessionState) bool {
		node := lb.NodeName(s.Status.Node)
		mayStay := waitsForHoldTimer(s.Status) || mayWaitForRestart(s.Status)
		return mayStay && (dead[node] || !c.Ready[node])
	})
}

// waitsForHoldTimer reports whether only the hold timer would tell the router of a power cut.
func waitsForHoldTimer(s v1beta1.BGPSessionStateStatus) bool {
	return s.BGPStatus == string(lb.Established) && s.BFDStatus != string(lb.BFDUp)
}

// mayWaitForRestart reports whether the router can have taken the end of a session for a graceful
// restart. A killed speaker causes that, also with BFD. The statuses then look as after a power cut.
func mayWaitForRestart(s v1beta1.BGPSessionStateStatus) bool {
	routerCan := s.Negotiated == nil || s.Negotiated.RouterOffersGracefulRestart
	return s.BGPStatus == string(lb.Established) && routerCan
}

// whyStaleRoute returns a fault while a router may send the clients of a Service to a dead node.
func (d *Diagnosis) whyStaleRoute(s Service) *fault {
	for _, a := range d.Announcers[s.Key] {
		for _, peer := range a.Peers {
			message := d.describeStaleRoutes(a.Node, peer)
			if message == "" {
				continue
			}
			remedy := "Wait, or clear the session of that node on the router. For the next failure: " +
				d.failoverAdvice(peer)
			return &fault{effect: perhapsFailing, reason: string(lb.NodeDead), message: message, remedy: remedy}
		}
	}
	return nil
}

// failoverAdvice says how the router of a BGPPeer can drop a dead node sooner.
func (d *Diagnosis) failoverAdvice(name lb.PeerName) string {
	p, _ := d.peerNamed(name)
	var advice []string
	switch {
	case p.GracefulRestart && p.BFD != nil: // only the restart time is left to shorten
	case IsLongHoldTime(p.HoldTime):
		advice = append(advice, d.ShortenFailover())
	default:
		advice = append(advice, "BFD is faster, if the router has it.")
	}
	if p.GracefulRestart {
		advice = append(advice, `Run "kubectl herald drain NODE --wait" before you stop a node.`)
		if p.RestartTime > shortRestartTime {
			advice = append(advice, fmt.Sprintf(`Set "gracefulRestartTime: %s".`, shortRestartTime))
		}
	}
	return strings.Join(advice, " ")
}

func (d *Diagnosis) peerNamed(name lb.PeerName) (lb.Peer, bool) {
	for _, p := range d.View.Config.Peers {
		if p.Name == name {
			return p, true
		}
	}
	return lb.Peer{}, false
}

// describeStaleRoutes says for how long a router may still use a node that has failed, or returns "".
func (d *Diagnosis) describeStaleRoutes(node lb.NodeName, name lb.PeerName) string {
	age, isKnown := d.HeartbeatAges[node]
	state := d.describeFailed(node)
	peer, exists := d.peerNamed(name)
	if !isKnown || state == "" || !exists {
		return ""
	}
	text := fmt.Sprintf("%s %s, but the router of BGPPeer %s may still send clients there", node, state, name)
	leftOf := func(timer time.Duration) time.Duration {
		return min(heartbeatInterval+timer-age, timer).Round(time.Second)
	}
	for _, session := range d.known.Sessions[name][node] {
		var limits []string
		var left time.Duration
		if waitsForHoldTimer(session) && d.speakerRan(node) {
			hold, restart := retention(peer, session.Negotiated)
			left = leftOf(hold + restart)
			limit := fmt.Sprintf("%s: the hold time is %s", left, hold)
			switch {
			case hold == 0:
				return text + ", without end: the hold time is 0"
			case left > 0 && restart > 0:
				limits = append(limits, fmt.Sprintf("%s, and graceful restart adds %s", limit, restart))
			case left > 0:
				limits = append(limits, limit)
			}
		}
		ifKilled := leftOf(peer.RestartTime)
		if peer.GracefulRestart && mayWaitForRestart(session) && ifKilled > max(left, 0) {
			const format = "%s if the speaker was killed first: gracefulRestartTime is %s"
			limits = append(limits, fmt.Sprintf(format, ifKilled, peer.RestartTime))
		}
		if len(limits) > 0 {
			return text + " for up to " + strings.Join(limits, "; or for ")
		}
	}
	return ""
}

// speakerRan reports whether a node's speaker may have run until the node failed. Otherwise, its
// sessions were closed, and no hold timer runs.
func (d *Diagnosis) speakerRan(node lb.NodeName) bool {
	return d.Lacks("Pod") || slices.ContainsFunc(d.PodsOf(Speaker), func(pod *corev1.Pod) bool {
		return pod.Spec.NodeName == string(node) && !hasStoppedSpeaker(pod)
	})
}

// describeFailed returns "" unless a node may have failed.
func (d *Diagnosis) describeFailed(node lb.NodeName) string {
	ready, isKnown := d.Ready[node]
	switch {
	case d.mayBeOff(node):
		return "does not answer"
	case isKnown && !ready && d.HeartbeatAges[node] > heartbeatInterval: // else its kubelet lives
		return "is NotReady"
	}
	return ""
}

// retention returns the two times for which a router keeps the routes of a silent node. An older
// speaker reports no negotiated values. They are at most those of the BGPPeer.
func retention(p lb.Peer, n *v1beta1.BGPNegotiated) (hold, restart time.Duration) {
	hold = p.HoldTime
	outlastsHoldTime := p.GracefulRestart && p.RestartNotification
	if n != nil {
		hold = time.Duration(n.HoldTimeSeconds) * time.Second
		outlastsHoldTime = n.GracefulRestartNotification
	}
	if outlastsHoldTime {
		return hold, p.RestartTime
	}
	return hold, 0
}
