package kube_test

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-kit/log"
	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/internal/kube"
	"github.com/herald-lb/herald/internal/lb"
)

func ingress(ips ...string) []corev1.LoadBalancerIngress {
	vip := corev1.LoadBalancerIPModeVIP
	var out []corev1.LoadBalancerIngress
	for _, ip := range ips {
		out = append(out, corev1.LoadBalancerIngress{IP: ip, IPMode: &vip})
	}
	return out
}

func TestSetAddressesChangesOnlyWhatDiffers(t *testing.T) {
	proxy := corev1.LoadBalancerIPModeProxy
	both := addrs("192.0.2.7", "2001:db8::7")
	blue := map[string]string{"metallb.io/ip-allocated-from-pool": "blue", "other": "kept"}
	for name, tc := range map[string]struct {
		addresses   []netip.Addr
		pool        lb.PoolName
		ingress     []corev1.LoadBalancerIngress
		annotations map[string]string
		unchanged   bool
	}{
		"no address, before and now":   {nil, "", nil, nil, true},
		"the same addresses":           {both, "blue", ingress("192.0.2.7", "2001:db8::7"), blue, true},
		"no ipMode, which means VIP":   {both, "blue", []corev1.LoadBalancerIngress{{IP: "192.0.2.7"}, {IP: "2001:db8::7"}}, blue, true},
		"another ipMode":               {both, "blue", []corev1.LoadBalancerIngress{{IP: "192.0.2.7", IPMode: &proxy}, {IP: "2001:db8::7"}}, blue, false},
		"another order":                {both, "blue", ingress("2001:db8::7", "192.0.2.7"), blue, false},
		"one address is missing":       {both, "blue", ingress("192.0.2.7"), blue, false},
		"one extra address":            {both, "blue", ingress("192.0.2.7", "2001:db8::7", "192.0.2.8"), blue, false},
		"another address":              {both, "blue", ingress("192.0.2.7", "2001:db8::8"), blue, false},
		"a host name":                  {addrs("192.0.2.7"), "blue", []corev1.LoadBalancerIngress{{IP: "192.0.2.7", Hostname: "x"}}, blue, false},
		"another pool":                 {both, "blue", ingress("192.0.2.7", "2001:db8::7"), map[string]string{"metallb.io/ip-allocated-from-pool": "green"}, false},
		"no annotation yet":            {both, "blue", ingress("192.0.2.7", "2001:db8::7"), nil, false},
		"an annotation without a pool": {nil, "", nil, blue, false},
		"an empty annotation":          {nil, "", nil, map[string]string{"metallb.io/ip-allocated-from-pool": ""}, false},
		"addresses that are gone":      {nil, "", ingress("192.0.2.7"), nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			svc := &corev1.Service{}
			svc.Status.LoadBalancer.Ingress, svc.Annotations = tc.ingress, tc.annotations
			want := svc.DeepCopy()
			kube.SetAddresses(want, tc.addresses, tc.pool)
			if got := equality.Semantic.DeepEqual(svc, want); got != tc.unchanged {
				t.Errorf("unchanged: %t, want %t", got, tc.unchanged)
			}
			again := want.DeepCopy()
			kube.SetAddresses(again, tc.addresses, tc.pool)
			if !equality.Semantic.DeepEqual(again, want) {
				t.Errorf("the second call changes %v to %v", want, again)
			}
		})
	}
}

// request is a request that reached the API server.
type request struct{ Method, Path, Type, Body string }

// apiServer answers with the given HTTP status codes in order, and records the requests. With
// status 200, it returns the request body as the stored object.
func apiServer(t *testing.T, statuses ...int) (client.Client, *[]request) {
	t.Helper()
	var seen []request
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		status := statuses[len(seen)]
		seen = append(seen, request{r.Method, r.URL.Path, r.Header.Get("Content-Type"), string(body)})
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(status)
		if status != http.StatusOK {
			reasons := map[int]metav1.StatusReason{http.StatusForbidden: metav1.StatusReasonForbidden, http.StatusConflict: metav1.StatusReasonConflict}
			_ = json.NewEncoder(w).Encode(metav1.Status{Status: "Failure", Code: int32(status), Reason: reasons[status], Message: "because"})
			return
		}
		stored := map[string]any{}
		_ = json.Unmarshal(body, &stored)
		stored["apiVersion"], stored["kind"] = "v1", "Service"
		metadata := stored["metadata"].(map[string]any)
		metadata["resourceVersion"] = "101"
		if annotations, ok := metadata["annotations"].(map[string]any); ok {
			maps.DeleteFunc(annotations, func(_ string, v any) bool { return v == nil })
		}
		_ = json.NewEncoder(w).Encode(stored)
	}))
	t.Cleanup(server.Close)

	scheme := kube.Scheme()
	mapper := meta.NewDefaultRESTMapper(nil)
	mapper.Add(corev1.SchemeGroupVersion.WithKind("Service"), meta.RESTScopeNamespace)
	// Use JSON, so that the test can read the requests.
	cfg := &rest.Config{Host: server.URL, ContentConfig: rest.ContentConfig{ContentType: "application/json"}}
	c, err := client.New(cfg, client.Options{Scheme: scheme, Mapper: mapper, HTTPClient: server.Client()})
	if err != nil {
		t.Fatal(err)
	}
	return c, &seen
}

