package binaries

import (
	"archive/tar"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestImageArchive(t *testing.T) {
	program := filepath.Join(t.TempDir(), "web")
	if err := os.WriteFile(program, []byte("program"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := writeImage(program+".tar", "lab/web:1", program); err != nil {
		t.Fatal(err)
	}
	archive, err := os.ReadFile(program + ".tar")
	if err != nil {
		t.Fatal(err)
	}
	files := untar(t, archive)
	var manifest []struct {
		Config           string
		RepoTags, Layers []string
	}
	if err := json.Unmarshal(files["manifest.json"], &manifest); err != nil {
		t.Fatal(err)
	}
	if manifest[0].RepoTags[0] != "lab/web:1" || files[manifest[0].Config] == nil {
		t.Errorf("manifest: got %+v", manifest[0])
	}
	if got := untar(t, files[manifest[0].Layers[0]])["web"]; string(got) != "program" {
		t.Errorf("layer: got %q, want the program", got)
	}
	if !strings.Contains(string(files[manifest[0].Config]), `"/web"`) {
		t.Errorf("the configuration does not contain the program: %s", files[manifest[0].Config])
	}
}

func untar(t *testing.T, archive []byte) map[string][]byte {
	t.Helper()
	files := map[string][]byte{}
	for r := tar.NewReader(bytes.NewReader(archive)); ; {
		header, err := r.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		if err != nil {
			t.Fatal(err)
		}
		if files[header.Name], err = io.ReadAll(r); err != nil {
			t.Fatal(err)
		}
	}
}

func TestCacheKeyDependsOnModuleAndArguments(t *testing.T) {
	dir := t.TempDir()
	write := func(name, content string) {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	write("go.mod", "module m")
	write("go.sum", "")
	m := module{name: "m"}
	keys := map[string]string{}
	check := func(change string) {
		key, err := m.key(dir)
		if err != nil {
			t.Fatal(err)
		}
		if other, same := keys[key]; same {
			t.Errorf("%s: same key as for %s", change, other)
		}
		keys[key] = change
	}
	check("the original module")
	write("go.sum", "x")
	check("another go.sum")
	m.args = []string{"-tags=x"}
	check("another build tag")
}

func TestFailedBuildIsNotCached(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "etcd-1")
	if err := buildInto(dir, func(string) error { return errors.New("no compiler") }); err == nil {
		t.Error("got no error")
	}
	if exists(dir) {
		t.Error("the failed build is in the cache")
	}
	if err := buildInto(dir, func(staging string) error { return os.WriteFile(filepath.Join(staging, "etcd"), nil, 0o755) }); err != nil {
		t.Fatal(err)
	}
	if !exists(filepath.Join(dir, "etcd")) {
		t.Error("the successful build is not in the cache")
	}
}

func TestEachComponentCanBeCompiled(t *testing.T) {
	dir, err := sourceDir()
	if err != nil {
		t.Fatal(err)
	}
	all, err := components(dir, Newest)
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range all {
		if _, err := c.sources[0].key(); err != nil || len(c.sources) != 1 {
			t.Errorf("%s has %d sources, want only its module: %v", c.name, len(c.sources), err)
		}
	}
	module, err := os.ReadFile(filepath.Join(dir, "lab", "bin", "kubernetes", "go.mod"))
	if err != nil || !strings.Contains(string(module), "k8s.io/kubernetes v"+Newest+".") {
		t.Errorf("the module of Kubernetes does not have version %s: %v", Newest, err)
	}
}

func TestARequestedVersionHasNoFallback(t *testing.T) {
	for version, want := range map[string]int{"": 2, Oldest: 1, Usual: 1} {
		all, err := components(t.TempDir(), version)
		if err != nil {
			t.Fatal(err)
		}
		if got := len(all[0].sources); got != want {
			t.Errorf("version %q: Kubernetes has %d sources, want %d", version, got, want)
		}
	}
	if _, err := components(t.TempDir(), "1.2"); err == nil || !strings.Contains(err.Error(), Oldest) {
		t.Errorf("an unknown version: got error %v, want a list of the versions", err)
	}
}

func TestComponentUsesTheFirstSourceThatWorks(t *testing.T) {
	var tried []string
	sourceWith := func(name string, err error) source {
		return source{step: name, key: fixedKey(name), fill: func(context.Context, string) error {
			tried = append(tried, name)
			return err
		}}
	}
	c := component{"etcd", []source{sourceWith("broken", errors.New("no network")), sourceWith("good", nil), sourceWith("slow", nil)}}
	cache := t.TempDir()
	for range 2 {
		if dir, err := c.ensure(t.Context(), cache, t.Logf); err != nil || filepath.Base(dir) != "etcd-good" {
			t.Fatalf("got %q, %v; want etcd-good", dir, err)
		}
	}
	if want := []string{"broken", "good"}; !slices.Equal(tried, want) {
		t.Errorf("two calls tried %q, want %q", tried, want)
	}
	c.sources = c.sources[:1]
	if _, err := c.ensure(t.Context(), cache, t.Logf); err == nil || !strings.Contains(err.Error(), "no network") {
		t.Errorf("no source works: got error %v", err)
	}
}
