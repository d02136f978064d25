package kube

import (
	"maps"
	"strings"
	"unique"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/lb"
)

// everywhere is the setting that caches a kind in all namespaces. Do not use [cache.AllNamespaces]
// for that: each read would then look up the kind, and each list would copy all objects twice.
var everywhere = map[string]cache.Config{}

// ControllerCache returns the cache options of the controller. It caches all Services, Nodes and
// Namespaces. It caches other kinds only in Herald's namespace.
func ControllerCache(namespace string) cache.Options {
	return cache.Options{
		DefaultTransform:            strip,
		ReaderFailOnMissingInformer: true,
		DefaultNamespaces:           map[string]cache.Config{namespace: {}},
		ByObject: map[client.Object]cache.ByObject{
			&corev1.Service{}: {Namespaces: everywhere},
			&corev1.Node{}:    {Transform: stripNode},
		},
	}
}

// CacheOptions returns the cache options of a speaker. A speaker caches only its own status
// objects, not the status objects of other nodes. It reads Services and EndpointSlices with a
// [Mirror].
func CacheOptions(namespace string, r Reporter) cache.Options {
	ours := map[string]cache.Config{namespace: {}}
	own := cache.ByObject{Namespaces: ours, Field: fields.OneTermEqualSelector("metadata.name", r.Name)}
	ofNode := cache.ByObject{Namespaces: ours, Label: labels.SelectorFromSet(StatusLabelsOfNode(lb.NodeName(r.Node))), Transform: stripStatus}
	return cache.Options{
		DefaultTransform:            strip,
		ReaderFailOnMissingInformer: true,
		DefaultNamespaces:           ours, // also for kinds whose CRD is created later
		ByObject: map[client.Object]cache.ByObject{
			&corev1.Node{}:                {Transform: stripNodeFor(r.Node)},
			&v1beta1.ConfigurationState{}: own,
			&v1beta1.ServiceL2Status{}:    ofNode,
			&v1beta1.ServiceBGPStatus{}:   ofNode,
			&v1beta1.BGPSessionState{}:    ofNode,
		},
	}
}

// NewCache creates the cache of a speaker, even if the CRD of a status kind is missing. When the
// CRD appears, the cache uses the selectors for that kind. Without the selectors, the speaker would
// treat the objects of other nodes as its own leftovers, and delete them.
func NewCache(cfg *rest.Config, o cache.Options) (cache.Cache, error) {
	known := map[schema.GroupKind]*meta.RESTMapping{}
	for object := range o.ByObject {
		kind, err := apiutil.GVKForObject(object, o.Scheme)
		if err != nil {
			return nil, err
		}
		if kind.Group == v1beta1.GroupVersion.Group {
			resource, _ := meta.UnsafeGuessKindToResource(kind)
			known[kind.GroupKind()] = &meta.RESTMapping{Resource: resource, GroupVersionKind: kind, Scope: meta.RESTScopeNamespace}
		}
	}
	o.Mapper = knownKinds{o.Mapper, known}
	return cache.New(cfg, o)
}

// knownKinds is a RESTMapper that asks the API server only about kinds that are not in the map "known".
type knownKinds struct {
	meta.RESTMapper
	known map[schema.GroupKind]*meta.RESTMapping
}

// RESTMapping returns the resource of a kind.
func (m knownKinds) RESTMapping(kind schema.GroupKind, versions ...string) (*meta.RESTMapping, error) {
	if mapping, ok := m.known[kind]; ok {
		return mapping, nil
	}
	return m.RESTMapper.RESTMapping(kind, versions...)
}

// strip removes the fields that Herald never reads. These fields make up most of an object. It also
// interns the strings of conditions, which thousands of Services have in common.
func strip(obj any) (any, error) {
	switch o := obj.(type) {
	case *corev1.Node:
		o.Status.Images = nil
		o.ManagedFields = nil
	case *corev1.Service:
		o.ManagedFields = foreignIngress(o.ManagedFields)
		for i := range o.Status.Conditions {
			c := &o.Status.Conditions[i]
			c.Type = Intern(c.Type)
			c.Status = Intern(c.Status)
			c.Reason = Intern(c.Reason)
			c.Message = Intern(c.Message)
		}
	case client.Object:
		o.SetManagedFields(nil)
	}
	return obj, nil
}

// Intern returns a string that shares its memory with equal strings.
func Intern[S ~string](text S) S { return unique.Make(text).Value() }