// holding returns a Service at version 100 with these annotations and addresses.
func holding(annotations map[string]string, ips ...string) *corev1.Service {
	svc := version("4711", "100")
	svc.Annotations = annotations
	svc.Status.LoadBalancer.Ingress = ingress(ips...)
	return svc
}

func TestAStatusIsWrittenInOnePatch(t *testing.T) {
	blue := map[string]string{"other": "kept", "metallb.io/ip-allocated-from-pool": "blue"}
	for name, tc := range map[string]struct {
		before    *corev1.Service
		addresses []netip.Addr
		pool      lb.PoolName
		want      string
	}{
		"new addresses": {
			holding(nil), addrs("192.0.2.7", "2001:db8::7"), "blue",
			`{"metadata":{"annotations":{"metallb.io/ip-allocated-from-pool":"blue"},"resourceVersion":"100"},` +
				`"status":{"loadBalancer":{"ingress":[{"ip":"192.0.2.7","ipMode":"VIP"},{"ip":"2001:db8::7","ipMode":"VIP"}]}}}`,
		},
		"no addresses": {
			holding(blue, "192.0.2.7"), nil, "",
			`{"metadata":{"annotations":{"metallb.io/ip-allocated-from-pool":null},"resourceVersion":"100"},"status":{"loadBalancer":{"ingress":null}}}`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			c, seen := apiServer(t, http.StatusOK)
			want := tc.before.DeepCopy()
			kube.SetAddresses(want, tc.addresses, tc.pool)
			stored, err := kube.WriteStatus(t.Context(), c, tc.before, want)
			if err != nil {
				t.Fatal(err)
			}
			requests := []request{{"PATCH", "/api/v1/namespaces/default/services/web/status", "application/merge-patch+json", tc.want}}
			if diff := cmp.Diff(requests, *seen); diff != "" {
				t.Errorf("requests (-want +got):\n%s", diff)
			}
			if diff := cmp.Diff(want.Status, stored.Status); stored.ResourceVersion != "101" || diff != "" {
				t.Errorf("returned version %s, status (-want +got):\n%s", stored.ResourceVersion, diff)
			}
		})
	}
}

