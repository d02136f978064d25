package kube_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/kube"
)

// The server behaves as an API server does at the first request for a CRD (KEP-4568).
func TestAnAPIServerWithAnEmptyWatchCacheAnswersTheFirstList(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		query := r.URL.Query()
		if query.Get("resourceVersion") != "0" {
			t.Errorf("the request %s does not allow the cache", r.URL)
		}
		if !query.Has("limit") {
			w.WriteHeader(http.StatusTooManyRequests)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, `{"apiVersion": "metallb.io/v1beta1", "kind": "ConfigurationStateList", "items": [{"metadata": {"name": "speaker-node1"}}]}`)
	}))
	defer server.Close()
	kinds := meta.NewDefaultRESTMapper(nil)
	kinds.Add(v1beta1.GroupVersion.WithKind("ConfigurationState"), meta.RESTScopeNamespace)
	api, err := client.New(&rest.Config{Host: server.URL}, client.Options{Scheme: kube.Scheme(), Mapper: kinds})
	if err != nil {
		t.Fatal(err)
	}

	var states v1beta1.ConfigurationStateList
	err = api.List(t.Context(), &states, kube.FromWatchCache(), client.InNamespace("metallb-system"))
	if err != nil || len(states.Items) != 1 {
		t.Errorf("got %d objects and the error %v, want one object", len(states.Items), err)
	}
}
