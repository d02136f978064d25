package configstatus

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
	"github.com/google/go-cmp/cmp"
	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/controller/allocator"
	"github.com/herald-lb/herald/internal/controller/clustertest"
	"github.com/herald-lb/herald/internal/controller/contested"
	"github.com/herald-lb/herald/internal/controller/leader"
	"github.com/herald-lb/herald/internal/controller/snapshot"
	"github.com/herald-lb/herald/internal/kube/reporting"
	"github.com/herald-lb/herald/internal/kube/status"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/metrics"
)

// statusCluster is an API server with a Writer.
type statusCluster struct {
	*clustertest.Cluster
	snapshots *snapshot.Source
	reporter  *Writer
}

func newStatusCluster(t *testing.T, objects ...client.Object) *statusCluster {
	t.Helper()
	c := &statusCluster{Cluster: clustertest.New(t, objects...)}
	l := log.NewNopLogger()
	events := c.NewRecorder()
	c.snapshots = snapshot.NewSource(snapshot.Options{
		Logger: l, Cache: c.API, API: c.API, Metrics: metrics.NewClient(prometheus.NewRegistry()), Namespace: "metallb-system",
	})
	c.reporter = NewWriter(Options{
		Logger: l, Statuses: contested.NewWriter(c.API, status.NewGuard(c.API, events)), Events: events, State: &reporting.ConfigurationState{},
		Snapshots: c.snapshots, Allocator: allocator.New(allocator.Options{}),
	})
	c.snapshots.Subscribe(c.reporter.SnapshotTaken)
	return c
}

func (c *statusCluster) readCluster() {
	c.T.Helper()
	c.snapshots.Note(nil, &v1beta1.IPAddressPool{})
	if err := c.snapshots.Read(c.T.Context(), true); err != nil {
		c.T.Fatal(err)
	}
}

func unchanged(*v1beta2.BGPPeerSpec) {}

func sessionOf(node string, state v1beta1.BGPSessionStateStatus) *v1beta1.BGPSessionState {
	state.Node, state.BGPPeer = node, "tor"
	return &v1beta1.BGPSessionState{ObjectMeta: clustertest.Ours("session-" + node), Status: state}
}

// writeStatuses makes the controller write the status of all configuration objects.
func (c *statusCluster) writeStatuses() {
	c.T.Helper()
	c.readCluster()
	if err := c.reporter.Write(c.T.Context(), c.snapshots.Latest()); err != nil {
		c.T.Fatal(err)
	}
}

// wantShown checks the status of each configuration object.
func (c *statusCluster) wantShown(when string, want map[string]string) {
	c.T.Helper()
	c.readCluster()
	got := map[string]string{}
	for ref, o := range c.snapshots.Latest().Objects.All() {
		fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
		if err != nil {
			c.T.Fatal(err)
		}
		var parts []string
		if p, ok := o.(*v1beta2.BGPPeer); ok {
			parts = append(parts, p.Status.Established)
		}
		conditions, _, _ := unstructured.NestedSlice(fields, "status", "conditions")
		for _, c := range conditions {
			c := c.(map[string]any)
			parts = append(parts, strings.TrimSpace(fmt.Sprintf("%s=%s %s", c["type"], c["status"], c["message"])))
		}
		got[ref.Name] = strings.Join(parts, " | ")
	}
	if diff := cmp.Diff(want, got); diff != "" {
		c.T.Errorf("%s (-want +got):\n%s", when, diff)
	}
}

func TestEachConfigurationObjectShowsWhetherItIsValid(t *testing.T) {
	bad := &v1beta1.IPAddressPool{ObjectMeta: clustertest.Ours("bad"), Spec: v1beta1.IPAddressPoolSpec{Addresses: []string{"nonsense"}}}
	good := clustertest.Pool("good", "192.0.2.0/28")
	good.Status = v1beta1.IPAddressPoolStatus{AssignedIPv4: 3, AvailableIPv4: 13}
	ad := &v1beta1.BGPAdvertisement{ObjectMeta: clustertest.Ours("wan"), Spec: v1beta1.BGPAdvertisementSpec{Communities: []string{"later"}}}
	c := newStatusCluster(t, append(clustertest.SpeakerOn("a"), bad, good, ad,
		&v1beta1.L2Advertisement{ObjectMeta: clustertest.Ours("lan")}, &v1beta1.BFDProfile{ObjectMeta: clustertest.Ours("fast")}, &v1beta1.Community{ObjectMeta: clustertest.Ours("aliases")},
		clustertest.Tor(func(s *v1beta2.BGPPeerSpec) { s.BFDProfile, s.PasswordSecret.Name = "none", "secret" }))...)
	c.writeStatuses()
	want := map[string]string{
		"good": "Valid=True", "lan": "Valid=True", "fast": "Valid=True", "aliases": "Valid=True",
		"bad": `Valid=False spec.addresses[0]: invalid CIDR "nonsense"`,
		"wan": "Valid=False invalid community format: later\ninvalid community \"later\" in BGP advertisement",
		"tor": "0/1 | Established=False 0/1 sessions are established; a: the speaker has not reported this session yet | Valid=False peer tor referencing non existing bfd profile none",
	}
	c.wantShown("at first", want)
	if err := c.API.Get(t.Context(), client.ObjectKeyFromObject(good), good); err != nil || good.Status.AssignedIPv4 != 3 || good.Status.AvailableIPv4 != 13 {
		t.Errorf("the counters of a pool are %+v; %v", good.Status, err)
	}

	c.Writes.Store(0)
	c.writeStatuses()
	c.WantWrites(0)

	c.Create(&v1beta1.BFDProfile{ObjectMeta: clustertest.Ours("none")})
	c.writeStatuses()
	want["none"], want["tor"] = "Valid=True", "0/1 | Established=False 0/1 sessions are established; a: the speaker has not reported this session yet | Valid=True"
	c.wantShown("when the missing profile was created", want)
}

