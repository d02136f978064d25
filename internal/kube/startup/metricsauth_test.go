package startup

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	"k8s.io/apimachinery/pkg/runtime"
	fakeauthentication "k8s.io/client-go/kubernetes/typed/authentication/v1/fake"
	fakeauthorization "k8s.io/client-go/kubernetes/typed/authorization/v1/fake"
	k8stesting "k8s.io/client-go/testing"
)

// apiServer is a fake that accepts all tokens except "unknown", and fails for the token "unlucky".
// The token is also the name of its user. Only the user "prometheus" may read /metrics, and only
// the user "viewer" may read /herald/.
type apiServer struct {
	requests int
	permit   string // another user with permission to read metrics
}

func (s *apiServer) auth() metricsAuth {
	api := &k8stesting.Fake{}
	api.PrependReactor("create", "tokenreviews", func(a k8stesting.Action) (bool, runtime.Object, error) {
		s.requests++
		review := a.(k8stesting.CreateAction).GetObject().(*authenticationv1.TokenReview).DeepCopy()
		if review.Spec.Token == "unlucky" {
			return true, nil, errors.New("connection refused")
		}
		review.Status.Authenticated = review.Spec.Token != "unknown"
		review.Status.User = authenticationv1.UserInfo{
			Username: review.Spec.Token, Groups: []string{"group of " + review.Spec.Token},
			Extra: map[string]authenticationv1.ExtraValue{"pod": {"pod of " + review.Spec.Token}},
		}
		return true, review, nil
	})
	api.PrependReactor("create", "subjectaccessreviews", func(a k8stesting.Action) (bool, runtime.Object, error) {
		review := a.(k8stesting.CreateAction).GetObject().(*authorizationv1.SubjectAccessReview).DeepCopy()
		spec := review.Spec
		path := map[string]string{"prometheus": "/metrics", "viewer": "/herald/", s.permit: "/metrics"}[spec.User]
		review.Status.Allowed = spec.NonResourceAttributes.Path == path && spec.NonResourceAttributes.Verb == "get" &&
			spec.Groups[0] == "group of "+spec.User && spec.Extra["pod"][0] == "pod of "+spec.User
		return true, review, nil
	})
	return reviewers(&fakeauthentication.FakeAuthenticationV1{Fake: api}, &fakeauthorization.FakeAuthorizationV1{Fake: api})
}

// get requests the metrics with the given Authorization header.
func get(t *testing.T, a metricsAuth, authorization string) (int, string) {
	t.Helper()
	return getPath(t, a, authorization, "/metrics")
}

func getPath(t *testing.T, a metricsAuth, authorization, path string) (int, string) {
	t.Helper()
	metrics := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "metrics") })
	handler, err := a.filter(logr.Discard(), metrics)
	if err != nil {
		t.Fatal(err)
	}
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil)
	r.Header.Set("Authorization", authorization)
	w := httptest.NewRecorder()
	handler.ServeHTTP(w, r)
	return w.Code, w.Body.String()
}

func TestAccessToMetrics(t *testing.T) {
	for name, tc := range map[string]struct {
		authorization string
		status        int
		body          string
	}{
		"a user with permission":         {"Bearer prometheus", 200, "metrics"},
		"a user without permission":      {"Bearer stranger", 403, "stranger has no RBAC permission to get this path"},
		"an invalid token":               {"Bearer unknown", 401, "invalid token"},
		"no token":                       {"", 401, "bearer token required"},
		"an empty token":                 {"Bearer ", 401, "bearer token required"},
		"a password":                     {"Basic cHJvbWV0aGV1czo=", 401, "bearer token required"},
		"the API server does not answer": {"Bearer unlucky", 500, "cannot check the token"},
	} {
		t.Run(name, func(t *testing.T) {
			status, body := get(t, new(apiServer).auth(), tc.authorization)
			if status != tc.status || !strings.Contains(body, tc.body) {
				t.Errorf("status %d: %q, want %d: %q", status, body, tc.status, tc.body)
			}
		})
	}
}

// The status page shows the names of all Services, so the permission to scrape metrics must not
// give access to the page.
func TestEachPathNeedsItsOwnPermission(t *testing.T) {
	auth := new(apiServer).auth()
	for range 2 { // the second time, the answers are cached
		for _, tc := range []struct {
			user, path string
			status     int
		}{
			{"prometheus", "/metrics", 200},
			{"prometheus", "/herald/", 403},
			{"viewer", "/herald/", 200},
			{"viewer", "/metrics", 403},
		} {
			if status, body := getPath(t, auth, "Bearer "+tc.user, tc.path); status != tc.status {
				t.Errorf("%s gets %s: status %d: %s, want %d", tc.user, tc.path, status, body, tc.status)
			}
		}
	}
}

func TestAnswersOfTheAPIServerAreCached(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &apiServer{}
		auth := s.auth()
		for _, step := range []struct {
			wait     time.Duration
			token    string
			status   int
			requests int
		}{
			{0, "prometheus", 200, 1},
			{59 * time.Second, "prometheus", 200, 1},
			{2 * time.Second, "prometheus", 200, 2},
			{0, "stranger", 403, 3},
			{9 * time.Second, "stranger", 403, 3},
			{2 * time.Second, "stranger", 200, 4},
		} {
			time.Sleep(step.wait)
			if status, _ := get(t, auth, "Bearer "+step.token); status != step.status || s.requests != step.requests {
				t.Errorf("%s: status %d after %d requests to the API server, want %d after %d", step.token, status, s.requests, step.status, step.requests)
			}
			if step.token == "stranger" {
				s.permit = "stranger" // from now on
			}
		}
	})
}

func TestInventedTokensDoNotFloodTheAPIServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &apiServer{}
		auth := s.auth()
		get(t, auth, "Bearer prometheus")
		for i := range 60_000 {
			if status, _ := get(t, auth, fmt.Sprint("Bearer stranger", i)); status == http.StatusOK {
				t.Fatalf("status %d", status)
			}
			if i%1000 == 0 {
				time.Sleep(time.Second)
				if status, body := get(t, auth, "Bearer prometheus"); status != http.StatusOK {
					t.Fatalf("a known user gets status %d: %s", status, body)
				}
			}
		}
		if most := reviewBurst + 61*reviewsPerSecond + 3; s.requests > most {
			t.Errorf("%d requests to the API server in a minute, want at most %d", s.requests, most)
		}
	})
}
