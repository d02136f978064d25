package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	jsonpatch "github.com/evanphx/json-patch/v5"
	"github.com/google/go-cmp/cmp"
	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/meta/testrestmapper"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/cli-runtime/pkg/genericiooptions"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"
	"sigs.k8s.io/yaml"

	"github.com/herald-lb/herald/internal/diagnosis/diagnosistest"
	"github.com/herald-lb/herald/internal/diagnosis/prediction"
	"github.com/herald-lb/herald/internal/kube"
)

var update = flag.Bool("update", false, "write the output of the commands to testdata/*.txt")

// testdata/cluster.yaml describes a healthy cluster; the test adds the real CRD of IPAddressPools.
// Every other YAML file contains changes to that cluster: changed fields, new objects, and deleted
// objects (a deletionTimestamp, and no finalizer). Comments in the file limit what the user can read:
//
//	# forbidden: Pod Node
//	# missing: BGPSessionState
//	# readonly:
//	# unreachable: dial tcp 192.0.2.1:6443: connect: connection refused
//
// A comment such as "# denied: nodes secrets" lists resources that Herald's service accounts may
// not use. "# unconfined: speaker" removes the admission policy of a component. With "# no-rbac:",
// everybody may do everything.
//
// By default, the webhook refuses invalid objects. With "# webhook: failed calling webhook", the
// API server returns that error instead. With an empty "# webhook:", it accepts invalid objects.
//
// For each YAML file, a text file of the same name contains commands and their output in the
// changed cluster. To add a command, write the command line without output, and run the test with
// -update. Only doctor.txt has the checks of doctor that pass.
//
// The tests in e2e/tests/plugin check the output in a real cluster. Use this test for cases that
// would take minutes in a real cluster, or cannot be set up there.
func TestCommands(t *testing.T) {
	t.Setenv("KUBECONFIG", os.DevNull)
	files, err := filepath.Glob("testdata/*.txt")
	if err != nil || len(files) == 0 {
		t.Fatalf("no test cases: %v", err)
	}
	healthy := read(t, "testdata/cluster.yaml") + "---\n" + read(t, "../../config/crd/bases/metallb.io_ipaddresspools.yaml")
	for _, file := range files {
		name := strings.TrimSuffix(file, ".txt")
		t.Run(filepath.Base(name), func(t *testing.T) {
			want := read(t, file)
			got := session(t, newWorld(t, healthy, read(t, name+".yaml")), want)
			if filepath.Base(name) != "doctor" {
				got = diagnosistest.WithoutPassingChecks(got)
			}
			if *update {
				if err := os.WriteFile(file, []byte(got), 0o644); err != nil {
					t.Fatal(err)
				}
				return
			}
			if diff := cmp.Diff(strings.Split(want, "\n"), strings.Split(got, "\n")); diff != "" {
				t.Errorf("%s (-want +got):\n%sto accept the new output, run: go test ./cmd/kubectl-herald -update", file, diff)
			}
		})
	}
}

// The machine of the function "session" is in 203.0.113.0/24.
func TestDoctorHintsAtStatefulFirewalls(t *testing.T) {
	t.Setenv("KUBECONFIG", os.DevNull)
	const beside = "---\napiVersion: v1\nkind: Node\nmetadata: {name: node1}\nstatus: {addresses: [{type: InternalIP, address: 203.0.113.11}]}\n"
	const hint = "\nHint: this machine is in 203.0.113.0/24 with the nodes: its packets to 192.168.10.200 (default/web) pass a router, but the replies do not\n"
	healthy := read(t, "testdata/cluster.yaml") + "---\n" + read(t, "../../config/crd/bases/metallb.io_ipaddresspools.yaml")
	got := session(t, newWorld(t, healthy, read(t, "testdata/bgp.yaml")+beside), prompt+" doctor")
	if !strings.Contains(got, hint) || strings.Contains(got, "exit status") {
		t.Errorf("want a hint and the exit status 0, got:\n%s", got)
	}
}

// If nothing changes, the prediction is empty, whatever the state of the cluster is.
func TestPredictionWithoutAChangeIsEmpty(t *testing.T) {
	t.Setenv("KUBECONFIG", os.DevNull)
	files, err := filepath.Glob("testdata/*.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		if file == "testdata/unreachable.yaml" {
			continue
		}
		t.Run(filepath.Base(file), func(t *testing.T) {
			a := newApp(genericiooptions.NewTestIOStreamsDiscard())
			c := newWorld(t, read(t, "testdata/cluster.yaml"), read(t, file))
			a.connect = func() (client.WithWatch, error) { return c, nil }
			r, err := a.readAll(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			p := prediction.Predict(r.Cluster, r.Cluster)
			if p.Lost || len(p.Services)+len(p.Owners)+len(p.Routes) > 0 {
				t.Errorf("got prediction %+v, want an empty prediction", p)
			}
		})
	}
}

