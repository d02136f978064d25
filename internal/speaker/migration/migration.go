// Package migration gives connections a second chance while MetalLB's speakers are replaced. It
// runs in a DaemonSet of its own, config/migration, announces nothing, and takes no part in gossip.
// Its rules come before those of Herald's speakers, and end with its pod.
//
//	migration.go  Who forms the ring?
//	problem.go    When is the pod ready, and what does it say otherwise?
//
// # Rare cases: Migration from MetalLB
//
//   - During a migration, a ring forms only in subnets in which the Node objects have an address.
//     If a router reaches the nodes on another link, its connections can break without a warning.
//   - While the DaemonSet herald-migration runs, moved connections wait up to 3 s for a node that
//     dies, because only probes notice that.
package migration

import (
	"context"
	"errors"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/alive/liveness"
	"github.com/herald-lb/herald/internal/config"
	filterpassing "github.com/herald-lb/herald/internal/filter/passing"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/net/link"
	"github.com/herald-lb/herald/internal/plan"
	"github.com/herald-lb/herald/internal/process/wake"
	"github.com/herald-lb/herald/internal/secondchance"
	"github.com/herald-lb/herald/internal/speaker/nodecheck"
	"github.com/herald-lb/herald/internal/speaker/passing"
)

// Command is the first argument that makes the speaker's program run a [Ring].
const Command = "migration"

// daemonSet is the name of the DaemonSet, and the label "app" of its pods.
const daemonSet = "herald-migration"

// CacheOptions returns the options for the cache that a Ring reads.
func CacheOptions(namespace string) cache.Options {
	o := kube.ControllerCache(namespace)
	o.ReaderFailOnMissingInformer = false // the first read starts a watch
	// No one selector matches the pods of this DaemonSet and the speakers of every installer.
	o.ByObject[&corev1.Pod{}] = cache.ByObject{Transform: stripPod}
	return o
}

// stripPod keeps only the labels and the node, because the namespace can have many other pods.
func stripPod(object any) (any, error) {
	if pod, ok := object.(*corev1.Pod); ok {
		pod.Annotations = nil
		pod.ManagedFields = nil
		pod.Spec = corev1.PodSpec{NodeName: pod.Spec.NodeName}
		pod.Status = corev1.PodStatus{}
	}
	return object, nil
}

// Ring is the ring of the nodes that have a pod of the DaemonSet. It stands in for the failure
// detector, and takes every node for alive.
type Ring struct {
	// Loop and Links must be started beside the Ring.
	Loop  *passing.Loop
	Links *link.Watcher

	logger    log.Logger
	node      lb.NodeName
	namespace string
	cache     client.Reader
	keeper    config.Keeper
	started   time.Time

	mu         sync.Mutex
	view       liveness.View
	otherProxy string
	status     lb.SecondChance
	// problem is nil if all connections of this node's pools get their second chance.
	problem error
}

// New returns a Ring.
func New(l log.Logger, s passing.Settings, namespace string, cache client.Reader) *Ring {
	r := &Ring{
		Links: link.New(l, nil), logger: l, node: s.Node, namespace: namespace, cache: cache,
		started: time.Now(), view: liveness.View{Gossips: true}, problem: errStarting,
	}
	// The log of the loop would call a ring without hops "working".
	r.Loop = passing.New(log.NewNopLogger(), s, passing.Dependencies{
		Liveness:   r,
		Filter:     &filterpassing.Client{Socket: s.Socket},
		OtherProxy: r.readOtherProxy,
		Report:     r.setStatus,
	})
	return r
}

var errStarting = errors.New("the second chance has not started yet")

// Start reads the cache and the links each second, until ctx ends.
func (r *Ring) Start(ctx context.Context) error {
	for {
		r.setProblem(r.update(ctx))
		if !wake.Pause(ctx, time.Second) {
			return nil
		}
	}
}

// update passes the present facts to the loop, and returns the problem.
func (r *Ring) update(ctx context.Context) error {
	objects, members, err := r.read(ctx)
	if err != nil {
		return err
	}
	if !r.Links.Ready() {
		return errStarting
	}
	c, _ := r.keeper.Parse(objects) // MetalLB and Herald report the problems
	links := r.Links.Links()
	otherProxy := nodecheck.FindProxy(ctx, links).WithoutSecondChance
	r.mu.Lock()
	defer r.mu.Unlock()
	r.view = viewOf(r.node, members, links)
	r.otherProxy = otherProxy
	r.Loop.SetConfig(secondchance.Config{Config: c, Self: r.node, Links: links}, false)
	if err := checkMembers(c, members); err != nil {
		return err
	}
	return problemOf(r.status, c, r.node, plan.Networks(links))
}

