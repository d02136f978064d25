package nodefailure

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/internal/lb"
)

var routeSpecs = map[string]string{
	"ingresses": `{"defaultBackend": {"service": {"name": "fallback"}}, "rules": [{"host": "no.paths"},
		{"http": {"paths": [{"backend": {"service": {"name": "web", "port": {"number": 80}}}},
		{"backend": {"resource": {"kind": "Bucket", "name": "files"}}}]}}]}`,
	"httproutes": `{"parentRefs": [{"name": "gateway"}], "rules": [{}, {"backendRefs": [
		{"group": "", "kind": "Service", "name": "cart", "namespace": "shop"},
		{"kind": "Service", "name": "database", "namespace": "bank"},
		{"group": "serving.knative.dev", "kind": "Service", "name": "function"}]}]}`,
	"grpcroutes": `{"rules": [{"backendRefs": [{"name": "api"}]}]}`,
}

func TestWhichServicesRoutesName(t *testing.T) {
	const ofOthers = "[shop/fallback shop/web shop/api]"
	for status, want := range map[int]string{
		http.StatusOK:                  "[shop/fallback shop/web shop/cart shop/api]",
		http.StatusNotFound:            ofOthers,
		http.StatusForbidden:           ofOthers,
		http.StatusInternalServerError: ofOthers,
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			kind := path.Base(r.URL.Path)
			if kind == "httproutes" {
				w.WriteHeader(status)
			}
			_, _ = io.WriteString(w, `{"items": [{"metadata": {"namespace": "shop"}, "spec": `+routeSpecs[kind]+`}]}`)
		}))
		defer server.Close()
		api := discovery.NewDiscoveryClientForConfigOrDie(&rest.Config{Host: server.URL}).RESTClient()
		got, err := Routes{API: api}.Backends(t.Context())
		if fmt.Sprint(got) != want || (err != nil) != (status == http.StatusInternalServerError) {
			t.Errorf("status %d for HTTPRoutes: got %v and the error %v, want %s", status, got, err, want)
		}
	}
}

var webKey = lb.ServiceKey{Namespace: "default", Name: "web"}

// behindIngress makes the Service one of type ClusterIP.
func (c *threeNodes) behindIngress(backends func(context.Context) ([]lb.ServiceKey, error)) {
	var svc corev1.Service
	c.must(c.api.Get(c.t.Context(), client.ObjectKey(webKey), &svc))
	svc.Spec.Type = corev1.ServiceTypeClusterIP
	c.must(c.api.Update(c.t.Context(), &svc))
	c.backends = backends
	c.restart()
}

func (c *threeNodes) wantPodAndEndpointReady(want bool) {
	c.t.Helper()
	c.wantReady(want)
	var slice discoveryv1.EndpointSlice
	c.must(c.api.Get(c.t.Context(), client.ObjectKey{Namespace: "default", Name: "web-1"}, &slice))
	if got := *slice.Endpoints[2].Conditions.Ready; got != want {
		c.t.Errorf("the endpoint is ready: %t, want %t", got, want)
	}
}

func TestWhichOtherServicesLoseTheirDeadPods(t *testing.T) {
	named := []lb.ServiceKey{webKey}
	for name, tc := range map[string]struct {
		annotation, owner string
		backends          []lb.ServiceKey
		err               error
		off, marked       bool
	}{
		"a backend":                 {owner: "ReplicaSet", backends: named, marked: true},
		"no route names it":         {owner: "ReplicaSet"},
		"a route of another tenant": {owner: "ReplicaSet", backends: []lb.ServiceKey{{Namespace: "x", Name: "web"}}},
		"a backend with a database": {owner: "StatefulSet", backends: named},
		"a backend that opts out":   {annotation: "false", owner: "ReplicaSet", backends: named},
		"it opts in":                {annotation: "true", owner: "StatefulSet", marked: true},
		"routes cannot be read":     {annotation: "true", owner: "ReplicaSet", err: errors.New("timeout"), marked: true},
		"the flag is off":           {annotation: "true", owner: "ReplicaSet", off: true},
	} {
		t.Run(name, func(t *testing.T) {
			c := newThreeNodes(t, tc.annotation, tc.owner)
			backends := func(context.Context) ([]lb.ServiceKey, error) { return tc.backends, tc.err }
			if tc.off {
				backends = nil
			}
			c.behindIngress(backends)
			for range 3 {
				c.report(cIsSilent, "a", "b")
			}
			c.wantPodAndEndpointReady(!tc.marked)
			tc.backends = nil // the way back needs no route
			c.restart()
			c.report(cIsBack, "a", "b")
			c.wantPodAndEndpointReady(true)
		})
	}
}

func TestHeraldsOwnServicesDoNotWaitForTheRoutes(t *testing.T) {
	c := newThreeNodes(t, "", "ReplicaSet")
	reads := 0
	c.backends = func(context.Context) ([]lb.ServiceKey, error) {
		reads++
		c.wantPodAndEndpointReady(false)
		return []lb.ServiceKey{webKey}, nil
	}
	c.restart()
	c.report(nil, "a", "b")
	for range 3 {
		c.report(cIsSilent, "a", "b")
	}
	if want := []string{"web podsTakenOut", "c podsTakenOut"}; reads != 1 || !slices.Equal(c.events, want) {
		t.Errorf("read the routes %d times, and recorded %q; want once and %q", reads, c.events, want)
	}
}
