package main

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/streaming/pkg/httpstream"
	"k8s.io/streaming/pkg/httpstream/spdy"
)

// The pod accepts only a token of its own service account. The API server forwards connections to
// the pod.
func TestReportReadsMetricsWithATokenOfThePod(t *testing.T) {
	t.Setenv("KUBECONFIG", os.DevNull)
	pod := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer token-of-speaker" {
			http.Error(w, "invalid token", http.StatusUnauthorized)
			return
		}
		fmt.Fprintln(w, "metallb_up 1")
	}))
	defer pod.Close()
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch path := strings.TrimPrefix(r.URL.Path, "/api/v1/namespaces/metallb-system/"); path {
		case "serviceaccounts/speaker/token":
			w.Header().Set("Content-Type", "application/json")
			fmt.Fprint(w, `{"kind": "TokenRequest", "apiVersion": "authentication.k8s.io/v1", "status": {"token": "token-of-speaker", "expirationTimestamp": null}}`)
		case "pods/speaker-1/portforward":
			forwardStreams(t, w, r, pod.Listener.Addr().String())
		default:
			http.NotFound(w, r)
		}
	}))
	defer api.Close()

	a := newApp(genericiooptions.NewTestIOStreamsDiscard())
	a.flags.APIServer = &api.URL
	speaker := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "metallb-system", Name: "speaker-1"}}
	speaker.Spec.ServiceAccountName = "speaker"
	speaker.Spec.Containers = []corev1.Container{{Ports: []corev1.ContainerPort{{Name: "metricshttps", ContainerPort: 9120}}}}
	if got, err := a.readMetrics(t.Context(), speaker); err != nil || got != "metallb_up 1\n" {
		t.Errorf("metrics %q, error %v", got, err)
	}
}

// forwardStreams connects the data streams of a client to an address, as the kubelet does.
func forwardStreams(t *testing.T, w http.ResponseWriter, r *http.Request, address string) {
	if _, err := httpstream.Handshake(r, w, []string{portforward.PortForwardProtocolV1Name}); err != nil {
		t.Error(err)
		return
	}
	connection := spdy.NewResponseUpgrader().UpgradeResponse(w, r, func(stream httpstream.Stream, replied <-chan struct{}) error {
		go func() {
			<-replied
			defer stream.Close()
			if stream.Headers().Get(corev1.StreamType) != corev1.StreamTypeData {
				return
			}
			target, err := new(net.Dialer).DialContext(t.Context(), "tcp", address)
			if err != nil {
				t.Error(err)
				return
			}
			defer target.Close()
			go func() { _, _ = io.Copy(target, stream) }()
			_, _ = io.Copy(stream, target)
		}()
		return nil
	})
	if connection != nil {
		<-connection.CloseChan()
	}
}
