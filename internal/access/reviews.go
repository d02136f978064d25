package access

import (
	"context"
	"fmt"
	"time"

	"golang.org/x/time/rate"
	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/cache"
	authorization "k8s.io/client-go/kubernetes/typed/authorization/v1"
)

// Permits asks the API server whether a user may do what the spec describes.
func Permits(ctx context.Context, c authorization.SubjectAccessReviewInterface, user authenticationv1.UserInfo, spec authorizationv1.SubjectAccessReviewSpec) (bool, error) {
	spec.User, spec.UID, spec.Groups, spec.Extra = user.Username, user.UID, user.Groups, map[string]authorizationv1.ExtraValue{}
	for key, values := range user.Extra {
		spec.Extra[key] = authorizationv1.ExtraValue(values)
	}
	review, err := c.Create(ctx, &authorizationv1.SubjectAccessReview{Spec: spec}, metav1.CreateOptions{})
	return err == nil && review.Status.Allowed, err
}

const (
	// reviewPace (per second) and reviewBurst limit the requests to the API server, because any pod can cause a review by calling the webhook.
	reviewPace, reviewBurst = 10, 50
	// answerTTL is how long an answer is cached. maxAnswers is the size of the cache.
	answerTTL  = 30 * time.Second
	maxAnswers = 1000
)

// Reviews uses SubjectAccessReviews to check what users may read, and caches the answers.
type Reviews struct {
	client  authorization.SubjectAccessReviewInterface
	pace    *rate.Limiter
	answers *cache.LRUExpireCache
}

// NewReviews returns a Reviews that sends its requests to the API server.
func NewReviews(c authorization.SubjectAccessReviewsGetter) Reviews {
	return Reviews{c.SubjectAccessReviews(), rate.NewLimiter(reviewPace, reviewBurst), cache.NewLRUExpireCache(maxAnswers)}
}

// MayRead reports whether a user may get all objects of a resource in a namespace. An empty namespace means all namespaces. MayRead returns
// false if the review fails or exceeds the rate limit.
func (r Reviews) MayRead(ctx context.Context, user authenticationv1.UserInfo, group, resource, namespace string) bool {
	what := authorizationv1.ResourceAttributes{Verb: "get", Group: group, Resource: resource, Namespace: namespace}
	key := fmt.Sprintf("%q", []any{user, what})
	if answer, known := r.answers.Get(key); known {
		return answer.(bool)
	}
	if !r.pace.Allow() {
		return false
	}
	allowed, err := Permits(ctx, r.client, user, authorizationv1.SubjectAccessReviewSpec{ResourceAttributes: &what})
	if Denied(err) {
		allowed = true // MetalLB's roles do not permit access reviews, and MetalLB's webhook hides nothing from any user
	} else if err != nil {
		return false
	}
	r.answers.Add(key, allowed, answerTTL)
	return allowed
}
