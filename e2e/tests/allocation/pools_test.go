//go:build e2e

package allocation

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

// setNamespace creates a namespace or updates its labels. The namespace is not deleted after the
// test, because deletion is slow.
func (f *fixture) setNamespace(name string, labels map[string]string) {
	f.Helper()
	ns := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: labels}}
	_, err := env.Client.CoreV1().Namespaces().Create(f.ctx, ns, metav1.CreateOptions{})
	if apierrors.IsAlreadyExists(err) {
		var patch []byte
		if patch, err = json.Marshal(map[string]any{"metadata": map[string]any{"labels": labels}}); err == nil {
			_, err = env.Client.CoreV1().Namespaces().Patch(f.ctx, name, types.MergePatchType, patch, metav1.PatchOptions{})
		}
	}
	f.noError(err)
}

func TestPoolSelection(t *testing.T) {
	f := newFixture(t)
	f.setNamespace("blue", map[string]string{"colour": "blue"})
	f.setNamespace("green", map[string]string{"colour": "green"})

	f.subtest("the first pool in alphabetical order is used", func(f *fixture) {
		f.setPool("b", ranges("10.7.1.0/24"))
		f.setPool("a", ranges("10.7.0.0/24"))
		f.setPool("0-manual", ranges("10.7.2.0/24").with(`{"autoAssign": false}`))
		svc := f.createService("by-name")
		f.awaitAddresses(svc, "a", "10.7.0.0")
	})
	f.subtest("pools with serviceAllocation are used first, in ascending order of priority, with priority 0 last", func(f *fixture) {
		f.setPool("a-open", ranges("10.7.0.0/24"))
		f.setPool("b-zero", ranges("10.7.1.0/32").with(`{"serviceAllocation": {}}`))
		f.setPool("c-twenty", ranges("10.7.2.0/32").with(`{"serviceAllocation": {"priority": 20}}`))
		f.setPool("d-ten", ranges("10.7.3.0/32").with(`{"serviceAllocation": {"priority": 10}}`))
		for i, want := range []struct{ pool, address string }{
			{"d-ten", "10.7.3.0"}, {"c-twenty", "10.7.2.0"}, {"b-zero", "10.7.1.0"}, {"a-open", "10.7.0.0"},
		} {
			svc := f.createService(fmt.Sprintf("by-priority-%d", i))
			f.awaitAddresses(svc, want.pool, want.address)
		}
	})
	f.subtest("a pool selects namespaces by name or by labels", func(f *fixture) {
		f.setPool("named", ranges("10.7.0.0/24").with(`{"serviceAllocation": {"namespaces": ["blue"]}}`))
		f.setPool("selected", ranges("10.7.1.0/24").with(`{"serviceAllocation": {"namespaceSelectors": [{"matchLabels": {"colour": "green"}}]}}`))
		blue := f.createService("in-blue", inNamespace("blue"))
		green := f.createService("in-green", inNamespace("green"))
		f.awaitAddresses(blue, "named", "10.7.0.0")
		f.awaitAddresses(green, "selected", "10.7.1.0")
		other := f.createService("elsewhere")
		f.awaitFailure(other, "AllocationFailed", "no pool with autoAssign")
	})
	f.subtest("a pool selects Services by namespace and labels", func(f *fixture) {
		f.setPool("pinned", ranges("10.7.0.0/24").with(`{"serviceAllocation": {"namespaces": ["blue"], "serviceSelectors": [
			{"matchLabels": {"tier": "front"}}, {"matchExpressions": [{"key": "tier", "operator": "In", "values": ["edge"]}]}]}}`))
		for _, c := range []struct {
			name  string
			where option
			tier  string
			want  string
		}{
			{"front", inNamespace("blue"), "front", "10.7.0.0"},
			{"edge", inNamespace("blue"), "edge", "10.7.0.1"},
		} {
			svc := f.createService(c.name, c.where, withLabel("tier", c.tier))
			f.awaitAddresses(svc, "pinned", c.want)
		}
		back := f.createService("back", inNamespace("blue"), withLabel("tier", "back"))
		f.awaitFailure(back, "AllocationFailed", "no pool with autoAssign")
		elsewhere := f.createService("front", inNamespace("green"), withLabel("tier", "front"))
		f.awaitFailure(elsewhere, "AllocationFailed", "no pool with autoAssign")
	})
	f.subtest("a Service changes its pool when the labels of its namespace change", func(f *fixture) {
		f.setNamespace("painted", map[string]string{"colour": "grey"})
		f.setPool("grey", ranges("10.7.0.0/24").with(`{"serviceAllocation": {"namespaceSelectors": [{"matchLabels": {"colour": "grey"}}]}}`))
		f.setPool("red", ranges("10.7.1.0/24").with(`{"serviceAllocation": {"namespaceSelectors": [{"matchLabels": {"colour": "red"}}]}}`))
		svc := f.createService("chameleon", inNamespace("painted"))
		f.awaitAddresses(svc, "grey", "10.7.0.0")
		f.setNamespace("painted", map[string]string{"colour": "red"})
		f.awaitAddresses(svc, "red", "10.7.1.0")
		f.awaitEvent(svc, corev1.EventTypeNormal, "ClearAssignment", "10.7.0.0")
		f.checkHistory(svc, "", "10.7.0.0", "10.7.1.0")
	})
	f.subtest("a Service moves to another pool when the Service's labels change", func(f *fixture) {
		f.setPool("front", ranges("10.7.0.0/24").with(`{"serviceAllocation": {"serviceSelectors": [{"matchLabels": {"tier": "front"}}]}}`))
		f.setPool("back", ranges("10.7.1.0/24").with(`{"serviceAllocation": {"serviceSelectors": [{"matchLabels": {"tier": "back"}}]}}`))
		svc := f.createService("promoted", withLabel("tier", "back"))
		f.awaitAddresses(svc, "back", "10.7.1.0")
		f.updateService(svc, withLabel("tier", "front"))
		f.awaitAddresses(svc, "front", "10.7.0.0")
	})
}

