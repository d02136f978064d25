//go:build e2e

package allocation

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/herald-lb/herald/e2e/internal/herald"
)

// TestConcurrentUsers creates, changes and deletes Services from several goroutines, changes pools,
// and kills the controller from time to time. The observer checks the result.
func TestConcurrentUsers(t *testing.T) {
	f := newFixture(t)
	f.changePools(rand.New(rand.NewPCG(*seed, 0)))

	end := time.Now().Add(40 * time.Second)
	done := make(chan error)
	const users = 6
	for u := range users {
		go func() { done <- user{f.ctx, u, rand.New(rand.NewPCG(*seed, uint64(u+1)))}.run(end) }()
	}
	var restarted time.Time
	chance := rand.New(rand.NewPCG(*seed, 100))
	for time.Now().Before(end) {
		f.changePools(chance)
		if time.Until(end) > 20*time.Second && chance.IntN(4) == 0 {
			restartController(f.ctx, f.T, (*Controller).Kill, func() {})
			restarted = time.Now()
		}
		time.Sleep(upTo(chance, time.Second))
	}
	for range users {
		f.noError(<-done)
	}
	f.setPool("user-a", ranges("10.19.0.0/24", "fd13::/64"))
	f.awaitAllAddresses()
	f.checkNoConflicts()
	f.checkLossesExplained(restarted)
	f.noError(deleteUserServices(f.ctx))
}

// changePools sets random specs for the pools. There are always enough addresses for all Services.
func (f *fixture) changePools(chance *rand.Rand) {
	f.Helper()
	choices := []spec{
		ranges("10.19.0.0/24", "fd13::/64"),
		ranges("10.19.0.0/28", "fd13::/124"),
		ranges("10.19.0.8/29", "fd13::/64"),
		ranges("10.19.0.0/24", "fd13::/64").with(`{"avoidBuggyIPs": true}`),
		ranges("10.19.0.0/24", "fd13::/64").with(`{"autoAssign": false}`),
		ranges("10.19.0.0/24", "fd13::/64").with(`{"serviceAllocation": {"serviceSelectors": [{"matchLabels": {"tier": "0"}}]}}`),
	}
	f.setPool("user-a", choices[chance.IntN(len(choices))])
	f.setPool("user-b", ranges("10.19.1.0/24", "fd13:1::/64"))
}

func upTo(chance *rand.Rand, d time.Duration) time.Duration {
	return time.Duration(chance.Int64N(int64(d)))
}

type user struct {
	ctx    context.Context
	number int
	random *rand.Rand
}

// run creates, changes and deletes ten Services in random order.
func (u user) run(end time.Time) error {
	for time.Now().Before(end) {
		name := fmt.Sprintf("user-%d-%d", u.number, u.random.IntN(10))
		if err := u.changeService(name); err != nil && !apierrors.IsConflict(err) && !apierrors.IsNotFound(err) {
			return fmt.Errorf("user %d: %w", u.number, err)
		}
		time.Sleep(upTo(u.random, 100*time.Millisecond))
	}
	return nil
}

func (u user) changeService(name string) error {
	services := env.Client.CoreV1().Services("default")
	now, err := services.Get(u.ctx, name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		_, err = services.Create(u.ctx, newService(name, u.randomOption(), u.randomOption(), u.randomOption()), metav1.CreateOptions{})
		return err
	}
	if err != nil {
		return err
	}
	if u.random.IntN(5) == 0 {
		return services.Delete(u.ctx, name, metav1.DeleteOptions{})
	}
	u.randomOption()(now)
	_, err = services.Update(u.ctx, now, metav1.UpdateOptions{})
	return err
}

func (u user) randomOption() option {
	n := u.random.IntN(1000)
	options := []option{
		ipv4, dualStack, preferDualStack,
		port(int32(1 + n%3)), port(int32(1 + n%3)),
		sharing(fmt.Sprintf("key-%d", n%3)), sharing(fmt.Sprintf("key-%d", n%3)), withoutAnnotation("metallb.io/allow-shared-ip"),
		local, cluster, withSelector(fmt.Sprintf("app-%d", n%2)),
		withLabel("tier", fmt.Sprint(n%2)),
		fromPool("user-b"), withoutAnnotation("metallb.io/address-pool"),
	}
	return options[u.random.IntN(len(options))]
}

func cluster(svc *corev1.Service) {
	svc.Spec.ExternalTrafficPolicy = corev1.ServiceExternalTrafficPolicyCluster
}

// awaitAllAddresses waits until each user Service has one address per family.
func (f *fixture) awaitAllAddresses() {
	f.Helper()
	f.await("addresses of all user Services", func() error {
		list, err := env.Client.CoreV1().Services("default").List(f.ctx, metav1.ListOptions{})
		if err != nil {
			return err
		}
		for _, svc := range list.Items {
			if isUserService(svc.Name) && len(addresses(&svc)) != len(svc.Spec.ClusterIPs) {
				return fmt.Errorf("Service %s has the addresses %v, its families are %v", svc.Name, addresses(&svc), svc.Spec.IPFamilies)
			}
		}
		return checkSharing(list.Items)
	})
	f.awaitProcessed()
}

func isUserService(name string) bool { return strings.HasPrefix(name, "user-") }

// checkSharing returns an error if two Services have the same address but may not share it.
func checkSharing(services []corev1.Service) error {
	for i := range services {
		for j := range i {
			a, b := &services[i], &services[j]
			common := slices.ContainsFunc(addresses(a), func(ip string) bool { return slices.Contains(addresses(b), ip) })
			if common && !herald.MayShare(a, b) {
				return fmt.Errorf("Services %s and %s both have one of %v and may not share it", a.Name, b.Name, addresses(a))
			}
		}
	}
	return nil
}

// checkLossesExplained checks the Services that lost an address although their request had not
// changed: each must have an event. The check ignores losses before the last restart, because the
// killed controller may have written the status but not yet the event.
func (f *fixture) checkLossesExplained(restarted time.Time) {
	f.Helper()
	for uid, moments := range observer.losses() {
		moments = slices.DeleteFunc(moments, restarted.After)
		if len(moments) == 0 || !isUserService(observer.name(uid)) {
			continue
		}
		explained := false
		for deadline := time.Now().Add(3 * time.Minute); !explained && time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
			explained = slices.ContainsFunc(f.events(uid, "default"), isClearance) // events arrive later than the status
		}
		if !explained {
			f.Errorf("Service %s (%s) lost an address, and no event explains the loss: %q", observer.name(uid), uid, observer.addressHistory(uid))
		}
	}
}

func isClearance(e corev1.Event) bool { return e.Reason == "ClearAssignment" }

func (o *serviceObserver) name(uid types.UID) string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.services[uid].versions[0].svc.Name
}

func deleteUserServices(ctx context.Context) error {
	services := env.Client.CoreV1().Services("default")
	list, err := services.List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	for _, svc := range list.Items {
		if !isUserService(svc.Name) {
			continue
		}
		if err := services.Delete(ctx, svc.Name, metav1.DeleteOptions{}); err != nil {
			return err
		}
	}
	return nil
}