func read(t testing.TB, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

const prompt = "$ kubectl herald"

// session runs the commands of a text file again and returns them with their output.
func session(t testing.TB, c client.WithWatch, text string) string {
	t.Helper()
	var out strings.Builder
	for line := range strings.Lines(text) {
		arguments, isCommand := strings.CutPrefix(line, prompt)
		if !isCommand {
			continue
		}
		if slices.Contains(strings.Fields(arguments), "test") {
			t.Fatal(`"test" would open real connections from this machine: try it in e2e/tests/reach`)
		}
		if out.Len() > 0 {
			out.WriteString("\n")
		}
		out.WriteString(strings.TrimRight(line, "\n") + "\n")
		a := newApp(genericiooptions.IOStreams{In: strings.NewReader(""), Out: &out, ErrOut: &out})
		a.connect = func() (client.WithWatch, error) { return c, nil }
		a.readStatus = statusInAnnotation
		a.askNetwork = askImaginaryNetwork
		a.addresses = func() []netip.Prefix { return []netip.Prefix{netip.MustParsePrefix("203.0.113.5/24")} }
		a.now = func() time.Time { return time.Date(2026, 7, 20, 10, 0, 0, 0, time.UTC) }
		if status := run(t.Context(), a, strings.Fields(arguments)); status != exitFine {
			fmt.Fprintf(&out, "exit status %d\n", status)
		}
	}
	return out.String()
}

// newWorld returns a fake API server with the objects of a healthy cluster and the given changes to
// these objects.
func newWorld(t testing.TB, healthy, changes string) client.WithWatch {
	t.Helper()
	scheme := kube.Scheme()
	decoder := serializer.NewCodecFactory(scheme, serializer.EnableStrict).UniversalDeserializer()
	objects := map[string][]byte{}
	for document := range strings.SplitSeq(healthy+"\n---\n"+changes, "\n---\n") {
		patch, err := yaml.YAMLToJSON([]byte(document))
		if err != nil {
			t.Fatalf("%s\nin the document\n%s", err, document)
		}
		var o struct {
			Kind     string
			Metadata struct {
				Namespace, Name, DeletionTimestamp string
				Finalizers                         []string
			}
		}
		if err := json.Unmarshal(patch, &o); err != nil {
			t.Fatal(err)
		}
		key := o.Kind + " " + o.Metadata.Namespace + "/" + o.Metadata.Name
		switch existing, exists := objects[key]; {
		case o.Kind == "": // only comments
		case o.Metadata.DeletionTimestamp != "" && len(o.Metadata.Finalizers) == 0:
			delete(objects, key)
		case exists:
			if objects[key], err = jsonpatch.MergePatch(existing, patch); err != nil {
				t.Fatal(err)
			}
		default:
			objects[key] = patch
		}
	}
	builder := fake.NewClientBuilder().WithScheme(scheme).WithRESTMapper(testrestmapper.TestOnlyStaticRESTMapper(scheme)).WithReturnManagedFields().WithIndex(&corev1.Event{}, "involvedObject.name", func(o client.Object) []string {
		return []string{o.(*corev1.Event).InvolvedObject.Name}
	}).WithIndex(&corev1.Event{}, "involvedObject.kind", func(o client.Object) []string {
		return []string{o.(*corev1.Event).InvolvedObject.Kind}
	}).WithIndex(&corev1.Event{}, "reason", func(o client.Object) []string { return []string{o.(*corev1.Event).Reason} }).
		WithIndex(&corev1.Event{}, "type", func(o client.Object) []string { return []string{o.(*corev1.Event).Type} })
	for _, key := range slices.Sorted(maps.Keys(objects)) {
		decoded, _, err := decoder.Decode(objects[key], nil, nil)
		if err != nil {
			t.Fatalf("%s: %s", key, err)
		}
		builder.WithObjects(decoded.(client.Object))
	}
	list := limits(changes)
	return builder.WithInterceptorFuncs(interceptor.Funcs{
		List: func(ctx context.Context, c client.WithWatch, into client.ObjectList, options ...client.ListOption) error {
			if err := list(into, options); err != nil {
				return err
			}
			return c.List(ctx, into, options...)
		},
		Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, into client.Object, options ...client.GetOption) error {
			if kind := reflect.TypeOf(into).Elem().Name(); slices.Contains(commented(changes)["forbidden"], kind) && key.Namespace != "default" {
				return apierrors.NewForbidden(schema.GroupResource{Resource: kind}, key.Name, errors.New("no role allows it"))
			}
			return c.Get(ctx, key, into, options...)
		},
		SubResourcePatch: func(ctx context.Context, _ client.Client, _ string, _ client.Object, _ client.Patch, _ ...client.SubResourcePatchOption) error {
			return answerForbiddenRequest(ctx, changes, "controller", "Herald may not")
		},
		Create: func(ctx context.Context, _ client.WithWatch, o client.Object, options ...client.CreateOption) error {
			if ctx.Value(identityKey{}) != nil {
				return answerForbiddenRequest(ctx, changes, "speaker", "A speaker may not")
			}
			if new(client.CreateOptions).ApplyOptions(options).FieldValidation != "" {
				return answerDryRun(changes, "create")
			}
			return answerReview(changes, o)
		},
		Patch: func(ctx context.Context, c client.WithWatch, o client.Object, patch client.Patch, options ...client.PatchOption) error {
			if new(client.PatchOptions).ApplyOptions(options).FieldValidation != "" {
				return answerDryRun(changes, "patch")
			}
			return c.Patch(ctx, o, patch, options...)
		},
	}).Build()
}

