package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/controller/webhook"
	"github.com/herald-lb/herald/internal/diagnosis"
	"github.com/herald-lb/herald/internal/diagnosis/clusterreader"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

// change computes the state of a cluster after objects are applied or deleted.
type change struct {
	reader  *clusterreader.Reader
	server  *dryRun
	deletes bool
	// onlyUser means that the user has chosen a namespace with -n. kubectl then refuses objects of other namespaces.
	onlyUser bool

	// after is the cluster after the change. configured is true once the input has changed its configuration.
	after      diagnosis.Cluster
	configured bool
	// refusals come from the API server, and denials from the rules of the webhook.
	refusals, denials, warnings []string
	// unchecked names the objects that the API server has not validated.
	unchecked []string
	// pools are those that the input has changed, or that its Services request.
	pools []lb.PoolName
}

// predict returns the effects of all added objects.
func (c *change) predict() diagnosis.Prediction {
	p := diagnosis.Predict(c.reader.Cluster, c.after)
	p.Denials = slices.Concat(c.refusals, c.denials)
	before, after := diagnosis.New(c.reader.Cluster).PoolWarnings(), diagnosis.New(c.after).PoolWarnings()
	p.Warnings = slices.Concat(c.warnings, p.Warnings, config.PoolWarningsAfter(before, after, c.pools...))
	if len(c.unchecked) > 0 {
		p.Warnings = append(p.Warnings, "the API server may still refuse these objects; it checks them only for users who may change them: "+lb.JoinNames(c.unchecked))
	}
	p.Summarize()
	if len(c.refusals) > 0 {
		p.Verdict = "The API server would refuse this change."
	}
	return p
}

// add applies or deletes one object.
func (c *change) add(ctx context.Context, o *unstructured.Unstructured) error {
	name := o.GetKind() + " " + o.GetName()
	if err := c.setDefaultNamespace(o); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	if text := explainLegacy(o); text != "" && !c.deletes {
		c.warnings = append(c.warnings, name+": "+text)
	}
	try := c.server.apply
	if c.deletes {
		try = c.server.delete
	}
	result, err := try(ctx, o)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	if result.unchecked {
		c.unchecked = append(c.unchecked, name)
	}
	if result.refusal != nil && !result.byWebhook {
		c.refusals = append(c.refusals, fmt.Sprintf("%s: %s", name, result.refusal))
		return nil
	}
	return c.set(o, result)
}

// setDefaultNamespace puts an object without a namespace into the namespace of the user.
func (c *change) setDefaultNamespace(o *unstructured.Unstructured) error {
	if namespaced, err := c.reader.IsObjectNamespaced(o); err == nil && !namespaced { // the dry run reports an unknown kind
		o.SetNamespace("")
		return nil
	}
	o.SetNamespace(cmp.Or(o.GetNamespace(), c.reader.User))
	if c.onlyUser && o.GetNamespace() != c.reader.User {
		return fmt.Errorf("its namespace %s does not match --namespace %s", o.GetNamespace(), c.reader.User)
	}
	return nil
}

// set stores the new version of an object. It ignores objects that Herald does not read.
func (c *change) set(o *unstructured.Unstructured, result outcome) error {
	switch kind := o.GroupVersionKind().GroupKind(); {
	case kind == schema.GroupKind{Kind: "Service"}:
		return c.setService(kube.Key(o), result.version, result.isNew)
	case kind == schema.GroupKind{Kind: "Node"}:
		return c.setNode(lb.NodeName(o.GetName()), result.version)
	case kind == schema.GroupKind{Kind: "Namespace"}:
		return c.setNamespace(o.GetName(), result.version)
	case kind.Group == v1beta1.GroupVersion.Group && slices.Contains(config.Kinds(), kind.Kind):
		return c.setConfiguration(lb.ObjectRef{Kind: kind.Kind, Namespace: o.GetNamespace(), Name: o.GetName()}, result)
	}
	return nil
}

// setConfiguration runs the rules of the webhook itself. In a dry run, the webhook does not see the earlier objects of the input, so its
// denial holds only if there are none.
func (c *change) setConfiguration(ref lb.ObjectRef, result outcome) error {
	preview, err := webhook.NewPreview(c.after.Objects, ref, c.after.Namespace, result.version)
	if err != nil {
		return err
	}
	if result.byWebhook && !c.configured && len(preview.Denials) == 0 {
		c.denials = append(c.denials, fmt.Sprintf("%s: %s", ref, result.refusal))
		return nil
	}
	c.after.Objects = preview.After
	if ref.Kind == "IPAddressPool" {
		c.pools = append(c.pools, lb.PoolName(ref.Name))
	}
	c.configured = c.configured || len(preview.Denials) == 0
	c.denials, c.warnings = append(c.denials, preview.Denials...), append(c.warnings, preview.Warnings...)
	return nil
}

