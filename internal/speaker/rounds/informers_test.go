package rounds

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/speaker/speakertest"
)

func pool(change func(*v1beta1.IPAddressPool)) *v1beta1.IPAddressPool {
	p := &v1beta1.IPAddressPool{ObjectMeta: metav1.ObjectMeta{Name: "blue", Generation: 1}}
	change(p)
	return p
}

func TestChangesInKubernetesStartDecisions(t *testing.T) {
	in := &Inputs{changes: NewChanges()}
	same := speakertest.Node(func(*corev1.Node) {})
	blue := pool(func(*v1beta1.IPAddressPool) {})
	for name, tc := range map[string]struct {
		change func()
		all    bool
	}{
		"a new node":     {func() { in.nodeChanged(nil, same) }, true},
		"a deleted node": {func() { in.nodeChanged(same, nil) }, true},
		"a node's heartbeat": {func() {
			in.nodeChanged(same, speakertest.Node(func(n *corev1.Node) {
				n.ResourceVersion = "2"
				n.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}
			}))
		}, false},
		"a node's labels": {func() { in.nodeChanged(same, speakertest.Node(func(n *corev1.Node) { n.Labels = nil })) }, true},
		"a node's network condition": {func() {
			in.nodeChanged(same, speakertest.Node(func(n *corev1.Node) {
				n.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeNetworkUnavailable, Status: corev1.ConditionTrue}}
			}))
		}, true},
		"a new pool":         {func() { in.configChanged(nil, blue) }, true},
		"a deleted pool":     {func() { in.configChanged(blue, nil) }, true},
		"a pool's status":    {func() { in.configChanged(blue, pool(func(p *v1beta1.IPAddressPool) { p.Status.AssignedIPv4 = 1 })) }, false},
		"a pool's addresses": {func() { in.configChanged(blue, pool(func(p *v1beta1.IPAddressPool) { p.Generation = 2 })) }, true},
		"a pool's labels": {func() {
			in.configChanged(blue, pool(func(p *v1beta1.IPAddressPool) { p.Labels = map[string]string{"a": "b"} }))
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			tc.change()
			if got := in.changes.take().all; got != tc.all {
				t.Errorf("a decision about all Services: %t, want %t", got, tc.all)
			}
		})
	}
}

// cacheWithoutCRDs cannot watch BFDProfiles before a given time.
type cacheWithoutCRDs struct {
	cache.Cache
	until time.Time
}

func (c cacheWithoutCRDs) GetInformer(_ context.Context, kind client.Object, _ ...cache.InformerGetOption) (cache.Informer, error) {
	if _, missing := kind.(*v1beta1.BFDProfile); missing && time.Now().Before(c.until) {
		return nil, &meta.NoKindMatchError{}
	}
	return idleInformer{}, nil
}

type idleInformer struct{ cache.Informer }

func (idleInformer) AddEventHandler(toolscache.ResourceEventHandler) (toolscache.ResourceEventHandlerRegistration, error) {
	return nil, nil
}

func TestTheSpeakerWaitsForMissingCRDs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		in := &Inputs{logger: log.NewNopLogger()}
		if err := in.Watch(t.Context(), cacheWithoutCRDs{until: start.Add(time.Hour)}); err != nil {
			t.Fatal(err)
		}
		if err := in.awaitCRDs(t.Context()); err != nil {
			t.Error(err)
		}
		if waited := time.Since(start); waited < time.Hour {
			t.Errorf("the configuration counts as complete after %s", waited)
		}
	})
}

// equality.Semantic panics on the unexported fields of an address.
func TestTheHeartbeatOfANodeWithAnAddressIsIgnored(t *testing.T) {
	before := &corev1.Node{Status: corev1.NodeStatus{Addresses: []corev1.NodeAddress{{Type: corev1.NodeInternalIP, Address: "192.0.2.1"}}}}
	after := before.DeepCopy()
	after.ResourceVersion = "2"
	defer func() {
		if r := recover(); r != nil {
			t.Errorf("panic: %v", r)
		}
	}()
	new(Inputs).nodeChanged(before, after) // inputs.changes is nil, so recording a change panics too
}
