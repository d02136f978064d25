package nodefailure

import (
	"context"
	"errors"
	"io"
	"net/http"
	"path"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"github.com/herald-lb/herald/internal/lb"
)

// routeServer has one Ingress for default/web. The function answers for GRPCRoutes, with a status.
type routeServer func(*http.Request) int

func (s routeServer) RoundTrip(r *http.Request) (*http.Response, error) {
	status := http.StatusOK
	items := ""
	switch path.Base(r.URL.Path) {
	case "ingresses":
		items = `{"metadata": {"namespace": "default"}, "spec": {"defaultBackend": {"service": {"name": "web"}}}}`
	case "grpcroutes":
		status = s(r)
	}
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	body := io.NopCloser(strings.NewReader(`{"items": [` + items + `]}`))
	return &http.Response{StatusCode: status, Header: http.Header{"Retry-After": {"1"}}, Body: body}, nil
}

// failLists lets lists fail after their deadline, as with a real client, or if a function says so.
func (c *threeNodes) failLists(fails func(client.ObjectList) bool) {
	c.intercept(interceptor.Funcs{
		List: func(ctx context.Context, api client.WithWatch, l client.ObjectList, o ...client.ListOption) error {
			if err := ctx.Err(); err != nil {
				return err
			}
			if fails(l) {
				return errors.New("etcd has no leader")
			}
			return api.List(ctx, l, o...)
		},
	})
}

func TestOneKindOfRouteStopsNoOtherMarks(t *testing.T) {
	hangs := func(r *http.Request) int {
		<-r.Context().Done()
		return 0
	}
	isCold := func(r *http.Request) int { // see kube.FromWatchCache
		if r.URL.Query().Has("limit") {
			return http.StatusOK
		}
		return http.StatusTooManyRequests
	}
	const afterTheLists = actionTimeout/2 + actionRetry
	for name, tc := range map[string]struct {
		grpcRoutes routeServer
		annotation string
		within     time.Duration
	}{
		"its cache is empty":                {grpcRoutes: isCold, within: actionRetry},
		"it always answers 429":             {grpcRoutes: func(*http.Request) int { return http.StatusTooManyRequests }, within: afterTheLists},
		"it hangs":                          {grpcRoutes: hangs, within: afterTheLists},
		"it hangs, and the Service opts in": {grpcRoutes: hangs, annotation: "true", within: afterTheLists},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newThreeNodes(t, tc.annotation, "ReplicaSet")
				c.failLists(func(client.ObjectList) bool { return false })
				config := &rest.Config{Host: "api.invalid", Transport: tc.grpcRoutes, QPS: -1}
				c.behindIngress(Routes{API: discovery.NewDiscoveryClientForConfigOrDie(config).RESTClient()}.Backends)
				began := time.Now()
				for getsConnections(c.podOnC()) && time.Since(began) <= tc.within {
					c.report(cIsSilent, "a", "b")
					time.Sleep(time.Millisecond)
				}
				c.wantPodAndEndpointReady(false)
				if took := time.Since(began); took > tc.within {
					t.Errorf("marked after %s, want %s", took, tc.within)
				}
			})
		})
	}
}

// repeat lets the controller act several times, with time for its pauses.
func (c *threeNodes) repeat(message silences) {
	for range 6 {
		c.report(message, "a", "b")
		c.now = c.now.Add(markCheck)
	}
}

func TestAFailedListOfRoutesIsRepeated(t *testing.T) {
	c := newThreeNodes(t, "", "ReplicaSet")
	reads := 0
	c.behindIngress(func(context.Context) ([]lb.ServiceKey, error) {
		reads++
		if reads == 1 {
			return nil, errors.New("timeout")
		}
		return []lb.ServiceKey{webKey}, nil
	})
	c.repeat(cIsSilent)
	c.wantPodAndEndpointReady(false)
}

// Each list of pods or slices fails in turn, on the way out and on the way back.
func TestMarksAndTheirEndOutlastAnyFailedList(t *testing.T) {
	for failing := int32(1); ; failing++ {
		c := newThreeNodes(t, "", "ReplicaSet")
		var lists atomic.Int32
		c.failLists(func(l client.ObjectList) bool {
			switch l.(type) {
			case *corev1.PodList, *discoveryv1.EndpointSliceList:
				return lists.Add(1) == failing
			}
			return false
		})
		c.repeat(cIsSilent)
		c.wantPodAndEndpointReady(false)
		c.repeat(cIsBack)
		c.wantPodAndEndpointReady(true)
		if lists.Load() < failing {
			return
		}
	}
}

func TestMarksAndTheirEndOutlastAnyFailedWrite(t *testing.T) {
	for failing := int32(1); ; failing++ {
		c := newThreeNodes(t, "", "ReplicaSet")
		var writes atomic.Int32
		noLeader := errors.New("etcd has no leader")
		c.intercept(interceptor.Funcs{
			Patch: func(ctx context.Context, api client.WithWatch, o client.Object, p client.Patch, opts ...client.PatchOption) error {
				if writes.Add(1) == failing {
					return noLeader
				}
				return api.Patch(ctx, o, p, opts...)
			},
			SubResourcePatch: func(
				ctx context.Context, api client.Client, name string, o client.Object, p client.Patch, opts ...client.SubResourcePatchOption,
			) error {
				if writes.Add(1) == failing {
					return noLeader
				}
				return api.SubResource(name).Patch(ctx, o, p, opts...)
			},
		})
		c.repeat(cIsSilent)
		c.wantPodAndEndpointReady(false)
		c.repeat(cIsBack)
		c.wantPodAndEndpointReady(true)
		if writes.Load() < failing {
			return
		}
	}
}
