package kube

import (
	"context"
	"errors"
	"net/http"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes"
	typedcorev1 "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/record"
	"k8s.io/client-go/util/retry"

	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report/event"
)

// Events records Kubernetes events on objects. It is safe for concurrent use, and never blocks:
// client-go drops events that come too fast.
type Events struct {
	broadcaster record.EventBroadcaster
	recorder    record.EventRecorder
}

// correlated is the size of client-go's cache for detecting repeated events. The default is 4,096
// entries of 2 KiB each. A small cache is enough, because Herald rarely repeats an event.
const correlated = 256

// NewEvents returns a recorder that names the given component, such as "metallb-speaker", as the
// source of each event. It uses core/v1 Events, which MetalLB's roles permit.
func NewEvents(cfg *rest.Config, scheme *runtime.Scheme, component, node string) (*Events, error) {
	clients, err := kubernetes.NewForConfig(cfg)
	if err != nil {
		return nil, err
	}
	b := record.NewBroadcaster(record.WithCorrelatorOptions(record.CorrelatorOptions{LRUCacheSize: correlated, KeyFunc: similarity}))
	// Recording starts here and not in Start: a broadcaster without a sink drops events.
	b.StartRecordingToSink(patientSink{&typedcorev1.EventSinkImpl{Interface: clients.CoreV1().Events("")}})
	return &Events{broadcaster: b, recorder: b.NewRecorder(scheme, corev1.EventSource{Component: component, Host: node})}, nil
}

// patientSink repeats a write that fails with a server error. client-go would drop the event. But
// etcd refuses writes while it elects a leader, and that is when the events of a failover are written.
type patientSink struct{ record.EventSink }

var eventAttempts = wait.Backoff{Steps: 3, Duration: 500 * time.Millisecond, Factor: 2}

func (s patientSink) Create(e *corev1.Event) (*corev1.Event, error) {
	return patiently(func() (*corev1.Event, error) { return s.EventSink.Create(e) })
}

func (s patientSink) Patch(e *corev1.Event, patch []byte) (*corev1.Event, error) {
	return patiently(func() (*corev1.Event, error) { return s.EventSink.Patch(e, patch) })
}

func patiently(write func() (*corev1.Event, error)) (written *corev1.Event, err error) {
	err = retry.OnError(eventAttempts, isServerError, func() (err error) {
		written, err = write()
		return err
	})
	return written, err
}

func isServerError(err error) bool {
	status, ok := errors.AsType[*apierrors.StatusError](err)
	return ok && status.Status().Code >= http.StatusInternalServerError
}

// similarity tells client-go which events are similar. From the tenth similar event on, client-go
// writes one combined event, which has no annotations. An event with facts is therefore similar
// only to its own repeats. The limit on the rate of events for each object still applies.
func similarity(e *corev1.Event) (group, message string) {
	group, message = record.EventAggregatorByReasonFunc(e)
	if e.Annotations[event.Annotation] != "" {
		group += message
	}
	return group, message
}

// Start waits until ctx ends, and then stops the recording that NewEvents started.
func (e *Events) Start(ctx context.Context) error {
	<-ctx.Done()
	e.broadcaster.Shutdown()
	return nil
}

// Normal records an expected event.
func (e *Events) Normal(obj runtime.Object, reason lb.Reason, message string) {
	e.recorder.Event(obj, corev1.EventTypeNormal, string(reason), message)
}

// Warning records a problem that a user should look at.
func (e *Events) Warning(obj runtime.Object, reason lb.Reason, message string) {
	e.recorder.Event(obj, corev1.EventTypeWarning, string(reason), message)
}

// Record records an event whose facts other programs read.
func (e *Events) Record(obj runtime.Object, what event.Event) {
	e.recorder.AnnotatedEventf(obj, event.Encode(what.Facts), what.Type, string(what.Reason), "%s", what.Message)
}

// Recorder records events on Kubernetes objects. It does not block, and may be called from
// any goroutine.
type Recorder interface {
	Normal(obj runtime.Object, reason lb.Reason, message string)
	Warning(obj runtime.Object, reason lb.Reason, message string)
	// Record records an event whose facts other programs read.
	Record(obj runtime.Object, e event.Event)
}

// NodeReference names a Node in an event. Like the kubelet, it uses the name as the UID, so that
// there is no need to read the Node.
func NodeReference(node lb.NodeName) *corev1.ObjectReference {
	return &corev1.ObjectReference{Kind: "Node", Name: string(node), UID: types.UID(node)}
}
