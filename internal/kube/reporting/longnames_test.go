package reporting_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/go-kit/log"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/util/validation"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/kube/reporting"
	"github.com/herald-lb/herald/internal/lb"
)

// validated returns a client that checks the names and labels of written objects, as the API server
// does.
func validated(t *testing.T, api client.WithWatch) client.WithWatch {
	check := func(obj client.Object, err error) error {
		problems := validation.IsDNS1123Subdomain(obj.GetName())
		for key, value := range obj.GetLabels() {
			problems = append(append(problems, validation.IsQualifiedName(key)...), validation.IsValidLabelValue(value)...)
		}
		if len(problems) > 0 {
			t.Errorf("%T %s: %q", obj, obj.GetName(), problems)
		}
		return err
	}
	return interceptor.NewClient(api, interceptor.Funcs{
		Create: func(ctx context.Context, c client.WithWatch, obj client.Object, opts ...client.CreateOption) error {
			return check(obj, c.Create(ctx, obj, opts...))
		},
		Patch: func(ctx context.Context, c client.WithWatch, obj client.Object, p client.Patch, opts ...client.PatchOption) error {
			return check(obj, c.Patch(ctx, obj, p, opts...))
		},
	})
}

// The name of a Node or configuration object may have 253 characters, but a label value may have
// only 63.
func TestStatusObjectsAreValidWithLongNames(t *testing.T) {
	for name, node := range map[string]string{
		"63 characters":  strings.Repeat("n", 63),
		"64 characters":  strings.Repeat("n", 45) + "." + strings.Repeat("n", 18),
		"253 characters": strings.Repeat(strings.Repeat("n", 62)+".", 3) + strings.Repeat("n", 47) + "." + strings.Repeat("n", 16),
	} {
		t.Run(name, func(t *testing.T) {
			running(t, func(t *testing.T, c *statusCluster, start func(func(context.Context) error)) {
				c.api = validated(t, c.api)
				l, m, node := log.NewNopLogger(), c.manager(kube.NodeLabel(lb.NodeName(node))), lb.NodeName(node)
				guard := c.newGuard(string(node))
				state := reporting.NewConfigurationState(l, m, guard, "metallb-system", kube.SpeakerReporter("speaker-x", node))
				layer2, bgp := reporting.NewServiceL2Statuses(l, m, guard, "metallb-system", "speaker-x", node, splitRing), reporting.NewServiceBGPStatuses(l, m, guard, "metallb-system", "speaker-x", node)
				sessions := reporting.NewBGPSessionStates(l, m, guard, "metallb-system", "speaker-x", node)
				peer, key := lb.PeerName(strings.Repeat("p", 253)), lb.ServiceKey{Namespace: strings.Repeat("s", 63), Name: strings.Repeat("w", 63)}
				state.Report(nil)
				layer2.Announced(key, nil, nil)
				bgp.Advertised(key, []lb.PeerName{peer})
				sessions.Report([]lb.SessionState{{Peer: peer, Remote: lb.Remote{Interface: strings.Repeat("e", 15), VRF: strings.Repeat("v", 15)}}})
				layer2.Decided()
				bgp.Decided()
				for _, part := range []func(context.Context) error{state.Start, layer2.Start, bgp.Start, sessions.Start} {
					start(part)
				}
				synctest.Wait()
				ofNode := client.MatchingLabels(kube.StatusLabelsOfNode(node))
				for _, list := range []client.ObjectList{&v1beta1.ServiceL2StatusList{}, &v1beta1.ServiceBGPStatusList{}, &v1beta1.BGPSessionStateList{}} {
					wantOne(t, c, list, ofNode)
				}
				wantOne(t, c, &v1beta1.ConfigurationStateList{}, client.MatchingLabels{kube.LabelNodeName: kube.NodeLabel(node)})
			})
		})
	}
}

func wantOne(t *testing.T, c *statusCluster, list client.ObjectList, labels client.MatchingLabels) {
	t.Helper()
	if err := c.api.List(t.Context(), list, labels); err != nil {
		t.Fatal(err)
	}
	if n := meta.LenList(list); n != 1 {
		t.Errorf("%d objects in %T, want 1", n, list)
	}
}
