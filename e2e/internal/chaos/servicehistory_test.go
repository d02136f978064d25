package chaos

import (
	"io"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
)

func emptyHistory() *serviceHistory {
	return newServiceHistory(func(netip.Addr, bool) {}, newRunLog(io.Discard, io.Discard))
}

// versionOf returns a version of the Service with the given UID.
func versionOf(uid, name, address string, mutations ...mutation) corev1.Service {
	svc := serviceWith(name, address, mutations...)
	svc.UID = types.UID(uid)
	return svc
}

// After an interruption of the watch, the order of the missed changes is unknown. Exchanged
// addresses must not count as assigned twice.
func TestServicesThatExchangeAddressesDuringAnInterruption(t *testing.T) {
	h := emptyHistory()
	h.replaceAll([]corev1.Service{versionOf("a", "a", "10.0.0.1"), versionOf("b", "b", "10.0.0.2"), versionOf("c", "c", "10.0.0.3")})
	h.replaceAll([]corev1.Service{versionOf("a", "a", "10.0.0.2", fromPool("x")), versionOf("b", "b", "10.0.0.1", fromPool("x")), versionOf("d", "d", "10.0.0.3")})
	if violations, losses := h.collect(); len(violations)+len(losses) > 0 {
		t.Errorf("got %q and %d losses, want none", violations, len(losses))
	}
}

func TestServiceHistory(t *testing.T) {
	for _, c := range []struct {
		name               string
		versions           []corev1.Service
		violations, losses int
	}{
		{"address kept", []corev1.Service{versionOf("a", "a", "10.0.0.1"), versionOf("a", "a", "10.0.0.1")}, 0, 0},
		{"address changed without a request", []corev1.Service{versionOf("a", "a", "10.0.0.1"), versionOf("a", "a", "10.0.0.2")}, 0, 1},
		{
			"address lost after a request for another pool",
			[]corev1.Service{versionOf("a", "a", "10.0.0.1"), versionOf("a", "a", "10.0.0.1", fromPool("x")), versionOf("a", "a", "", fromPool("x"))},
			0, 0,
		},
		{
			"address lost after an unrelated change",
			[]corev1.Service{
				versionOf("a", "a", "10.0.0.1"), versionOf("a", "a", "10.0.0.1", localTraffic, port(81)),
				versionOf("a", "a", "", localTraffic, port(81)),
			},
			0, 1,
		},
		{
			"shared address lost after a change of the port",
			[]corev1.Service{
				versionOf("a", "a", "10.0.0.1", sharing("k")), versionOf("a", "a", "10.0.0.1", sharing("k"), port(81)),
				versionOf("a", "a", "", sharing("k"), port(81)),
			},
			0, 0,
		},
		{"address lost with a change of the type", []corev1.Service{versionOf("a", "a", "10.0.0.1"), versionOf("a", "a", "", toClusterIP)}, 0, 0},
		{"static Service lost its address", []corev1.Service{versionOf("a", "static-1", "10.0.0.1"), versionOf("a", "static-1", "")}, 1, 0},
		{"address assigned twice", []corev1.Service{versionOf("a", "a", "10.0.0.1"), versionOf("b", "b", "10.0.0.1")}, 1, 0},
		{
			"address shared",
			[]corev1.Service{versionOf("a", "a", "10.0.0.1", sharing("k")), versionOf("b", "b", "10.0.0.1", sharing("k"), port(81))},
			0, 0,
		},
		{
			"address assigned twice, but sharing was allowed a moment earlier",
			[]corev1.Service{
				versionOf("a", "a", "10.0.0.1", sharing("k")), versionOf("a", "a", "10.0.0.1"),
				versionOf("b", "b", "10.0.0.1", sharing("k"), port(81)),
			},
			0, 0,
		},
	} {
		h := emptyHistory()
		for i := range c.versions {
			h.update(&c.versions[i])
		}
		if violations, losses := h.collect(); len(violations) != c.violations || len(losses) != c.losses {
			t.Errorf("%s: got %q and %d losses, want %d and %d", c.name, violations, len(losses), c.violations, c.losses)
		}
	}
}

// A Service requests another pool, the cluster is found stable, and later the Service loses its
// address. The request explains the loss only if it came less than controllerDelay before the
// cluster was found stable. The controller would already have applied an older request.
func TestRequestExplainsALossOnlyForAWhile(t *testing.T) {
	for _, c := range []struct {
		name                        string
		beforeCollect, afterCollect time.Duration
		losses                      int
	}{
		{"request just before the cluster was stable", time.Second, time.Minute, 0},
		{"request long before the cluster was stable", time.Minute, time.Second, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			h := emptyHistory()
			update := func(addresses string, mutations ...mutation) {
				svc := serviceWith("a", addresses, mutations...)
				h.update(&svc)
			}
			update("10.0.0.1")
			time.Sleep(time.Second)
			update("10.0.0.1", fromPool("x"))
			time.Sleep(c.beforeCollect)
			h.collect()
			time.Sleep(c.afterCollect)
			update("", fromPool("x"))
			if _, losses := h.collect(); len(losses) != c.losses {
				t.Errorf("%s: got %d losses, want %d", c.name, len(losses), c.losses)
			}
		})
	}
}

func TestLossHasTimeOfLastVersionWithAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := emptyHistory()
		assigned, kept, lost := serviceWith("a", "10.0.0.1"), serviceWith("a", "10.0.0.1"), serviceWith("a", "")
		h.update(&assigned)
		time.Sleep(time.Minute)
		h.update(&kept)
		lastSeen := time.Now()
		time.Sleep(time.Second)
		h.update(&lost)
		if _, losses := h.collect(); len(losses) != 1 || !losses[0].lastSeen.Equal(lastSeen) {
			t.Errorf("got %v, want one loss at %v", losses, lastSeen)
		}
	})
}
