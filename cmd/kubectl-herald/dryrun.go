package main

import (
	"context"
	"encoding/json"
	"errors"
	"regexp"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// dryRun asks the API server what "kubectl apply" or "kubectl delete" would do with objects. It
// stores nothing. Only the API server knows all rules of a cluster: the schemas and CEL rules of
// the installed CRDs, the validation of built-in kinds, and admission policies.
type dryRun struct {
	client client.Client
	now    metav1.Time
	// namespaces holds the Namespaces of the input so far. They may not exist yet.
	namespaces map[string]bool
}

// outcome is the result of a dry run for one object.
type outcome struct {
	// version is the object as it would be stored, or nil for a deletion.
	version json.RawMessage
	isNew   bool
	// stored is the object before a patch. It is nil if the object is new, or if the user may not
	// read it.
	stored *unstructured.Unstructured
	// refusal says why the cluster refuses the object. byWebhook means that Herald's webhook
	// refuses it, after it has passed the schema.
	refusal   error
	byWebhook bool
	// unchecked means that the user may not change the object, so that the API server has not
	// validated it.
	unchecked bool
}

func newDryRun(c client.Client, now metav1.Time) *dryRun {
	strict := client.WithFieldValidation(client.NewDryRunClient(c), metav1.FieldValidationStrict)
	return &dryRun{client: strict, now: now, namespaces: map[string]bool{}}
}

// apply creates or patches an object.
func (d *dryRun) apply(ctx context.Context, o *unstructured.Unstructured) (outcome, error) {
	if o.GetKind() == "Namespace" {
		d.namespaces[o.GetName()] = true
	}
	o = o.DeepCopy()
	delete(o.Object, "status") // the output of "kubectl get" has a status, and the API server ignores it
	switch stored, err := d.get(ctx, o); {
	case apierrors.IsNotFound(err) || apierrors.IsForbidden(err):
		return d.create(ctx, o)
	case err != nil:
		return d.classify(outcome{}, err)
	default:
		return d.patch(ctx, stored, o)
	}
}

// delete checks that an object exists.
func (d *dryRun) delete(ctx context.Context, o *unstructured.Unstructured) (outcome, error) {
	_, err := d.get(ctx, o)
	if apierrors.IsForbidden(err) {
		return outcome{unchecked: true}, nil
	}
	return d.classify(outcome{}, err)
}

// lacksSecret reports whether a Secret is known to be missing. It reads only the metadata.
func (d *dryRun) lacksSecret(ctx context.Context, namespace, name string) bool {
	secret := &metav1.PartialObjectMetadata{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Secret"}}
	return apierrors.IsNotFound(d.client.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, secret))
}

func (d *dryRun) get(ctx context.Context, o *unstructured.Unstructured) (*unstructured.Unstructured, error) {
	stored := &unstructured.Unstructured{}
	stored.SetGroupVersionKind(o.GroupVersionKind())
	return stored, d.client.Get(ctx, client.ObjectKeyFromObject(o), stored)
}

func (d *dryRun) create(ctx context.Context, o *unstructured.Unstructured) (outcome, error) {
	o.SetResourceVersion("") // as kubectl does
	o.SetCreationTimestamp(d.now)
	version, err := o.MarshalJSON()
	if err != nil {
		return outcome{}, err
	}
	err = d.client.Create(ctx, o.DeepCopy())
	if apierrors.IsNotFound(err) && d.namespaces[o.GetNamespace()] {
		// A dry run does not create the Namespace. Another namespace has other policies, but the
		// same schemas.
		o.SetNamespace(metav1.NamespaceDefault)
		if err = d.client.Create(ctx, o); apierrors.IsForbidden(err) && !deniedByRBAC.MatchString(err.Error()) {
			err = nil
		}
	}
	return d.classify(outcome{version: version, isNew: true}, client.IgnoreAlreadyExists(err))
}

func (d *dryRun) patch(ctx context.Context, stored, o *unstructured.Unstructured) (outcome, error) {
	patch, version, err := applyPatch(stored, o)
	if err != nil {
		return outcome{}, err
	}
	if data, _ := patch.Data(stored); string(data) == "{}" && isConfiguration(o) {
		return outcome{version: version, stored: stored}, nil // the webhook has little time for dry runs
	}
	return d.classify(outcome{version: version, stored: stored}, d.client.Patch(ctx, stored.DeepCopy(), patch))
}

// RBAC, admission plugins and webhooks all answer with the status Forbidden. Only the message tells
// them apart.
var (
	deniedByRBAC    = regexp.MustCompile(`cannot (create|patch) resource`)
	deniedByWebhook = regexp.MustCompile(`admission webhook "\w+\.metallb\.io" denied the request`)
	// echoedObject matches the whole object, which the API server repeats when it refuses a patch
	// for an unknown field.
	echoedObject = regexp.MustCompile(`(?s)^.*is invalid: patch: Invalid value: ".*": (strict decoding error)`)
)

// classify adds the answer of the API server to an outcome. It returns an error only if there is no
// answer.
func (d *dryRun) classify(out outcome, answer error) (outcome, error) {
	_, answered := errors.AsType[*apierrors.StatusError](answer)
	switch {
	case answer == nil:
	case meta.IsNoMatchError(answer):
		out.refusal = errors.New("the cluster has no such kind in this apiVersion; see kubectl api-resources")
	case !answered:
		return out, answer
	case deniedByRBAC.MatchString(answer.Error()):
		out.unchecked = true
		out.refusal = d.checkFields(out.version)
	default:
		out.refusal = errors.New(echoedObject.ReplaceAllString(answer.Error(), "$1"))
		out.byWebhook = deniedByWebhook.MatchString(answer.Error())
	}
	return out, nil
}

// checkFields finds unknown fields and wrong types without the API server, in the kinds that Herald
// knows.
func (d *dryRun) checkFields(version json.RawMessage) error {
	_, _, err := serializer.NewCodecFactory(d.client.Scheme(), serializer.EnableStrict).UniversalDeserializer().Decode(version, nil, nil)
	if runtime.IsNotRegisteredError(err) {
		return nil
	}
	return err
}
