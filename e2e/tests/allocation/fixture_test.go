//go:build e2e

package allocation

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/util/retry"

	"github.com/herald-lb/herald/e2e/internal/herald"
)

// writePause is how long no Service may change before the controller counts as idle.
const writePause = 300 * time.Millisecond

// fixture creates pools and Services through the API server and deletes them at the end of the test.
type fixture struct {
	*testing.T
	ctx            context.Context
	knownConflicts int // number of conflicts that the observer found before this test
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	return &fixture{t, begin(t), len(observer.allConflicts())}
}

// subtest runs a part of the test with its own fixture.
func (f *fixture) subtest(name string, run func(*fixture)) {
	f.Helper()
	f.Run(name, func(t *testing.T) { run(&fixture{t, f.ctx, f.knownConflicts}) })
}

// checkNoConflicts checks that no Service received an address of another Service since the start of
// the test.
func (f *fixture) checkNoConflicts() {
	f.Helper()
	for _, v := range observer.allConflicts()[f.knownConflicts:] {
		f.Error(v)
	}
}

func (f *fixture) noError(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

// await calls check() until it returns nil. The timeout of await is shorter than the timeout of the
// test.
func (f *fixture) await(what string, check func() error) {
	f.Helper()
	ctx, cancel := context.WithTimeout(f.ctx, 5*time.Minute)
	defer cancel()
	f.noError(herald.Await(ctx, what, func(context.Context) error { return check() }))
}

// Pools

func pools() dynamic.ResourceInterface {
	kind := schema.GroupVersionResource{Group: "metallb.io", Version: "v1beta1", Resource: "ipaddresspools"}
	return env.Dynamic.Resource(kind).Namespace(herald.Namespace)
}

type spec map[string]any

// ranges returns the spec of a pool with these address ranges.
func ranges(all ...string) spec { return spec{"addresses": list(all)} }

func list(texts []string) []any {
	var all []any
	for _, t := range texts {
		all = append(all, t)
	}
	return all
}

// with returns a spec with additional fields, given as JSON.
func (p spec) with(fields string) spec {
	out := maps.Clone(p)
	if err := json.Unmarshal([]byte(fields), (*map[string]any)(&out)); err != nil {
		panic(err)
	}
	return out
}

// setPool creates or updates a pool.
func (f *fixture) setPool(name string, p spec) {
	f.Helper()
	f.noError(retry.OnError(retry.DefaultBackoff, apierrors.IsConflict, func() error { return f.storePool(name, p) }))
}

func (f *fixture) storePool(name string, p spec) error {
	old, err := pools().Get(f.ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		pool := &unstructured.Unstructured{Object: map[string]any{
			"apiVersion": "metallb.io/v1beta1", "kind": "IPAddressPool",
			"metadata": map[string]any{"name": name}, "spec": map[string]any(p),
		}}
		f.Cleanup(func() { f.deletePool(name) })
		_, err = pools().Create(f.ctx, pool, metav1.CreateOptions{FieldValidation: metav1.FieldValidationStrict})
		return err
	}
	if err != nil {
		return err
	}
	old.Object["spec"] = map[string]any(p)
	_, err = pools().Update(f.ctx, old, metav1.UpdateOptions{FieldValidation: metav1.FieldValidationStrict})
	return err
}

func (f *fixture) deletePool(name string) {
	f.Helper()
	err := pools().Delete(context.WithoutCancel(f.ctx), name, metav1.DeleteOptions{})
	if err != nil && !apierrors.IsNotFound(err) {
		f.Error(err)
	}
}

// Services

// createService creates a Service. At the end of the test, the fixture checks for repeated events
// and deletes the Service.
func (f *fixture) createService(name string, options ...option) *corev1.Service {
	f.Helper()
	svc, err := env.Client.CoreV1().Services(newService(name, options...).Namespace).Create(f.ctx, newService(name, options...), metav1.CreateOptions{})
	f.noError(err)
	f.Cleanup(func() {
		f.checkNoRepeatedEvents(svc)
		f.deleteService(svc)
	})
	return svc
}

// deleteService deletes a Service, but not a newer Service with the same name.
func (f *fixture) deleteService(svc *corev1.Service) {
	f.Helper()
	err := env.Client.CoreV1().Services(svc.Namespace).Delete(context.WithoutCancel(f.ctx), svc.Name, metav1.DeleteOptions{
		Preconditions: metav1.NewUIDPreconditions(string(svc.UID)),
	})
	if err != nil && !apierrors.IsNotFound(err) && !apierrors.IsConflict(err) {
		f.Error(err)
	}
}

// updateService changes the stored Service and returns the result.
func (f *fixture) updateService(svc *corev1.Service, options ...option) *corev1.Service {
	f.Helper()
	var stored *corev1.Service
	f.noError(retry.OnError(retry.DefaultBackoff, apierrors.IsConflict, func() error {
		now, err := env.Client.CoreV1().Services(svc.Namespace).Get(f.ctx, svc.Name, metav1.GetOptions{})
		if err != nil {
			return err
		}
		for _, change := range options {
			change(now)
		}
		stored, err = env.Client.CoreV1().Services(svc.Namespace).Update(f.ctx, now, metav1.UpdateOptions{})
		return err
	}))
	return stored
}

func (f *fixture) get(svc *corev1.Service) *corev1.Service {
	f.Helper()
	now, err := env.Client.CoreV1().Services(svc.Namespace).Get(f.ctx, svc.Name, metav1.GetOptions{})
	f.noError(err)
	return now
}

// awaitAddresses waits until a Service has exactly the given addresses, in the given order, from
// the given pool.
func (f *fixture) awaitAddresses(svc *corev1.Service, pool string, want ...string) {
	f.Helper()
	f.await(fmt.Sprintf("addresses %v of pool %q for Service %s", want, pool, svc.Name), func() error {
		now, err := env.Client.CoreV1().Services(svc.Namespace).Get(f.ctx, svc.Name, metav1.GetOptions{})
		if err != nil {
			return err
		}
		from, annotated := now.Annotations[allocatedFrom]
		if got := addresses(now); !slices.Equal(got, want) || from != pool || annotated != (pool != "") {
			return fmt.Errorf("it has %v of pool %q (annotation present: %t)", got, from, annotated)
		}
		return nil
	})
	for _, ingress := range f.get(svc).Status.LoadBalancer.Ingress {
		if ingress.IPMode == nil || *ingress.IPMode != corev1.LoadBalancerIPModeVIP {
			f.Errorf("Service %s: the status has ipMode %v, want VIP", svc.Name, ingress.IPMode)
		}
	}
}

// awaitFailure waits until a Service has a warning event with the given reason and message, and has
// no address.
func (f *fixture) awaitFailure(svc *corev1.Service, reason, message string) {
	f.Helper()
	f.awaitEvent(svc, corev1.EventTypeWarning, reason, message)
	f.awaitAddresses(svc, "")
}

// awaitAssignment waits until the condition AddressAssigned of a Service contains a message.
func (f *fixture) awaitAssignment(svc *corev1.Service, message string) {
	const kind = "metallb.io/AddressAssigned"
	f.Helper()
	f.await(fmt.Sprintf("the condition %s of Service %s", kind, svc.Name), func() error {
		c := meta.FindStatusCondition(f.get(svc).Status.Conditions, kind)
		if c == nil || !strings.Contains(c.Message, message) {
			return fmt.Errorf("it is %+v, want the message %q", c, message)
		}
		return nil
	})
}

// checkHistory checks all assignments that a Service has had, in order.
func (f *fixture) checkHistory(svc *corev1.Service, want ...string) {
	f.Helper()
	f.awaitProcessed()
	if got := observer.addressHistory(svc.UID); !slices.Equal(got, want) {
		f.Errorf("Service %s had the addresses %q, want %q", svc.Name, got, want)
	}
}

// Events

func (f *fixture) events(uid types.UID, namespace string) []corev1.Event {
	f.Helper()
	events, err := env.Client.CoreV1().Events(namespace).List(context.WithoutCancel(f.ctx), metav1.ListOptions{FieldSelector: "involvedObject.uid=" + string(uid)})
	f.noError(err)
	return events.Items
}

// awaitEvent waits for an event of a Service.
func (f *fixture) awaitEvent(svc *corev1.Service, kind, reason, message string) {
	f.Helper()
	f.await(fmt.Sprintf("event %s %s on Service %s: %s", kind, reason, svc.Name, message), func() error {
		return herald.FindEvent(f.events(svc.UID, svc.Namespace), kind, reason, message)
	})
}

// checkNoRepeatedEvents checks that the controller did not repeat an event of a Service without a
// cause: see checkRepeatedEvents.
func (f *fixture) checkNoRepeatedEvents(svc *corev1.Service) {
	f.Helper()
	// Retry, because the controller may record an event before the observer sees the change that
	// caused it.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(f.ctx), time.Minute)
	defer cancel()
	err := herald.Await(ctx, "a change of Service "+svc.Name+" for each repeated event", func(context.Context) error {
		return checkRepeatedEvents(f.events(svc.UID, svc.Namespace), observer.changes(svc.UID))
	})
	if err != nil {
		f.Error(err)
	}
}

// checkRepeatedEvents returns an error if an event was repeated too often. One repetition is
// allowed for each change of the Service, and one for each event with the same reason but another
// message. A restarted controller creates new Event objects, which do not count as repetitions.
func checkRepeatedEvents(events []corev1.Event, changes int) error {
	byReason := map[string]int{}
	for _, e := range events {
		byReason[e.Reason] += int(e.Count)
	}
	for _, e := range events {
		others := byReason[e.Reason] - int(e.Count)
		// client-go combines different events into one.
		if combined := strings.HasPrefix(e.Message, "(combined"); !combined && int(e.Count) > 1+changes+others {
			return fmt.Errorf("recorded %d times, but the Service changed %d times and there were %d other events with this reason: %s: %s", e.Count, changes, others, e.Reason, e.Message)
		}
	}
	return nil
}

// countEvents returns the number of events with a reason, including repetitions.
func (f *fixture) countEvents(svc *corev1.Service, reason string) (count int) {
	f.Helper()
	for _, e := range f.events(svc.UID, svc.Namespace) {
		if e.Reason == reason {
			count += int(e.Count)
		}
	}
	return count
}

// canaryPool is for the Services that awaitProcessed creates.
const canaryPool = `
apiVersion: metallb.io/v1beta1
kind: IPAddressPool
metadata: {name: canary, namespace: metallb-system}
spec: {addresses: [10.255.0.0/24], autoAssign: false}
`

// awaitProcessed waits until the controller has processed all changes of Services and is idle. It
// creates a canary Service. When the canary has an address, the controller has seen all earlier
// changes, because all Services arrive over the same watch.
func (f *fixture) awaitProcessed() {
	f.Helper()
	canary, err := env.Client.CoreV1().Services("default").Create(f.ctx, newService("", fromPool("canary"), withGenerateName("canary-")), metav1.CreateOptions{})
	f.noError(err)
	f.await("an address for the canary Service", func() error {
		if len(addresses(f.get(canary))) == 0 {
			return fmt.Errorf("it has none, its events are %v", f.events(canary.UID, canary.Namespace))
		}
		return nil
	})
	f.deleteService(canary)
	f.await("the observer to see all changes", func() error {
		if !observer.isDeleted(canary.UID) {
			return errors.New("it has not seen the deletion of the canary Service")
		}
		return nil
	})
	f.awaitNoWrites()
}

func withGenerateName(prefix string) option {
	return func(svc *corev1.Service) { svc.GenerateName = prefix }
}

// awaitNoWrites waits until no Service has changed for a while.
func (f *fixture) awaitNoWrites() {
	f.Helper()
	for before := observer.resourceVersions(); ; {
		select {
		case <-f.ctx.Done():
			f.Fatal("the test timed out while Services were still changing")
		case <-time.After(writePause):
		}
		now := observer.resourceVersions()
		if maps.Equal(before, now) {
			return
		}
		before = now
	}
}
