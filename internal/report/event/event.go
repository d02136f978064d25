// Package event encodes and decodes the facts of the Kubernetes events that programs read. The
// speakers and the controller record these events, and "kubectl herald" and the status page read
// them. The package is pure.
//
// The message of an event is for people, and may be reworded at any time. Programs read the
// annotation metallb.io/facts, which holds [Facts] as JSON:
//
//	{"version":1,"takeover":{"from":"node-a","to":"node-b","reason":"memberDead","outage":"112ms"}}
//
// A new field or a new kind of facts needs no new version, because readers ignore what they do not
// know. The version grows only if the meaning of a field changes.
//
// client-go merges events that have the same object, reason and message, and keeps the annotation
// of the first one. Facts must therefore hold nothing that the reason and the message do not show:
// round durations and shorten lists for both alike.
//
// facts.go has the types, event.go the encoding and its limits, and legacy.go reads the messages of
// releases that wrote no facts.
package event

import (
	"encoding/json"
	"fmt"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/internal/lb"
)

// Annotation is the key of the annotation that holds the facts.
const Annotation = "metallb.io/facts"

const (
	version = 1
	// maxBytes limits the annotation. The largest facts, a PodRemoval with the longest names that
	// Kubernetes allows, fit into it.
	maxBytes = 8 << 10
)

// Event is an event with facts, ready to be recorded.
type Event struct {
	// Type is corev1.EventTypeNormal or corev1.EventTypeWarning.
	Type    string
	Reason  lb.Reason
	Message string
	Facts   Facts
}

// Normal returns an expected event.
func Normal(reason lb.Reason, message string, facts Facts) Event {
	return Event{Type: corev1.EventTypeNormal, Reason: reason, Message: message, Facts: facts}
}

// Warning returns an event about a problem that a user should look at.
func Warning(reason lb.Reason, message string, facts Facts) Event {
	return Event{Type: corev1.EventTypeWarning, Reason: reason, Message: message, Facts: facts}
}

// encoded is the content of the annotation.
type encoded struct {
	Version int `json:"version"`
	Facts
}

// Encode returns the annotations of an event with the given facts.
func Encode(facts Facts) map[string]string {
	text, _ := json.Marshal(encoded{Version: version, Facts: facts}) // strings, numbers and durations cannot fail
	return map[string]string{Annotation: string(text)}
}

// Decode returns the facts of an event. They are empty if the event has none. It returns an error
// if the annotation is invalid or has another version.
func Decode(e *corev1.Event) (Facts, error) {
	text, annotated := e.Annotations[Annotation]
	if !annotated {
		return legacyFacts(e.Message), nil
	}
	facts, err := decode(text)
	if err != nil {
		return Facts{}, fmt.Errorf("the annotation %s is not usable (%w)", Annotation, err)
	}
	return facts, nil
}

func decode(text string) (Facts, error) {
	if len(text) > maxBytes {
		return Facts{}, fmt.Errorf("it has %d bytes, and the limit is %d", len(text), maxBytes)
	}
	var content encoded
	err := json.Unmarshal([]byte(text), &content)
	if content.Version > version { // this explains an error, too
		return Facts{}, fmt.Errorf("it has version %d, and this program reads only version %d", content.Version, version)
	}
	if err != nil {
		return Facts{}, err
	}
	if content.Version != version {
		return Facts{}, fmt.Errorf("version must be %d", version)
	}
	return content.Facts, nil
}
