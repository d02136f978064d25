package main

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
	"k8s.io/cli-runtime/pkg/resource"
)

func TestFilesAsPeopleSaveThem(t *testing.T) {
	const (
		clean  = "apiVersion: v1\nkind: Namespace\nmetadata:\n  name: shop\n"
		asJSON = `{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}`
	)
	const want = `{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"shop"}}` + "\n"
	utf16 := func(text string) string {
		encoded, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
		if err != nil {
			t.Fatal(err)
		}
		return encoded
	}
	for name, tc := range map[string]struct{ text, warning string }{
		"clean":                     {clean, ""},
		"byte order mark":           {"\ufeff" + clean, ""},
		"CRLF":                      {strings.ReplaceAll("---\n"+clean+"---\n", "\n", "\r\n"), ""},
		"UTF-16":                    {utf16(clean), ""},
		"empty documents":           {"---\n# nothing\n---\n" + clean + "---\n", ""},
		"JSON":                      {asJSON, ""},
		"List":                      {"apiVersion: v1\nkind: List\nitems:\n- " + asJSON, ""},
		"a merged key is replaced":  {clean + "  <<: {name: shop}\n", ""},
		"a duplicate key":           {clean + "  name: shop\n", `line 5: mapping key "name" already defined at line 4`},
		"a duplicate key after ---": {"# nothing\n---\n" + clean + "  name: shop\n", `line 7: mapping key "name" already defined at line 6`},
		"an alias":                  {"apiVersion: v1\nkind: Namespace\nmetadata: {<<: [&m {name: shop}, *m]}\n", ""},
		"no separator, with UTF-16": {utf16(clean + clean), `line 5: mapping key "apiVersion" already defined at line 1`},
	} {
		file := filepath.Join(t.TempDir(), "input.yaml")
		if err := os.WriteFile(file, []byte(tc.text), 0o644); err != nil {
			t.Fatal(err)
		}
		for _, source := range []string{file, "-"} {
			objects, warnings, err := readFiles(t.Context(), resource.FilenameOptions{Filenames: []string{source}}, strings.NewReader(tc.text))
			if err != nil || len(objects) != 1 || string(objects[0]) != want {
				t.Errorf("%s, from %s: objects %s, error %v", name, source, objects, err)
			}
			if got := strings.Join(warnings, "\n"); !strings.Contains(got, tc.warning) || (got == "") != (tc.warning == "") {
				t.Errorf("%s, from %s: warning %q, want %q", name, source, got, tc.warning)
			}
		}
	}
}

type endless struct{}

func (endless) Read(p []byte) (int, error) { return len(p), nil }

