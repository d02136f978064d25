package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	apiextensionsv1 "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/diagnosis/clusterreader"
	"github.com/herald-lb/herald/internal/diagnosis/doctor"
	"github.com/herald-lb/herald/internal/kube/access"
	"github.com/herald-lb/herald/internal/lb"
)

// webhookNames returns the names of the ValidatingWebhookConfiguration and of its Service. Only a
// kustomization changes them.
func webhookNames(c diagnosis.Cluster) (configuration, service string) {
	var names map[string]string
	if pod := c.PodOf("controller"); pod != nil {
		names = pod.Annotations
	}
	return cmp.Or(names["herald-lb.io/webhook-configuration"], "metallb-webhook-configuration"),
		cmp.Or(names["herald-lb.io/webhook-service"], "metallb-webhook-service")
}

// withSurroundings stores the result of readSurroundings in s.
func withSurroundings(s *doctor.Surroundings) readStep {
	return func(ctx context.Context, r *clusterreader.Reader) (err error) {
		*s, err = readSurroundings(ctx, r)
		return err
	}
}

// readSurroundings reads the objects that the command "doctor" checks. If the user may not read an
// object, its field in the result stays nil.
func readSurroundings(ctx context.Context, r *clusterreader.Reader) (doctor.Surroundings, error) {
	var (
		out       doctor.Surroundings
		cilium    corev1.ConfigMap
		webhook   admissionv1.ValidatingWebhookConfiguration
		pools     apiextensionsv1.CustomResourceDefinition
		pods      corev1.PodList
		endpoints discoveryv1.EndpointSliceList
		leases    coordinationv1.LeaseList
		crds      metav1.PartialObjectMetadataList
	)
	crds.SetGroupVersionKind(apiextensionsv1.SchemeGroupVersion.WithKind("CustomResourceDefinitionList"))
	webhookConfiguration, webhookService := webhookNames(r.Cluster)
	for _, query := range []struct {
		namespace, name string
		object          client.Object
		found           func()
	}{
		{"kube-system", "cilium-config", &cilium, func() { out.CiliumConfiguration = &cilium }},
		{"", webhookConfiguration, &webhook, func() { out.Webhook = &webhook }},
		{"", "ipaddresspools." + v1beta1.GroupVersion.Group, &pools, func() { out.PoolCRD = &pools }},
	} {
		err := r.Get(ctx, types.NamespacedName{Namespace: query.namespace, Name: query.name}, query.object)
		switch missing := apierrors.IsNotFound(err); {
		case err == nil, missing && query.name == webhookConfiguration:
			query.found()
		case !missing && !access.Denied(err):
			return out, err
		}
	}
	for _, query := range []struct {
		list    client.ObjectList
		found   func()
		options []client.ListOption
	}{
		{&pods, func() { out.Pods = pods.Items }, nil},
		{&crds, func() { out.CRDs = crds.Items }, nil},
		{&endpoints, func() {
			out.WebhookEndpoints = &endpoints
		}, []client.ListOption{
			client.InNamespace(r.Cluster.Namespace),
			client.MatchingLabels{discoveryv1.LabelServiceName: webhookService},
		}},
		{&leases, func() { out.Heartbeats = leases.Items }, []client.ListOption{client.InNamespace(corev1.NamespaceNodeLease)}},
	} {
		if err := r.WithWatch.List(ctx, query.list, query.options...); err == nil {
			query.found()
		} else if !apierrors.IsForbidden(err) {
			return out, err
		}
	}
	if out.Webhook != nil {
		out.Refusal = tryInvalidPool(ctx, r)
	}
	out.Policies = tryPolicies(ctx, r)
	var err error
	out.Denied, err = deniedPermissions(ctx, r)
	return out, err
}

// tryInvalidPool tests the webhook: it creates an invalid pool as a dry run. It returns the API
// server's error, or "" if the pool was accepted. It returns nil if the user may not create pools.
func tryInvalidPool(ctx context.Context, r *clusterreader.Reader) *string {
	pool := &v1beta1.IPAddressPool{ObjectMeta: metav1.ObjectMeta{Namespace: r.Cluster.Namespace, Name: "test-of-kubectl-herald"}}
	pool.Spec.Addresses = []string{"192.0.2.9-192.0.2.1"} // the CRD accepts a reversed range, so only the webhook can refuse it
	refusal := ""
	if err := r.Create(ctx, pool, client.DryRunAll); err != nil {
		refusal = err.Error()
		if apierrors.IsForbidden(err) && !strings.Contains(refusal, "admission webhook") {
			return nil
		}
	}
	return &refusal
}

