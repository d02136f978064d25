package nodefailure

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/deadpods"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/kube/access"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/outlook"
)

// teller sets the condition Announced to False on the Services whose pods are all on dead nodes. That is the leader's job, but the leader may be
// on such a node, and its Lease lasts for up to five seconds. So a standby does it once. The leader corrects the condition if it disagrees.
type teller struct {
	logger log.Logger
	// api can write while this replica does not lead.
	api    client.Client
	cache  client.Reader
	events kube.Recorder
	class  string
	leads  func() bool
	health *nodeHealth

	turn standbyTurn[lb.NodeName]
}

// act carries out a verdict that the health of the nodes already includes. It returns the pause before the next attempt, or 0.
func (t *teller) act(ctx context.Context, v deadpods.Verdict, now time.Time) time.Duration {
	survey := t.health.current().survey
	isAlive := func(node lb.NodeName) bool { return !survey.Dead[node] }
	dead := slices.DeleteFunc(slices.Clone(v.Suspected), isAlive)
	return t.turn.take(dead, now, func() error { return t.tell(ctx, survey, dead) }, func(err error) {
		level.Info(t.logger).Log("msg", "the conditions of the Services on a dead node are left to the leader", "error", err)
	})
}

// tell does nothing on the leader, or without the permission to list pods.
func (t *teller) tell(ctx context.Context, survey outlook.Survey, dead []lb.NodeName) error {
	if t.leads() {
		return nil
	}
	namespaces := map[string]bool{}
	for _, node := range dead {
		pods, err := podsOn(ctx, t.api, node)
		if access.Denied(err) {
			return nil
		}
		if err != nil {
			return err
		}
		for i := range pods {
			namespaces[pods[i].Namespace] = true
		}
	}
	var failed error
	for namespace := range namespaces {
		failed = errors.Join(failed, t.tellIn(ctx, survey, namespace))
	}
	return failed
}

func (t *teller) tellIn(ctx context.Context, survey outlook.Survey, namespace string) error {
	var list corev1.ServiceList
	if err := t.cache.List(ctx, &list, client.InNamespace(namespace), client.UnsafeDisableDeepCopy); err != nil {
		return err
	}
	var announced []*corev1.Service
	for i := range list.Items {
		svc := &list.Items[i]
		if kube.Handled(svc, t.class) && meta.IsStatusConditionTrue(svc.Status.Conditions, kube.Announced) {
			announced = append(announced, svc)
		}
	}
	if len(announced) == 0 {
		return nil
	}
	endpoints, err := endpointsIn(ctx, t.api, namespace)
	if err != nil {
		return err
	}
	var failed error
	for _, svc := range announced {
		failure := survey.AllPodsDead(endpoints[svc.Name])
		if failure.Reason != "" && !t.leads() {
			failed = errors.Join(failed, t.write(ctx, svc, failure))
		}
	}
	return failed
}

func (t *teller) write(ctx context.Context, svc *corev1.Service, f outlook.Failure) error {
	want := kube.CopyStatus(svc)
	kube.SetConditions(want, kube.Condition{Type: kube.Announced, Status: metav1.ConditionFalse, Reason: f.Reason, Message: f.Message})
	if _, err := kube.WriteStatus(ctx, t.api, svc, want); err != nil {
		return client.IgnoreNotFound(err)
	}
	// A leader that finds the condition records no event, unless the Service lists nodes.
	if !kube.Service(svc).OnNodes {
		t.events.Warning(svc, f.Reason, f.Message)
	}
	return nil
}
