// Package contested writes the statuses of Services and configuration objects, which other programs
// may write, too. Package status decides when to write again.
package contested

import (
	"context"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/kube/status"
)

// Writer writes statuses that other programs may write, too. While another program keeps changing
// an object, the writer names that program in a condition.
type Writer struct {
	client client.Client
	guard  *status.Guard
}

// NewWriter returns a Writer.
func NewWriter(c client.Client, guard *status.Guard) *Writer {
	return &Writer{client: c, guard: guard}
}

// Forget drops what is known about a deleted object.
func (w *Writer) Forget(o client.Object) { w.guard.Forget(o) }

// Write writes status and annotations like [kube.WriteStatus], and returns the stored object. If
// nothing differs, it returns the argument "before". If the write has to wait, it returns nil. If
// the result "again" is not 0, repeat the call after that time. Write may add the name of the other
// program to a condition in the argument "want".
func (w *Writer) Write(ctx context.Context, before, want client.Object) (stored client.Object, again time.Duration, err error) {
	rival, untilContestEnds := w.guard.Rival(before)
	if rival == "" && kube.SameStatus(before, want) {
		return before, 0, nil
	}
	change := changeOf(before, want) // the name of the rival is no new content
	if rival != "" {
		addMessage(want, kube.RivalNote(rival))
		if kube.SameStatus(before, want) {
			return before, untilContestEnds, nil
		}
	}
	wait, err := w.guard.Write(ctx, change, func() (status.Outcome, error) {
		stored, err = kube.WriteStatus(ctx, w.client, before, want)
		return status.Written, err
	})
	if wait > 0 || err != nil {
		return nil, wait, err
	}
	return stored, untilContestEnds, nil
}

// changeOf describes a write of the status for the guard.
func changeOf(before, want client.Object) status.Change {
	if addresses := kube.AddressContentOf(want); addresses != kube.AddressContentOf(before) {
		return status.Change{Object: before, Part: status.Addresses, Content: addresses}
	}
	return status.Change{Object: before, Part: status.Status, Content: kube.ContentOf(want)}
}

// addMessage appends a text to the condition kube.AddressAssigned of a Service, or to the condition
// Valid of another object, if the condition exists.
func addMessage(o client.Object, text string) {
	kind := kube.ConditionValid
	if _, ok := o.(*corev1.Service); ok {
		kind = kube.AddressAssigned
	}
	if c := meta.FindStatusCondition(*kube.ConditionsOf(o), kind); c != nil && !strings.Contains(c.Message, text) {
		c.Message = strings.TrimPrefix(c.Message+"; "+text, "; ")
	}
}
