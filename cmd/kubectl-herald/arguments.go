package main

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/diagnosis/clusterreader"
	"github.com/herald-lb/herald/internal/lb"
)

// The names that kubectl accepts for a kind.
var (
	serviceKind = []string{"svc", "service", "services"}
	nodeKind    = []string{"no", "node", "nodes"}
	poolKind    = []string{"ipaddresspool", "ipaddresspools", "ipaddresspool.metallb.io", "ipaddresspools.metallb.io"}
)

// argument names an object: "name", "kind/name" or "namespace/name".
type argument string

// argumentOf also accepts the kind and the name as two words, as in "kubectl get svc web".
func argumentOf(args []string) argument { return argument(strings.Join(args, "/")) }

// nameOf removes the kind from the argument, and reports whether the argument had this kind.
func (arg argument) nameOf(kind []string) (name string, hasKind bool) {
	first, rest, hasSlash := strings.Cut(string(arg), "/")
	if hasSlash && slices.Contains(kind, strings.ToLower(first)) {
		return rest, true
	}
	return string(arg), false
}

// serviceKey returns the Service that an argument names, by its name or by an address. The Service
// may not exist.
func (a *app) serviceKey(r *clusterreader.Reader, arg argument) (lb.ServiceKey, error) {
	if addr, err := netip.ParseAddr(string(arg)); err == nil {
		return serviceWith(r.Cluster, addr.Unmap())
	}
	name, hasKind := arg.nameOf(serviceKind)
	namespace, rest, hasSlash := strings.Cut(string(arg), "/")
	inNamespace := lb.ServiceKey{Namespace: namespace, Name: rest}
	parts := strings.Split(string(arg), "/")
	switch {
	case len(parts) > 2 || slices.Contains(parts, ""):
		return lb.ServiceKey{}, fmt.Errorf("%q is not a Service: want NAME, svc/NAME or NAMESPACE/NAME", arg)
	case hasSlash && !hasKind:
		return inNamespace, nil
	case hasKind && a.onlyNamespace() == "" && hasService(r.Cluster, inNamespace): // a namespace with a name such as "services"
		return inNamespace, nil
	case a.allNamespaces:
		return serviceNamed(r, name)
	}
	return lb.ServiceKey{Namespace: r.User, Name: name}, nil
}

func hasService(c diagnosis.Cluster, key lb.ServiceKey) bool {
	return slices.ContainsFunc(c.Services, func(s diagnosis.Service) bool { return s.Key == key })
}

func serviceWith(c diagnosis.Cluster, addr netip.Addr) (lb.ServiceKey, error) {
	i := slices.IndexFunc(c.Services, func(s diagnosis.Service) bool { return slices.Contains(s.PublishedAddresses(), addr) })
	if i < 0 {
		return lb.ServiceKey{}, fmt.Errorf("%s See also: kubectl herald pools find %s", diagnosis.New(c).WhoHas(addr).Verdict, addr)
	}
	return c.Services[i].Key, nil
}

// serviceNamed returns the only LoadBalancer Service of all namespaces that has this name.
func serviceNamed(r *clusterreader.Reader, name string) (lb.ServiceKey, error) {
	var namespaces []string
	for i := range r.LoadBalancers {
		if r.LoadBalancers[i].Name == name {
			namespaces = append(namespaces, r.LoadBalancers[i].Namespace)
		}
	}
	switch len(namespaces) {
	case 0:
		return lb.ServiceKey{}, fmt.Errorf("no namespace that you can read has a LoadBalancer Service %q", name)
	case 1:
		return lb.ServiceKey{Namespace: namespaces[0], Name: name}, nil
	}
	return lb.ServiceKey{}, fmt.Errorf("several namespaces have a Service %q: %s; choose one with -n", name, lb.JoinNames(namespaces))
}

// readService reads the Service that an argument names. It also returns a Reader for the
// installation that handles the Service.
func (a *app) readService(ctx context.Context, r *clusterreader.Reader, arg argument) (*clusterreader.Reader, *corev1.Service, error) {
	key, err := a.serviceKey(r, arg)
	if err != nil {
		return nil, nil, err
	}
	var svc corev1.Service
	if err := r.Get(ctx, types.NamespacedName(key), &svc); err != nil {
		return nil, nil, fmt.Errorf("read Service %s: %w", key, err)
	}
	r, err = a.readForClass(ctx, r, clusterreader.ClassOf(&svc))
	return r, &svc, err
}

// selectServices reads the cluster, and returns the Services that a list is about: the one that the
// arguments name, those of the namespace that -n names, or all.
func (a *app) selectServices(ctx context.Context, args []string) (*clusterreader.Reader, diagnosis.Selection, error) {
	if len(args) == 0 {
		r, err := a.read(ctx)
		return r, diagnosis.Selection{Namespace: a.onlyNamespace()}, err
	}
	r, err := a.readSilently(ctx)
	if err != nil {
		return nil, diagnosis.Selection{}, err
	}
	return a.selectService(ctx, r, argumentOf(args))
}

// selectService returns an error if Herald does not handle the Service.
func (a *app) selectService(ctx context.Context, r *clusterreader.Reader, arg argument) (*clusterreader.Reader, diagnosis.Selection, error) {
	r, svc, err := a.readService(ctx, r, arg)
	if err != nil {
		return nil, diagnosis.Selection{}, err
	}
	a.noteInstallations(r.Cluster)
	class, known := r.Cluster.LoadBalancerClass()
	if why := clusterreader.WhyIgnored(svc, class, known); why != "" {
		return nil, diagnosis.Selection{}, fmt.Errorf("the Service %s/%s is not handled by Herald: %s", svc.Namespace, svc.Name, why)
	}
	return r, diagnosis.Selection{Namespace: svc.Namespace, Name: svc.Name}, nil
}
