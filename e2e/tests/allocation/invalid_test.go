//go:build e2e

package allocation

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic"

	"github.com/herald-lb/herald/e2e/internal/herald"
)

func configurationStates() dynamic.ResourceInterface {
	kind := schema.GroupVersionResource{Group: "metallb.io", Version: "v1beta1", Resource: "configurationstates"}
	return env.Dynamic.Resource(kind).Namespace(herald.Namespace)
}

// awaitState waits until the controller's ConfigurationState has the given result, and its error
// summary contains the given text.
func (f *fixture) awaitState(result, summary string) {
	f.Helper()
	f.await(fmt.Sprintf("ConfigurationState %s: %s", result, summary), func() error {
		state, err := configurationStates().Get(f.ctx, "controller", metav1.GetOptions{})
		if err != nil {
			return err
		}
		gotResult, _, _ := unstructured.NestedString(state.Object, "status", "result")
		got, _, _ := unstructured.NestedString(state.Object, "status", "errorSummary")
		if gotResult != result || !strings.Contains(got, summary) || summary == "" && got != "" {
			return fmt.Errorf("it is %s: %s", gotResult, got)
		}
		return nil
	})
}

// awaitPoolError waits for an event that reports the problem of a pool, and for an error in the
// log. The event must not be repeated.
func (f *fixture) awaitPoolError(pool, problem string) {
	f.Helper()
	stored, err := pools().Get(f.ctx, pool, metav1.GetOptions{})
	f.noError(err)
	f.await("an event of pool "+pool, func() error {
		return herald.FindEvent(f.events(stored.GetUID(), herald.Namespace), corev1.EventTypeWarning, "ConfigurationError", problem)
	})
	for _, e := range f.events(stored.GetUID(), herald.Namespace) {
		if e.Count > 1 {
			f.Errorf("pool %s: event recorded %d times: %s", pool, e.Count, e.Message)
		}
	}
	f.await("an error in the controller log", func() error {
		for line := range strings.Lines(controllerLog.since(0)) {
			if strings.Contains(line, `"level":"error"`) && strings.Contains(line, pool) && strings.Contains(line, "spec.addresses") {
				return nil
			}
		}
		return errors.New("not found")
	})
}

const overlaps = "overlaps with already defined CIDR"

func TestInvalidPools(t *testing.T) {
	f := newFixture(t)
	f.awaitState("Valid", "")

	f.subtest("a new pool that overlaps an older one is ignored", func(f *fixture) {
		f.setPool("older", ranges("10.11.0.0/24"))
		svc := f.createService("existing")
		f.awaitAddresses(svc, "older", "10.11.0.0")
		f.setPool("newer", ranges("10.11.0.128/25", "10.11.1.0/24"))
		f.awaitState("Invalid", overlaps)
		f.awaitPoolError("newer", overlaps)

		waiting := f.createService("from-newer", fromPool("newer"))
		f.awaitFailure(waiting, "AllocationFailed", `unknown pool "newer"`)
		other := f.createService("from-older", requestAddresses("10.11.0.200"))
		f.awaitAddresses(other, "older", "10.11.0.200")

		f.setPool("newer", ranges("10.11.1.0/24"))
		f.awaitState("Valid", "")
		f.awaitAddresses(waiting, "newer", "10.11.1.0")
		f.checkHistory(svc, "", "10.11.0.0")
	})
	f.subtest("after a change that overlaps another pool, the last valid version of the pool stays in use", func(f *fixture) {
		f.setPool("older", ranges("10.11.2.0/24"))
		f.setPool("edited", ranges("10.11.3.0/24"))
		svc := f.createService("existing", fromPool("edited"))
		f.awaitAddresses(svc, "edited", "10.11.3.0")
		f.setPool("edited", ranges("10.11.2.0/28"))
		f.awaitState("Invalid", overlaps)
		f.awaitPoolError("edited", overlaps)
		next := f.createService("next", fromPool("edited"))
		f.awaitAddresses(next, "edited", "10.11.3.1")
		other := f.createService("other", fromPool("older"))
		f.awaitAddresses(other, "older", "10.11.2.0")

		f.setPool("edited", ranges("10.11.3.0/28"))
		f.awaitState("Valid", "")
		f.checkHistory(svc, "", "10.11.3.0")
		f.checkHistory(next, "", "10.11.3.1")
	})
	f.subtest("after a restart with an invalid pool, Services keep their addresses", func(f *fixture) {
		f.setPool("a-older", ranges("10.11.4.0/24"))
		f.setPool("b-edited", ranges("10.11.5.0/24", "fd0b::/64"))
		svc := f.createService("existing", fromPool("b-edited"), dualStack)
		f.awaitAddresses(svc, "b-edited", "10.11.5.0", "fd0b::")
		f.setPool("b-edited", ranges("10.11.4.0/28"))
		f.awaitState("Invalid", overlaps)
		restartController(f.ctx, f.T, (*Controller).Stop, func() {})
		f.awaitState("Invalid", overlaps)
		other := f.createService("other", fromPool("a-older"))
		f.awaitAddresses(other, "a-older", "10.11.4.0")
		f.checkHistory(svc, "", "10.11.5.0,fd0b::")

		f.setPool("b-edited", ranges("10.11.5.0/24", "fd0b::/64"))
		f.awaitState("Valid", "")
		f.checkHistory(svc, "", "10.11.5.0,fd0b::")
	})
	f.subtest("the configuration is valid again after the invalid pool is deleted", func(f *fixture) {
		f.setPool("older", ranges("10.11.6.0/24"))
		f.setPool("newer", ranges("10.11.6.0/28"))
		f.awaitState("Invalid", overlaps)
		f.deletePool("newer")
		f.awaitState("Valid", "")
	})
	f.subtest("the API server rejects a pool that violates the CRD schema", func(f *fixture) {
		if err := f.storePool("refused", ranges("nonsense")); err == nil {
			f.Error("the API server accepted the pool")
		}
	})
}

func TestConfigurationStateIsRecreated(t *testing.T) {
	f := newFixture(t)
	f.awaitState("Valid", "")
	f.noError(configurationStates().Delete(f.ctx, "controller", metav1.DeleteOptions{}))
	f.awaitState("Valid", "")
}
