package kube

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/kube/status"
	"github.com/herald-lb/herald/internal/lb"
)

// annotationProbe holds the controller's last request in the ConfigurationState of a speaker. Only that speaker watches the object.
const annotationProbe, annotationProbePace = prefix + "probe", prefix + "probe-pace"

// RequestProbe asks the speaker of a node to probe addresses.
func RequestProbe(ctx context.Context, c client.Client, namespace string, node lb.NodeName, r lb.ProbeRequest) error {
	// The pace names its request, because an older controller would not replace it.
	annotations := map[string]string{annotationProbe: r.String(), annotationProbePace: fmt.Sprint(r.ID, " ", r.Pace)}
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"annotations": annotations}})
	if err != nil {
		return err
	}
	state := &v1beta1.ConfigurationState{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: SpeakerReporter("", node).Name}}
	if err := c.Patch(ctx, state, client.RawPatch(types.MergePatchType, patch), client.FieldOwner(status.Manager)); err != nil {
		return fmt.Errorf("ask the speaker on %s for a probe: %w", node, err)
	}
	return nil
}

// OnProbeRequest sets the function that gets each new request. Call it before Start. A request from before the start is out of date.
func (s *ConfigurationState) OnProbeRequest(handle func(lb.ProbeRequest)) {
	var last *string
	s.look = func(o client.Object) {
		text := o.GetAnnotations()[annotationProbe]
		if r := lb.ParseProbeRequest(text); last != nil && text != *last && r.ID != 0 {
			r.Pace = lb.ParsePace(strings.TrimPrefix(o.GetAnnotations()[annotationProbePace], fmt.Sprint(r.ID, " ")))
			handle(r)
		}
		last = &text
	}
}

// SetConflicts sets what a speaker knows about other machines. It does not block.
func (s *ConfigurationState) SetConflicts(gateways []netip.Addr, probed lb.ProbeResult, conflicts []lb.Conflict) {
	s.setMessage(lb.Gateways, lb.JoinAddresses(gateways))
	s.setMessage(lb.Probed, Lines("", strings.Split(probed.String(), "\n")))
	s.setMessage(lb.AddressConflicts, Lines("", strings.Split(lb.JoinConflicts(conflicts), "\n")))
}

// Message returns the message of a condition of a speaker, or "".
func Message(state v1beta1.ConfigurationStateStatus, reason lb.Reason) string {
	if c := meta.FindStatusCondition(state.Conditions, string(reason)); c != nil {
		return c.Message
	}
	return ""
}

// AddReports sets what the speakers report about their nodes. "ready" has an entry for each node. A node keeps its former Host while it has no
// report, as during a restart of its speaker.
func AddReports(s *config.Surroundings, states map[lb.NodeName]v1beta1.ConfigurationStateStatus, ready map[lb.NodeName]bool) {
	former := s.Hosts
	s.Gateways, s.Networks, s.Hosts, s.Voters = nil, nil, map[lb.NodeName]lb.Host{}, nil
	for _, node := range slices.Sorted(maps.Keys(ready)) {
		state, hasSpeaker := states[node]
		host, known := former[node]
		if text := Message(state, lb.HostReport); text != "" {
			host, known = lb.ParseHost(text), true
		}
		if known {
			s.Hosts[node] = host
		}
		if ready[node] && (known || hasSpeaker) {
			s.Voters = append(s.Voters, node)
		}
	}
	for _, state := range states {
		s.Gateways = append(s.Gateways, parseable(strings.Split(Message(state, lb.Gateways), ","))...)
		networks, _ := lb.SplitNetworks(Message(state, lb.Connected))
		for _, n := range networks {
			s.Networks = append(s.Networks, n.Addr.Masked())
		}
	}
	slices.SortFunc(s.Gateways, netip.Addr.Compare)
	slices.SortFunc(s.Networks, netip.Prefix.Compare)
	s.Gateways, s.Networks = slices.Compact(s.Gateways), slices.Compact(s.Networks)
}

// AddControlPlane sets the addresses of the API server and of some pods, and the ranges of cluster IPs. It keeps the former values of what it cannot read.
// Clusters before Kubernetes 1.33 have no ServiceCIDRs: only the cluster IPs of the API server are known there.
// The result tells whether the pods that provide an address for the API server were read.
func AddControlPlane(ctx context.Context, s *config.Surroundings, api client.Reader) (membersRead bool) {
	const name = "kubernetes"
	var endpoints discoveryv1.EndpointSliceList
	if api.List(ctx, &endpoints, fromWatchCache(), client.InNamespace(metav1.NamespaceDefault), client.MatchingLabels{discoveryv1.LabelServiceName: name}) == nil {
		s.APIServers, s.APIServerPorts = nil, nil
		for _, slice := range endpoints.Items {
			for _, p := range slice.Ports {
				if p.Port != nil {
					s.APIServerPorts = lb.SortedSet(append(s.APIServerPorts, uint16(*p.Port)))
				}
			}
			for _, e := range slice.Endpoints {
				s.APIServers = append(s.APIServers, parseable(e.Addresses)...)
			}
		}
		slices.SortFunc(s.APIServers, netip.Addr.Compare)
	}
	if pods, err := APIAddressPods(ctx, api); err == nil {
		membersRead = true
		s.APIAddresses = slices.SortedFunc(maps.Keys(pods), netip.Addr.Compare)
		s.APIMemberPorts, s.APIMemberNodes = apiMemberPorts(pods)
	}
	var (
		cidrs  networkingv1.ServiceCIDRList
		svc    corev1.Service
		ranges []netip.Prefix
	)
	if api.List(ctx, &cidrs, fromWatchCache()) == nil {
		for _, c := range cidrs.Items {
			ranges = append(ranges, prefixes(c.Spec.CIDRs)...)
		}
	}
	if ranges == nil && api.Get(ctx, types.NamespacedName{Namespace: metav1.NamespaceDefault, Name: name}, &svc) == nil {
		for _, a := range clusterIPs(&svc) {
			ranges = append(ranges, netip.PrefixFrom(a, a.BitLen()))
		}
	}
	if slices.SortFunc(ranges, netip.Prefix.Compare); ranges != nil {
		s.ServiceRanges = ranges
	}
	addPodAddresses(ctx, s, api)
	return membersRead
}

// prefixes parses the texts that are CIDRs.
func prefixes(texts []string) (out []netip.Prefix) {
	for _, text := range texts {
		if p, err := netip.ParsePrefix(text); err == nil {
			out = append(out, p)
		}
	}
	return out
}
