package probe

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
	"github.com/prometheus/client_golang/prometheus"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/controller/allocator"
	"github.com/herald-lb/herald/internal/controller/snapshot"
	"github.com/herald-lb/herald/internal/ipam"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/process/metrics"
	"github.com/herald-lb/herald/internal/report"
	"github.com/herald-lb/herald/internal/report/event"
)

const stranger = "02:00:00:00:00:99"

// network has a running prober, and plays the speakers on the nodes a and b. It needs a synctest
// bubble.
type network struct {
	t         *testing.T
	api       client.Client
	snapshots *snapshot.Source
	allocator *allocator.Allocator
	survey    *Survey
	prober    *prober

	mu sync.Mutex
	// used holds the addresses of another machine, and "mute" the speakers that do not answer.
	used []string
	mute []lb.NodeName
	// proxy makes each answer name a machine that answers for every address.
	proxy  bool
	asked  []lb.NodeName
	events []string
}

func newNetwork(t *testing.T, objects ...client.Object) *network {
	t.Helper()
	for _, name := range []string{"a", "b"} {
		node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}}
		node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: "True"}}
		objects = append(objects, node, stateWith(name, lb.ProbeResult{}))
	}
	n := &network{t: t, api: fake.NewClientBuilder().WithScheme(kube.Scheme()).WithObjects(objects...).Build()}
	n.snapshots = snapshot.NewSource(snapshot.Options{
		Logger: log.NewNopLogger(), Cache: n.api, API: n.api, Metrics: metrics.NewClient(prometheus.NewRegistry()), Namespace: "metallb-system",
	})
	n.survey = &Survey{}
	n.allocator = allocator.New(allocator.Options{Quarantine: ipam.DefaultQuarantineTime, CanProbe: n.survey.CanProbe})
	n.prober = NewProber(Options{Logger: log.NewNopLogger(), Events: n, Survey: n.survey, Allocator: n.allocator})
	n.snapshots.BeforePublishing(n.survey.Observe)
	n.snapshots.Subscribe(n.prober.SnapshotTaken)
	n.prober.send = n.answer
	n.load()
	go func() { _ = n.prober.Start(t.Context()) }()
	return n
}

// stateWith returns the ConfigurationState of a speaker with this answer.
func stateWith(node string, answer lb.ProbeResult) *v1beta1.ConfigurationState {
	state := &v1beta1.ConfigurationState{ObjectMeta: metav1.ObjectMeta{Namespace: "metallb-system", Name: "speaker-" + node}}
	state.Labels = map[string]string{kube.LabelNodeName: node}
	links := report.Links{Networks: []lb.Network{{Link: "eth0", Addr: netip.MustParsePrefix("192.0.2.0/24")}}}
	state.Status.Node = report.Encode(report.Node{Links: &links, Probe: &answer}, "")
	return state
}

func bluePool() client.Object {
	return &v1beta1.IPAddressPool{
		ObjectMeta: metav1.ObjectMeta{Namespace: "metallb-system", Name: "blue"},
		Spec:       v1beta1.IPAddressPoolSpec{Addresses: []string{"192.0.2.10-192.0.2.19"}},
	}
}

func overLayer2() client.Object {
	return &v1beta1.L2Advertisement{ObjectMeta: metav1.ObjectMeta{Namespace: "metallb-system", Name: "lan"}}
}

// load takes a snapshot, and gives its pools to the allocator.
func (n *network) load() {
	n.t.Helper()
	if err := n.snapshots.Read(n.t.Context(), true); err != nil {
		n.t.Fatal(err)
	}
	latest := n.snapshots.Latest()
	if outdated, _ := n.allocator.Prepare(latest.Config, nil); outdated {
		n.allocator.Load(latest.Config, nil, nil)
	}
}

func (n *network) create(o client.Object) {
	n.t.Helper()
	if err := n.api.Create(n.t.Context(), o); err != nil {
		n.t.Fatal(err)
	}
	n.snapshots.Note(nil, o)
	n.load()
}

func (n *network) answer(_ context.Context, node lb.NodeName, request lb.ProbeRequest) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.asked = append(n.asked, node)
	if slices.Contains(n.mute, node) {
		return nil
	}
	result := lb.ProbeResult{ID: request.ID}
	if n.proxy {
		result.Proxies = []string{stranger}
	}
	for _, a := range request.Addresses {
		if slices.Contains(n.used, a.String()) {
			result.Used = append(result.Used, lb.Conflict{Address: a, MAC: stranger})
		}
	}
	n.prober.StateChanged(stateWith(string(node), result))
	return nil
}

func (n *network) Record(obj runtime.Object, e event.Event) { n.Normal(obj, e.Reason, e.Message) }

func (n *network) Normal(_ runtime.Object, reason lb.Reason, message string) {
	n.locked(func() { n.events = append(n.events, string(reason)+": "+message) })
}

func (n *network) Warning(o runtime.Object, reason lb.Reason, message string) {
	n.Normal(o, reason, message)
}

func (n *network) locked(f func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	f()
}

