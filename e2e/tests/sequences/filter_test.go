//go:build e2e

package sequences

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/internal/patient"
	"github.com/herald-lb/herald/e2e/lab"
)

// filtered is a Service whose addresses have one owner, and a victim that is another node.
type filtered struct {
	addresses     []netip.Addr
	owner, victim lab.Host
	clients       *patient.Clients
}

// newFiltered chooses the addresses, and replaces the speakers.
func newFiltered(ctx context.Context, t *testing.T, lastByte int) *filtered {
	t.Helper()
	f := &filtered{addresses: []netip.Addr{netip.MustParseAddr(fmt.Sprint("192.168.10.", lastByte))}}
	ranking := herald.Ranking(f.addresses[0], world.NodeNames())
	f.owner, f.victim = ranking[0], ranking[2]
	forgetFlaps(ctx, t)
	return f
}

// connect creates the Service, and opens connections of all kinds to its pod on the victim.
func (f *filtered) connect(ctx context.Context, t *testing.T, change func(*corev1.Service)) {
	t.Helper()
	svc := herald.WebService("filtered", f.addresses...)
	svc.Spec.IPFamilyPolicy = nil
	change(svc)
	services := world.Client().CoreV1().Services("default")
	must.Get(services.Create(ctx, svc, metav1.CreateOptions{}))(t)
	t.Cleanup(func() { must.Succeed(t, services.Delete(context.Background(), svc.Name, metav1.DeleteOptions{})) })
	must.Get(herald.AwaitOwner(ctx, world.Lab, f.addresses[0], herald.Only(f.owner)))(t)
	must.Get(herald.StartClients(ctx, world.Lab, lab.Client, f.addresses))(t).Stop()
	must.Succeed(t, world.AwaitCalm(ctx))
	f.clients = must.Get(patient.Open(ctx, patient.Options{
		Dial: world.DialFrom(lab.Client), Addresses: patient.Port80(f.addresses...), Kinds: patient.Kinds, Count: 5,
		Keep: func(c patient.Connection) bool { return c.Node == f.victim },
	}))(t)
	t.Cleanup(f.clients.Close)
}

func asItIs(*corev1.Service) {}

// awaitClients waits until no connection hangs, and returns those that have ended.
func (f *filtered) awaitClients(ctx context.Context, t *testing.T) patient.Connections {
	t.Helper()
	since := time.Now()
	f.clients.Wake()
	must.Succeed(t, herald.Await(ctx, "all open connections to end or to work", func(context.Context) error {
		if hanging := f.clients.Connections().Hanging(since); len(hanging) > 0 {
			return fmt.Errorf("these hang: %s", hanging)
		}
		return nil
	}))
	return f.clients.Connections().Ended()
}

func (f *filtered) wantNoneBroken(ctx context.Context, t *testing.T) {
	t.Helper()
	if ended := f.awaitClients(ctx, t); len(ended) > 0 {
		t.Errorf("these connections have broken: %s", ended)
	}
}

func (f *filtered) awaitMetric(ctx context.Context, t *testing.T, name string, wanted func(float64) bool) {
	t.Helper()
	must.Succeed(t, herald.AwaitSpeakerMetric(ctx, world.Lab, f.owner, "metallb_filter_"+name, wanted))
}

func isZero(value float64) bool     { return value == 0 }
func isPositive(value float64) bool { return value > 0 }

// unplug pulls the victim's cable for a time.
func (f *filtered) unplug(ctx context.Context, t *testing.T, d time.Duration) {
	t.Helper()
	must.Succeed(t, world.CableOut(ctx, f.victim))
	time.Sleep(d)
	must.Succeed(t, world.CableIn(ctx, f.victim))
}

// kill cuts the power of the victim until the test ends.
func (f *filtered) kill(ctx context.Context, t *testing.T) {
	t.Helper()
	must.Succeed(t, world.Kill(ctx, f.victim))
	t.Cleanup(func() {
		must.Succeed(t, world.PowerOn(context.Background(), f.victim))
		must.Succeed(t, world.AwaitCalm(context.Background()))
	})
}

func (f *filtered) wantAllReset(ctx context.Context, t *testing.T) {
	t.Helper()
	reset := f.awaitClients(ctx, t).Where(patient.Connection.Reset)
	if len(reset) != len(f.clients.Connections()) {
		t.Errorf("want a reset for each connection: %s", f.clients.Connections())
	}
}

// This test measures no time, so "make check" runs it.
func TestClientsOfADeadPodGetAReset(t *testing.T) {
	ctx := herald.Begin(t, world.Lab)
	f := newFiltered(ctx, t, 239)
	f.connect(ctx, t, asItIs)
	f.awaitMetric(ctx, t, "up", isPositive)

	f.kill(ctx, t)
	f.wantAllReset(ctx, t)
}