func TestAddressSelection(t *testing.T) {
	f := newFixture(t)
	f.subtest("a Service gets the lowest free address of the first range", func(f *fixture) {
		f.setPool("ordered", ranges("10.8.1.5-10.8.1.6", "10.8.0.0/31"))
		var all []*corev1.Service
		for i, want := range []string{"10.8.1.5", "10.8.1.6", "10.8.0.0", "10.8.0.1"} {
			svc := f.createService(fmt.Sprintf("ordered-%d", i))
			f.awaitAddresses(svc, "ordered", want)
			all = append(all, svc)
		}
		waiting := f.createService("waiting")
		f.awaitFailure(waiting, "AllocationFailed", "ordered")
		f.deleteService(all[2])
		f.awaitAddresses(waiting, "ordered", "10.8.0.0")
	})
	f.subtest("the oldest waiting Service gets an address first", func(f *fixture) {
		f.setPool("tiny", ranges("10.8.2.1/32"))
		holder := f.createService("holder")
		f.awaitAddresses(holder, "tiny", "10.8.2.1")
		older := f.createService("z-older")
		f.awaitFailure(older, "AllocationFailed", "tiny")
		f.await("a later creation time", func() error {
			if created := f.get(older).CreationTimestamp.Unix(); metav1.Now().Unix() <= created {
				return fmt.Errorf("it is still %d", created)
			}
			return nil
		})
		younger := f.createService("a-younger")
		f.awaitFailure(younger, "AllocationFailed", "tiny")
		f.deleteService(holder)
		f.awaitAddresses(older, "tiny", "10.8.2.1")
		f.deleteService(older)
		f.awaitAddresses(younger, "tiny", "10.8.2.1")
	})
	f.subtest("with avoidBuggyIPs, no Service gets an address that ends in .0 or .255, even on request", func(f *fixture) {
		f.setPool("avoiding", ranges("10.8.3.254-10.8.4.2", "fd08::/64").with(`{"avoidBuggyIPs": true}`))
		for i, want := range []string{"10.8.3.254", "10.8.4.1", "10.8.4.2"} {
			svc := f.createService(fmt.Sprintf("avoiding-%d", i))
			f.awaitAddresses(svc, "avoiding", want)
		}
		requesting := f.createService("requesting", requestAddresses("10.8.4.0"))
		f.awaitFailure(requesting, "AllocationFailed", "10.8.4.0")
		six := f.createService("six", ipv6)
		f.awaitAddresses(six, "avoiding", "fd08::")
	})
	f.subtest("a Service changes its address when avoidBuggyIPs is set", func(f *fixture) {
		f.setPool("changing", ranges("10.8.5.0/30"))
		svc := f.createService("buggy")
		f.awaitAddresses(svc, "changing", "10.8.5.0")
		f.setPool("changing", ranges("10.8.5.0/30").with(`{"avoidBuggyIPs": true}`))
		f.awaitAddresses(svc, "changing", "10.8.5.1")
		f.awaitEvent(svc, corev1.EventTypeNormal, "ClearAssignment", "10.8.5.0")
	})
}

