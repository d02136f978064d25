package clustertest

import (
	"fmt"
	"io"
	"net/http"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/kubernetes/scheme"
)

// eventSink replaces the API server as the receiver of events.
type eventSink struct{ arrived chan string }

// RoundTrip accepts a request that creates an event, and rejects a patch that only increases the
// count of an event.
func (s *eventSink) RoundTrip(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	if r.Method == http.MethodPatch {
		// After this error, client-go creates the event again.
		return answer(r, http.StatusNotFound, "application/json", `{"kind":"Status","apiVersion":"v1","status":"Failure","reason":"NotFound","code":404}`), nil
	}
	var e corev1.Event
	if _, _, err := scheme.Codecs.UniversalDeserializer().Decode(body, nil, &e); err != nil {
		return nil, err
	}
	s.arrived <- fmt.Sprintf("%s %s: %s: %s", e.Type, e.InvolvedObject.Name, e.Reason, e.Message)
	return answer(r, http.StatusOK, r.Header.Get("Content-Type"), string(body)), nil
}

func answer(r *http.Request, status int, contentType, body string) *http.Response {
	return &http.Response{
		StatusCode: status, Request: r, Header: http.Header{"Content-Type": {contentType}}, Body: io.NopCloser(strings.NewReader(body)),
	}
}

// NewEvents returns the events since the last call. Events arrive in order, so it sends a marker
// event and waits for it.
func (c *Cluster) NewEvents() []string {
	c.marks++
	mark := fmt.Sprintf("mark-%d", c.marks)
	c.recorder.Normal(Service(mark, 0), "mark", "")
	var out []string
	for {
		event := <-c.events.arrived
		if strings.HasPrefix(event, "Normal "+mark+":") {
			return out
		}
		out = append(out, event)
	}
}
