package kube

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/lb"
)

// fieldManager is the name under which the API server records Herald's writes. The API server derives it from the User-Agent. Writes of
// the webhook's certificates use a longer name with this prefix.
const fieldManager = "herald"

// ConditionValid is a condition type of configuration objects. The condition is False while the object has a problem.
const ConditionValid = "Valid"

// ConditionAddressesFound is a condition type of pools with nodeAddresses or followNetwork.
const ConditionAddressesFound = "AddressesFound"

// StatusWriter writes statuses that other programs may write, too. While another program keeps changing an object, the writer restores the
// object with backoff, and names the program in an event and in a condition.
type StatusWriter struct {
	client   client.Client
	stored   client.Reader // reads from the API server
	events   Recorder
	contests *Contests
	// addresses tracks writes of Service addresses separately. Contests detects another program when Herald writes the same content twice in a row.
	// The controller alternates between writing addresses and conditions, so one Contests value for both would never detect that program.
	addresses *Contests
}

// NewStatusWriter returns a StatusWriter. The argument "stored" must read from the API server, not from a cache.
func NewStatusWriter(c client.Client, stored client.Reader, events Recorder) *StatusWriter {
	return &StatusWriter{client: c, stored: stored, events: events, contests: NewContests(), addresses: NewContests()}
}

// Contested returns the number of objects that another program keeps changing, by kind.
func (w *StatusWriter) Contested() map[string]int { return countContested(w.contests, w.addresses) }

// Forget drops what the writer remembers about a deleted object.
func (w *StatusWriter) Forget(o client.Object) {
	w.contests.Forget(refOf(o))
	w.addresses.Forget(refOf(o))
}

// rival returns the program that keeps changing an object, like [Contests.Rival].
func (w *StatusWriter) rival(ref lb.ObjectRef) (name string, remaining time.Duration) {
	if name, remaining = w.addresses.Rival(ref); name != "" {
		return name, remaining
	}
	return w.contests.Rival(ref)
}

// Write writes status and annotations like [WriteStatus], and returns the stored object. If nothing differs, it returns the argument
// "before". If the write has to wait, it returns nil. If the result "again" is not 0, repeat the call after that time. Write may add the
// name of the other program to a condition in the argument "want".
func (w *StatusWriter) Write(ctx context.Context, before, want client.Object) (stored client.Object, again time.Duration, err error) {
	ref := refOf(before)
	rival, again := w.rival(ref)
	if rival == "" && SameStatus(before, want) {
		return before, 0, nil
	}
	contests, content := w.addresses, addressesOf(want)
	if content == addressesOf(before) {
		contests, content = w.contests, contentOf(want)
	}
	if rival != "" {
		addMessage(want, rival+" keeps changing the status")
		if SameStatus(before, want) {
			return before, again, nil
		}
	}
	if wait := contests.Wait(ref, content); wait > 0 {
		if rival == "" || contests.needsNewEvent(ref) {
			rival = findRival(ctx, w.stored, before)
			warnOfRival(w.events, before, rival, "the status")
			contests.SetRival(ref, rival)
		}
		return nil, wait, nil
	}
	if stored, err = WriteStatus(ctx, w.client, before, want); err != nil {
		return nil, 0, err
	}
	contests.Wrote(ref, content)
	return stored, again, nil
}

// MayRestore reports whether content may be written to an object now. While another program keeps changing the object, the pauses between two
// writes of the same content grow. Call [StatusWriter.Restored] after the write.
func (w *StatusWriter) MayRestore(o client.Object, content string) bool {
	return w.contests.Wait(refOf(o), content) == 0
}

// Restored records that content was written to an object. If another program keeps changing the object, Restored also records an event.
func (w *StatusWriter) Restored(ctx context.Context, o client.Object, content string) {
	ref := refOf(o)
	w.contests.Wrote(ref, content)
	if rival := w.contests.nameRival(ctx, w.stored, ref, o); rival != "" {
		warnOfRival(w.events, o, rival, "this object")
	}
}

// warnOfRival records an event that names the program that keeps changing a part of an object.
func warnOfRival(events Recorder, o client.Object, rival, part string) {
	events.Warning(o, lb.StatusContested, fmt.Sprintf("%s keeps changing %s; Herald restores it at most once every %s", rival, part, longestStatusPause))
}

// findRival reads an object from the API server, and returns the program that last changed it.
func findRival(ctx context.Context, stored client.Reader, o client.Object) string {
	now := newLike(o)
	if err := stored.Get(ctx, client.ObjectKeyFromObject(o), now); err == nil {
		if name := lastManager(now.GetManagedFields()); name != "" {
			return fmt.Sprintf("the field manager %q", name)
		}
	}
	return "another program"
}

// lastManager returns the field manager that last changed an object, or "". It ignores Herald's own changes, and changes older than
// contestEnd. A program that only removes fields does not appear in the managed fields.
func lastManager(fields []metav1.ManagedFieldsEntry) string {
	others := slices.DeleteFunc(slices.Clone(fields), func(e metav1.ManagedFieldsEntry) bool {
		own := strings.HasPrefix(e.Manager, fieldManager) || e.Manager == controllerManager || e.Manager == speakerManager
		return own || e.Time == nil || time.Since(e.Time.Time) > contestEnd
	})
	if len(others) == 0 {
		return ""
	}
	return slices.MaxFunc(others, func(a, b metav1.ManagedFieldsEntry) int {
		return cmp.Or(a.Time.Compare(b.Time.Time), cmp.Compare(a.Subresource, b.Subresource))
	}).Manager
}

// addMessage appends a text to the condition AddressAssigned of a Service, or to the condition Valid of another object, if the condition exists.
func addMessage(o client.Object, text string) {
	kind := ConditionValid
	if _, ok := o.(*corev1.Service); ok {
		kind = AddressAssigned
	}
	if c := meta.FindStatusCondition(*conditionsOf(o), kind); c != nil && !strings.Contains(c.Message, text) {
		c.Message = strings.TrimPrefix(c.Message+"; "+text, "; ")
	}
}

// contentOf returns a JSON text of the fields that Herald writes, without timestamps. Other programs may write the other fields of a Service. The
// text contains the UID, because a recreated object needs a new status.
func contentOf(o client.Object) string {
	part := writable(o).DeepCopyObject().(client.Object)
	part.SetResourceVersion("")
	part.SetUID(o.GetUID())
	conditions := conditionsOf(part)
	if _, ok := part.(*corev1.Service); ok {
		*conditions = slices.DeleteFunc(*conditions, func(c metav1.Condition) bool { return !strings.HasPrefix(c.Type, prefix) })
	}
	for i := range *conditions {
		(*conditions)[i].LastTransitionTime, (*conditions)[i].ObservedGeneration = metav1.Time{}, 0
	}
	annotations := part.GetAnnotations()
	maps.DeleteFunc(annotations, func(name, _ string) bool { return name != annotationAllocatedFrom })
	part.SetAnnotations(annotations)
	text, err := json.Marshal(part)
	if err != nil {
		return err.Error() // WriteStatus fails with the same error
	}
	return string(text)
}

// addressesOf returns the part of the content that [SetAddresses] writes to a Service, and "" for other objects.
func addressesOf(o client.Object) string {
	svc, ok := o.(*corev1.Service)
	if !ok {
		return ""
	}
	part := writable(svc)
	part.UID, part.Status.Conditions = svc.UID, nil
	return contentOf(part)
}

func refOf(o client.Object) lb.ObjectRef {
	return lb.ObjectRef{Kind: reflect.TypeOf(o).Elem().Name(), Namespace: o.GetNamespace(), Name: o.GetName()}
}
