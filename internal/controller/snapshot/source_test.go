package snapshot

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/controller/clustertest"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/metrics"
	"github.com/herald-lb/herald/internal/report"
)

// cacheWithoutCRDs cannot watch anything before a given time.
type cacheWithoutCRDs struct {
	cache.Cache
	until time.Time
}

func (c cacheWithoutCRDs) GetInformer(context.Context, client.Object, ...cache.InformerGetOption) (cache.Informer, error) {
	if time.Now().Before(c.until) {
		return nil, fmt.Errorf("failed to get restmapping: %w", &meta.NoKindMatchError{})
	}
	return idleInformer{}, nil
}

func (cacheWithoutCRDs) WaitForCacheSync(context.Context) bool { return true }

type idleInformer struct{ cache.Informer }

func (idleInformer) AddEventHandler(toolscache.ResourceEventHandler) (toolscache.ResourceEventHandlerRegistration, error) {
	return nil, nil
}

func TestTheControllerWaitsForMissingCRDs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewSource(Options{Logger: log.NewNopLogger(), Informers: cacheWithoutCRDs{until: time.Now().Add(time.Hour)}})
		done := make(chan error, 1)
		go func() { done <- s.watch(t.Context(), []client.Object{&v1beta1.IPAddressPool{}}) }()
		time.Sleep(time.Hour - time.Second)
		select {
		case err := <-done:
			t.Fatalf("watch returned %v while the CRDs were missing", err)
		case <-s.changed:
			t.Fatal("a snapshot was triggered while the CRDs were missing")
		default:
		}
		time.Sleep(time.Minute)
		if err := <-done; err != nil {
			t.Error(err)
		}
		<-s.changed
	})
}

func TestACordonCausesANewSnapshot(t *testing.T) {
	for _, cordoned := range []bool{false, true} {
		s := NewSource(Options{})
		s.Note(&corev1.Node{}, &corev1.Node{Spec: corev1.NodeSpec{Unschedulable: cordoned}})
		if changed := len(s.changed) > 0; changed != cordoned {
			t.Errorf("cordoned: %t, new snapshot: %t", cordoned, changed)
		}
	}
}

// sourceFor returns a Source whose cache is never stale.
func sourceFor(c *clustertest.Cluster) *Source {
	return NewSource(Options{
		Logger: log.NewNopLogger(), Cache: c.API, API: c.API, Metrics: metrics.NewClient(prometheus.NewRegistry()), Namespace: "metallb-system",
	})
}

func mustRead(t *testing.T, s *Source) {
	t.Helper()
	if err := s.Read(t.Context(), true); err != nil {
		t.Fatal(err)
	}
}

func TestObserversComeBeforeASnapshotIsPublishedAndSubscribersAfter(t *testing.T) {
	s := sourceFor(clustertest.New(t))
	var published []bool
	s.Subscribe(func() { published = append(published, s.Latest() != nil) })
	s.BeforePublishing(func(next *Snapshot) { published = append(published, s.Latest() == next) })
	mustRead(t, s)
	if !slices.Equal(published, []bool{false, true}) {
		t.Errorf("published at the two calls: %v", published)
	}
}

// threeSpeakers returns a snapshot with three nodes. node-c is NotReady.
func threeSpeakers() *Snapshot {
	s := &Snapshot{
		Speakers: map[lb.NodeName]bool{"": true, "node-b": true, "node-a": true, "node-c": true},
		Ready:    map[lb.NodeName]bool{"node-a": true, "node-b": true, "node-c": false},
	}
	s.Objects.Nodes = []lb.Node{{Name: "node-c"}, {Name: "node-a"}, {Name: "node-b"}}
	return s
}

func TestThePlannerStaysTheSameUntilSomethingChanges(t *testing.T) {
	before := threeSpeakers()
	before.addPlanner(nil)
	nodes := []lb.NodeName{"node-a", "node-b"}
	if diff := cmp.Diff(nodes, before.View.Speakers); diff != "" {
		t.Errorf("speakers (-want +got):\n%s", diff)
	}
	same := threeSpeakers()
	slices.Reverse(same.Objects.Nodes) // a cache may return the Nodes in any order
	same.addPlanner(before)
	if same.Planner != before.Planner {
		t.Error("the planner was replaced, although the cluster did not change")
	}
	same.Ready["node-b"] = false
	same.addPlanner(before)
	if same.Planner == before.Planner {
		t.Error("the planner was reused, although a node became NotReady")
	}
}

