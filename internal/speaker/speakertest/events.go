package speakertest

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report/event"
)

// Events keeps events by the name of their object.
type Events map[string][]string

// Record is like Normal or Warning, and drops the facts.
func (r Events) Record(obj runtime.Object, e event.Event) {
	if e.Type == corev1.EventTypeWarning {
		r.Warning(obj, e.Reason, e.Message)
	} else {
		r.Normal(obj, e.Reason, e.Message)
	}
}

// Normal records an event.
func (r Events) Normal(obj runtime.Object, reason lb.Reason, message string) {
	r.record(obj, "Normal "+string(reason)+" "+message)
}

// Warning records an event.
func (r Events) Warning(obj runtime.Object, reason lb.Reason, message string) {
	r.record(obj, "Warning "+string(reason)+" "+message)
}

func (r Events) record(obj runtime.Object, text string) {
	name := ""
	if ref, ok := obj.(*corev1.ObjectReference); ok {
		name = ref.Name
	} else {
		name = obj.(client.Object).GetName()
	}
	r[name] = append(r[name], text)
}

// Take returns the events on an object since the last call.
func (r Events) Take(name string) []string {
	out := r[name]
	delete(r, name)
	return out
}

// NodeEvents keeps the warnings about Nodes.
type NodeEvents []string

// Record is like Normal or Warning, and drops the facts.
func (e *NodeEvents) Record(obj runtime.Object, what event.Event) {
	if what.Type == corev1.EventTypeWarning {
		e.Warning(obj, what.Reason, what.Message)
	}
}

// Normal ignores the event.
func (e *NodeEvents) Normal(runtime.Object, lb.Reason, string) {}

// Warning records the event.
func (e *NodeEvents) Warning(obj runtime.Object, reason lb.Reason, message string) {
	*e = append(*e, obj.(*corev1.ObjectReference).Name+" "+string(reason)+" "+message)
}