// answerForbiddenRequest simulates the admission policy for a component.
func answerForbiddenRequest(ctx context.Context, changes, component, refusal string) error {
	if _, readOnly := commented(changes)["readonly"]; readOnly {
		return apierrors.NewForbidden(schema.GroupResource{}, "", errors.New(`User "viewer" cannot impersonate resource "serviceaccounts"`))
	}
	if ctx.Value(identityKey{}) == nil || slices.Contains(commented(changes)["unconfined"], component) {
		return nil
	}
	return errors.New("ValidatingAdmissionPolicy denied request: " + refusal)
}

// answerDryRun accepts each object of "plan", unless the user may only read. e2e/tests/plugin has
// the cases that need a real API server.
func answerDryRun(changes, verb string) error {
	if _, readOnly := commented(changes)["readonly"]; readOnly {
		return apierrors.NewForbidden(schema.GroupResource{}, "", fmt.Errorf(`User "viewer" cannot %s resource`, verb))
	}
	return nil
}

// answerReview simulates the API server's response when a client creates a SubjectAccessReview or
// an invalid object.
func answerReview(changes string, o client.Object) error {
	if review, ok := o.(*authorizationv1.SubjectAccessReview); ok {
		_, withoutRBAC := commented(changes)["no-rbac"]
		hasRoles := withoutRBAC || strings.HasPrefix(review.Spec.User, "system:serviceaccount:")
		review.Status.Allowed = hasRoles && !slices.Contains(commented(changes)["denied"], review.Spec.ResourceAttributes.Resource)
		return nil
	}
	switch answer, changed := commented(changes)["webhook"]; {
	case !changed:
		return apierrors.NewForbidden(schema.GroupResource{Resource: "ipaddresspools"}, o.GetName(), errors.New("admission webhook denied the request"))
	case len(answer) == 0:
		return nil
	default:
		return apierrors.NewInternalError(errors.New(strings.Join(answer, " ")))
	}
}

var limit = regexp.MustCompile(`(?m)^# (forbidden|missing|unreachable|denied|webhook|readonly|unconfined|no-rbac):(.*)$`)

// commented parses comments such as "# forbidden: Pod Node". It maps the keyword of each comment to
// the words after the colon.
func commented(changes string) map[string][]string {
	out := map[string][]string{}
	for _, match := range limit.FindAllStringSubmatch(changes, -1) {
		out[match[1]] = strings.Fields(match[2])
	}
	return out
}

// limits returns a function that decides whether a List call fails, and with which error. The
// comments in the YAML file specify the failures.
func limits(changes string) func(client.ObjectList, []client.ListOption) error {
	kinds := commented(changes)
	return func(list client.ObjectList, options []client.ListOption) error {
		kind := strings.TrimSuffix(reflect.TypeOf(list).Elem().Name(), "List")
		var o client.ListOptions
		o.ApplyOptions(options)
		switch {
		case len(kinds["unreachable"]) > 0:
			return &url.Error{Op: "Get", URL: "https://192.0.2.1:6443/" + kind, Err: errors.New(strings.Join(kinds["unreachable"], " "))}
		case slices.Contains(kinds["forbidden"], kind) && o.Namespace != "default":
			return apierrors.NewForbidden(schema.GroupResource{Resource: kind}, "", errors.New("no role allows it"))
		case slices.Contains(kinds["missing"], kind):
			return &meta.NoKindMatchError{GroupKind: schema.GroupKind{Kind: kind}}
		}
		return nil
	}
}