func TestInputHasALimit(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.Copy(w, endless{}) }))
	defer server.Close()
	directory := t.TempDir()
	for _, name := range []string{"a.yaml", "b.yaml"} {
		if err := os.WriteFile(filepath.Join(directory, name), make([]byte, maxInput/2+1), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for _, source := range []string{"-", server.URL, directory, filepath.Join(directory, "*.yaml")} {
		_, _, err := readFiles(t.Context(), resource.FilenameOptions{Filenames: []string{source}}, endless{})
		if err == nil || !strings.Contains(err.Error(), "larger than 16 MiB") {
			t.Errorf("%s: got the error %v, want the limit", source, err)
		}
	}
}

// A check that compares all pairs of keys needs minutes for this map.
func TestADuplicateInALargeMap(t *testing.T) {
	if testing.Short() {
		t.Skip("has a large input")
	}
	var text strings.Builder
	for i := range 200_000 {
		fmt.Fprintf(&text, "k%d: v\n", i)
	}
	var s survey
	err := s.inspect("large", []byte(text.String()+"k0: v\n"))
	if err != nil || len(s.warnings) != 1 || !strings.Contains(s.warnings[0], `line 200001: mapping key "k0" already defined at line 1;`) {
		t.Errorf("got the warnings %q and the error %v", s.warnings, err)
	}
}

func allocatedBy(f func()) uint64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	f()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

func TestInputThatWouldFillTheMemoryIsRefusedFirst(t *testing.T) {
	const head = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: c}\n"
	aliases := func(count int) string {
		return head + "a: &a " + strings.Repeat("x", 100_000) + "\nb: [" + strings.Repeat("*a,", count) + "]\n"
	}
	nested := head + "a0: &a0 []\n"
	for i := range 40 {
		nested += fmt.Sprintf("a%d: &a%[1]d [*a%d, *a%[2]d]\n", i+1, i)
	}
	for name, tc := range map[string]struct{ text, want string }{
		"many aliases":       {aliases(10_000), "line 1: YAML aliases make the input larger than 16 MiB"},
		"in two documents":   {aliases(100) + "---\n" + aliases(100), "line 6: YAML aliases"},
		"nested aliases":     {nested, "YAML aliases"},
		"an alias in itself": {head + "a: &a [*a]\n", "YAML aliases"},
		"a long list":        {head + "a:\n" + strings.Repeat("- x\n", maxEntries), "more than 450000 lines"},
		"a list of maps":     {head + "a:\n" + strings.Repeat("- k: v\n", maxEntries/2), "more than 450000 lines"},
		"the same in a line": {head + "a: [" + strings.Repeat("x,", maxEntries) + "]", "more than 450000 lines"},
	} {
		directory := directoryWith(t, tc.text)
		file := filepath.Join(directory, "objects.yaml")
		for _, files := range []resource.FilenameOptions{{Filenames: []string{file}}, {Kustomize: directory}} {
			var err error
			allocated := allocatedBy(func() { _, _, err = readFiles(t.Context(), files, nil) })
			if err == nil || !strings.Contains(err.Error(), tc.want) || allocated > 30<<20 {
				t.Errorf("%s: allocated %d MiB, and got the error %.300v; want %q", name, allocated>>20, err, tc.want)
			}
		}
	}
}

func TestObjectsTakeLittleMoreMemoryThanTheirText(t *testing.T) {
	text := repeated(100, "---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: c%d}\na: ["+strings.Repeat("{a: b},", 500)+"]\n")
	var before, after runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&before)
	objects, _, err := readFiles(t.Context(), resource.FilenameOptions{Filenames: []string{"-"}}, strings.NewReader(text))
	runtime.GC()
	runtime.ReadMemStats(&after)
	if kept := int(after.HeapAlloc) - int(before.HeapAlloc); err != nil || kept > 10*len(text) {
		t.Errorf("%d bytes of text take %d bytes; error: %v", len(text), kept, err)
	}
	runtime.KeepAlive(objects)
}

