package kube_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"

	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
	"github.com/herald-lb/herald/internal/report/event"
)

// By default, client-go combines the tenth similar event and all later ones into one event without
// annotations.
func TestSimilarEventsKeepTheirFacts(t *testing.T) {
	const takeovers = 15
	created := make(chan corev1.Event, takeovers+1)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		var e corev1.Event
		if r.Method == http.MethodPost { // a patch yields an empty event
			_, _, _ = scheme.Codecs.UniversalDeserializer().Decode(body, nil, &e)
		}
		created <- e
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"apiVersion": "v1", "kind": "Event"}`)
	}))
	defer server.Close()
	events, err := kube.NewEvents(&rest.Config{Host: server.URL, QPS: -1}, scheme.Scheme, "metallb-speaker", "b")
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = events.Start(t.Context()) }()

	service := &corev1.ObjectReference{Kind: "Service", Namespace: "default", Name: "web"}
	for i := range takeovers {
		outage := metav1.Duration{Duration: time.Duration(100+i) * time.Millisecond}
		facts := event.Facts{Takeover: &event.Takeover{From: "a", To: "b", Outage: &outage}}
		message := fmt.Sprintf("100%% moved after %s", outage.Duration)
		events.Record(service, event.Normal(lb.TookOver, message, facts))
		e := <-created
		if e.Message != message || e.Type != corev1.EventTypeNormal {
			t.Fatalf("got the event %s %q, want Normal %q", e.Type, e.Message, message)
		}
		if diff := cmp.Diff(event.Encode(facts), e.Annotations); diff != "" {
			t.Fatalf("annotations (-want +got):\n%s", diff)
		}
	}
}