// permission is an RBAC permission that a component of Herald needs. The roles of MetalLB and of
// older Herald versions lack some permissions. An empty namespace stands for that of Herald.
type permission struct{ component, verb, group, resource, subresource, name, namespace string }

func (p permission) String() string {
	path := slices.DeleteFunc([]string{p.resource, p.subresource, p.name}, func(s string) bool { return s == "" })
	text := fmt.Sprintf("%s to %s %s", p.component, p.verb, strings.Join(path, "/"))
	if p.namespace != "" {
		text += " in " + p.namespace
	}
	return text
}

var permissions = []permission{
	{"controller", "patch", "", "services", "status", "", ""},
	{"controller", "list", "discovery.k8s.io", "endpointslices", "", "", ""},
	{"controller", "patch", v1beta1.GroupVersion.Group, "ipaddresspools", "status", "", ""},
	{"controller", "list", v1beta1.GroupVersion.Group, "bgpsessionstates", "", "", ""},
	{"controller", "create", "coordination.k8s.io", "leases", "", "", ""},
	{"speaker", "list", "", "nodes", "", "", ""},
	{"speaker", "list", "discovery.k8s.io", "endpointslices", "", "", ""},
	{"speaker", "patch", v1beta1.GroupVersion.Group, "servicel2statuses", "status", "", ""},
	{"speaker", "create", v1beta1.GroupVersion.Group, "bgpsessionstates", "", "", ""},
}

// routePermissions let the controller mark the dead pods behind an ingress controller.
var routePermissions = []permission{
	{component: "controller", verb: "list", group: "networking.k8s.io", resource: "ingresses"},
	{component: "controller", verb: "list", group: "gateway.networking.k8s.io", resource: "httproutes"},
	{component: "controller", verb: "list", group: "gateway.networking.k8s.io", resource: "grpcroutes"},
}

// permissionsFor returns the permissions that Herald needs in a cluster. It adds a permission for
// each password Secret of a BGPPeer.
func permissionsFor(c diagnosis.Cluster) []permission {
	out := slices.Clone(permissions)
	if c.ProtectsAPIAddress() {
		for _, verb := range []string{"list", "watch"} {
			out = append(out, permission{component: "controller", verb: verb, resource: "pods", namespace: lb.APIAddressNamespace})
		}
	}
	if c.ReadsRoutes() {
		out = append(out, routePermissions...)
	}
	for _, p := range c.Objects.Peers {
		if name := p.Spec.PasswordSecret.Name; name != "" {
			out = append(out, permission{component: "speaker", verb: "get", resource: "secrets", name: name})
		}
	}
	return out
}

// deniedPermissions returns the permissions that the service accounts of Herald's pods lack. It
// returns nil if the user may not create SubjectAccessReviews.
func deniedPermissions(ctx context.Context, r *clusterreader.Reader) ([]string, error) {
	denied := []string{}
	for _, p := range permissionsFor(r.Cluster) {
		account := r.Cluster.ServiceAccount(p.component)
		if account == "" {
			continue
		}
		review := &authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{
			User: fmt.Sprintf("system:serviceaccount:%s:%s", r.Cluster.Namespace, account),
			Groups: []string{
				"system:serviceaccounts", "system:serviceaccounts:" + r.Cluster.Namespace, "system:authenticated",
			},
			ResourceAttributes: &authorizationv1.ResourceAttributes{
				Namespace: cmp.Or(p.namespace, r.Cluster.Namespace), Verb: p.verb, Group: p.group,
				Resource: p.resource, Subresource: p.subresource, Name: p.name,
			},
		}}
		switch err := r.Create(ctx, review); {
		case apierrors.IsForbidden(err):
			return nil, nil
		case err != nil:
			return nil, fmt.Errorf("check the permissions of service account %s: %w", account, err)
		case !review.Status.Allowed:
			denied = append(denied, p.String())
		}
	}
	return denied, nil
}
