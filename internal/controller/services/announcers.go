package services

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

// Announcer is a node that reports that it announces a Service.
type Announcer struct {
	Node lb.NodeName
	// Address is valid if the report is about only one address of the Service.
	Address netip.Addr
	// Peers lists the BGP peers to which the node advertises the Service, sorted. It is empty for layer 2.
	Peers []lb.PeerName
	// Unannounced lists the addresses that the node reports as not announced.
	Unannounced []lb.SkippedAddress
}

// Skips reports whether the report leaves out an address, or lists it as not announced.
func (a Announcer) Skips(address netip.Addr) bool {
	if a.Address.IsValid() && address.IsValid() {
		return address != a.Address
	}
	return slices.ContainsFunc(a.Unannounced, func(s lb.SkippedAddress) bool { return s.Address == address })
}

// AnnouncerIndex reads ServiceL2Statuses and ServiceBGPStatuses to learn which nodes announce which Services. There can be one object per node
// and Service, so the index keeps only a few fields of each object.
type AnnouncerIndex struct {
	logger    log.Logger
	client    client.WithWatch
	namespace string
	// claims holds two indexes: one for ServiceL2Statuses and one for ServiceBGPStatuses. It is nil until Start has read all objects.
	claims atomic.Pointer[[]toolscache.Indexer]
}

// NewAnnouncerIndex returns an index that is empty until Start has read the objects.
func NewAnnouncerIndex(l log.Logger, c client.WithWatch, namespace string) *AnnouncerIndex {
	return &AnnouncerIndex{logger: l, client: c, namespace: namespace}
}

// Of returns the nodes that announce the Service: layer 2 nodes first, then BGP nodes, each group sorted by address and name. It returns false until
// Start has read all status objects.
func (a *AnnouncerIndex) Of(key lb.ServiceKey) ([]Announcer, bool) {
	claims := a.claims.Load()
	if claims == nil {
		return nil, false
	}
	var out []Announcer
	for _, kind := range *claims {
		found, _ := kind.ByIndex(byService, key.String()) // the index exists
		for _, c := range found {
			out = append(out, c.(*claim).by)
		}
	}
	slices.SortFunc(out, func(x, y Announcer) int {
		return cmp.Or(cmp.Compare(min(1, len(x.Peers)), min(1, len(y.Peers))), x.Address.Compare(y.Address), cmp.Compare(x.Node, y.Node))
	})
	return out, true
}

// Start watches the status objects until ctx ends. It calls changed() when the announcers of a Service may have changed, and synced()
// when all objects have been read. These callbacks must not block. If RBAC does not permit reading the objects, as with MetalLB's roles, Start waits
// for the permission.
func (a *AnnouncerIndex) Start(ctx context.Context, changed func(lb.ServiceKey), synced func()) {
	readable := kube.AwaitReadable(ctx, a.client, a.namespace, func() {
		level.Info(a.logger).Log("msg", "cannot read ServiceL2Statuses and ServiceBGPStatuses (missing CRD or RBAC permission); Services will not list the nodes that announce them")
	}, &v1beta1.ServiceL2StatusList{}, &v1beta1.ServiceBGPStatusList{})
	if !readable {
		return
	}
	var (
		running sync.WaitGroup
		claims  []toolscache.Indexer
		read    []toolscache.InformerSynced
	)
	defer running.Wait()
	for _, kind := range []client.ObjectList{&v1beta1.ServiceL2StatusList{}, &v1beta1.ServiceBGPStatusList{}} {
		store, informer := a.informer(kind, changed)
		claims = append(claims, store)
		read = append(read, informer.HasSynced)
		running.Go(func() { informer.RunWithContext(ctx) })
	}
	if toolscache.WaitForCacheSync(ctx.Done(), read...) {
		a.claims.Store(&claims)
		synced()
		<-ctx.Done()
		a.claims.Store(nil)
	}
}

// byService names the index that finds the claims for a Service.
const byService = "service"

