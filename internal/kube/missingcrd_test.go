package kube_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"path"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/apiutil"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/kube"
)

// An API server that has just started does not list its CRDs yet. The cache must still use its
// selectors when the CRDs appear. Without the selectors, a speaker would delete the status objects
// of other nodes, because it deletes each cached status object that it has not reported.
func TestASpeakerCachesOnlyItsOwnStatusesEvenIfTheCRDsAppearLater(t *testing.T) {
	for resource, tc := range map[string]struct {
		kind     client.Object
		selector string
	}{
		"servicel2statuses":   {&v1beta1.ServiceL2Status{}, "metallb.io/node=node-a"},
		"servicebgpstatuses":  {&v1beta1.ServiceBGPStatus{}, "metallb.io/node=node-a"},
		"bgpsessionstates":    {&v1beta1.BGPSessionState{}, "metallb.io/node=node-a"},
		"configurationstates": {&v1beta1.ConfigurationState{}, "metadata.name=speaker-node-a"},
	} {
		t.Run(resource, func(t *testing.T) {
			requests := make(chan string, 100)
			api := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				requests <- path.Base(r.URL.Path) + " " + r.FormValue("labelSelector") + r.FormValue("fieldSelector")
				<-r.Context().Done()
			}))
			t.Cleanup(api.Close)
			served := meta.NewDefaultRESTMapper(nil)
			served.Add(corev1.SchemeGroupVersion.WithKind("Node"), meta.RESTScopeRoot)
			o := kube.CacheOptions("metallb-system", kube.SpeakerReporter("", "node-a"))
			o.Scheme, o.Mapper = kube.Scheme(), served
			c, err := kube.NewCache(&rest.Config{Host: api.URL}, o)
			if err != nil {
				t.Fatal(err)
			}
			for kind := range o.Scheme.KnownTypes(v1beta1.GroupVersion) {
				served.Add(v1beta1.GroupVersion.WithKind(kind), meta.RESTScopeNamespace)
			}
			if _, err := c.GetInformer(t.Context(), tc.kind, cache.BlockUntilSynced(false)); err != nil {
				t.Fatal(err)
			}
			go func() { _ = c.Start(t.Context()) }()
			if got, want := <-requests, resource+" "+tc.selector; got != want {
				t.Errorf("the cache requests %q, want %q", got, want)
			}
		})
	}
}

// discoveringInformers looks up each kind in the API server, like the real cache.
type discoveringInformers struct {
	cache.Informers
	mapper meta.RESTMapper
}

func (d discoveringInformers) GetInformer(context.Context, client.Object, ...cache.InformerGetOption) (cache.Informer, error) {
	_, err := d.mapper.RESTMapping(v1beta1.GroupVersion.WithKind("IPAddressPool").GroupKind(), v1beta1.GroupVersion.Version)
	return nil, err
}

type roundTripper func(*http.Request) (*http.Response, error)

func (f roundTripper) RoundTrip(r *http.Request) (*http.Response, error) { return f(r) }

func TestTheWaitForACRDSurvivesARestartOfTheAPIServer(t *testing.T) {
	answer := func(status int) roundTripper {
		return func(*http.Request) (*http.Response, error) {
			return &http.Response{StatusCode: status, Body: http.NoBody}, nil
		}
	}
	for name, api := range map[string]roundTripper{
		"connection refused": func(*http.Request) (*http.Response, error) { return nil, syscall.ECONNREFUSED },
		"not ready":          answer(http.StatusServiceUnavailable),
		"no roles yet":       answer(http.StatusForbidden),
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				mapper, err := apiutil.NewDynamicRESTMapper(&rest.Config{Host: "http://api.invalid"}, &http.Client{Transport: api})
				if err != nil {
					t.Fatal(err)
				}
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				err = kube.OnChangeOnceDefined(ctx, discoveringInformers{mapper: mapper}, &v1beta1.IPAddressPool{}, nil, func(err error) {
					t.Errorf("the CRD is reported as missing: %v", err)
				})
				if !errors.Is(err, context.DeadlineExceeded) {
					t.Errorf("the wait ended early: %v", err)
				}
			})
		})
	}
}
