package chaos

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/lab"
)

// Faults in which the wall clock of one pod jumps, and jumps back at the repair. Each fault thus
// has a jump in both directions.

// clockJumps are longer than a BGP hold time and a Lease. After the longest backward jump, the
// webhook's certificate seems not yet valid.
var clockJumps = []time.Duration{20 * time.Second, 10 * time.Minute, 3 * time.Hour}

func jumpSpeakerClock(ctx context.Context, c *cluster, f fault) error {
	pod, err := c.speaker(ctx, f.node)
	if err != nil {
		return err
	}
	return c.jumpClock(ctx, pod, f)
}

func jumpControllerClock(leading bool) func(context.Context, *cluster, fault) error {
	return func(ctx context.Context, c *cluster, f fault) error {
		pod, err := c.controller(ctx, leading)
		if err != nil {
			return err
		}
		return c.jumpClock(ctx, pod, f)
	}
}

// jumpClock shifts the clock of a pod and corrects it again. Neither jump may move an address, end
// a session or change the leader.
func (c *cluster) jumpClock(ctx context.Context, pod *corev1.Pod, f fault) error {
	random := f.rand()
	offset := choose(random, clockJumps...) * choose[time.Duration](random, 1, -1)
	// After a stall, an address may move or a session may end. A violated guarantee fails the test
	// immediately.
	var violation error
	err := herald.Repeat(c.log.infof, herald.FailoverStall, func() error {
		start := time.Now()
		before, err := c.describeContinuity(ctx)
		if err != nil {
			return err
		}
		violation = errors.Join(c.runWithClock(ctx, pod, offset, f.duration), c.runWithClock(ctx, pod, 0, f.duration))
		if violation != nil {
			return nil
		}
		after, err := c.describeContinuity(ctx)
		if err == nil && after != before {
			err = fmt.Errorf("before a jump by %v: %s; after it: %s", offset, before, after)
		}
		return errors.Join(err, c.requireSameResponders(start))
	})
	return errors.Join(violation, err)
}

// runWithClock sets the offset of a pod's clock, lets the simulated users work for some time, and
// then runs all checks.
func (c *cluster) runWithClock(ctx context.Context, pod *corev1.Pod, offset, duration time.Duration) error {
	c.log.debugf("setting the clock offset of %s to %v", pod.Name, offset)
	if err := c.shiftClock(ctx, pod, offset); errors.Is(err, errors.ErrUnsupported) {
		return fmt.Errorf("%w: %w", errNoEffect, err)
	} else if err != nil {
		return err
	}
	if err := c.requireClockOffset(ctx, pod, offset); err != nil {
		return err
	}
	sleep(ctx, duration)
	c.userAccess.Lock()
	defer c.userAccess.Unlock()
	return c.requireStable(ctx)
}

// shiftClock shifts the clock of a pod's process and of its children, such as the BFD process.
func (c *cluster) shiftClock(ctx context.Context, pod *corev1.Pod, offset time.Duration) error {
	pid, err := c.machinePID(ctx, pod)
	if err != nil {
		return err
	}
	err = lab.ShiftClock(pid, offset)
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid)) // fails only for an invalid pattern
	for _, thread := range threads {
		children, _ := os.ReadFile(thread) // the thread may have ended
		for text := range strings.FieldsSeq(string(children)) {
			child, _ := strconv.Atoi(text)
			c.log.debugf("%s has the child process %d", pod.Name, child)
			err = errors.Join(err, lab.ShiftClock(child, offset))
		}
	}
	return err
}

// requireClockOffset uses the Date header of a pod's metrics server to check the pod's clock.
func (c *cluster) requireClockOffset(ctx context.Context, pod *corev1.Pod, offset time.Duration) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodHead, "https://"+net.JoinHostPort(pod.Status.PodIP, "9120"), http.NoBody)
	if err != nil {
		return err
	}
	transport := &http.Transport{DialContext: c.lab.DialFrom(lab.Control), TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}
	earliest := time.Now().Add(offset).Truncate(time.Second)
	response, err := transport.RoundTrip(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	date, err := http.ParseTime(response.Header.Get("Date"))
	if err == nil && (date.Before(earliest) || date.After(time.Now().Add(offset))) {
		err = fmt.Errorf("the clock of %s has an offset of %v, want %v", pod.Name, time.Until(date).Round(time.Second), offset)
	}
	return err
}

// describeContinuity returns a text that changes when the leader changes, a container restarts, or
// a BGP session ends.
func (c *cluster) describeContinuity(ctx context.Context) (string, error) {
	leader, err := herald.LeadingController(ctx, c.lab)
	if err != nil {
		return "", err
	}
	lease, err := c.client.CoordinationV1().Leases(herald.Namespace).Get(ctx, "metallb-controller", metav1.GetOptions{})
	if err != nil {
		return "", err
	}
	restarts, err1 := herald.Restarts(ctx, c.lab)
	sessions, err2 := c.frr.Sessions(ctx)
	downs := 0
	for _, s := range sessions {
		downs += s.Downs
	}
	return fmt.Sprintf("%s leads since %v, %d restarts, %d ended BGP sessions", leader.Name, lease.Spec.AcquireTime, restarts, downs), errors.Join(err1, err2)
}

// maxUnanswered is the longest outage of an address that a busy machine can explain.
const maxUnanswered = 3 * time.Second

// requireSameResponders checks that no address of a static Service has changed its responder or had
// an outage since the given time.
func (c *cluster) requireSameResponders(since time.Time) (err error) {
	static := c.services.staticOnLAN()
	failed := c.responders.read(func(t *timeline) {
		if unanswered, _ := c.longestOutages(t, static, since); unanswered > maxUnanswered {
			err = fmt.Errorf("no node answered for an address for %v", rounded(unanswered))
		}
		for _, addresses := range static {
			for _, address := range addresses {
				var all []lab.Host
				t.each(address, since, func(hosts []lab.Host, _ interval) { all = append(all, hosts...) })
				all = slices.Compact(all)
				if len(all) > 1 {
					err = errors.Join(err, fmt.Errorf("%v answered for %s, want one node", all, address))
				}
			}
		}
	})
	return errors.Join(err, failed)
}