func (a *AnnouncerIndex) informer(kind client.ObjectList, changed func(lb.ServiceKey)) (toolscache.Indexer, toolscache.Controller) {
	notify := func(o any) {
		if c, ok := o.(*claim); ok && c.by.Node != "" {
			changed(c.service)
		}
	}
	store, informer := toolscache.NewInformerWithOptions(toolscache.InformerOptions{
		ListerWatcher: kube.ListWatch(a.client, kind, client.InNamespace(a.namespace)),
		Transform:     newClaim,
		Indexers: toolscache.Indexers{byService: func(o any) ([]string, error) {
			if c := o.(*claim); c.by.Node != "" {
				return []string{c.service.String()}, nil
			}
			return nil, nil
		}},
		Handler: toolscache.ResourceEventHandlerFuncs{
			AddFunc:    notify,
			UpdateFunc: func(before, now any) { notify(before); notify(now) },
			DeleteFunc: func(o any) { notify(kube.DeletedObject(o)) },
		},
	})
	return store.(toolscache.Indexer), informer
}

// claim is the part of a status object that says which node announces a Service. by.Node is empty while the object has no status yet,
// and for a ServiceBGPStatus without peers.
type claim struct {
	object  string // the name of the status object
	service lb.ServiceKey
	by      Announcer
}

// GetObjectMeta lets an informer store claims instead of objects.
func (c *claim) GetObjectMeta() metav1.Object { return &metav1.ObjectMeta{Name: c.object} }

func newClaim(o any) (any, error) {
	switch o := o.(type) {
	case *v1beta1.ServiceL2Status:
		by := Announcer{Node: kube.Intern(lb.NodeName(o.Status.Node)), Unannounced: skippedOf(o.Status.Unannounced)}
		by.Address, _ = lb.ParseAddress(o.Status.Address)
		return &claim{o.Name, serviceKey(o.Status.ServiceNamespace, o.Status.ServiceName), by}, nil
	case *v1beta1.ServiceBGPStatus:
		c := &claim{object: o.Name, service: serviceKey(o.Status.ServiceNamespace, o.Status.ServiceName)}
		c.by.Unannounced = skippedOf(o.Status.Unannounced)
		for _, p := range o.Status.Peers {
			c.by.Node = kube.Intern(lb.NodeName(o.Status.Node))
			c.by.Peers = append(c.by.Peers, kube.Intern(lb.PeerName(p)))
		}
		return c, nil
	}
	return o, nil
}

func skippedOf(addresses []v1beta1.UnannouncedAddress) []lb.SkippedAddress {
	var out []lb.SkippedAddress
	for _, a := range addresses {
		if addr, err := netip.ParseAddr(a.Address); err == nil {
			out = append(out, lb.SkippedAddress{Address: addr, Reason: lb.Reason(a.Reason), Message: a.Message})
		}
	}
	return out
}

// describeAnnouncers returns a text such as "layer 2: node-a; BGP: node-a, node-b to tor".
func describeAnnouncers(by []Announcer) string {
	var layer2 []string
	var bgp []lb.NodeName
	var peers []lb.PeerName
	for _, a := range by {
		switch {
		case a.Address.IsValid():
			layer2 = append(layer2, string(a.Node)+" for "+a.Address.String())
		case len(a.Peers) == 0:
			layer2 = append(layer2, string(a.Node))
		default:
			bgp = append(bgp, a.Node)
			peers = append(peers, a.Peers...)
		}
	}
	var protocols []string
	if len(layer2) > 0 {
		protocols = append(protocols, "layer 2: "+lb.JoinNames(layer2))
	}
	if len(bgp) > 0 {
		protocols = append(protocols, "BGP: "+lb.JoinNames(bgp)+" to "+lb.JoinNames(lb.SortedSet(peers)))
	}
	return strings.Join(protocols, "; ")
}

func serviceKey(namespace, name string) lb.ServiceKey {
	return lb.ServiceKey{Namespace: kube.Intern(namespace), Name: name}
}
