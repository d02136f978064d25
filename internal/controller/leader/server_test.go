package leader

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	coordinationv1client "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/rest"
)

// server is an in-memory API server that stores one Lease.
type server struct {
	// delay is how long a write takes. The server stores the write after the delay, or before the
	// delay if storeFirst is set.
	delay      atomic.Int64
	storeFirst bool

	mu      sync.Mutex
	lease   *coordinationv1.Lease
	changed chan struct{} // closed by the next change
}

// connection is how one replica reaches the server.
type connection struct {
	*server
	broken    atomic.Bool
	forbidden atomic.Bool
}

func (c *connection) client(t *testing.T) coordinationv1client.CoordinationV1Interface {
	t.Helper()
	leases, err := coordinationv1client.NewForConfig(&rest.Config{Host: "http://api.invalid", Transport: c, QPS: -1, ContentConfig: rest.ContentConfig{ContentType: "application/json"}})
	if err != nil {
		t.Fatal(err)
	}
	return leases
}

// RoundTrip answers like a real API server.
func (c *connection) RoundTrip(r *http.Request) (*http.Response, error) {
	if c.broken.Load() {
		return nil, errors.New("connection refused")
	}
	resource := schema.GroupResource{Group: coordinationv1.GroupName, Resource: "leases"}
	switch {
	case c.forbidden.Load():
		return answer(r, apierrors.NewForbidden(resource, LeaseName, nil).ErrStatus), nil
	case r.URL.Query().Get("watch") != "":
		return c.watch(r), nil
	case r.Method == http.MethodGet:
		lease, _ := c.current()
		if lease == nil {
			return answer(r, apierrors.NewNotFound(resource, LeaseName).ErrStatus), nil
		}
		return answer(r, lease), nil
	}
	var written coordinationv1.Lease
	if err := json.NewDecoder(r.Body).Decode(&written); err != nil {
		return nil, err
	}
	if !c.storeFirst {
		if err := sleep(r.Context(), time.Duration(c.delay.Load())); err != nil {
			return nil, err
		}
	}
	stored := c.store(written)
	if c.storeFirst {
		if err := sleep(r.Context(), time.Duration(c.delay.Load())); err != nil {
			return nil, err
		}
	}
	if stored == nil {
		return answer(r, apierrors.NewConflict(resource, LeaseName, errors.New("the object has been modified")).ErrStatus), nil
	}
	return answer(r, stored), nil
}

func (s *server) current() (*coordinationv1.Lease, <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.lease, s.changed
}

// store returns the stored Lease, or nil if the write has a stale resource version.
func (s *server) store(written coordinationv1.Lease) *coordinationv1.Lease {
	s.mu.Lock()
	defer s.mu.Unlock()
	version := 0
	if s.lease != nil {
		version, _ = strconv.Atoi(s.lease.ResourceVersion)
	}
	if written.ResourceVersion != strings.TrimPrefix(strconv.Itoa(version), "0") {
		return nil
	}
	written.TypeMeta = metav1.TypeMeta{APIVersion: coordinationv1.SchemeGroupVersion.String(), Kind: "Lease"}
	written.ResourceVersion = strconv.Itoa(version + 1)
	s.lease = &written
	close(s.changed)
	s.changed = make(chan struct{})
	return s.lease
}

// watch sends the current Lease, and then each change.
func (s *server) watch(r *http.Request) *http.Response {
	body, events := io.Pipe()
	context.AfterFunc(r.Context(), func() { events.CloseWithError(r.Context().Err()) })
	go func() {
		for {
			lease, changed := s.current()
			if lease != nil {
				object, _ := json.Marshal(lease)
				fmt.Fprintf(events, `{"type":"MODIFIED","object":%s}`+"\n", object)
			}
			select {
			case <-r.Context().Done():
				return
			case <-changed:
			}
		}
	}()
	return &http.Response{StatusCode: http.StatusOK, Request: r, Header: http.Header{"Content-Type": {"application/json"}}, Body: body}
}

func answer(r *http.Request, object any) *http.Response {
	code := http.StatusOK
	if status, ok := object.(metav1.Status); ok {
		status.TypeMeta = metav1.TypeMeta{APIVersion: "v1", Kind: "Status"}
		code, object = int(status.Code), status
	}
	body, _ := json.Marshal(object)
	return &http.Response{StatusCode: code, Request: r, Header: http.Header{"Content-Type": {"application/json"}}, Body: io.NopCloser(strings.NewReader(string(body)))}
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
