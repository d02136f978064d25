package webhook

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/go-kit/log"
	"github.com/go-kit/log/level"
	admissionv1 "k8s.io/api/admission/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/webhook"
	"sigs.k8s.io/controller-runtime/pkg/webhook/admission"

	"github.com/herald-lb/herald/internal/config"
	"github.com/herald-lb/herald/internal/lb"
)

// Cluster provides the state that a change is checked against. Its methods are called concurrently.
type Cluster interface {
	// Objects returns the configuration, which the caller must not change. If the argument "fresh"
	// is false, the latest changes may be missing.
	Objects(ctx context.Context, fresh bool) (config.Objects, error)
	// Edits counts the changes of the configuration that the API server has stored.
	Edits() int64
	// Losing returns a sorted list of the Services that lose an address if the configuration changes.
	// The result "grace" is how long they still keep the address.
	Losing(ctx context.Context, before, after lb.Config) (losers []lb.ServiceKey, grace time.Duration)
	// MayRead reports whether a user may get all objects of a resource in a namespace. An empty
	// namespace means all namespaces.
	MayRead(ctx context.Context, user authenticationv1.UserInfo, group, resource, namespace string) bool
}

// Register adds handlers to the server: a reviewer for each kind, and the converter. If
// onlyVerified is true, changes are reviewed only for clients with a verified certificate.
// Conversions need no certificate: the API server presents none to a conversion webhook, and a
// conversion discloses nothing.
func Register(server webhook.Server, l log.Logger, namespace string, cluster Cluster, onlyVerified bool) {
	// A flood of reviews must not delay conversions, because each request for an old API version
	// needs a conversion.
	server.Register(conversionPath, newLimits(conversionShare).handler(http.HandlerFunc(serveConversion)))
	limits := newLimits(reviewShare)
	limits.edits = cluster.Edits
	for _, k := range kinds {
		hook := &admission.Webhook{
			Handler: reviewer{logger: l, namespace: namespace, kind: k, cluster: cluster},
			// By default, controller-runtime denies the change after a panic. Send no response
			// instead, so that failurePolicy decides.
			RecoverPanic: new(false),
		}
		reviews := limits.handler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			// Leave no idle connection. When a replica stops, it closes its idle connections, and a
			// review that the API server sends on one of them at that moment would fail.
			w.Header().Set("Connection", "close")
			hook.ServeHTTP(w, r)
		}))
		if onlyVerified {
			reviews = verified(reviews)
		}
		server.Register(k.path(), reviews)
	}
}

