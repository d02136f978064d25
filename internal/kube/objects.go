package kube

import (
	"context"
	"fmt"
	"math"
	"reflect"
	"strings"

	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/kube/access"
	"github.com/herald-lb/herald/internal/lb"
)

// Scheme returns a scheme with the kinds that Herald uses. A scheme with all Kubernetes kinds would
// take 3 MB.
func Scheme() *runtime.Scheme {
	s := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{
		admissionregistrationv1.AddToScheme, apiextensionsv1.AddToScheme, appsv1.AddToScheme, coordinationv1.AddToScheme, corev1.AddToScheme, discoveryv1.AddToScheme,
		authorizationv1.AddToScheme, networkingv1.AddToScheme, policyv1.AddToScheme, rbacv1.AddToScheme, v1beta1.AddToScheme, v1beta2.AddToScheme,
	} {
		utilruntime.Must(add(s)) // these functions never return an error
	}
	return s
}

// Configuration reads the configuration of the speaker on a node, without the Secrets that BGPPeers
// refer to. If the node name is empty, it reads the configuration of the controller, which also
// includes the Namespaces.
func Configuration(ctx context.Context, r client.Reader, namespace string, node lb.NodeName) (config.Objects, error) {
	o, err := OwnObjects(ctx, r, namespace)
	if err != nil {
		return config.Objects{}, err
	}
	var nodes corev1.NodeList
	var namespaces corev1.NamespaceList
	lists := []client.ObjectList{&nodes}
	if node == "" {
		lists = append(lists, &namespaces)
	}
	if err := List(ctx, r, namespace, lists...); err != nil {
		return config.Objects{}, err
	}
	o.Node, o.Nodes = node, make([]lb.Node, len(nodes.Items))
	for i := range nodes.Items {
		o.Nodes[i] = Node(&nodes.Items[i])
	}
	for i := range namespaces.Items {
		o.Namespaces = append(o.Namespaces, config.Namespace{Name: namespaces.Items[i].Name, Labels: namespaces.Items[i].Labels})
	}
	return o, nil
}

// OwnObjects reads the pools, peers and the other objects of Herald's kinds.
func OwnObjects(ctx context.Context, r client.Reader, namespace string) (config.Objects, error) {
	var (
		pools       v1beta1.IPAddressPoolList
		l2          v1beta1.L2AdvertisementList
		peers       v1beta2.BGPPeerList
		bgp         v1beta1.BGPAdvertisementList
		profiles    v1beta1.BFDProfileList
		communities v1beta1.CommunityList
	)
	err := List(ctx, r, namespace, &pools, &l2, &peers, &bgp, &profiles, &communities)
	return config.Objects{
		Pools: pools.Items, L2Advertisements: l2.Items, Peers: peers.Items, BGPAdvertisements: bgp.Items,
		BFDProfiles: profiles.Items, Communities: communities.Items,
	}, err
}

// AwaitReadable waits until this process may list the given kinds. If RBAC forbids listing or a CRD
// is missing, it calls denied() one time. It returns false if ctx ends first.
func AwaitReadable(ctx context.Context, r client.Reader, namespace string, denied func(), lists ...client.ObjectList) bool {
	return access.Await(ctx, func(ctx context.Context) error {
		for _, list := range lists {
			if err := r.List(ctx, list, client.InNamespace(namespace), client.Limit(1)); err != nil {
				return err
			}
		}
		return nil
	}, denied)
}

// List fills the lists. It lists Nodes and Namespaces in the whole cluster, and other kinds in one
// namespace. If r is a cache, the items share their maps and slices with it: do not change them.
func List(ctx context.Context, r client.Reader, namespace string, lists ...client.ObjectList) error {
	for _, list := range lists {
		var in client.InNamespace
		switch list.(type) {
		case *corev1.NodeList, *corev1.NamespaceList:
		default:
			in = client.InNamespace(namespace)
		}
		if err := r.List(ctx, list, in, client.UnsafeDisableDeepCopy); err != nil {
			return fmt.Errorf("list objects of kind %s: %w", strings.TrimSuffix(reflect.TypeOf(list).Elem().Name(), "List"), err)
		}
	}
	return nil
}

// EachPage passes each page of a list to visit, in a new copy of "empty". The option [client.Limit]
// sets the size of a page. Without it, there is only one page, so r may be a cache.
func EachPage[L client.ObjectList](
	ctx context.Context, r client.Reader, empty L, visit func(L) error, options ...client.ListOption,
) error {
	request := new(client.ListOptions).ApplyOptions(options)
	for {
		page := empty.DeepCopyObject().(L)
		if err := r.List(ctx, page, request); err != nil {
			return err
		}
		request.Continue = page.GetContinue()
		isLast := request.Continue == "" || request.Limit == 0
		if err := visit(page); err != nil || isLast {
			return err
		}
	}
}

// FromWatchCache lets the API server answer a list from its memory. That is faster, and works while
// etcd elects a leader.
//
// An API server fills that cache only at the first request for a CRD. Meanwhile, it reads a list
// with a limit and without selectors from etcd, and tells all other clients to come back in a
// second (KEP-4568). No list reaches this limit.
func FromWatchCache() client.ListOption {
	return &client.ListOptions{Limit: math.MaxInt32, Raw: &metav1.ListOptions{ResourceVersion: "0"}}
}