func TestNoClientHangsWithoutAnAPIServer(t *testing.T) {
	ctx := herald.Begin(t, world.Lab)
	f := newFiltered(ctx, t, 240)
	f.connect(ctx, t, asItIs)
	f.awaitMetric(ctx, t, "up", isPositive)

	must.Succeed(t, world.KillComponent(lab.APIServer))
	f.kill(ctx, t)
	newClients := patient.StartNew(world.DialFrom(lab.Client), patient.Port80(f.addresses...)[0], 100*time.Millisecond)
	func() {
		defer func() { must.Succeed(t, world.StartComponent(ctx, lab.APIServer)) }()
		ended := f.awaitClients(ctx, t)
		if reset := ended.Where(patient.Connection.Reset); len(reset) != len(f.clients.Connections()) {
			t.Errorf("want a reset for each connection: %s", f.clients.Connections())
		}
		// Without the filter, a third fails. With it, one in 2,000 meets the dead pod each time.
		if report := newClients.Stop(); report.Failed > report.Attempts/20 {
			t.Errorf("new connections: %v", report)
		}
	}()
	f.awaitMetric(ctx, t, "dropped_packets_total", isPositive)
	f.awaitMetric(ctx, t, "resets_total", isPositive)
	must.Succeed(t, herald.Await(ctx, "one event", func(ctx context.Context) error {
		events, err := world.Client().CoreV1().Events("").List(ctx, metav1.ListOptions{FieldSelector: "reason=deadPodsFiltered"})
		if err != nil {
			return err
		}
		ofThisFailure := slices.DeleteFunc(events.Items, func(e corev1.Event) bool {
			isNew := e.LastTimestamp.After(f.clients.Connections()[0].Ended.Add(-5 * time.Second))
			return !isNew || !strings.Contains(e.Message, "reset open connections")
		})
		if len(ofThisFailure) != 1 || ofThisFailure[0].InvolvedObject.Name != string(f.victim) {
			return fmt.Errorf("the events are %v", ofThisFailure)
		}
		return nil
	}))
}

func TestAShortGapBreaksNoConnection(t *testing.T) {
	ctx := herald.Begin(t, world.Lab)
	f := newFiltered(ctx, t, 241)
	f.connect(ctx, t, asItIs)
	f.unplug(ctx, t, 5*time.Second)
	f.wantNoneBroken(ctx, t)
	f.awaitMetric(ctx, t, "endpoints", isZero)
}

func TestSparedServicesOutlastALongGap(t *testing.T) {
	const onlyPod = `
apiVersion: v1
kind: Pod
metadata: {name: only, labels: {app: only}}
spec:
  nodeName: %s
  terminationGracePeriodSeconds: 1
  containers:
  - name: web
    image: lab.herald/web:1
    env: [{name: NODE_NAME, value: %[1]s}]
    ports: [{name: http, containerPort: 8080}]
`
	for name, change := range map[string]func(*corev1.Service){
		"the only pod": func(svc *corev1.Service) { svc.Spec.Selector = map[string]string{"app": "only"} },
		"opted out":    func(svc *corev1.Service) { svc.Annotations["metallb.io/remove-dead-pods"] = "false" },
	} {
		t.Run(name, func(t *testing.T) {
			ctx := herald.Begin(t, world.Lab)
			f := newFiltered(ctx, t, 242)
			pod := fmt.Sprintf(onlyPod, f.victim)
			must.Succeed(t, world.Apply(ctx, pod))
			t.Cleanup(func() { must.Succeed(t, world.Delete(context.Background(), pod)) })
			f.connect(ctx, t, change)
			f.unplug(ctx, t, 20*time.Second)
			f.wantNoneBroken(ctx, t)
		})
	}
}

// All speakers take the node for dead, but its pods work.
func TestAFirewallThatDropsPingsAndGossipBreaksNoConnection(t *testing.T) {
	ctx := herald.Begin(t, world.Lab)
	f := newFiltered(ctx, t, 243)
	// Without gossip, the victim would take the address, and so move the connections.
	label := func(change string) error {
		return world.Kubectl(context.Background(), "label", "node", string(f.victim), corev1.LabelNodeExcludeBalancers+change).Run()
	}
	must.Succeed(t, label("="))
	t.Cleanup(func() { must.Succeed(t, label("-")) })
	f.connect(ctx, t, asItIs)
	marksBefore := must.Get(world.CountMarks(ctx))(t)
	const drops = "icmp type echo-request drop; icmpv6 type echo-request drop; th dport 7946 drop; th sport 7946 drop;"
	const firewall = `table inet firewall {
		chain in { type filter hook input priority 0; ` + drops + ` }
		chain out { type filter hook output priority 0; ` + drops + ` }
	}`
	must.Get(world.Exec(ctx, f.victim, "nft", firewall))(t)
	t.Cleanup(func() {
		must.Get(world.Exec(context.Background(), f.victim, "nft", "delete table inet firewall"))(t)
		must.Succeed(t, world.AwaitCalm(context.Background()))
	})
	must.Succeed(t, herald.Await(ctx, "a mark, which shows that there are witnesses", func(ctx context.Context) error {
		marks, err := world.CountMarks(ctx)
		if err == nil && marks == marksBefore {
			return errors.New("no pod was marked")
		}
		return err
	}))
	time.Sleep(15 * time.Second) // longer than the delay of the resets
	f.wantNoneBroken(ctx, t)
	f.awaitMetric(ctx, t, "endpoints", isZero)
}
