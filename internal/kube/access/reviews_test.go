package access

import (
	"testing"

	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/typed/authorization/v1/fake"
	clienttesting "k8s.io/client-go/testing"
)

// If an access review exceeds the rate limit, the webhook hides why it denies a change. So a burst
// of changes must not use up that limit.
func TestManyReviewsForAUserNeedOneRequest(t *testing.T) {
	api := &fake.FakeAuthorizationV1{Fake: &clienttesting.Fake{}}
	requests := 0
	api.PrependReactor("create", "subjectaccessreviews", func(a clienttesting.Action) (bool, runtime.Object, error) {
		requests++
		review := a.(clienttesting.CreateAction).GetObject().(*authorizationv1.SubjectAccessReview)
		review.Status.Allowed = review.Spec.User == "admin"
		return true, review, nil
	})
	reviews := NewReviews(api)
	for _, user := range []string{"admin", "guest"} {
		for range 10 * reviewBurst {
			if got := reviews.MayRead(t.Context(), authenticationv1.UserInfo{Username: user}, "metallb.io", "ipaddresspools", "metallb-system"); got != (user == "admin") {
				t.Fatalf("%s may read pools: %t", user, got)
			}
		}
	}
	if requests != 2 {
		t.Errorf("%d requests, want one for each user", requests)
	}
}

func TestEveryUserMayReadOnlyIfHeraldsRolesForbidAccessReviews(t *testing.T) {
	forbidden := apierrors.NewForbidden(authorizationv1.Resource("subjectaccessreviews"), "", nil)
	for name, tc := range map[string]struct {
		// rolesAllow and selfError are the result of the SelfSubjectAccessReview.
		rolesAllow bool
		selfError  error
		want       bool
	}{
		"MetalLB's roles":                     {want: true},
		"the API server has no roles yet":     {selfError: forbidden},
		"the API server has just found roles": {rolesAllow: true},
	} {
		t.Run(name, func(t *testing.T) {
			api := &fake.FakeAuthorizationV1{Fake: &clienttesting.Fake{}}
			api.PrependReactor("create", "subjectaccessreviews", func(clienttesting.Action) (bool, runtime.Object, error) {
				return true, nil, forbidden
			})
			api.PrependReactor("create", "selfsubjectaccessreviews", func(clienttesting.Action) (bool, runtime.Object, error) {
				return true, &authorizationv1.SelfSubjectAccessReview{Status: authorizationv1.SubjectAccessReviewStatus{Allowed: tc.rolesAllow}}, tc.selfError
			})
			if got := NewReviews(api).MayRead(t.Context(), authenticationv1.UserInfo{Username: "guest"}, "", "services", ""); got != tc.want {
				t.Errorf("MayRead = %t, want %t", got, tc.want)
			}
		})
	}
}
