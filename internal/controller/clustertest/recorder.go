package clustertest

import (
	"fmt"
	"sync"

	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report/event"
)

// Recorder is a kube.Recorder that stores events in memory.
type Recorder struct {
	mu     sync.Mutex
	Events []string
}

// Record is like Warning, and drops the facts.
func (r *Recorder) Record(obj runtime.Object, e event.Event) {
	r.Warning(obj, e.Reason, e.Message)
}

// Normal is like Warning.
func (r *Recorder) Normal(o runtime.Object, reason lb.Reason, message string) {
	r.Warning(o, reason, message)
}

// Warning stores the name of the object, the reason and the message.
func (r *Recorder) Warning(o runtime.Object, reason lb.Reason, message string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.Events = append(r.Events, fmt.Sprintf("%s: %s: %s", o.(client.Object).GetName(), reason, message))
}