func (c *change) setNode(name lb.NodeName, version json.RawMessage) error {
	c.after.Objects.Nodes = slices.DeleteFunc(slices.Clone(c.after.Objects.Nodes), func(n lb.Node) bool { return n.Name == name })
	if version == nil {
		return nil
	}
	var node corev1.Node
	if err := json.Unmarshal(version, &node); err != nil {
		return err
	}
	c.after.Objects.Nodes = append(c.after.Objects.Nodes, kube.Node(&node))
	return nil
}

func (c *change) setNamespace(name string, version json.RawMessage) error {
	c.after.Objects.Namespaces = slices.DeleteFunc(slices.Clone(c.after.Objects.Namespaces), func(n config.Namespace) bool { return n.Name == name })
	if version == nil {
		c.after.Services = slices.DeleteFunc(slices.Clone(c.after.Services), func(s diagnosis.Service) bool { return s.Key.Namespace == name })
		return nil
	}
	var changed corev1.Namespace
	if err := json.Unmarshal(version, &changed); err != nil {
		return err
	}
	c.after.Objects.Namespaces = append(c.after.Objects.Namespaces, config.Namespace{Name: name, Labels: changed.Labels})
	return nil
}

func (c *change) setService(key lb.ServiceKey, version json.RawMessage, isNew bool) error {
	c.after.Services = slices.DeleteFunc(slices.Clone(c.after.Services), func(s diagnosis.Service) bool { return s.Key == key })
	if version == nil {
		return nil
	}
	var svc corev1.Service
	if err := json.Unmarshal(version, &svc); err != nil {
		return err
	}
	class, known := c.after.LoadBalancerClass()
	if why := clusterreader.WhyIgnored(&svc, class, known); why != "" {
		c.after.Ignored[key] = why
		return nil
	}
	s := clusterreader.Service(&svc)
	c.pools = append(c.pools, s.Request.Pool)
	for _, text := range s.Request.Warnings {
		c.warnings = append(c.warnings, fmt.Sprintf("Service %s: %s", key, text))
	}
	if isNew {
		c.complete(&s, svc.Spec)
	}
	c.after.Services = append(c.after.Services, s)
	return nil
}

// complete gives a new Service placeholder cluster IPs, and assumes that it has a ready endpoint on each node.
func (c *change) complete(s *diagnosis.Service, spec corev1.ServiceSpec) {
	if len(s.ClusterIPs) == 0 && spec.ClusterIP != corev1.ClusterIPNone {
		s.ClusterIPs = clusterIPs(s.FamilyPolicy, spec.IPFamilies, c.after.Services)
	}
	for _, n := range c.after.Objects.Nodes {
		for _, ip := range s.ClusterIPs {
			c.after.Endpoints[s.Key] = append(c.after.Endpoints[s.Key], lb.Endpoint{Node: n.Name, IPv6: ip.Is6(), Serving: true})
		}
	}
}

// clusterIPs returns a placeholder for each IP family that a new Service would get. The cluster IPs of the other Services show which
// families the cluster supports.
func clusterIPs(policy lb.FamilyPolicy, requested []corev1.IPFamily, others []diagnosis.Service) []netip.Addr {
	ipv4, ipv6 := netip.AddrFrom4([4]byte{10}), netip.IPv6Unspecified()
	isDual := slices.ContainsFunc(others, func(o diagnosis.Service) bool { return len(o.ClusterIPs) == 2 })
	first := slices.IndexFunc(others, func(o diagnosis.Service) bool { return len(o.ClusterIPs) > 0 })
	prefersIPv6 := first >= 0 && others[first].ClusterIPs[0].Is6()
	if policy == lb.SingleStack && len(requested) == 1 {
		prefersIPv6 = requested[0] == corev1.IPv6Protocol
	}
	switch {
	case policy == lb.RequireDualStack || policy == lb.PreferDualStack && isDual:
		return []netip.Addr{ipv4, ipv6}
	case prefersIPv6:
		return []netip.Addr{ipv6}
	}
	return []netip.Addr{ipv4}
}
