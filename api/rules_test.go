package api_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/herald-lb/herald/api/v1beta1"
	"github.com/herald-lb/herald/api/v1beta2"
)

// testCase is one YAML document in testdata.
type testCase struct {
	file, name string
	want       string // part of the error message; "" if the object is valid
	document   string
}

var wantComment = regexp.MustCompile(`(?m)^# want: (.*)$`)

// TestValidObjects creates the objects in testdata/valid and decodes them into their Go types.
func TestValidObjects(t *testing.T) {
	server, decoder := newAPIServer(t), newDecoder(t)
	for _, c := range testCases(t, "valid") {
		t.Run(c.file+"/"+c.name, func(t *testing.T) {
			obj := parse(t, c.document)
			if errs := server.create(t.Context(), obj); len(errs) > 0 {
				t.Fatalf("rejected: %v", errs.ToAggregate())
			}
			content, err := obj.MarshalJSON()
			if err != nil {
				t.Fatal(err)
			}
			if _, _, err := decoder.Decode(content, nil, nil); err != nil {
				t.Fatalf("decode into the Go type: %v", err)
			}
		})
	}
}

func newDecoder(t *testing.T) runtime.Decoder {
	t.Helper()
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{v1beta1.AddToScheme, v1beta2.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	return serializer.NewCodecFactory(scheme, serializer.EnableStrict).UniversalDeserializer()
}

// TestInvalidObjects creates the objects in testdata/invalid. A comment in each document contains the expected error.
func TestInvalidObjects(t *testing.T) {
	server := newAPIServer(t)
	for _, c := range testCases(t, "invalid") {
		t.Run(c.file+"/"+c.name, func(t *testing.T) {
			if c.want == "" {
				t.Fatal("the document has no '# want:' comment")
			}
			checkVerdict(t, server.create(t.Context(), parse(t, c.document)), c.want)
		})
	}
}

// TestUpdates applies the documents of each file in testdata/updates in order. A document without a '# want:' comment is
// valid and is stored; the next document with the same kind and name updates the stored object.
func TestUpdates(t *testing.T) {
	server := newAPIServer(t)
	stored := map[string]*unstructured.Unstructured{}
	for _, c := range testCases(t, "updates") {
		t.Run(c.file+"/"+c.name, func(t *testing.T) {
			obj := parse(t, c.document)
			key := c.file + " " + obj.GetKind() + " " + obj.GetName()
			var errs field.ErrorList
			if old := stored[key]; old == nil {
				errs = server.create(t.Context(), obj)
			} else {
				errs = server.update(t.Context(), obj, old)
			}
			checkVerdict(t, errs, c.want)
			if len(errs) == 0 {
				stored[key] = obj
			}
		})
	}
}

// neverStored matches the errors of rules that the CRDs have always had. No stored object can break these rules.
var neverStored = regexp.MustCompile(`Required value|keepaliveTime: Invalid value`)

// Objects of an earlier installation may violate new rules. Users must still be able to change the valid fields of these objects.
func TestStoredInvalidObjectsCanBeChanged(t *testing.T) {
	server := newAPIServer(t)
	for _, c := range testCases(t, "invalid") {
		if neverStored.MatchString(c.want) {
			continue
		}
		t.Run(c.file+"/"+c.name, func(t *testing.T) {
			old, obj := parse(t, c.document), parse(t, c.document)
			server.admit(old) // stored objects have defaults
			obj.SetLabels(map[string]string{"touched": "true"})
			if errs := server.update(t.Context(), obj, old); len(errs) > 0 {
				t.Errorf("a new label is rejected: %v", errs.ToAggregate())
			}
		})
	}
}

// The API server stores up to 1.5 MB for each object, and refuses an object if its CEL rules cost too much. MetalLB's CRDs allow
// lists of any length, so Herald's CRDs must accept very long lists. Otherwise, a stored object with such a list could not be edited anymore.
func TestLongLists(t *testing.T) {
	server := newAPIServer(t)
	names := many(1000, func(i int) any { return fmt.Sprintf("%0253d", i) })
	selectors := many(1000, func(i int) any {
		return map[string]any{"matchLabels": map[string]any{"app.kubernetes.io/name": fmt.Sprintf("%063d", i)}, "matchExpressions": []any{
			map[string]any{"key": "rack", "operator": "In", "values": []any{fmt.Sprint(i)}},
		}}
	})
	communities := many(63, func(i int) any { return fmt.Sprintf("large:4294967295:4294967295:%d", i) })
	aliases := many(10_000, func(i int) any { return map[string]any{"name": fmt.Sprintf("%063d", i), "value": "64512:100"} })
	networks := many(90_000, func(i int) any { return fmt.Sprintf("10.%d.%d.%d/32", i>>16, i>>8&255, i&255) })
	ranges := many(15_000, func(i int) any {
		return fmt.Sprintf("2001:0db8:0000:0000:0000:0000:%04x:0000 - 2001:0db8:0000:0000:0000:0000:%04x:ffff", i, i)
	})
	for name, spec := range map[string]map[string]any{
		"IPAddressPool with networks": {"addresses": networks},
		"IPAddressPool with ranges":   {"addresses": ranges},
		"IPAddressPool with selectors": {"addresses": ranges[:1], "serviceAllocation": map[string]any{
			"namespaces": names, "namespaceSelectors": selectors, "serviceSelectors": selectors,
		}},
		"L2Advertisement": {
			"ipAddressPools": names, "ipAddressPoolSelectors": selectors, "nodeSelectors": selectors, "serviceSelectors": selectors,
		},
		"BGPAdvertisement": {
			"communities": communities, "ipAddressPools": names, "peers": names,
			"ipAddressPoolSelectors": selectors, "nodeSelectors": selectors, "serviceSelectors": selectors,
		},
		"BGPAdvertisement with long aliases": {"communities": names[:63]},
		"Community":                          {"communities": aliases},
	} {
		t.Run(name, func(t *testing.T) {
			kind, _, _ := strings.Cut(name, " ")
			if errs := server.create(t.Context(), object("v1beta1", kind, spec)); len(errs) > 0 {
				t.Error(errs.ToAggregate())
			}
		})
	}
}

func many(n int, item func(i int) any) []any {
	var items []any
	for i := range n {
		items = append(items, item(i))
	}
	return items
}

func checkVerdict(t *testing.T, errs field.ErrorList, want string) {
	t.Helper()
	switch {
	case want == "" && len(errs) > 0:
		t.Errorf("rejected: %v", errs.ToAggregate())
	case want != "" && len(errs) == 0:
		t.Errorf("accepted, want error %q", want)
	case want != "" && !strings.Contains(errs.ToAggregate().Error(), want):
		t.Errorf("rejected with %v, want %q", errs.ToAggregate(), want)
	}
}

// testCases reads the documents in a folder of testdata. Each test case is named after its object.
func testCases(t *testing.T, folder string) []testCase {
	t.Helper()
	files, err := filepath.Glob(filepath.Join("testdata", folder, "*.yaml"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no test data in %s: %v", folder, err)
	}
	var cases []testCase
	for _, file := range files {
		content, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, document := range strings.Split(string(content), "\n---\n") {
			c := testCase{file: filepath.Base(file), name: parse(t, document).GetName(), document: document}
			if m := wantComment.FindStringSubmatch(document); m != nil {
				c.want = m[1]
			}
			cases = append(cases, c)
		}
	}
	return cases
}
