//go:build e2e

package ingress

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/ingress"
	"github.com/herald-lb/herald/e2e/internal/must"
	"github.com/herald-lb/herald/e2e/lab"
)

// noNode is the node of an address outside the cluster.
const noNode lab.Host = "none"

func nodeOf(address netip.Addr) lab.Host {
	for _, node := range nodes {
		if lab.IsAddressOf(node, address) {
			return node
		}
	}
	return noNode
}

// begin is like herald.Begin, but a failed test also shows the logs of Traefik.
func begin(t *testing.T) context.Context {
	herald.Begin(t, cluster)
	return herald.BeginWith(t, func(ctx context.Context) {
		for _, node := range nodes {
			logs, _ := cluster.Exec(ctx, node, "sh", "-c", "tail -n 20 /var/log/pods/*/traefik/*.log")
			t.Logf("Traefik on %s\n%s", node, logs)
		}
	})
}

func TestOnlyThePolicyLocalKeepsTheAddressOfTheClient(t *testing.T) {
	ctx := begin(t)
	clients := startClients(ctx, t)
	clients.Stop()
	for i, to := range targets() {
		attempts := clients[i].Attempts()
		last := attempts[len(attempts)-1]
		must.Succeed(t, last.Err)
		seen := must.Get(ingress.ParseWay(last.Answer))(t).Client
		switch {
		case to.service.local && seen != lab.AddressesOf(to.From).V4:
			t.Errorf("%s sees %s, want the address of %s", to, seen, to.From)
		case !to.service.local && nodeOf(seen) == noNode:
			t.Errorf("%s sees %s, want the address of a node", to, seen)
		}
	}
}

// The victim is the announcing node for some targets, and another node for the rest. This test
// comes before the update, so that the controller is older than the CRDs of Gateway API.
func TestApplicationsSurviveAPowerCut(t *testing.T) {
	ctx := begin(t)
	must.Succeed(t, herald.Repeat(t.Logf, time.Second, func() error {
		clients := startClients(ctx, t)
		defer clients.Stop()
		cut := time.Now()
		must.Succeed(t, cluster.Kill(ctx, victim))
		defer func() { must.Succeed(t, cluster.PowerOn(ctx, victim)) }()

		time.Sleep(15 * time.Second) // Herald is done, and Kubernetes has not noticed yet
		err := checkMarks(ctx, victim)
		time.Sleep(time.Minute - time.Since(cut))
		clients.Stop()

		for i, to := range targets() {
			tally, last := clients[i:i+1].Since(cut), ingress.LastFailure(clients[i:i+1], cut)
			t.Logf("%s: %d of %d requests fail, the last after %v",
				to, len(tally.Failures), tally.Tried, last.Round(time.Millisecond))
			if last > 3*time.Second {
				err = errors.Join(err, fmt.Errorf("%s fails after 3 s: %v", to, tally.Failures))
			}
		}
		if all := clients.Since(cut); 100*len(all.Failures) > all.Tried {
			const format = "%d of %d requests fail, want at most 1 in 100"
			err = errors.Join(err, fmt.Errorf(format, len(all.Failures), all.Tried))
		}
		return err
	}))
}

// checkMarks checks the pods of the applications on a silent node.
func checkMarks(ctx context.Context, node lab.Host) error {
	pods, err := cluster.Client().CoreV1().Pods("default").List(ctx, metav1.ListOptions{
		LabelSelector: "app!=ingress", FieldSelector: "spec.nodeName=" + string(node),
	})
	if err != nil {
		return err
	}
	isMark := func(c corev1.PodCondition) bool {
		return c.Status == corev1.ConditionFalse && c.Reason == "HeraldNodeSilent"
	}
	got := map[string]bool{}
	for _, p := range pods.Items {
		got[p.Labels["app"]] = slices.ContainsFunc(p.Status.Conditions, isMark)
	}
	if !maps.Equal(got, marked) {
		return fmt.Errorf("the marks on %s are %v, want %v", node, got, marked)
	}
	return nil
}

