//go:build e2e

package install

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"reflect"
	"slices"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

func TestControllerFaults(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	for _, c := range []struct {
		name    string
		restart func(context.Context, *testing.T)
	}{
		{"shut down", func(ctx context.Context, t *testing.T) {
			kubectl(ctx, t, "delete", "pod", "--namespace", herald.Namespace, "--selector", "component=controller")
		}},
		{"killed", func(ctx context.Context, t *testing.T) {
			killAndAwait(ctx, t, must.Get(herald.LeadingController(ctx, cluster))(t))
		}},
	} {
		t.Run("Services keep their addresses when the controller is "+c.name, func(t *testing.T) {
			svc := service(ctx, t, "kept", dualStack)
			before := awaitAddresses(ctx, t, svc, 2)
			svc = must.Get(cluster.Client().CoreV1().Services(svc.Namespace).Get(ctx, svc.Name, metav1.GetOptions{}))(t)
			c.restart(ctx, t)
			awaitReady(ctx, t)

			another := service(ctx, t, "another", dualStack)
			for _, a := range awaitAddresses(ctx, t, another, 2) {
				if slices.Contains(before, a) {
					t.Errorf("%s was assigned to a second Service", a)
				}
			}
			checkKept(ctx, t, svc)
		})
	}
}

// checkKept checks that every later resource version of a Service has the same addresses and
// annotations as svc. Conditions may change.
func checkKept(ctx context.Context, t *testing.T, svc *corev1.Service) {
	t.Helper()
	services := cluster.Client().CoreV1().Services(svc.Namespace)
	last := must.Get(services.Get(ctx, svc.Name, metav1.GetOptions{}))(t).ResourceVersion
	if last == svc.ResourceVersion {
		return
	}
	versions := must.Get(services.Watch(ctx, metav1.ListOptions{FieldSelector: "metadata.name=" + svc.Name, ResourceVersion: svc.ResourceVersion}))(t)
	defer versions.Stop()
	for event := range versions.ResultChan() {
		now, ok := event.Object.(*corev1.Service)
		if !ok {
			t.Fatalf("watch the Service: %+v", event.Object)
		}
		if !reflect.DeepEqual(now.Status.LoadBalancer, svc.Status.LoadBalancer) || !maps.Equal(now.Annotations, svc.Annotations) {
			t.Errorf("the Service had %+v and the annotations %v, and then %+v and %v", svc.Status.LoadBalancer, svc.Annotations, now.Status.LoadBalancer, now.Annotations)
		}
		if now.ResourceVersion == last {
			return
		}
	}
	t.Fatal("the watch ended early")
}

// killAndAwait kills the process of a pod and waits until the kubelet has restarted it.
func killAndAwait(ctx context.Context, t *testing.T, pod *corev1.Pod) {
	t.Helper()
	if err := herald.Kill(ctx, cluster, pod); err != nil {
		t.Fatal(err)
	}
	awaitRestart(ctx, t, pod)
}