func TestTheStatusOfAPeerFollowsTheNodes(t *testing.T) {
	objects := append(clustertest.SpeakerOn("a"), clustertest.SpeakerOn("b")...)
	objects = append(objects, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "without-speaker"}}, clustertest.Tor(unchanged), sessionOf("a", up), sessionOf("b", up))
	c := newStatusCluster(t, objects...)
	want := func(when, shown string) {
		t.Helper()
		c.writeStatuses()
		c.wantShown(when, map[string]string{"tor": shown})
	}
	want("both sessions are up", "2/2 | Established=True 2/2 sessions are established | Valid=True")

	node := objects[0].(*corev1.Node)
	node.Status.Conditions[0].Status = corev1.ConditionUnknown
	c.Replace(node)
	want("a node is NotReady", "1/2 | Established=False 1/2 sessions are established; a: the node is NotReady | Valid=True")

	session := sessionOf("b", downFor(lb.ConfigurationError, "no such Secret"))
	session.Status.Problem = "no such Secret"
	c.Replace(session)
	want("the speakers cannot read a Secret", "0/2 | Established=False 0/2 sessions are established; b: no such Secret; a: the node is NotReady | Valid=False no such Secret")

	c.Remove(node)
	c.Remove(session)
	want("a node and a session are gone", "0/1 | Established=False 0/1 sessions are established; b: the speaker has not reported this session yet; "+
		"a: the node no longer exists | Valid=True")
}

// The invalid version of the peer selects no node. The status must still count node "a", which the
// last valid version selects.
func TestTheLastValidVersionOfAPeerDecidesWhichNodesCount(t *testing.T) {
	c := newStatusCluster(t, append(clustertest.SpeakerOn("a"), clustertest.Tor(unchanged), sessionOf("a", up))...)
	c.writeStatuses()
	var stored v1beta2.BGPPeer
	if err := c.API.Get(t.Context(), client.ObjectKey{Namespace: "metallb-system", Name: "tor"}, &stored); err != nil {
		t.Fatal(err)
	}
	stored.Spec.NodeSelectors, stored.Spec.MyASN = []v1beta1.LabelSelector{{MatchLabels: map[string]string{"no": "such"}}}, 0
	if err := c.API.Update(t.Context(), &stored); err != nil {
		t.Fatal(err)
	}
	c.writeStatuses()
	c.wantShown("while the peer is invalid", map[string]string{
		"tor": "1/1 | Established=True 1/1 sessions are established | Valid=False spec.myASN: missing local ASN: it must be 1 to 4294967295",
	})
}

func TestStatusesAreWrittenAtMostOnceASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStatusCluster(t, append(clustertest.SpeakerOn("a"), clustertest.Tor(unchanged), sessionOf("a", up))...)
		c.readCluster()
		ctx, stop := context.WithCancel(t.Context())
		go func() { _ = c.reporter.Start(ctx) }()
		synctest.Wait()
		c.WantWrites(1)
		flapping := sessionOf("a", up)
		for range 100 { // for 10 s
			flapping.Status.BGPStatus = map[string]string{"Established": "Idle", "Idle": "Established"}[flapping.Status.BGPStatus]
			c.Replace(flapping)
			c.readCluster()
			time.Sleep(100 * time.Millisecond)
		}
		synctest.Wait()
		if n := c.Writes.Load(); n > 10 {
			t.Errorf("%d writes in 10 s", n)
		}
		stop()
		synctest.Wait()
	})
}

func TestAStatusThatWasNotWrittenIsRetried(t *testing.T) {
	conflict := apierrors.NewConflict(schema.GroupResource{Resource: "bgppeers"}, "tor", nil)
	for name, tc := range map[string]struct {
		refusal error
		within  time.Duration
	}{
		"the API server was unavailable": {errors.New("no"), 2 * configStatusPause},
		"the cache was stale":            {conflict, configStatusPause},
		"the lease had to be renewed":    {leader.ErrNotLeading, configStatusPause},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newStatusCluster(t, append(clustertest.SpeakerOn("a"), clustertest.Tor(unchanged), sessionOf("a", up))...)
				c.readCluster()
				c.RefuseWrites(tc.refusal)
				ctx, stop := context.WithCancel(t.Context())
				go func() { _ = c.reporter.Start(ctx) }()
				synctest.Wait()
				c.RefuseWrites(nil)
				time.Sleep(tc.within)
				synctest.Wait()
				c.wantShown("in the end", map[string]string{"tor": "1/1 | Established=True 1/1 sessions are established | Valid=True"})
				stop()
				synctest.Wait()
			})
		})
	}
}

func TestANewLeaderReportsOldProblems(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newStatusCluster(t, clustertest.Pool("bad", "nonsense"))
		c.readCluster()
		c.WantEvents()
		for range 2 {
			ctx, stop := context.WithCancel(t.Context())
			go func() { _ = c.reporter.Start(ctx) }()
			synctest.Wait()
			c.WantEvents(`Warning bad: ConfigurationError: spec.addresses[0]: invalid CIDR "nonsense"`)
			stop()
			synctest.Wait()
		}
	})
}