// verified refuses clients without a verified certificate.
func verified(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
			http.Error(w, "client certificate required", http.StatusUnauthorized)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// reviewer reviews changes of one kind.
type reviewer struct {
	logger    log.Logger
	namespace string
	kind      kind
	cluster   Cluster
}

// Handle reviews one change.
func (r reviewer) Handle(ctx context.Context, req admission.Request) admission.Response {
	if req.Namespace != r.namespace {
		if req.Operation == admissionv1.Create {
			return admission.Denied(wrongNamespace(r.namespace))
		}
		return admission.Allowed("") // no part of Herald reads this object
	}
	response, err := r.respond(ctx, req, false)
	hasFindings := err == nil && (!response.Allowed || len(response.Warnings) > 0)
	if hasFindings { // confirm them with the whole and latest configuration
		response, err = r.respond(ctx, req, true)
	}
	if err != nil {
		level.Error(r.logger).Log("msg", "change of the configuration accepted without a check", "kind", r.kind.name, "name", req.Name, "error", err)
		return admission.Allowed("").WithWarnings("accepted without a check against the rest of the " +
			"configuration; to see whether the configuration is valid, run: kubectl get configurationstates.metallb.io -n " +
			r.namespace)
	}
	if !response.Allowed {
		level.Info(r.logger).Log("msg", "change of the configuration denied", "kind", r.kind.name, "name", req.Name,
			"user", req.UserInfo.Username, "reason", response.Result.Message)
	}
	return response
}

// respond reviews a change against [Cluster.Objects], and hides what the user may not read.
func (r reviewer) respond(ctx context.Context, req admission.Request, fresh bool) (admission.Response, error) {
	c := change{kind: r.kind, name: req.Name}
	if req.Operation != admissionv1.Delete {
		obj, err := r.kind.decode(req.Object.Raw)
		if err != nil {
			return admission.Response{}, fmt.Errorf("decode: %w", err)
		}
		c.name, c.object = obj.GetName(), obj // with generateName, the request has no name
	}
	objects, err := r.cluster.Objects(ctx, fresh)
	if err != nil {
		return admission.Response{}, err
	}
	if !fresh {
		objects = c.scope(objects)
	}
	review := newReview(objects, c)
	if len(review.denials) > 0 {
		reason := summary(review.denials)
		if !r.mayReadConfiguration(ctx, req) {
			reason = summary(review.ownDenials())
		}
		return admission.Denied(reason).WithWarnings(review.rangeWarnings()...), nil
	}
	warnings := review.warnings()
	if len(warnings) > 0 && !r.mayReadConfiguration(ctx, req) {
		warnings = review.ownWarnings()
	}
	warnings = append(warnings, review.restarts()...)
	warnings = append(warnings, r.danglingWarnings(ctx, req, review)...)
	if overlaps := review.overlaps(); len(overlaps) > 0 && r.cluster.MayRead(ctx, req.UserInfo, "", "nodes", "") {
		warnings = append(warnings, overlaps...)
	}
	if unworkable := review.unworkablePools(); len(unworkable) > 0 && r.mayReadNetworks(ctx, req) {
		warnings = append(warnings, unworkable...)
	}
	warnings = append(warnings, review.lostAddresses(ctx, r.cluster, req.UserInfo)...)
	return admission.Allowed("").WithWarnings(warnings...), nil
}

// danglingWarnings returns the warnings about names that refer to nothing, if the user may read the
// objects on both ends.
func (r reviewer) danglingWarnings(ctx context.Context, req admission.Request, review review) (out []string) {
	for _, d := range review.dangling() {
		if r.mayReadKind(ctx, req, d.Object.Kind) && r.mayReadKind(ctx, req, d.Kind) {
			out = append(out, d.String())
		}
	}
	return lb.FirstWarnings(out)
}

func (r reviewer) mayReadKind(ctx context.Context, req admission.Request, kind string) bool {
	resource, _ := meta.UnsafeGuessKindToResource(schema.GroupVersionKind{Kind: kind})
	if kind == "Namespace" {
		return r.cluster.MayRead(ctx, req.UserInfo, "", resource.Resource, "")
	}
	return r.cluster.MayRead(ctx, req.UserInfo, "metallb.io", resource.Resource, r.namespace)
}

// referringResources maps a kind to the resources that refer to objects of that kind by name.
var referringResources = map[string][]string{"BFDProfile": {"bgppeers"}, "Community": {"bgpadvertisements"}}

// mayReadConfiguration reports whether the user may read the configuration objects that denials and
// warnings name: objects of the same kind, pools, and objects that refer to the reviewed object.
func (r reviewer) mayReadConfiguration(ctx context.Context, req admission.Request) bool {
	for _, resource := range append([]string{req.Resource.Resource, "ipaddresspools"}, referringResources[r.kind.name]...) {
		if !r.cluster.MayRead(ctx, req.UserInfo, "metallb.io", resource, r.namespace) {
			return false
		}
	}
	return true
}

// mayReadNetworks reports whether the user may read what the warnings about unworkable pools reveal.
func (r reviewer) mayReadNetworks(ctx context.Context, req admission.Request) bool {
	return r.cluster.MayRead(ctx, req.UserInfo, "", "nodes", "") &&
		r.cluster.MayRead(ctx, req.UserInfo, "metallb.io", "l2advertisements", r.namespace) &&
		r.mayReadConfiguration(ctx, req)
}

// maxDenials is how many reasons a denial lists. An object can have a very large number of
// problems, and nobody reads them all.
const maxDenials = 20

func summary(denials []string) string { return strings.Join(lb.FirstLines(denials, maxDenials), "\n") }
