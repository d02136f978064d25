package nodefailure

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"

	"golang.org/x/sync/errgroup"
	networkingv1 "k8s.io/api/networking/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/client-go/rest"

	"github.com/herald-lb/herald/internal/lb"
)

// routePaths lead to the kinds of routes.
var routePaths = []string{
	"/apis/networking.k8s.io/v1/ingresses",
	"/apis/gateway.networking.k8s.io/v1/httproutes",
	"/apis/gateway.networking.k8s.io/v1/grpcroutes",
}

// Routes reads Ingresses, HTTPRoutes and GRPCRoutes. That happens only after a node has died, so
// they cost nothing at rest, and their CRDs may come and go.
type Routes struct {
	// API needs no discovery, which would delay the marks while the control plane recovers.
	API rest.Interface
}

// Backends returns the Services that routes name. After an error, it returns those of the other kinds.
func (r Routes) Backends(ctx context.Context) ([]lb.ServiceKey, error) {
	found := make([][]lb.ServiceKey, len(routePaths))
	var requests errgroup.Group
	for i, path := range routePaths {
		requests.Go(func() error {
			routes, err := r.list(ctx, path)
			isUnavailable := apierrors.IsNotFound(err) || apierrors.IsForbidden(err)
			if err != nil && !isUnavailable {
				return fmt.Errorf("list %s: %w", path, err)
			}
			for _, route := range routes {
				found[i] = append(found[i], route.backends()...)
			}
			return nil
		})
	}
	err := requests.Wait()
	return slices.Concat(found...), err
}

// list reads from the watch cache, which also answers while etcd elects a leader. The limit is
// for a cache that is still empty, as in kube.FromWatchCache.
func (r Routes) list(ctx context.Context, path string) ([]route, error) {
	request := r.API.Get().AbsPath(path).Param("resourceVersion", "0")
	request = request.Param("limit", strconv.Itoa(math.MaxInt32))
	text, err := request.SetHeader("Accept", "application/json").DoRaw(ctx)
	if err != nil {
		return nil, err
	}
	var list struct{ Items []route }
	err = json.Unmarshal(text, &list)
	return list.Items, err
}

// route has the fields of all three kinds that name a backend.
type route struct {
	Metadata struct{ Namespace string }
	Spec     struct {
		DefaultBackend networkingv1.IngressBackend
		Rules          []struct {
			HTTP        networkingv1.HTTPIngressRuleValue
			BackendRefs []struct{ Group, Kind, Namespace, Name string }
		}
	}
}

// backends leaves out other namespaces: the author of a route must not decide about their pods.
func (r route) backends() (keys []lb.ServiceKey) {
	namespace := r.Metadata.Namespace
	add := func(name string) { keys = append(keys, lb.ServiceKey{Namespace: namespace, Name: name}) }
	if s := r.Spec.DefaultBackend.Service; s != nil {
		add(s.Name)
	}
	for _, rule := range r.Spec.Rules {
		for _, path := range rule.HTTP.Paths {
			if s := path.Backend.Service; s != nil {
				add(s.Name)
			}
		}
		for _, ref := range rule.BackendRefs {
			isService := ref.Group == "" && cmp.Or(ref.Kind, "Service") == "Service"
			if isService && cmp.Or(ref.Namespace, namespace) == namespace {
				add(ref.Name)
			}
		}
	}
	return keys
}