// Herald marks the pods of the node, and Traefik drops them as backends. Their streams must go on.
func TestAFalseAlarmBreaksNoStream(t *testing.T) {
	ctx := begin(t)
	must.Succeed(t, herald.Repeat(t.Logf, herald.FailoverStall, func() error {
		startClients(ctx, t).Stop()
		must.Succeed(t, herald.AwaitRing(ctx, cluster, nodes...))
		finish := openStreams(ctx, t)

		// This lasts longer than the filter waits before it resets connections.
		watching, cancel := context.WithTimeout(ctx, 15*time.Second)
		defer cancel()
		var alarm errgroup.Group
		alarm.Go(func() error {
			check := func(ctx context.Context) error { return checkMarks(ctx, bystander) }
			return herald.Await(watching, "the false alarm", check)
		})
		must.Get(cluster.IsolateFor(bystander, 2*time.Second))(t)
		<-watching.Done()
		return errors.Join(alarm.Wait(), finish())
	}))
	startClients(ctx, t).Stop() // the pods get requests again
}

func TestAnUpdateOfHeraldBreaksNothing(t *testing.T) {
	ctx := begin(t)
	must.Succeed(t, herald.Repeat(t.Logf, herald.FailoverStall, func() error {
		clients := startClients(ctx, t)
		defer clients.Stop()
		finish := openStreams(ctx, t)
		began := time.Now()

		must.Succeed(t, kubectl(ctx, "rollout", "restart", "--namespace", herald.Namespace,
			"deployment/controller", "daemonset/speaker"))
		must.Succeed(t, herald.AwaitReady(ctx, cluster))
		must.Succeed(t, herald.AwaitGossip(ctx, cluster, nodes...))

		clients.Stop()
		tally := clients.Since(began)
		t.Logf("%d requests, of which %d are slow", tally.Tried, tally.Slow)
		return errors.Join(finish(), errors.Join(tally.Failures...))
	}))
}

// The steps are those of the page Node maintenance.
func TestADrainFailsNoRequest(t *testing.T) {
	const label = corev1.LabelNodeExcludeBalancers
	ctx := begin(t)
	must.Succeed(t, herald.Repeat(t.Logf, herald.FailoverStall, func() (err error) {
		clients := startClients(ctx, t)
		defer clients.Stop()
		must.Succeed(t, herald.AwaitRing(ctx, cluster, nodes...))
		began := time.Now()

		must.Succeed(t, kubectl(ctx, "label", "node", string(victim), label+"=true"))
		must.Succeed(t, kubectl(ctx, "drain", string(victim), "--ignore-daemonsets", "--delete-emptydir-data"))
		must.Succeed(t, ingress.AwaitPods(ctx, cluster))
		must.Succeed(t, herald.Clients(clients).AwaitSteady(ctx, time.Now()))

		clients.Stop()
		for i, to := range targets() {
			tally := clients[i : i+1].Since(began)
			t.Logf("%s: %d of %d requests fail", to, len(tally.Failures), tally.Tried)
			if len(tally.Failures) > 0 {
				err = errors.Join(err, fmt.Errorf("%s: %v", to, tally.Failures))
			}
		}

		must.Succeed(t, herald.Uncordon(ctx, cluster, victim))
		must.Succeed(t, kubectl(ctx, "label", "node", string(victim), label+"-"))
		// Kubernetes removes a pod from the node that has two, and the new one goes to the victim.
		for _, replicas := range []string{"2", "3"} {
			must.Succeed(t, kubectl(ctx, "scale", "deployments", "--all", "--replicas", replicas))
			must.Succeed(t, ingress.AwaitPods(ctx, cluster))
		}
		return err
	}))
}

func TestDoctorNamesTheMissingPermission(t *testing.T) {
	const finding = "RBAC does not allow the controller to list ingresses"
	ctx := begin(t)
	plugin := must.Get(filepath.Abs(root + "/build/bin/kubectl-herald"))(t)
	doctor := func(ctx context.Context) string {
		output, _ := must.Get(cluster.Command(ctx, lab.Control, plugin, "doctor"))(t).CombinedOutput()
		return string(output)
	}
	must.Succeed(t, herald.AwaitTexts(ctx, doctor, "!"+finding))

	roles := cluster.Client().RbacV1().ClusterRoles()
	role := must.Get(roles.Get(ctx, "metallb-system:dead-pods", metav1.GetOptions{}))(t)
	role.ResourceVersion = ""
	defer func() { must.Get(roles.Update(ctx, role, metav1.UpdateOptions{}))(t) }()
	reduced := role.DeepCopy()
	reduced.Rules = slices.DeleteFunc(reduced.Rules, func(r rbacv1.PolicyRule) bool {
		return slices.Contains(r.Resources, "ingresses")
	})
	must.Get(roles.Update(ctx, reduced, metav1.UpdateOptions{}))(t)
	must.Succeed(t, herald.AwaitTexts(ctx, doctor, finding))
}
