//go:build e2e

package surroundings

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/manifests"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
	"github.com/herald-lb/herald/e2e/lab/router"
	"github.com/herald-lb/herald/e2e/lab/uml"
)

// web is a DaemonSet, like many ingress controllers. A drain leaves its pods alone, so no
// connection has an excuse to break.
var web = strings.NewReplacer("Deployment", "DaemonSet", "  replicas: 3\n", "").Replace(manifests.Web)

// community completes the kinds that a backup must have.
const community = `apiVersion: metallb.io/v1beta1
kind: Community
metadata: {name: names, namespace: metallb-system}
spec: {communities: [{name: internal, value: "64512:100"}]}
`

// install creates the lab with a router, Herald, and four dual-stack Services: over layer 2 and
// over BGP, each with both traffic policies. A fifth is announced by another node.
func install(t *testing.T, k kind) *story {
	l := startLab(t, k.options)
	ctx := herald.Begin(t, l)

	nodes := router.NodeNeighbours(l, router.Neighbour{ASN: 64512, DualStack: true, BFD: &router.BFD{}})
	must.Succeed(t, router.NewFRR(l, lab.Router).Start(ctx, router.Config{ASN: 64513, Neighbours: nodes}))
	must.Succeed(t, herald.InstallLight(ctx, l, root))
	objects := []string{manifests.Pool, manifests.BGP, community, web}
	must.Succeed(t, l.Apply(ctx, strings.Join(objects, "---\n")))
	must.Succeed(t, l.AwaitRollout(ctx, "default", "daemonset/web"))
	must.Succeed(t, herald.AwaitGossip(ctx, l, l.NodeNames()...))

	leader := must.Get(herald.LeadingController(ctx, l))(t)
	s := &story{kind: k, lab: l, node: lab.Host(leader.Spec.NodeName)}
	s.createServices(ctx, t)
	if k.name == busyLinks {
		// A ping waits in the queue of one node, and its reply in that of the other.
		load := lab.Load{Queue: lab.DefaultQueue / 2, Bursts: true}
		for _, node := range l.NodeNames() {
			herald.KeepBusy(ctx, t, l, node, load)
		}
	}
	return s
}

func startLab(t *testing.T, options lab.Options) *lab.Lab {
	options.Name = *labName
	options.Light = true
	options.Programs = herald.Programs(root)
	t.Cleanup(func() { must.Succeed(t, lab.Down(context.Background(), *labName)) })
	l, err := lab.Up(t.Context(), options)
	if errors.Is(err, uml.ErrUnsupported) {
		t.Skip(err)
	}
	must.Succeed(t, err)
	if options.ProxyMode == lab.IPVS {
		// This is the default on virtual machines. A speaker does not recognize a guest as one.
		const tolerance = "metallb.io/pause-tolerance=1s"
		must.Get(l.Exec(t.Context(), lab.Control, "kubectl", "annotate", "nodes", "--all", tolerance))(t)
		watchGuests(t.Context(), l)
	}
	return l
}

// watchGuests ends the suite if a guest freezes. On a node without power, a command fails at once.
func watchGuests(ctx context.Context, l *lab.Lab) {
	for _, node := range l.NodeNames() {
		go herald.ExitIfFrozen(ctx, l, func(probe context.Context) bool {
			_, _ = l.Exec(probe, node, "true")
			return probe.Err() == nil
		})
	}
}

func (s *story) createServices(ctx context.Context, t *testing.T) {
	nodes := s.lab.NodeNames()
	v4 := netip.MustParseAddr("192.168.10.200")
	v6 := netip.MustParseAddr("fd00:10::200")
	for _, policy := range []corev1.ServiceExternalTrafficPolicy{"Cluster", "Local"} {
		create := func(svc *corev1.Service) []netip.Addr {
			svc.Name += "-" + strings.ToLower(string(policy))
			svc.Spec.ExternalTrafficPolicy = policy
			svc.Spec.IPFamilyPolicy = new(corev1.IPFamilyPolicyRequireDualStack)
			s.create(ctx, t, svc)
			return must.Get(herald.AwaitAddresses(ctx, s.lab, "default", svc.Name, 2))(t)
		}
		v4 = herald.NextAddressOf(s.node, v4, nodes)
		v6 = herald.NextAddressOf(s.node, v6, nodes)
		s.onLAN = append(s.onLAN, create(herald.WebService("lan", v4, v6))...)

		routed := herald.WebService("routed")
		routed.Annotations["metallb.io/address-pool"] = "routed"
		s.routed = append(s.routed, create(routed)...)
	}

	other := nodes[slices.IndexFunc(nodes, herald.OtherThan(s.node))]
	s.elsewhere = []netip.Addr{herald.NextAddressOf(other, v4, nodes), herald.NextAddressOf(other, v6, nodes)}
	s.create(ctx, t, herald.WebService("elsewhere", s.elsewhere...))
}

func (s *story) create(ctx context.Context, t *testing.T, svc *corev1.Service) {
	t.Helper()
	must.Get(s.lab.Client().CoreV1().Services("default").Create(ctx, svc, metav1.CreateOptions{}))(t)
}
