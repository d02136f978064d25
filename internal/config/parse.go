package config

import (
	"cmp"
	"iter"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/lb"
)

// Objects is everything that a configuration is compiled from.
type Objects struct {
	Pools             []v1beta1.IPAddressPool
	L2Advertisements  []v1beta1.L2Advertisement
	Peers             []v1beta2.BGPPeer
	BGPAdvertisements []v1beta1.BGPAdvertisement
	BFDProfiles       []v1beta1.BFDProfile
	Communities       []v1beta1.Community
	// Secrets holds the existing Secrets that BGPPeers name in passwordSecret.
	Secrets []Secret
	// Namespaces are matched by namespaceSelectors.
	Namespaces []Namespace
	// Nodes are matched by nodeSelectors.
	Nodes []lb.Node
	// Node is the node of a speaker, and empty in other programs. It limits only which Secrets are
	// needed: a speaker compares its node with the others, so it gets the whole configuration.
	Node lb.NodeName
	// RecordedPools lists the pools from which Services got their addresses. These pools may have
	// been deleted: see [Keeper].
	RecordedPools []string
	Surroundings

	// history is set by a Keeper.
	history history
}

// Kinds returns the kinds of objects that can have problems.
func Kinds() []string {
	return []string{poolKind, l2AdvertisementKind, peerKind, bgpAdvertisementKind, bfdProfileKind, communityKind}
}

// Namespace is a Kubernetes Namespace.
type Namespace struct {
	Name   string
	Labels map[string]string
}

// Secret is the part of a Kubernetes Secret that a BGP session needs.
type Secret struct {
	Name string
	// Type must be kubernetes.io/basic-auth.
	Type string
	// Password is the value of the key "password", or empty.
	Password lb.Secret
	// Empty is true if the Secret has the key "password" with an empty value. The session then uses
	// no TCP MD5 signatures.
	Empty bool
	// Error says why the Secret cannot be read. It is set only if no read has succeeded so far. If
	// Error is set, Type is empty.
	Error string
}

func (s Secret) usable() bool {
	return s.Type == string(corev1.SecretTypeBasicAuth) && (withoutNewline(s.Password) != "" || s.Empty)
}

// Parse compiles the objects. Their order does not matter. Problems are sorted by object and field.
func Parse(o Objects) (lb.Config, []lb.Problem) {
	c, problems, _ := parse(o)
	return c, problems
}

func parse(o Objects) (lb.Config, []lb.Problem, references) {
	var c lb.Config
	var r report
	c.Pools = parsePools(&r, o)
	c.PoolsIncomplete = len(r.problems) > 0
	refs := references{
		BFDProfiles: checkBFDProfiles(&r, o),
		Communities: parseCommunities(&r, o),
		Secrets:     secretsByName(o.Secrets),
		Pools:       poolLabels(o.Pools),
	}
	maps.Copy(refs.Pools, o.history.recordedPools)
	c.L2Advertisements = parseL2Advertisements(&r, o, refs)
	c.Peers = parsePeers(&r, o, refs)
	needed := o.ClusterAddresses(c.Peers)
	for i := range c.Pools {
		c.Pools[i].ClusterAddresses = within(c.Pools[i], needed)
		c.Pools[i].Paused = o.APIAddressesUnknown
	}
	c.BGPAdvertisements = parseBGPAdvertisements(&r, o, refs, prefixesOf(o.Pools, c.Pools))
	slices.SortStableFunc(r.problems, compareProblems)
	return c, r.problems, refs
}

// SelectedNodes returns the sorted names of the nodes that the nodeSelectors of a BGPPeer or
// BGPAdvertisement select. It returns all nodes if the object is of another kind, or if the
// selectors are invalid.
func (o Objects) SelectedNodes(ref lb.ObjectRef) []lb.NodeName {
	for _, p := range o.Peers {
		if ref == refTo(peerKind, &p) {
			return o.selectedBy(p.Spec.NodeSelectors)
		}
	}
	for _, ad := range o.BGPAdvertisements {
		if ref == refTo(bgpAdvertisementKind, &ad) {
			return o.selectedBy(ad.Spec.NodeSelectors)
		}
	}
	return o.selectedBy(nil)
}

