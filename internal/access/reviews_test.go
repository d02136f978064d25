package access

import (
	"testing"

	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"
)

// If an access review exceeds the rate limit, the webhook hides why it denies a change. So a burst of changes must not use up that limit.
func TestManyReviewsForAUserNeedOneRequest(t *testing.T) {
	api, requests, refuses := fake.NewClientset(), 0, false
	api.PrependReactor("create", "subjectaccessreviews", func(a clienttesting.Action) (bool, runtime.Object, error) {
		requests++
		review := a.(clienttesting.CreateAction).GetObject().(*authorizationv1.SubjectAccessReview)
		review.Status.Allowed = review.Spec.User == "admin"
		if refuses {
			return true, nil, apierrors.NewForbidden(authorizationv1.Resource("subjectaccessreviews"), "", nil)
		}
		return true, review, nil
	})
	reviews := NewReviews(api.AuthorizationV1())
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
	refuses = true
	if !reviews.MayRead(t.Context(), authenticationv1.UserInfo{Username: "other"}, "", "services", "") {
		t.Error("MayRead is false with MetalLB's roles, so the webhook would hide why it denies a change")
	}
}