func TestPoolChanges(t *testing.T) {
	f := newFixture(t)
	f.subtest("when a pool shrinks, only Services outside the new ranges change their address", func(f *fixture) {
		f.setPool("shrinking", ranges("10.9.0.1-10.9.0.4"))
		inside := f.createService("inside", requestAddresses("10.9.0.1"))
		outside := f.createService("outside")
		f.awaitAddresses(inside, "shrinking", "10.9.0.1")
		f.awaitAddresses(outside, "shrinking", "10.9.0.2")
		f.updateService(outside, requestAddresses("10.9.0.4"))
		f.awaitAddresses(outside, "shrinking", "10.9.0.4")
		f.updateService(outside, withoutAnnotation("metallb.io/loadBalancerIPs"))
		f.setPool("shrinking", ranges("10.9.0.1-10.9.0.3"))
		f.awaitAddresses(outside, "shrinking", "10.9.0.2")
		f.awaitEvent(outside, corev1.EventTypeNormal, "ClearAssignment", "released 10.9.0.4: 10.9.0.4 is in no pool")
		f.checkHistory(inside, "", "10.9.0.1")
	})
	f.subtest("Services lose their addresses when the pool is deleted, and get them back when the pool is recreated", func(f *fixture) {
		f.setPool("deleted", ranges("10.9.1.0/24"))
		svc := f.createService("orphan", requestAddresses("10.9.1.7"))
		f.awaitAddresses(svc, "deleted", "10.9.1.7")
		f.deletePool("deleted")
		f.awaitEvent(svc, corev1.EventTypeNormal, "ClearAssignment", "10.9.1.7")
		f.awaitFailure(svc, "AllocationFailed", "10.9.1.7")
		f.setPool("deleted", ranges("10.9.1.0/24"))
		f.awaitAddresses(svc, "deleted", "10.9.1.7")
		f.checkHistory(svc, "", "10.9.1.7", "", "10.9.1.7")
	})
	f.subtest("when a range moves to another pool, Services keep their addresses and the annotation changes", func(f *fixture) {
		f.setPool("from", ranges("10.9.2.0/24", "10.9.3.0/24"))
		svc := f.createService("moving", requestAddresses("10.9.3.7"))
		f.awaitAddresses(svc, "from", "10.9.3.7")
		f.setPool("from", ranges("10.9.2.0/24"))
		f.setPool("into", ranges("10.9.3.0/24"))
		f.awaitAddresses(svc, "into", "10.9.3.7")
	})
	f.subtest("waiting Services get the addresses that are added to a pool", func(f *fixture) {
		f.setPool("growing", ranges("10.9.4.1/32"))
		first := f.createService("first")
		f.awaitAddresses(first, "growing", "10.9.4.1")
		second := f.createService("second")
		f.awaitFailure(second, "AllocationFailed", "growing")
		f.setPool("growing", ranges("10.9.4.1-10.9.4.2"))
		f.awaitAddresses(second, "growing", "10.9.4.2")
	})
	f.subtest("Services keep their addresses when autoAssign is disabled", func(f *fixture) {
		f.setPool("manual", ranges("10.9.5.0/24"))
		svc := f.createService("stays")
		f.awaitAddresses(svc, "manual", "10.9.5.0")
		f.setPool("manual", ranges("10.9.5.0/24").with(`{"autoAssign": false}`))
		next := f.createService("next")
		f.awaitFailure(next, "AllocationFailed", "no pool with autoAssign")
		f.checkHistory(svc, "", "10.9.5.0")
	})
	f.subtest("a Service loses its address when the pool is restricted to other namespaces", func(f *fixture) {
		f.setPool("open", ranges("10.9.6.0/24"))
		svc := f.createService("evicted")
		f.awaitAddresses(svc, "open", "10.9.6.0")
		f.setPool("open", ranges("10.9.6.0/24").with(`{"serviceAllocation": {"namespaces": ["elsewhere"]}}`))
		f.awaitEvent(svc, corev1.EventTypeNormal, "ClearAssignment", "not compatible")
		f.awaitFailure(svc, "AllocationFailed", "no pool with autoAssign")
	})
	f.subtest("a Service gets an address when the first pool is created", func(f *fixture) {
		f.deletePool("canary")
		svc := f.createService("early")
		f.awaitFailure(svc, "AllocationFailed", "there is no IPAddressPool")
		f.noError(env.Lab.Apply(f.ctx, canaryPool))
		f.setPool("late", ranges("10.9.7.0/24"))
		f.awaitAddresses(svc, "late", "10.9.7.0")
	})
	f.subtest("Services keep their addresses while there is no pool, even after a controller restart", func(f *fixture) {
		f.setPool("last", ranges("10.9.8.0/24"))
		svc := f.createService("faithful", requestAddresses("10.9.8.7"))
		f.awaitAddresses(svc, "last", "10.9.8.7")
		f.deletePool("canary")
		f.deletePool("last")
		f.awaitAssignment(svc, "there is no IPAddressPool")
		restartController(f.ctx, f.T, (*Controller).Stop, func() {})
		f.awaitNoWrites()
		f.noError(env.Lab.Apply(f.ctx, canaryPool))
		f.setPool("last", ranges("10.9.8.0/24"))
		f.checkHistory(svc, "", "10.9.8.7")
	})
}