// The CRD requires the counters of a pool. A plain diff against an empty status would omit the
// counters that are 0.
func TestAPatchContainsTheWholeStatus(t *testing.T) {
	var sent map[string]map[string]any
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if err := json.NewDecoder(r.Body).Decode(&sent); err != nil {
			t.Error(err)
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"kind":"IPAddressPool","apiVersion":"metallb.io/v1beta1"}`)
	}))
	defer server.Close()
	scheme := kube.Scheme()
	mapper := meta.NewDefaultRESTMapper(nil)
	mapper.Add(v1beta1.GroupVersion.WithKind("IPAddressPool"), meta.RESTScopeNamespace)
	c, err := client.New(&rest.Config{Host: server.URL}, client.Options{Scheme: scheme, Mapper: mapper})
	if err != nil {
		t.Fatal(err)
	}
	before := &v1beta1.IPAddressPool{ObjectMeta: metav1.ObjectMeta{Namespace: "metallb-system", Name: "lan", ResourceVersion: "7"}}
	want := before.DeepCopy()
	want.Status.AvailableIPv4 = 3
	if _, err := kube.WriteStatus(t.Context(), c, before, want); err != nil {
		t.Fatal(err)
	}
	counters := map[string]any{"assignedIPv4": 0.0, "assignedIPv6": 0.0, "availableIPv4": 3.0, "availableIPv6": 0.0}
	if diff := cmp.Diff(counters, sent["status"]); diff != "" || sent["metadata"]["resourceVersion"] != "7" {
		t.Errorf("sent %v (-want +got):\n%s", sent, diff)
	}
}

func TestAStatusIsUpdatedWhereRBACForbidsPatches(t *testing.T) {
	for name, tc := range map[string]struct {
		addresses   []netip.Addr
		pool        lb.PoolName
		annotations map[string]string
		want        map[string]string
	}{
		"other annotations stay": {
			addrs("192.0.2.7"), "blue",
			map[string]string{"other": "kept"},
			map[string]string{"other": "kept", "metallb.io/ip-allocated-from-pool": "blue"},
		},
		"there was no annotation": {
			addrs("192.0.2.7"), "blue",
			nil,
			map[string]string{"metallb.io/ip-allocated-from-pool": "blue"},
		},
		"the addresses are removed": {
			nil, "",
			map[string]string{"other": "kept", "metallb.io/ip-allocated-from-pool": "blue"},
			map[string]string{"other": "kept"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			c, seen := apiServer(t, http.StatusForbidden, http.StatusOK)
			svc := holding(tc.annotations, "192.0.2.1")
			want := svc.DeepCopy()
			kube.SetAddresses(want, tc.addresses, tc.pool)
			stored, err := kube.WriteStatus(t.Context(), c, svc, want)
			if err != nil {
				t.Fatal(err)
			}
			if got := methods(*seen); got != "PATCH PUT" {
				t.Errorf("requests %s, want PATCH PUT", got)
			}
			if diff := cmp.Diff(tc.want, stored.Annotations); diff != "" || !equality.Semantic.DeepEqual(want.Status, stored.Status) {
				t.Errorf("stored ingress %v, stored annotations (-want +got):\n%s", stored.Status.LoadBalancer.Ingress, diff)
			}
		})
	}
}

func methods(requests []request) string {
	var out []string
	for _, r := range requests {
		out = append(out, r.Method)
	}
	return strings.Join(out, " ")
}

func TestTheErrorOfAWriteNamesTheObject(t *testing.T) {
	c, seen := apiServer(t, http.StatusConflict)
	_, err := kube.WriteStatus(t.Context(), c, holding(nil), holding(nil, "192.0.2.7"))
	if err == nil || !strings.HasPrefix(err.Error(), "write status of Service default/web: ") || !apierrors.IsConflict(err) || !kube.IsOutdated(err) {
		t.Errorf("error %v, want a conflict that names the Service", err)
	}
	if got := methods(*seen); got != "PATCH" {
		t.Errorf("requests %s, want only PATCH", got)
	}
}

func version(uid, resourceVersion string) *corev1.Service {
	svc := &corev1.Service{}
	svc.Namespace, svc.Name = "default", "web"
	svc.UID, svc.ResourceVersion = types.UID(uid), resourceVersion
	return svc
}

func TestAWriteIsPendingUntilTheCacheShowsIt(t *testing.T) {
	for name, tc := range map[string]struct {
		written, cached *corev1.Service
		want            bool
	}{
		"nothing was written":              {nil, version("1", "100"), false},
		"the cache shows an older version": {version("1", "101"), version("1", "100"), true},
		"versions are compared as numbers": {version("1", "100"), version("1", "99"), true},
		"the cache shows the write":        {version("1", "101"), version("1", "101"), false},
		"the cache shows a newer version":  {version("1", "101"), version("1", "102"), false},
		"the cache shows another Service":  {version("1", "101"), version("2", "100"), false},
		"the versions cannot be compared":  {version("1", "101"), version("1", "x"), false},
	} {
		t.Run(name, func(t *testing.T) {
			var w kube.OwnWrites
			if tc.written != nil {
				w.Add(tc.written)
			}
			if got := w.Pending(tc.cached); got != tc.want {
				t.Errorf("behind: %t, want %t", got, tc.want)
			}
		})
	}
}

func TestOwnWritesAreForgotten(t *testing.T) {
	old, written := version("1", "100"), version("1", "101")
	for name, event := range map[string]func(*kube.OwnWrites){
		"when the cache has shown a newer version": func(w *kube.OwnWrites) { w.Observe(version("1", "102")) },
		"when the object is deleted":               func(w *kube.OwnWrites) { w.Forget(client.ObjectKeyFromObject(old)) },
		"when etcd was restored from a backup":     func(*kube.OwnWrites) { time.Sleep(kube.MaxLag) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var w kube.OwnWrites
				w.Add(written)
				if !w.Pending(old) {
					t.Fatal("the write was forgotten too early")
				}
				event(&w)
				if w.Pending(old) {
					t.Error("the write is still remembered")
				}
			})
		})
	}
}

// client-go's default backoff goes up to 1000 s.
func TestAFailedKeyIsRetriedWithin15Seconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		q := kube.NewQueue[string]()
		var tries []time.Time
		go q.Run(ctx, 1, func(context.Context, string) (time.Duration, error) {
			tries = append(tries, time.Now())
			return 0, errors.New("no")
		}, log.NewNopLogger())
		q.Add("web")
		time.Sleep(time.Hour)
		synctest.Wait()
		if last := len(tries) - 1; len(tries) < 200 || tries[last].Sub(tries[last-1]) != 15*time.Second {
			t.Errorf("%d tries in an hour", len(tries))
		}
		stop()
		synctest.Wait()
	})
}
