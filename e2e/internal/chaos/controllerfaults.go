package chaos

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
)

// Faults of the controllers. If a fault would restart the protected controller, it restarts the
// other controller instead.

func killLeader(ctx context.Context, c *cluster, _ fault) error {
	return c.restartController(ctx, true, func(p *corev1.Pod) error { return herald.Kill(ctx, c.lab, p) })
}

func killStandby(ctx context.Context, c *cluster, _ fault) error {
	return c.restartController(ctx, false, func(p *corev1.Pod) error { return herald.Kill(ctx, c.lab, p) })
}

func shutDownController(ctx context.Context, c *cluster, f fault) error {
	return c.restartController(ctx, f.random%2 == 0, func(p *corev1.Pod) error { return c.deletePod(ctx, p) })
}

// freezeLeader suspends the leader for a random time, which may be longer than its lease. Another
// controller may take over meanwhile.
func freezeLeader(ctx context.Context, c *cluster, f fault) error {
	pod, err := c.controller(ctx, true)
	if err != nil {
		return err
	}
	return c.freeze(ctx, pod, f.duration)
}

func restartAll(ctx context.Context, c *cluster, _ fault) error {
	if err := c.kubectl(ctx, "rollout", "restart", "--namespace", herald.Namespace, "deployment/controller", "daemonset/speaker"); err != nil {
		return err
	}
	return herald.AwaitReady(ctx, c.lab)
}

func (c *cluster) restartController(ctx context.Context, leading bool, restart func(*corev1.Pod) error) error {
	pod, err := c.controller(ctx, leading)
	if err == nil && c.protectedController != nil && pod.Name == c.protectedController.Name {
		pod, err = c.controller(ctx, !leading)
	}
	if err != nil {
		return err
	}
	c.log.debugf("restarting controller %s", pod.Name)
	return restart(pod)
}

// controller waits for a ready controller: the leader if leading is true, otherwise a standby.
func (c *cluster) controller(ctx context.Context, leading bool) (found *corev1.Pod, err error) {
	err = herald.Await(ctx, "a ready controller", func(ctx context.Context) error {
		leader, err := herald.LeadingController(ctx, c.lab)
		if err != nil {
			return err
		}
		pods, err := herald.Pods(ctx, c.lab, "controller")
		if err != nil {
			return err
		}
		for _, p := range pods {
			if herald.IsReady(&p) && p.DeletionTimestamp == nil && (p.Name == leader.Name) == leading {
				found = &p
				return nil
			}
		}
		return fmt.Errorf("none of %d controllers is ready and has leading=%t", len(pods), leading)
	})
	return found, err
}