func TestADirectoryBehindALinkIsRead(t *testing.T) {
	directory, link := t.TempDir(), filepath.Join(t.TempDir(), "link")
	for _, name := range []string{"a.yaml", "notes.txt", "below/b.yml"} {
		file := filepath.Join(directory, name)
		const object = "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}"
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(object), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.Symlink(directory, link); err != nil {
		t.Fatal(err)
	}
	for recursive, want := range map[bool]int{false: 1, true: 2} {
		objects, _, err := readFiles(t.Context(), resource.FilenameOptions{Filenames: []string{link}, Recursive: recursive}, nil)
		if err != nil || len(objects) != want {
			t.Errorf("recursive: %t: got %d objects and the error %v, want %d", recursive, len(objects), err, want)
		}
	}
}

func repeated(count int, format string) string {
	var text strings.Builder
	for i := range count {
		fmt.Fprintf(&text, format, i)
	}
	return text.String()
}

func directoryWith(t testing.TB, objects string) string {
	t.Helper()
	directory := t.TempDir()
	for name, text := range map[string]string{"kustomization.yaml": "resources: [objects.yaml]\nnamePrefix: my-\n", "objects.yaml": objects} {
		if err := os.WriteFile(filepath.Join(directory, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return directory
}

func TestAnErrorDoesNotRepeatTheInput(t *testing.T) {
	_, _, err := readFiles(t.Context(), resource.FilenameOptions{Filenames: []string{"-"}}, strings.NewReader(repeated(5000, "k%d: v\n")))
	if err == nil || len(err.Error()) > 1100 || !strings.Contains(err.Error(), "'Kind' is missing") {
		t.Errorf("got the error %.2000v", err)
	}
}

func TestKustomizeHasLimits(t *testing.T) {
	const configMap = "---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: c%d}\n"
	objects, _, err := readFiles(t.Context(), resource.FilenameOptions{Kustomize: directoryWith(t, repeated(2, configMap))}, nil)
	if err != nil || len(objects) != 2 || !strings.Contains(string(objects[1]), `"my-c1"`) {
		t.Errorf("got the objects %s and the error %v", objects, err)
	}
	for want, text := range map[string]string{
		"line 6: a map with more than 10000 keys": repeated(1, configMap) + "data:\n" + repeated(40_000, "  k%d: v\n"),
		"more than 5000 objects":                  repeated(5001, configMap),
		"larger than 16 MiB":                      strings.Repeat("#", maxInput),
	} {
		_, _, err := readFiles(t.Context(), resource.FilenameOptions{Kustomize: directoryWith(t, text)}, nil)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got the error %v, want %q", err, want)
		}
	}
}

func TestManyPoolsGetOneReview(t *testing.T) {
	if testing.Short() {
		t.Skip("has a large input")
	}
	t.Setenv("KUBECONFIG", os.DevNull)
	const (
		pool    = "---\napiVersion: metallb.io/v1beta1\nkind: IPAddressPool\nmetadata: {namespace: metallb-system, name: p%d}\nspec: {addresses: ['2001:db8:%[1]d::/64']}\n"
		service = "---\napiVersion: v1\nkind: Service\nmetadata: {name: shop, annotations: {metallb.io/address-pool: p299}}\nspec: {type: LoadBalancer, ipFamilies: [IPv6], ports: [{port: 80}]}\n"
	)
	pools := repeated(300, pool)
	for want, text := range map[string]string{
		"got one check together":        pools,
		"2001:db8:299::":                pools + service,
		`in pool "q0" overlaps`:         pools + strings.Replace(repeated(1, pool), "p0", "q0", 1),
		"but at most 5000 are possible": repeated(5001, pool),
	} {
		file := filepath.Join(directoryWith(t, text), "objects.yaml")
		got := session(t, newWorld(t, read(t, "testdata/cluster.yaml"), ""), prompt+" plan -f "+file)
		if !strings.Contains(got, want) {
			t.Errorf("want %q, got:\n%.2000s", want, got)
		}
	}
}

// The throughput must not fall with the size of the input. The API server is a fake.
func BenchmarkPlanOfALargeInput(b *testing.B) {
	b.Setenv("KUBECONFIG", os.DevNull)
	const (
		configMap = "---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: c%07d}\n"
		service   = "---\napiVersion: v1\nkind: Service\nmetadata: {name: s%07d}\nspec: {type: LoadBalancer, ports: [{port: 80}]}\n"
	)
	for _, shape := range []struct{ name, head, item string }{
		{"Services", "", service},
		{"ConfigMaps", "", configMap},
		{"keys", repeated(1, configMap) + "data:\n", "  k%07d: a value of some length\n"},
	} {
		for _, size := range []int{1_500_000, 15_000_000} {
			b.Run(fmt.Sprintf("%s/%d", shape.name, size), func(b *testing.B) {
				count := size / len(repeated(1, shape.item))
				file := filepath.Join(directoryWith(b, shape.head+repeated(count, shape.item)), "objects.yaml")
				world := newWorld(b, read(b, "testdata/cluster.yaml"), "")
				b.SetBytes(int64(size))
				for b.Loop() {
					got := session(b, world, prompt+" plan -f "+file)
					if strings.Contains(got, "exit status 1") {
						b.Fatalf("%.2000s", got)
					}
				}
			})
		}
	}
}

func TestAKeyCountsOnceInEachNotation(t *testing.T) {
	for _, text := range []string{"a: 1\nb: 2\n", "a: 1\r\nb: 2\r\n", `{"a":1,"b":2}`, `{"a": 1, "b": 2}`} {
		if got := countEntries([]byte(text)); got != 2 {
			t.Errorf("%q has %d entries, want 2", text, got)
		}
	}
}
