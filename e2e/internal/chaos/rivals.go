package chaos

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Faults in which a rival, that is, another program, keeps changing what Herald writes.

const (
	// rivalInterval is how often a rival checks whether Herald has restored an object.
	rivalInterval = 50 * time.Millisecond
	// maxRestored is how many times Herald may restore an object during a fault. The leader
	// restores the object a few times immediately, and then backs off. A new leader starts with no
	// backoff. Without the backoff, Herald would restore the object more than ten times a second.
	maxRestored = 20
)

// compete changes an object again whenever Herald has restored it, until the fault ends. The change
// function reports whether it had to change the object.
func compete(ctx context.Context, c *cluster, f fault, change func(context.Context) (changed bool, err error)) error {
	count := 0
	for end := time.Now().Add(f.duration); time.Now().Before(end) && ctx.Err() == nil; sleep(ctx, rivalInterval) {
		attempt, cancel := context.WithTimeout(ctx, requestTimeout)
		changed, err := change(attempt)
		cancel()
		if err != nil {
			c.log.debugf("%s: %v", f, err) // another fault may affect the API server
		} else if changed {
			count++
		}
	}
	c.log.debugf("%s: the object was restored %d times", f, count-1)
	if count == 0 {
		return errNoEffect
	}
	if count-1 > maxRestored {
		return fmt.Errorf("the object was restored %d times in %v, want at most %d", count-1, f.duration, maxRestored)
	}
	return nil
}

// rivalAddress is an address that another load balancer assigns. It is in no pool.
var rivalAddress = netip.MustParseAddr("203.0.113.9")

// rivalStatuses are the ways in which other load balancers change the addresses in a status.
var rivalStatuses = []func(own []corev1.LoadBalancerIngress) []corev1.LoadBalancerIngress{
	func([]corev1.LoadBalancerIngress) []corev1.LoadBalancerIngress {
		return []corev1.LoadBalancerIngress{{IP: rivalAddress.String()}}
	},
	func([]corev1.LoadBalancerIngress) []corev1.LoadBalancerIngress {
		return []corev1.LoadBalancerIngress{{Hostname: "lb.example.com"}}
	},
	func(own []corev1.LoadBalancerIngress) []corev1.LoadBalancerIngress {
		return append(slices.Clone(own), corev1.LoadBalancerIngress{IP: rivalAddress.String()})
	},
}

// isOverwritten reports whether a rival has written the addresses in the status of a Service.
func isOverwritten(svc *corev1.Service) bool {
	return slices.ContainsFunc(svc.Status.LoadBalancer.Ingress, func(i corev1.LoadBalancerIngress) bool {
		return i.Hostname != "" || i.IP == rivalAddress.String()
	})
}

// overwriteAddresses writes other addresses into the status of a Service, like a second load
// balancer. The nodes must keep announcing the addresses that Herald assigned.
func overwriteAddresses(ctx context.Context, c *cluster, f fault) error {
	name, random := c.chooseStatic(f), f.rand()
	err := compete(ctx, c, f, func(ctx context.Context) (bool, error) {
		return c.changeStatus(ctx, name, func(svc *corev1.Service) bool {
			if len(svc.Status.LoadBalancer.Ingress) == 0 || isOverwritten(svc) {
				return false
			}
			svc.Status.LoadBalancer.Ingress = choose(random, rivalStatuses...)(svc.Status.LoadBalancer.Ingress)
			return true
		})
	})
	return errors.Join(err, c.awaitSingleResponders(ctx))
}

// heraldPrefix is the prefix of the conditions and annotations that Herald writes. Some annotations
// that users set have the same prefix.
const (
	heraldPrefix     = "metallb.io/"
	poolOfAddresses  = heraldPrefix + "ip-allocated-from-pool"
	addressCondition = heraldPrefix + "AddressAssigned"
)

// removeConditions removes Herald's conditions and the pool annotation from a Service.
func removeConditions(ctx context.Context, c *cluster, f fault) error {
	name := c.chooseStatic(f)
	return compete(ctx, c, f, func(ctx context.Context) (bool, error) {
		return c.changeStatus(ctx, name, func(svc *corev1.Service) bool {
			before := len(svc.Status.Conditions)
			svc.Status.Conditions = slices.DeleteFunc(svc.Status.Conditions, func(c metav1.Condition) bool { return strings.HasPrefix(c.Type, heraldPrefix) })
			_, annotated := svc.Annotations[poolOfAddresses]
			delete(svc.Annotations, poolOfAddresses)
			return annotated || len(svc.Status.Conditions) < before
		})
	})
}

// changeStatus writes the status and metadata of a Service unless the change function returns false.
func (c *cluster) changeStatus(ctx context.Context, name string, change func(*corev1.Service) bool) (changed bool, err error) {
	services := c.client.CoreV1().Services("default")
	svc, err := services.Get(ctx, name, metav1.GetOptions{})
	if err != nil || !change(svc) {
		return false, err
	}
	_, err = services.UpdateStatus(ctx, svc, metav1.UpdateOptions{FieldManager: "rival"})
	if apierrors.IsConflict(err) {
		return false, nil
	}
	return err == nil, err
}

// chooseStatic returns the name of a random static Service.
func (c *cluster) chooseStatic(f fault) string {
	return choose(f.rand(), slices.Sorted(maps.Keys(c.services.staticOnLAN()))...)
}

// deleteStatusObjects repeatedly deletes one status object of a speaker or of the controller.
func deleteStatusObjects(ctx context.Context, c *cluster, f fault) error {
	objects := c.objects(choose(f.rand(), "servicel2statuses", "servicebgpstatuses", "configurationstates", "bgpsessionstates"))
	name := ""
	return compete(ctx, c, f, func(ctx context.Context) (bool, error) {
		if name == "" {
			list, err := objects.List(ctx, metav1.ListOptions{})
			if err != nil || len(list.Items) == 0 {
				return false, err
			}
			name = list.Items[f.random%uint64(len(list.Items))].GetName()
			c.log.debugf("deleting %s %s", list.GetKind(), name)
		}
		err := objects.Delete(ctx, name, metav1.DeleteOptions{})
		if apierrors.IsNotFound(err) {
			return false, nil
		}
		return err == nil, err
	})
}