// awaitRestart waits until the kubelet has restarted a pod that was killed.
func awaitRestart(ctx context.Context, t *testing.T, pod *corev1.Pod) {
	t.Helper()
	before := herald.MainStatus(pod).RestartCount
	err := herald.Await(ctx, "a restart of pod "+pod.Name, func(ctx context.Context) error {
		now, err := cluster.Client().CoreV1().Pods(pod.Namespace).Get(ctx, pod.Name, metav1.GetOptions{})
		if err == nil && (herald.MainStatus(now).RestartCount == before || !herald.MainStatus(now).Ready) {
			err = fmt.Errorf("the state of its container is %+v", herald.MainStatus(now).State)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

func awaitReady(ctx context.Context, t *testing.T) {
	t.Helper()
	if err := herald.AwaitReady(ctx, cluster); err != nil {
		t.Fatal(err)
	}
}

func TestSpeakerFaults(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	addresses := reachableService(ctx, t, "speaker-faults")
	first := owner(ctx, t, addresses, herald.AnyHost)

	// TestFrozenSpeaker in e2e/tests/layer2 also checks that another node takes over after
	// --l2-restart-time.
	t.Run("another node answers on behalf of a killed speaker, until that speaker runs again", func(t *testing.T) {
		pod := must.Get(herald.Speaker(ctx, cluster, first))(t)
		// A frozen kubelet does not restart the speaker.
		continueKubelet := freezeKubelet(ctx, t, first)
		if err := herald.Kill(ctx, cluster, pod); err != nil {
			t.Fatal(err)
		}
		awaitReachable(ctx, t, addresses, herald.Only(first))
		continueKubelet(ctx, t)
		awaitRestart(ctx, t, pod)
		awaitReachable(ctx, t, addresses, herald.Only(first))
	})

	t.Run("no connection fails when a speaker is shut down and replaced", func(t *testing.T) {
		pod := must.Get(herald.Speaker(ctx, cluster, first))(t)
		withoutFailures(ctx, t, addresses, func() {
			kubectl(ctx, t, "delete", "pod", "--namespace", herald.Namespace, pod.Name)
			awaitReachable(ctx, t, addresses, herald.AnyHost)
			awaitReady(ctx, t)
			awaitReachable(ctx, t, addresses, herald.Only(first))
		})
	})

	t.Run("no connection fails during a rolling restart of all speakers", func(t *testing.T) {
		withoutFailures(ctx, t, addresses, func() {
			kubectl(ctx, t, "rollout", "restart", "--namespace", herald.Namespace, "daemonset/speaker")
			awaitReady(ctx, t)
			awaitReachable(ctx, t, addresses, herald.Only(first))
		})
	})
}

// freezeKubelet suspends the kubelet of a node. The returned function resumes the kubelet.
func freezeKubelet(ctx context.Context, t *testing.T, node lab.Host) (continueKubelet func(context.Context, *testing.T)) {
	t.Helper()
	send := func(ctx context.Context, t *testing.T, signal string) {
		t.Helper()
		// Use the lowest PID: a child process of the kubelet has the same name for a moment.
		must.Get(cluster.Exec(ctx, node, "sh", "-c", "kill -"+signal+" $(pidof kubelet | tr ' ' '\\n' | sort -n | head -n 1)"))(t)
	}
	continueKubelet = func(ctx context.Context, t *testing.T) { t.Helper(); send(ctx, t, "CONT") }
	t.Cleanup(func() { continueKubelet(context.Background(), t) })
	send(ctx, t, "STOP")
	return continueKubelet
}

// withoutFailures keeps opening connections while it calls "run", and reports the connections that
// fail. A reset does not count as a failure, because connections may be reset when an address moves
// to another node (see Clients.Failures).
func withoutFailures(ctx context.Context, t *testing.T, addresses []netip.Addr, run func()) {
	t.Helper()
	clients := must.Get(herald.StartSlowClients(ctx, cluster, lab.Client, addresses))(t)
	defer clients.Stop()
	start := time.Now()
	run()
	if err := clients.AwaitSteady(ctx, time.Now()); err != nil {
		t.Error(err)
	}
	for _, f := range clients.Failures() {
		t.Errorf("a connection failed after %v: %v", f.Start.Sub(start), f.Err)
	}
}

// awaitReachable waits until exactly one node answers for the addresses, and the client can
// connect. The filter "wanted" must accept that node.
func awaitReachable(ctx context.Context, t *testing.T, addresses []netip.Addr, wanted func(lab.Host) bool) {
	t.Helper()
	owner(ctx, t, addresses, wanted)
	for _, a := range addresses {
		awaitAnswer(ctx, t, a)
	}
}

func TestNodeFaults(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	addresses := reachableService(ctx, t, "node-faults")
	first := owner(ctx, t, addresses, herald.AnyHost)
	t.Cleanup(func() { restore(t, first) })

	for _, c := range []struct {
		name           string
		inject, repair func(context.Context, lab.Host) error
	}{
		{name: "cable disconnected", inject: cluster.CableOut, repair: cluster.CableIn},
		{name: "power cut", inject: cluster.Kill, repair: cluster.PowerOn},
		{name: "shutdown", inject: cluster.PowerOff, repair: cluster.PowerOn},
	} {
		t.Run(c.name+": another node takes over until the node is back", func(t *testing.T) {
			if err := c.inject(ctx, first); err != nil {
				t.Fatal(err)
			}
			awaitReachable(ctx, t, addresses, herald.OtherThan(first))
			if err := c.repair(ctx, first); err != nil {
				t.Fatal(err)
			}
			awaitReachable(ctx, t, addresses, herald.Only(first))
		})
	}
}

// restore prepares the cluster for the next tests: it starts the node and waits until all pods run.
func restore(t *testing.T, node lab.Host) {
	t.Helper()
	ctx := context.Background()
	if err := cluster.PowerOn(ctx, node); err != nil {
		t.Error(err)
	}
	if err := cluster.AwaitRollout(ctx, "default", "deployment/web"); err != nil {
		t.Error(err)
	}
	if err := herald.AwaitReady(ctx, cluster); err != nil {
		t.Error(err)
	}
}

func TestAPIServerOutage(t *testing.T) {
	ctx := herald.Begin(t, cluster)
	addresses := reachableService(ctx, t, "api-outage")
	first := owner(ctx, t, addresses, herald.AnyHost)
	t.Cleanup(func() {
		if err := cluster.StartComponent(context.Background(), lab.APIServer); err != nil {
			t.Error(err)
		}
		restore(t, first)
	})
	before := must.Get(herald.Restarts(ctx, cluster))(t)
	if err := cluster.KillComponent(lab.APIServer); err != nil {
		t.Fatal(err)
	}

	t.Run("addresses are still announced", func(t *testing.T) {
		awaitReachable(ctx, t, addresses, herald.Only(first))
	})

	t.Run("another node takes over from a disconnected node", func(t *testing.T) {
		if err := cluster.CableOut(ctx, first); err != nil {
			t.Fatal(err)
		}
		awaitReachable(ctx, t, addresses, herald.OtherThan(first))
		if err := cluster.CableIn(ctx, first); err != nil {
			t.Fatal(err)
		}
		awaitReachable(ctx, t, addresses, herald.Only(first))
	})

	t.Run("new Services get addresses after the outage, without restarts of Herald", func(t *testing.T) {
		if err := cluster.StartComponent(ctx, lab.APIServer); err != nil {
			t.Fatal(err)
		}
		awaitAPIServer(ctx, t)
		reachableService(ctx, t, "after-outage")
		if now := must.Get(herald.Restarts(ctx, cluster))(t); now != before {
			t.Errorf("got %d restarts, want %d as before the outage", now, before)
		}
	})
}

// awaitAPIServer waits until a Service can be created. After the API server is ready, it still
// needs some time to read which cluster IPs are in use.
func awaitAPIServer(ctx context.Context, t *testing.T) {
	t.Helper()
	err := herald.Await(ctx, "the API server to accept Services", func(ctx context.Context) error {
		svc := &corev1.Service{
			ObjectMeta: metav1.ObjectMeta{Name: "test"},
			Spec:       corev1.ServiceSpec{Ports: []corev1.ServicePort{{Port: 80}}},
		}
		dualStack(svc)
		_, err := cluster.Client().CoreV1().Services("default").Create(ctx, svc, metav1.CreateOptions{DryRun: []string{metav1.DryRunAll}})
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