// The condition Announced and "kubectl herald why" must give the same reason.
func TestThePlannerKnowsTheNetworksOfTheSpeakers(t *testing.T) {
	s, nodes := threeSpeakers(), []lb.NodeName{"node-a", "node-b"}
	s.Config.L2Advertisements = []lb.L2Advertisement{{Name: "lan", Pools: []lb.PoolName{"blue"}, Nodes: nodes, Links: []string{"eth9"}}}
	connected := report.Node{Links: &report.Links{Networks: []lb.Network{{Link: "eth0", Addr: netip.MustParsePrefix("192.0.2.0/24")}}}}
	s.States = map[lb.NodeName]report.Node{"node-a": connected, "node-b": connected}
	s.addPlanner(nil)
	got := s.Planner.ExplainUnannounceable(lb.Service{Pool: "blue", Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.1")}})
	if want := "no selected node has a usable interface: the L2Advertisement permits only eth9"; got.Message != want {
		t.Errorf("the explanation is %q, want %q", got.Message, want)
	}
}

func TestProblemsAreCountedByKind(t *testing.T) {
	s := sourceFor(clustertest.New(t, clustertest.Pool("blue", "nonsense"), clustertest.Tor(func(s *v1beta2.BGPPeerSpec) { s.BFDProfile = "none" })))
	want := map[string]int{"IPAddressPool": 0, "L2Advertisement": 0, "BGPPeer": 0, "BGPAdvertisement": 0, "BFDProfile": 0, "Community": 0}
	if diff := cmp.Diff(want, s.ProblemMetrics()); diff != "" {
		t.Errorf("before anything is read (-want +got):\n%s", diff)
	}
	mustRead(t, s)
	want["IPAddressPool"], want["BGPPeer"] = 1, 1
	if diff := cmp.Diff(want, s.ProblemMetrics()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestTheWebhookReadsNodesNamespacesAndOnlyHeraldsConfiguration(t *testing.T) {
	at := func(namespace string) metav1.ObjectMeta { return metav1.ObjectMeta{Namespace: namespace, Name: "x"} }
	labelled := metav1.ObjectMeta{Name: "x", Labels: map[string]string{"rack": "a"}}
	elsewhere := clustertest.Pool("blue", "192.0.2.0/24")
	elsewhere.Namespace = "default"
	api := fake.NewClientBuilder().WithScheme(kube.Scheme()).WithObjects(elsewhere, clustertest.Pool("green", "198.51.100.0/24"),
		&v1beta1.L2Advertisement{ObjectMeta: at("metallb-system")}, &v1beta1.BGPAdvertisement{ObjectMeta: at("metallb-system")},
		&v1beta2.BGPPeer{ObjectMeta: at("metallb-system")}, &v1beta1.BFDProfile{ObjectMeta: at("metallb-system")},
		&v1beta1.Community{ObjectMeta: at("metallb-system")}, &v1beta1.Community{ObjectMeta: at("default")},
		&corev1.Node{ObjectMeta: labelled}, &corev1.Namespace{ObjectMeta: labelled},
	).Build()
	got, err := NewSource(Options{API: api, Namespace: "metallb-system"}).Objects(t.Context(), false)
	if err != nil {
		t.Fatal(err)
	}
	counts := []int{len(got.Pools), len(got.L2Advertisements), len(got.BGPAdvertisements), len(got.Peers), len(got.BFDProfiles), len(got.Communities)}
	if diff := cmp.Diff([]int{1, 1, 1, 1, 1, 1}, counts); diff != "" {
		t.Errorf("number of objects of each kind (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff([]lb.Node{{Name: "x", Labels: labelled.Labels}}, got.Nodes); diff != "" {
		t.Errorf("nodes (-want +got):\n%s", diff)
	}
	if diff := cmp.Diff([]config.Namespace{{Name: "x", Labels: labelled.Labels}}, got.Namespaces); diff != "" {
		t.Errorf("namespaces (-want +got):\n%s", diff)
	}
}

func TestTheWebhookWaitsForNoSnapshot(t *testing.T) {
	c := clustertest.New(t, clustertest.Pool("blue", "192.0.2.0/24"))
	s := sourceFor(c)
	mustRead(t, s)
	c.Create(clustertest.Pool("green", "198.51.100.0/24"))
	s.stored = clustertest.New(t).API // the cache has not seen that both are deleted
	for fresh, want := range map[bool]int{false: 2, true: 0} {
		got, err := s.Objects(t.Context(), fresh)
		if err != nil || len(got.Pools) != want {
			t.Errorf("fresh: %t: %d pools, want %d; error: %v", fresh, len(got.Pools), want, err)
		}
	}
}

func TestWritesOfTheLastValidVersionsHoldUpNoService(t *testing.T) {
	pool := clustertest.Pool("blue", "192.0.2.0/24")
	s := sourceFor(clustertest.New(t, pool))
	mustRead(t, s)
	loaded := s.Latest()
	written := pool.DeepCopy()
	written.Status.LastValid = loaded.LastValid[lb.ObjectRef{Kind: "IPAddressPool", Namespace: pool.Namespace, Name: pool.Name}]
	s.Note(pool, written)
	mustRead(t, s)
	isParsedAgain := &s.Latest().Config.Pools[0] != &loaded.Config.Pools[0]
	if written.Status.LastValid == "" || !s.HasCurrentPools(loaded) || isParsedAgain {
		t.Errorf("after the write of %q: pools are current: %t, parsed again: %t",
			written.Status.LastValid, s.HasCurrentPools(loaded), isParsedAgain)
	}
	foreign := pool.DeepCopy()
	foreign.Status.LastValid = `{"generation": 1}`
	s.Note(written, foreign)
	if s.HasCurrentPools(loaded) {
		t.Error("the pools are current, although another leader has stored another version")
	}
}

// Tenants may be able to change Namespaces, and must not earn CPU time for a flood of the webhook.
func TestOnlyHeraldsObjectsCountAsEdits(t *testing.T) {
	s := NewSource(Options{})
	for _, o := range []client.Object{&corev1.Namespace{}, &corev1.Node{}, &v1beta1.ConfigurationState{}, &v1beta1.IPAddressPool{}, &v1beta2.BGPPeer{}} {
		s.Note(nil, o)
	}
	if s.Edits() != 2 {
		t.Errorf("%d edits, want 2", s.Edits())
	}
}
