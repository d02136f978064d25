package chaos

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func TestTooManyRestoresAreAViolation(t *testing.T) {
	for _, test := range []struct {
		name     string
		pause    time.Duration // how long Herald waits before it restores the object
		restored int           // how many times Herald restores the object without a pause
		noEffect bool
		failure  bool
	}{
		{name: "Herald never pauses", restored: 1 << 30, failure: true},
		{name: "Herald restores a few times, then pauses", restored: 3, pause: 10 * time.Second},
		{name: "nothing to change", noEffect: true, failure: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			count, paused := 0, time.Time{}
			c := &cluster{log: newRunLog(io.Discard, io.Discard)}
			err := compete(t.Context(), c, fault{duration: 5 * time.Second}, func(context.Context) (bool, error) {
				if test.noEffect || time.Now().Before(paused) {
					return false, nil
				}
				if count++; count > test.restored {
					paused = time.Now().Add(test.pause)
				}
				return true, nil
			})
			if (err != nil) != test.failure || errors.Is(err, errNoEffect) != test.noEffect {
				t.Errorf("%s: got %v", test.name, err)
			}
		})
	}
}

// A rival overwrites the addresses in the status. This counts as a violation only if Herald then
// writes an address other than the original one.
func TestOverwrittenAddressesAreNotLost(t *testing.T) {
	const own = "10.0.0.1"
	for n, overwrite := range rivalStatuses {
		for restored, violations := range map[string]int{own: 0, "10.0.0.2": 1} {
			h := emptyHistory()
			before, after := versionOf("a", "static-1", own), versionOf("a", "static-1", restored)
			during := before
			during.Status.LoadBalancer.Ingress = overwrite(before.Status.LoadBalancer.Ingress)
			if !isOverwritten(&during) || isOverwritten(&before) {
				t.Errorf("status %d: the change of the rival was not recognized", n)
			}
			for _, svc := range []*corev1.Service{&before, &during, &after} {
				h.update(svc)
			}
			if got, _ := h.collect(); len(got) != violations {
				t.Errorf("status %d, then %s: got %q, want %d violations", n, restored, got, violations)
			}
		}
	}
}

func TestMissingConditions(t *testing.T) {
	complete := serviceWith("complete", "10.0.0.1", annotation(poolOfAddresses, "lan"))
	complete.Status.Conditions = []metav1.Condition{{Type: addressCondition, Status: metav1.ConditionTrue}}
	s := snapshot{services: []corev1.Service{complete, serviceWith("without-address", "")}}
	if got := s.missingConditions(); len(got) > 0 {
		t.Errorf("got %q, want none", got)
	}
	s.services = []corev1.Service{serviceWith("incomplete", "10.0.0.1")}
	if got := s.missingConditions(); len(got) != 2 {
		t.Errorf("got %q, want two violations: the missing condition and the missing annotation", got)
	}
}