// stripNode keeps only these parts of a Node: the labels, the pause tolerance, spec.unschedulable,
// the pod ranges, the addresses, the port of the kubelet, and the type and status of each
// condition. It drops the heartbeat times.
func stripNode(obj any) (any, error) {
	if o, ok := obj.(*corev1.Node); ok {
		conditions := make([]corev1.NodeCondition, len(o.Status.Conditions))
		for i, c := range o.Status.Conditions {
			conditions[i] = corev1.NodeCondition{Type: c.Type, Status: c.Status}
		}
		tolerance, annotated := o.Annotations[PauseTolerance]
		o.Annotations = nil
		if annotated {
			o.Annotations = map[string]string{PauseTolerance: tolerance}
		}
		o.Spec = corev1.NodeSpec{Unschedulable: o.Spec.Unschedulable, PodCIDRs: o.Spec.PodCIDRs}
		o.Status = corev1.NodeStatus{Conditions: conditions, Addresses: o.Status.Addresses, DaemonEndpoints: o.Status.DaemonEndpoints}
	}
	return strip(obj)
}

// stripNodeFor is like stripNode, but keeps more of one node: its taints, and the beginnings of its
// annotations. A BGPPeer may name any of them.
func stripNodeFor(own string) func(any) (any, error) {
	return func(obj any) (any, error) {
		o, ok := obj.(*corev1.Node)
		if !ok || o.Name != own {
			return stripNode(obj)
		}
		annotations := shortAnnotations(o)
		taints := o.Spec.Taints
		stripped, err := stripNode(o)
		o.Spec.Taints = taints
		if annotations != nil {
			maps.Copy(annotations, o.Annotations)
			o.Annotations = annotations
		}
		return stripped, err
	}
}

func stripForSpeaker(obj any) (any, error) {
	if _, ok := obj.(*corev1.Service); ok {
		return stripService(obj)
	}
	return stripEndpoints(obj)
}

// stripService keeps only the fields that decide which node announces a Service, whose pings it
// answers, and how it checks kube-proxy's rules. It drops all other annotations, because kubectl's
// last-applied annotation is as large as the object. Of the conditions, it keeps the records that a
// speaker reads.
func stripService(obj any) (any, error) {
	if o, ok := obj.(*corev1.Service); ok {
		maps.DeleteFunc(o.Annotations, func(name, _ string) bool {
			ours := strings.HasPrefix(name, prefix) || strings.HasPrefix(name, legacyPrefix)
			return !ours && name != corev1.AnnotationLoadBalancerSourceRangesKey
		})
		o.Status.Conditions = recordsOf(o)
		o.Namespace = Intern(o.Namespace)
		o.OwnerReferences = nil
		o.Finalizers = nil
		o.Spec = corev1.ServiceSpec{
			Type: o.Spec.Type, LoadBalancerClass: o.Spec.LoadBalancerClass, ExternalTrafficPolicy: o.Spec.ExternalTrafficPolicy,
			HealthCheckNodePort: o.Spec.HealthCheckNodePort, TrafficDistribution: o.Spec.TrafficDistribution, Ports: o.Spec.Ports,
			LoadBalancerSourceRanges: o.Spec.LoadBalancerSourceRanges, ClusterIPs: o.Spec.ClusterIPs,
		}
	}
	return strip(obj)
}

// recordsOf returns the conditions from which [Service] learns something that the rest of the
// object does not say.
func recordsOf(svc *corev1.Service) []metav1.Condition {
	needed := map[string]bool{HomeNodes: true, AddressAssigned: overwritten(svc) || otherPools(svc) != nil}
	if nodePool(svc) != "" {
		needed = map[string]bool{NodeAddresses: true}
	}
	return lb.Filter(svc.Status.Conditions, func(c metav1.Condition) bool { return needed[c.Type] })
}

// stripEndpoints keeps only the ports, and the node, the first address, the conditions and the
// hints of each endpoint.
func stripEndpoints(obj any) (any, error) {
	if o, ok := obj.(*discoveryv1.EndpointSlice); ok {
		o.Namespace = Intern(o.Namespace)
		o.Annotations = nil
		o.OwnerReferences = nil
		maps.DeleteFunc(o.Labels, func(name, _ string) bool { return name != discoveryv1.LabelServiceName })
		for i, e := range o.Endpoints {
			o.Endpoints[i] = discoveryv1.Endpoint{
				Addresses: e.Addresses[:min(1, len(e.Addresses))],
				NodeName:  e.NodeName, Conditions: e.Conditions, Hints: e.Hints,
			}
		}
	}
	return strip(obj)
}

func stripStatus(obj any) (any, error) {
	if o, ok := obj.(client.Object); ok {
		o.SetLabels(nil)
	}
	return strip(obj)
}
