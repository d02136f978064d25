package connect

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/portforward"
	"k8s.io/streaming/pkg/httpstream"

	"github.com/herald-lb/herald/internal/diagnosis/reach"
)

const (
	// forwardTimeout includes a second in which the container runtime waits for the server to close.
	forwardTimeout = 4 * time.Second
	maxErrorLength = 4096
)

// Pods returns the dialer of a port-forward to a pod.
type Pods func(name string) (httpstream.Dialer, error)

// try blames the pod only for a refusal. Other errors are those of the port-forward.
func (pods Pods) try(ctx context.Context, t *reach.Target) {
	ctx, cancel := context.WithTimeout(ctx, forwardTimeout)
	defer cancel()
	type result struct {
		complaint string
		err       error
	}
	done := make(chan result, 1)
	go func() { // the dialer takes no context
		complaint, err := pods.forward(ctx, t.Name, t.Port)
		done <- result{strings.ToLower(complaint), err}
	}()
	var r result
	select {
	case r = <-done:
	case <-ctx.Done():
	}
	// The protocol has only text for errors.
	switch {
	case ctx.Err() != nil:
		t.Skip("the port-forward timed out")
	case r.err != nil && strings.Contains(r.err.Error(), "forbidden"):
		t.Skip("you may not create pods/portforward")
	case r.err != nil:
		t.Skip("the API server cannot open a port-forward")
	case strings.Contains(r.complaint, "connection refused"):
		t.Record(reach.Refusal)
	case r.complaint == "", strings.Contains(r.complaint, "reset by peer"):
		t.Record(reach.Answer)
	default:
		t.Skip("the container runtime cannot forward the port")
	}
}

// forward lets the container runtime connect to a port in the pod, and returns its complaint. The
// forwarder of client-go would accept each connection itself, and only log that complaint.
func (pods Pods) forward(ctx context.Context, name string, port uint16) (complaint string, err error) {
	dialer, err := pods(name)
	if err != nil {
		return "", err
	}
	connection, _, err := dialer.Dial(portforward.PortForwardProtocolV1Name)
	if err != nil {
		return "", err
	}
	context.AfterFunc(ctx, func() { _ = connection.Close() })
	open := func(streamType string) (io.Reader, error) {
		headers := http.Header{}
		headers.Set(corev1.StreamType, streamType)
		headers.Set(corev1.PortHeader, fmt.Sprint(port))
		headers.Set(corev1.PortForwardRequestIDHeader, "0")
		stream, err := connection.CreateStream(headers)
		if err != nil {
			return nil, err
		}
		_ = stream.Close() // only for writing
		return stream, nil
	}
	complaints, err := open(corev1.StreamTypeError)
	if err != nil {
		return "", err
	}
	data, err := open(corev1.StreamTypeData)
	if err != nil {
		return "", err
	}
	go func() { _, _ = io.Copy(io.Discard, data) }() // an unread greeting would block both streams
	text, err := io.ReadAll(io.LimitReader(complaints, maxErrorLength))
	return string(text), err
}
