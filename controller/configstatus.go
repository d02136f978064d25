package main

import (
	"context"
	"errors"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/wake"
)

// configStatusPause is the pause between two rounds of writes. It limits each object to one write per second, even during a burst of
// Service changes or while a session flaps.
const configStatusPause = time.Second

// configStatuses is the only writer of the status of configuration objects: whether an object is valid, how many addresses of
// a pool are used, and which sessions with a BGPPeer are established. It also reports problems in events and in the
// ConfigurationState.
type configStatuses struct {
	logger    logger
	writer    *kube.StatusWriter
	events    *kube.Events
	state     *kube.ConfigurationState
	snapshots *snapshots
	allocator *allocator
	changed   wake.Signal
}

// Start writes statuses until ctx ends, that is, until this replica stops leading.
func (s *configStatuses) Start(ctx context.Context) error {
	problems := kube.NewProblemReporter(s.logger, s.events, s.state)
	kube.KeepWritten(ctx, "configuration objects", s.changed, func(ctx context.Context) (_ time.Duration, err error) {
		if latest := s.snapshots.latest.Load(); latest != nil {
			problems.Report(latest.objects, latest.allocationProblems(), func(lb.ObjectRef) bool { return true })
			err = s.write(ctx, latest)
		}
		wake.Pause(ctx, configStatusPause)
		return 0, err
	}, s.logger)
	return nil
}

// allocationProblems returns the problems that the controller reports: those of IPAddressPools and L2Advertisements. Speakers report the rest.
func (s *snapshot) allocationProblems() []lb.Problem {
	return slices.DeleteFunc(slices.Clone(s.problems), func(p lb.Problem) bool {
		return p.Object.Kind != "IPAddressPool" && p.Object.Kind != "L2Advertisement"
	})
}

func (s *configStatuses) write(ctx context.Context, latest *snapshot) (failed error) {
	usage, reserved, until := s.allocator.usage()
	if !until.IsZero() {
		time.AfterFunc(time.Until(until), s.changed.Notify)
	}
	quarantine := s.allocator.quarantine()
	for ref, now := range latest.objects.All() {
		want := now.DeepCopyObject().(client.Object)
		if pool, ok := want.(*v1beta1.IPAddressPool); ok {
			if status, known := usage[pool.Name]; known {
				status.Conditions, status.LastValid = pool.Status.Conditions, pool.Status.LastValid
				pool.Status = status
			}
		}
		// The snapshot is incomplete if the cluster has MetalLB's RBAC roles. The cluster may then also have MetalLB's CRDs, which lack these fields.
		if latest.complete {
			config.SetReservations(want, reserved[lb.PoolName(ref.Name)])
			config.SetQuarantine(want, quarantine[lb.PoolName(ref.Name)])
			latest.setConditions(ref, want)
			config.SetLastValid(want, latest.lastValid[ref])
		}
		_, again, err := s.writer.Write(ctx, now, want)
		if again > 0 { // another program keeps changing the status
			time.AfterFunc(again, s.changed.Notify)
		}
		if kube.IsOutdated(err) {
			s.changed.Notify()
		} else if err != nil {
			failed = errors.Join(failed, err)
		}
	}
	return failed
}

func (s *snapshot) setConditions(ref lb.ObjectRef, o client.Object) {
	problems := lb.DetailsOf(s.problems, ref)
	var notices []string
	if peer, ok := o.(*v1beta2.BGPPeer); ok {
		var reported []string
		if reported, notices = s.reportedProblems(lb.PeerName(peer.Name)); len(reported) > 0 {
			problems = reported
		}
		s.describeSessions(peer, problems)
	}
	c := kube.Condition{Type: kube.ConditionValid, Status: metav1.ConditionTrue, Reason: lb.Reconciled, Message: kube.Lines("", notices)}
	if len(problems) > 0 {
		c.Status, c.Reason, c.Message = metav1.ConditionFalse, lb.ConfigurationError, kube.Lines("", problems)
	}
	kube.SetConditions(o, c)
}