// wantAddress decides on a Service again and again for some time, and checks what it may show then.
func (n *network) wantAddress(name string, after time.Duration, want string) {
	n.t.Helper()
	svc := kube.Service(&corev1.Service{
		ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name},
		Spec:       corev1.ServiceSpec{Type: corev1.ServiceTypeLoadBalancer, ClusterIPs: []string{"10.96.0.1"}, Ports: []corev1.ServicePort{{Port: 80}}},
	})
	for range 10 {
		n.allocator.Decide(svc)
		time.Sleep(after / 10)
		synctest.Wait()
	}
	var shown []netip.Addr
	if d := n.allocator.Decide(svc); !d.Probing {
		shown = d.Addresses
	}
	if got := lb.JoinAddresses(shown); got != want {
		n.t.Fatalf("Service %s may show %q, want %q", name, got, want)
	}
}

func (n *network) wantAsked(want ...lb.NodeName) {
	n.t.Helper()
	n.mu.Lock()
	defer n.mu.Unlock()
	if !slices.Equal(n.asked, want) {
		n.t.Errorf("the requests went to %v, want %v", n.asked, want)
	}
}

func (n *network) wantEvents(want ...string) {
	n.t.Helper()
	n.mu.Lock()
	defer n.mu.Unlock()
	if !slices.Equal(n.events, want) {
		n.t.Errorf("events %q, want %q", n.events, want)
	}
}

func (n *network) quarantined() (count int) {
	n.allocator.Change(func(a *ipam.Allocator) { count = len(a.Quarantine()["blue"]) })
	return count
}

func TestAFreeAddressNeedsOneRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(t, bluePool(), overLayer2())
		n.wantAddress("web", 0, "192.0.2.10")
		time.Sleep(time.Hour)
		n.wantAsked("a")
		n.wantEvents()
	})
}

func TestAUsedAddressIsInQuarantineUntilItsMachineIsGone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(t, bluePool(), overLayer2())
		n.locked(func() { n.used = []string{"192.0.2.10"} })
		n.wantAddress("web", 0, "192.0.2.11")
		time.Sleep(3 * ipam.DefaultQuarantineTime)
		if n.quarantined() != 1 {
			t.Error("the quarantine has ended, although the machine still answers")
		}
		n.wantEvents(string(lb.Quarantine) + ": other machines use addresses, so Herald does not assign them: 192.0.2.10 is used by " + stranger)

		n.locked(func() { n.used = nil })
		time.Sleep(2 * ipam.DefaultQuarantineTime)
		if n.quarantined() != 0 {
			t.Error("the quarantine outlasts the machine")
		}
	})
}

func TestASilentSpeakerIsAskedLastFromThenOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(t, bluePool(), overLayer2())
		n.locked(func() { n.mute = []lb.NodeName{"a"} })
		n.wantAddress("web", firstProbeWait/2, "")
		n.wantAddress("web", firstProbeWait, "192.0.2.10")
		n.wantAddress("api", 0, "192.0.2.11")
		n.wantAsked("a", "b", "b")
		n.wantEvents()
	})
}

func TestAServiceWaitsWhileNoSpeakerAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(t, bluePool(), overLayer2())
		n.locked(func() { n.mute = []lb.NodeName{"a", "b"} })
		n.wantAddress("web", time.Minute, "")
		n.wantEvents(string(lb.ProbeFailed) + ": the speakers on a, b do not answer, so new Services wait for their addresses")
		n.locked(func() { n.mute = nil })
		n.wantAddress("web", 10*time.Second, "192.0.2.10")
	})
}

func TestAProxyIsNamedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(t, bluePool(), overLayer2())
		n.locked(func() { n.proxy = true })
		n.wantAddress("web", 0, "192.0.2.10")
		n.wantAddress("api", 0, "192.0.2.11")
		n.wantEvents(string(lb.ProxyARP) + ": " + stranger + " answers for every address, like a router with proxy ARP, so Herald ignores its answers")
	})
}

func TestANewPoolWaitsForItsAdvertisement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(t)
		n.locked(func() { n.used = []string{"192.0.2.10"} })
		n.create(bluePool())
		n.wantAddress("web", newPoolWait/2, "")
		n.create(overLayer2())
		n.wantAddress("web", 0, "192.0.2.11")
	})
}

func TestAPoolWithoutLayer2IsNotProbed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(t)
		n.create(bluePool())
		n.wantAddress("web", 2*newPoolWait, "192.0.2.10")
		n.wantAddress("api", 0, "192.0.2.11")
		n.wantAsked()
	})
}

func TestAConflictWithANodeIsLeftToItsOwnSpeaker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(t)
		node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "c"}}
		node.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: "True"}}
		n.create(node)
		foreign := lb.Conflict{Address: netip.MustParseAddr("192.0.2.10"), MAC: stranger}
		own := lb.Conflict{Address: netip.MustParseAddr("192.0.2.11"), MAC: stranger, Node: "b"}
		state := stateWith("c", lb.ProbeResult{})
		state.Status.Node = report.Encode(report.Node{Probe: &lb.ProbeResult{}, Conflicts: []lb.Conflict{foreign, own}}, "")
		n.create(state)
		if got := n.survey.Conflicts(); len(got) != 1 || got[foreign.Address] != foreign {
			t.Errorf("conflicts %v, want only %v", got, foreign)
		}
	})
}