func TestPoolStatus(t *testing.T) {
	f := newFixture(t)
	f.setPool("counted", ranges("10.10.0.0/30", "fd0a::/126").with(`{"avoidBuggyIPs": true}`))
	f.awaitPoolStatus("counted", 0, 3, 0, 4)

	f.subtest("a shared address counts once", func(f *fixture) {
		first := f.createService("first", sharing("k"), port(80), dualStack)
		second := f.createService("second", sharing("k"), port(443), ipv4)
		f.awaitAddresses(first, "counted", "10.10.0.1", "fd0a::")
		f.awaitAddresses(second, "counted", "10.10.0.1")
		f.awaitPoolStatus("counted", 1, 2, 1, 3)
		f.deleteService(first)
		f.awaitPoolStatus("counted", 1, 2, 0, 4)
	})
	f.subtest("kubectl get prints the counters", func(f *fixture) {
		svc := f.createService("shown", dualStack)
		f.awaitAddresses(svc, "counted", "10.10.0.1", "fd0a::")
		f.awaitPoolStatus("counted", 1, 2, 1, 3)
		output, err := env.Lab.Kubectl(f.ctx, "get", "ipaddresspools", "--namespace", "metallb-system", "counted").Output()
		f.noError(err)
		heading, row, _ := strings.Cut(strings.TrimSpace(string(output)), "\n")
		want := `NAME AUTO ASSIGN AVOID BUGGY IPS ADDRESSES`
		if got := strings.Join(strings.Fields(heading), " "); !strings.HasPrefix(got, want) || !strings.Contains(got, "ASSIGNED") || !strings.Contains(got, "AVAILABLE") {
			f.Errorf("kubectl prints the columns %q, want %q and columns for assigned and available addresses", got, want)
		}
		for _, cell := range []string{"counted", "true", `["10.10.0.0/30","fd0a::/126"]`, "1", "2", "3"} {
			if !strings.Contains(row, cell) {
				f.Errorf("kubectl prints %q, want it to contain %s", row, cell)
			}
		}
	})
	f.subtest("the controller corrects a modified status", func(f *fixture) {
		f.patchPoolStatus("counted", `{"status": {"assignedIPv4": 99, "availableIPv6": 0}}`)
		f.awaitPoolStatus("counted", 0, 3, 0, 4)
	})
	f.subtest("the number of available addresses is capped", func(f *fixture) {
		f.setPool("vast", ranges("fd0a:1::/48"))
		f.awaitPoolStatus("vast", 0, 0, 0, maxAvailable)
	})
}

// maxAvailable is the number of available addresses that the pool status shows for IPv6 ranges with
// 2⁶² or more addresses.
const maxAvailable = math.MaxInt64

func (f *fixture) patchPoolStatus(pool, patch string) {
	f.Helper()
	_, err := pools().Patch(f.ctx, pool, types.MergePatchType, []byte(patch), metav1.PatchOptions{}, "status")
	f.noError(err)
}

// awaitPoolStatus waits until the status of a pool has these counters.
func (f *fixture) awaitPoolStatus(pool string, assigned4, available4, assigned6, available6 int64) {
	f.Helper()
	want := map[string]any{
		"assignedIPv4": assigned4, "availableIPv4": available4, "assignedIPv6": assigned6, "availableIPv6": available6,
	}
	f.await("the status of pool "+pool, func() error {
		stored, err := pools().Get(context.WithoutCancel(f.ctx), pool, metav1.GetOptions{})
		if err != nil {
			return err
		}
		status, _ := stored.Object["status"].(map[string]any)
		delete(status, "conditions")
		delete(status, "lastValid")
		if got := fmt.Sprint(status); got != fmt.Sprint(want) {
			return fmt.Errorf("it is %s, want %s", got, fmt.Sprint(want))
		}
		return nil
	})
}
