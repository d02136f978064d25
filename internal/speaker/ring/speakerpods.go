package ring

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sys/unix"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/kube/access"
	"github.com/herald-lb/herald/internal/l2/liveness"
	"github.com/herald-lb/herald/internal/l2/ownership"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/wake"
)

// speakerPods finds the speakers by their pods. It asks the API server each time: older RBAC roles
// let speakers list pods, but not watch them.
type speakerPods struct {
	api, cache client.Reader
	settings   Settings
	selector   labels.Selector
	uptime     func() time.Duration
	// found gets the first list of pods. It is nil afterwards.
	found func(ownership.Pods)
}

// installers holds the labels that the manifest and the Helm chart give to speaker pods.
var installers = []labels.Set{
	{"app": "metallb", "component": "speaker"},
	{"app.kubernetes.io/name": "metallb", "app.kubernetes.io/component": "speaker"},
}

// addresses returns the addresses of the speakers, sorted.
func (s *speakerPods) addresses(ctx context.Context) ([]string, error) {
	pods, err := s.list(ctx)
	if err != nil {
		return nil, err
	}
	if s.found != nil {
		s.found(s.describe(ctx, pods))
		s.found = nil
	}
	var out []string
	for i := range pods {
		if ip := pods[i].Status.PodIP; ip != "" {
			out = append(out, ip)
		}
	}
	return lb.SortedSet(out), nil
}

// list returns the speaker pods. During a switch between the manifest and the Helm chart, the pods
// have different labels, but must still form one ring.
func (s *speakerPods) list(ctx context.Context) (pods []corev1.Pod, err error) {
	// A new speaker announces after a few failed lists, so each of them uses its whole time.
	ctx = access.WithRetries(ctx)
	selectors := map[string]labels.Selector{s.selector.String(): s.selector} // often a duplicate of a selector below
	for _, installer := range installers {
		selector := labels.SelectorFromSet(installer)
		selectors[selector.String()] = selector
	}
	for _, selector := range selectors {
		// Read from the cache of the API server, and not from etcd. This limits the load: while a
		// speaker is missing, all other speakers list the pods.
		var list corev1.PodList
		err := s.api.List(ctx, &list, client.InNamespace(s.settings.Namespace), client.MatchingLabelsSelector{Selector: selector},
			&client.ListOptions{Raw: &metav1.ListOptions{ResourceVersion: "0"}})
		if err != nil {
			return nil, fmt.Errorf("list the speaker pods: %w", err)
		}
		pods = append(pods, list.Items...)
	}
	return pods, nil
}

const (
	// replacementTime is how long a DaemonSet may take to create a pod after it has deleted the
	// previous one.
	replacementTime = 500 * time.Millisecond
	// bootTime is how long a node may take from its boot to the start of its first speaker.
	bootTime = 5 * time.Minute
)

// describe returns the nodes that have a speaker pod, and whether this speaker has a predecessor.
// If all pods were deleted at once, some nodes may be between two pods, so describe looks again
// after a moment.
func (s *speakerPods) describe(ctx context.Context, pods []corev1.Pod) (out ownership.Pods) {
	var nodes corev1.NodeList
	if err := s.cache.List(ctx, &nodes, client.UnsafeDisableDeepCopy); err != nil {
		return out
	}
	lacksPod := func(n corev1.Node) bool {
		return !slices.ContainsFunc(pods, func(p corev1.Pod) bool { return nodeOfPod(&p) == n.Name })
	}
	out.Restarted = s.restarted(ctx, pods)
	mayBeBetweenPods := out.Restarted && slices.ContainsFunc(nodes.Items, lacksPod)
	if mayBeBetweenPods && wake.Pause(ctx, replacementTime) {
		more, _ := s.list(ctx)
		pods = append(pods, more...)
	}
	own, _ := netip.ParseAddr(s.settings.BindAddr)
	for _, n := range nodes.Items {
		addresses := kube.Node(&n).Addresses
		if !lacksPod(n) && len(addresses) > 0 {
			a := addresses[max(0, slices.IndexFunc(addresses, func(a netip.Addr) bool { return a.Is4() == own.Is4() }))]
			out.Nodes = append(out.Nodes, liveness.Contact{Name: lb.NodeName(n.Name), Addr: netip.AddrPortFrom(a, uint16(s.settings.BindPort))})
		}
	}
	return out
}

// restarted reports whether a speaker has probably run on this node since it booted. That is so if
// this container has restarted, or if a pool is older than this pod: an installation creates the
// pods first.
func (s *speakerPods) restarted(ctx context.Context, pods []corev1.Pod) bool {
	i := slices.IndexFunc(pods, func(p corev1.Pod) bool { return p.Name == s.settings.PodName })
	if i < 0 || s.uptime() < bootTime {
		return false
	}
	var pools v1beta1.IPAddressPoolList
	if err := s.cache.List(ctx, &pools, client.InNamespace(s.settings.Namespace), client.UnsafeDisableDeepCopy); err != nil {
		return false
	}
	return slices.ContainsFunc(pods[i].Status.ContainerStatuses, func(c corev1.ContainerStatus) bool { return c.RestartCount > 0 }) ||
		slices.ContainsFunc(pools.Items, func(p v1beta1.IPAddressPool) bool { return p.CreationTimestamp.Before(&pods[i].CreationTimestamp) })
}

// nodeOfPod returns the node of a pod. Until the pod is scheduled, only the affinity that its
// DaemonSet has set names the node.
func nodeOfPod(p *corev1.Pod) string {
	a := p.Spec.Affinity
	if p.Spec.NodeName != "" || a == nil || a.NodeAffinity == nil || a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution == nil {
		return p.Spec.NodeName
	}
	for _, term := range a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution.NodeSelectorTerms {
		for _, field := range term.MatchFields {
			if field.Key == metav1.ObjectNameField && len(field.Values) == 1 {
				return field.Values[0]
			}
		}
	}
	return ""
}

// readUptime returns the time since the node booted.
func readUptime() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_BOOTTIME, &t)
	return time.Duration(t.Nano())
}