// read returns the configuration, and the members: the nodes with a pod of the DaemonSet. The
// configuration also has the nodes with only a speaker, because clients can enter there. It lacks
// the BGPPeers, which can hold passwords.
func (r *Ring) read(ctx context.Context) (o config.Objects, members []lb.Node, err error) {
	var (
		pools       v1beta1.IPAddressPoolList
		l2          v1beta1.L2AdvertisementList
		bgp         v1beta1.BGPAdvertisementList
		communities v1beta1.CommunityList
		nodes       corev1.NodeList
		pods        corev1.PodList
	)
	err = kube.List(ctx, r.cache, r.namespace, &pools, &l2, &bgp, &communities, &nodes, &pods)
	o = config.Objects{
		Pools: pools.Items, L2Advertisements: l2.Items, BGPAdvertisements: bgp.Items,
		Communities: communities.Items, Node: r.node,
	}
	isMember := map[string]bool{}
	hasSpeaker := map[string]bool{}
	for _, pod := range pods.Items {
		switch {
		case pod.Labels["app"] == daemonSet:
			isMember[pod.Spec.NodeName] = true
		case isSpeaker(pod.Labels):
			hasSpeaker[pod.Spec.NodeName] = true
		}
	}
	for _, node := range nodes.Items {
		if isMember[node.Name] {
			members = append(members, kube.Node(&node))
		}
		if isMember[node.Name] || hasSpeaker[node.Name] {
			o.Nodes = append(o.Nodes, kube.Node(&node))
		}
	}
	return o, members, err
}

// isSpeaker knows the labels of the manifests and of the charts, which MetalLB and Herald share. It
// ignores the label with the name, because the user of a chart can choose that.
func isSpeaker(labels map[string]string) bool {
	return labels["component"] == "speaker" || labels["app.kubernetes.io/component"] == "speaker"
}

// viewOf knows each node by the addresses of its Node that are in a network of this one.
func viewOf(self lb.NodeName, nodes []lb.Node, links []lb.Link) liveness.View {
	v := liveness.View{Gossips: true}
	for _, l := range links {
		v.Links = append(v.Links, liveness.OwnLink{Link: l, Networks: plan.Networks([]lb.Link{l})})
	}
	own := plan.Networks(links)
	for _, node := range nodes {
		known := &liveness.Node{Contact: liveness.Contact{Name: node.Name}}
		for _, address := range slices.Concat(node.Addresses, node.ExternalAddresses) {
			for _, network := range own {
				if network.Contains(address) {
					prefix := netip.PrefixFrom(address, network.Addr.Bits())
					known.Networks = append(known.Networks, lb.Network{Addr: prefix})
				}
			}
		}
		if node.Name == self {
			v.Self = known
		} else {
			v.Others = append(v.Others, known)
		}
	}
	v.Started = v.Self != nil
	return v
}

// InspectNodes calls a function with the nodes of the ring.
func (r *Ring) InspectNodes(inspect func(*liveness.View)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	inspect(&r.view)
}

// Grades returns no results of checks.
func (*Ring) Grades() ownership.Grades { return ownership.Grades{} }

// PresenceChanged returns a channel that never delivers.
func (*Ring) PresenceChanged() <-chan struct{} { return nil }

// Now reads a monotonic clock.
func (r *Ring) Now() liveness.Time { return time.Since(r.started) }

func (r *Ring) readOtherProxy() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.otherProxy
}

func (r *Ring) setStatus(s lb.SecondChance) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.status = s
}

// setProblem logs a new problem. The installer shows the field "problem".
func (r *Ring) setProblem(problem error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	isNew := problem != nil && (r.problem == nil || r.problem.Error() != problem.Error())
	if isNew {
		level.Warn(r.logger).Log("msg", "a migration can break open connections", "problem", problem)
	}
	r.problem = problem
}

// Ready is the readiness check.
func (r *Ring) Ready(*http.Request) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.problem
}
