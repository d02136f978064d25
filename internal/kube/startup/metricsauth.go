package startup

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/time/rate"
	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/cache"
	authentication "k8s.io/client-go/kubernetes/typed/authentication/v1"
	authorization "k8s.io/client-go/kubernetes/typed/authorization/v1"
	"k8s.io/client-go/rest"
	metricsserver "sigs.k8s.io/controller-runtime/pkg/metrics/server"

	"github.com/herald-lb/herald/internal/kube/access"
)

const (
	// cachedTokens limits the number of cached answers, so that many different tokens cannot fill
	// the memory.
	cachedTokens = 1000
	// grantedTTL and deniedTTL are how long an answer is cached.
	grantedTTL = time.Minute
	deniedTTL  = 10 * time.Second
	// After the API server has permitted a request, its token is trusted for that path:
	// reviewsPerSecond does not limit its TokenReviews. trustedTTL is how long the token stays
	// trusted.
	trustedTTL = time.Hour
	// reviewsPerSecond limits the TokenReviews for untrusted tokens, so that nobody can flood the
	// API server with invented tokens. reviewBurst is the burst size of this limit.
	reviewsPerSecond = 5
	reviewBurst      = 50
)

// metricsAuth protects the metrics port. It permits a request if the API server authenticates the
// bearer token, and the token's user has the RBAC permission "get" for the path.
// controller-runtime's filters.WithAuthenticationAndAuthorization does the same, but imports a
// large part of the API server's code. That code would make the controller and the speaker 20 MB
// larger.
type metricsAuth struct {
	tokens  authentication.TokenReviewInterface
	access  authorization.SubjectAccessReviewInterface
	answers *cache.LRUExpireCache // by the hash of token and path
	trusted *cache.LRUExpireCache // permitted requests, by the hash of token and path
	reviews *rate.Limiter
}

// answer holds the HTTP status and the message for a token. Status 200 permits the request.
type answer struct {
	status  int
	message string
}

func newMetricsAuth(cfg *rest.Config, client *http.Client) (metricsserver.Filter, error) {
	tokens, err := authentication.NewForConfigAndClient(cfg, client)
	if err != nil {
		return nil, err
	}
	access, err := authorization.NewForConfigAndClient(cfg, client)
	if err != nil {
		return nil, err
	}
	return reviewers(tokens, access).filter, nil
}

func reviewers(tokens authentication.TokenReviewsGetter, access authorization.SubjectAccessReviewsGetter) metricsAuth {
	return metricsAuth{
		tokens: tokens.TokenReviews(), access: access.SubjectAccessReviews(),
		answers: cache.NewLRUExpireCache(cachedTokens), trusted: cache.NewLRUExpireCache(cachedTokens),
		reviews: rate.NewLimiter(reviewsPerSecond, reviewBurst),
	}
}

func (a metricsAuth) filter(l logr.Logger, handler http.Handler) (http.Handler, error) {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch answer, err := a.authorize(r); {
		case err != nil:
			l.Error(err, "cannot authorize a request")
			http.Error(w, "cannot check the token with the API server", http.StatusInternalServerError)
		case answer.status != http.StatusOK:
			http.Error(w, answer.message, answer.status)
		default:
			handler.ServeHTTP(w, r)
		}
	}), nil
}

func (a metricsAuth) authorize(r *http.Request) (answer, error) {
	token, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	if !ok || token == "" {
		return answer{http.StatusUnauthorized, "bearer token required"}, nil
	}
	key := sha256.Sum256([]byte(token + "\n" + r.URL.Path)) // the separator is safe: a header cannot contain a line break
	if cached, ok := a.answers.Get(key); ok {
		return cached.(answer), nil
	}
	if _, trusted := a.trusted.Get(key); !trusted && !a.reviews.Allow() {
		return answer{http.StatusTooManyRequests, "too many new tokens or paths: try again later"}, nil
	}
	current, err := a.review(r.Context(), token, r.URL.Path)
	if err != nil {
		return current, err
	}
	ttl := deniedTTL
	if current.status == http.StatusOK {
		ttl = grantedTTL
		a.trusted.Add(key, true, trustedTTL)
	}
	a.answers.Add(key, current, ttl)
	return current, nil
}

// review asks the API server which user the token belongs to, and whether this user has the
// permission "get" for the path
// (https://kubernetes.io/docs/reference/access-authn-authz/authorization/#determine-the-request-verb).
func (a metricsAuth) review(ctx context.Context, token, path string) (answer, error) {
	tokenReview, err := a.tokens.Create(ctx, &authenticationv1.TokenReview{Spec: authenticationv1.TokenReviewSpec{Token: token}}, metav1.CreateOptions{})
	if err != nil {
		return answer{}, fmt.Errorf("create a TokenReview: %w", err)
	}
	if !tokenReview.Status.Authenticated {
		return answer{http.StatusUnauthorized, "invalid token"}, nil
	}
	user := tokenReview.Status.User
	allowed, err := access.Permits(ctx, a.access, user, authorizationv1.SubjectAccessReviewSpec{
		NonResourceAttributes: &authorizationv1.NonResourceAttributes{Path: path, Verb: "get"},
	})
	if err != nil {
		return answer{}, fmt.Errorf("create a SubjectAccessReview for %s: %w", user.Username, err)
	}
	if !allowed {
		return answer{http.StatusForbidden, user.Username + " has no RBAC permission to get this path"}, nil
	}
	return answer{status: http.StatusOK}, nil
}