// concernsNode returns false for the spec of a BGPPeer or BGPAdvertisement that does not select
// o.Node. If o.Node is empty, it returns true.
func (o Objects) concernsNode(spec any) bool {
	if o.Node == "" {
		return true
	}
	var selectors []v1beta1.LabelSelector
	switch s := spec.(type) {
	case v1beta2.BGPPeerSpec:
		selectors = s.NodeSelectors
	case v1beta1.BGPAdvertisementSpec:
		selectors = s.NodeSelectors
	default:
		return true
	}
	i := slices.IndexFunc(o.Nodes, func(n lb.Node) bool { return n.Name == o.Node })
	if i < 0 {
		return false
	}
	o.Nodes = o.Nodes[i : i+1]
	return len(o.selectedBy(selectors)) > 0
}

func (o Objects) selectedBy(raw []v1beta1.LabelSelector) []lb.NodeName {
	r := (&report{}).forObject(lb.ObjectRef{})
	selectors := r.selectors("", raw)
	if r.invalid {
		selectors = nil
	}
	return selectNodes(selectors, o.Nodes)
}

// Object is a pointer to a configuration object.
type Object interface {
	metav1.Object
	runtime.Object
}

// All yields every object that can have problems.
func (o Objects) All() iter.Seq2[lb.ObjectRef, Object] {
	return func(yield func(lb.ObjectRef, Object) bool) {
		_ = each(poolKind, o.Pools, yield) &&
			each(l2AdvertisementKind, o.L2Advertisements, yield) &&
			each(peerKind, o.Peers, yield) &&
			each(bgpAdvertisementKind, o.BGPAdvertisements, yield) &&
			each(bfdProfileKind, o.BFDProfiles, yield) &&
			each(communityKind, o.Communities, yield)
	}
}

// Filter returns a shallow copy of some objects: their specs still share pointers, slices and maps
// with the originals.
func (o Objects) Filter(keep func(Object) bool) Objects {
	o.Pools = filter(o.Pools, keep)
	o.L2Advertisements = filter(o.L2Advertisements, keep)
	o.Peers = filter(o.Peers, keep)
	o.BGPAdvertisements = filter(o.BGPAdvertisements, keep)
	o.BFDProfiles = filter(o.BFDProfiles, keep)
	o.Communities = filter(o.Communities, keep)
	return o
}

func filter[T any, P object[T]](items []T, keep func(Object) bool) (out []T) {
	for i := range items {
		if keep(P(&items[i])) {
			out = append(out, items[i])
		}
	}
	return out
}

// object is the type constraint for a pointer to a configuration object of type T.
type object[T any] interface {
	*T
	Object
}

// each yields the objects of one kind. It returns false as soon as yield does.
func each[T any, P object[T]](kind string, items []T, yield func(lb.ObjectRef, Object) bool) bool {
	for i := range items {
		if o := P(&items[i]); !yield(refTo(kind, o), o) {
			return false
		}
	}
	return true
}

func refTo(kind string, o metav1.Object) lb.ObjectRef {
	return lb.ObjectRef{Kind: kind, Namespace: o.GetNamespace(), Name: o.GetName()}
}

// byPrecedence sorts objects by precedence in conflicts: objects that are already in use come
// first, and otherwise older objects come first.
func byPrecedence[T any, P object[T]](kind string, items []T, inUse map[lb.ObjectRef]bool) []*T {
	var old, changed []*T
	for i := range items {
		if inUse[refTo(kind, P(&items[i]))] {
			old = append(old, &items[i])
		} else {
			changed = append(changed, &items[i])
		}
	}
	byAge := func(a, b *T) int {
		age := P(a).GetCreationTimestamp().Compare(P(b).GetCreationTimestamp().Time)
		return cmp.Or(age, cmp.Compare(P(a).GetName(), P(b).GetName()))
	}
	slices.SortFunc(old, byAge)
	slices.SortFunc(changed, byAge)
	return append(old, changed...)
}
