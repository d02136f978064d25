package image

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/match"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/partial"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"github.com/google/go-containerregistry/pkg/v1/validate"
)

var (
	amd64 = Program{Name: "speaker", Platform: v1.Platform{OS: "linux", Architecture: "amd64"}, Binary: []byte("\x7fELF a program")}
	armv7 = Program{Name: "speaker", Platform: v1.Platform{OS: "linux", Architecture: "arm", Variant: "v7"}, Binary: []byte("\x7fELF another program")}
)

var spec = Spec{
	Programs: []Program{amd64},
	Path:     "/speaker",
	SBOM:     []byte("{}"),
	Version:  "v0.1.0",
	User:     "0",
	Commit:   "1a2b3c4",
	Created:  time.Unix(1_700_000_000, 0).UTC(),
}

func TestArchiveContainsAValidNamedImage(t *testing.T) {
	image, annotations := read(t, archive(t, spec))
	if err := validate.Image(image); err != nil {
		t.Errorf("validate the image: %v", err)
	}
	want := map[string]string{
		"io.containerd.image.name":          "ghcr.io/herald-lb/speaker:v0.1.0",
		"org.opencontainers.image.ref.name": "v0.1.0",
	}
	if diff := cmp.Diff(want, annotations); diff != "" {
		t.Errorf("annotations in index.json (-want +got):\n%s", diff)
	}
}

func TestTheImageRunsItsProgram(t *testing.T) {
	image, _ := read(t, archive(t, spec))
	config, err := image.ConfigFile()
	if err != nil {
		t.Fatal(err)
	}
	type settings struct {
		Platform   string
		Entrypoint []string
		User       string
		Created    time.Time
		Revision   string
	}
	got := settings{
		Platform:   config.OS + "/" + config.Architecture,
		Entrypoint: config.Config.Entrypoint,
		User:       config.Config.User,
		Created:    config.Created.Time,
		Revision:   config.Config.Labels["org.opencontainers.image.revision"],
	}
	want := settings{Platform: "linux/amd64", Entrypoint: []string{"/speaker"}, User: "0", Created: spec.Created, Revision: "1a2b3c4"}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("configuration (-want +got):\n%s", diff)
	}

	filesystem := mutate.Extract(image)
	defer filesystem.Close()
	files := map[string]string{"speaker": string(amd64.Binary), "sbom/speaker.cdx.json": "{}"}
	if diff := cmp.Diff(files, contents(t, filesystem)); diff != "" {
		t.Errorf("files (-want +got):\n%s", diff)
	}
}

func TestTheProgramIsExecutable(t *testing.T) {
	image, _ := read(t, archive(t, spec))
	filesystem := mutate.Extract(image)
	defer filesystem.Close()
	header, err := tar.NewReader(filesystem).Next()
	if err != nil {
		t.Fatal(err)
	}
	if header.Mode != 0o755 {
		t.Errorf("mode of %s = %o, want 755", header.Name, header.Mode)
	}
}

func TestTheSameInputGivesTheSameBytes(t *testing.T) {
	if !bytes.Equal(archive(t, spec), archive(t, spec)) {
		t.Error("two archives with the same spec differ")
	}
}

func TestAnotherProgramGivesAnotherDigest(t *testing.T) {
	other := spec
	other.Programs = []Program{armv7}
	if digest(t, archive(t, spec)) == digest(t, archive(t, other)) {
		t.Error("images with different programs have the same digest")
	}
}

func TestAnImageForSeveralPlatforms(t *testing.T) {
	several := spec
	several.Programs = []Program{amd64, armv7}
	index, entry := readIndex(t, archive(t, several))
	if entry.MediaType != types.OCIImageIndex {
		t.Fatalf("the entry in index.json is %s", entry.MediaType)
	}
	platforms, err := index.ImageIndex(entry.Digest)
	if err != nil {
		t.Fatal(err)
	}
	if err := validate.Index(platforms); err != nil {
		t.Errorf("validate the index: %v", err)
	}
	for _, program := range several.Programs {
		found, err := partial.FindImages(platforms, match.Platforms(program.Platform))
		if err != nil || len(found) != 1 {
			t.Fatalf("%d images for %s, error %v", len(found), program.Platform, err)
		}
		filesystem := mutate.Extract(found[0])
		if got := contents(t, filesystem)["speaker"]; got != string(program.Binary) {
			t.Errorf("%s: program %q, want %q", program.Platform, got, program.Binary)
		}
		filesystem.Close()
	}
}

func TestEachPlatformGetsAllItsPrograms(t *testing.T) {
	several := spec
	several.Programs = []Program{amd64, armv7}
	for _, first := range []Program{amd64, armv7} {
		second := Program{Name: "second", Platform: first.Platform, Binary: []byte(first.Platform.String())}
		several.Programs = append(several.Programs, second)
	}
	built, err := Build(several)
	if err != nil || len(built.platforms) != 2 {
		t.Fatalf("image %+v, error %v", built, err)
	}
	for i, first := range []Program{amd64, armv7} {
		filesystem := mutate.Extract(built.platforms[i])
		want := map[string]string{
			"speaker": string(first.Binary), "second": first.Platform.String(), "sbom/speaker.cdx.json": "{}",
		}
		if diff := cmp.Diff(want, contents(t, filesystem)); diff != "" {
			t.Errorf("files for %s (-want +got):\n%s", first.Platform, diff)
		}
		filesystem.Close()
	}
}

func TestAMissingEntryPointIsAnError(t *testing.T) {
	other := spec
	other.Path = "/controller"
	if _, err := Build(other); err == nil {
		t.Error("an image without its entry point was built")
	}
}

func TestANameWithoutATagIsAnError(t *testing.T) {
	image, err := Build(spec)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := image.Archive("ghcr.io/herald-lb/speaker"); err == nil {
		t.Error("an image without a tag was built")
	}
}

func archive(t *testing.T, spec Spec) []byte {
	t.Helper()
	image, err := Build(spec)
	if err != nil {
		t.Fatal(err)
	}
	data, err := image.Archive("ghcr.io/herald-lb/speaker:v0.1.0")
	if err != nil {
		t.Fatal(err)
	}
	return data
}

func digest(t *testing.T, archive []byte) v1.Hash {
	t.Helper()
	image, _ := read(t, archive)
	hash, err := image.Digest()
	if err != nil {
		t.Fatal(err)
	}
	return hash
}

// read returns the image in an archive, and the annotations that index.json has for this image.
func read(t *testing.T, archive []byte) (image v1.Image, annotations map[string]string) {
	t.Helper()
	index, entry := readIndex(t, archive)
	image, err := index.Image(entry.Digest)
	if err != nil {
		t.Fatal(err)
	}
	return image, entry.Annotations
}

// readIndex unpacks the archive and reads it with a library for OCI layouts. It returns the index
// and its only entry.
func readIndex(t *testing.T, archive []byte) (v1.ImageIndex, v1.Descriptor) {
	t.Helper()
	dir := t.TempDir()
	for name, data := range contents(t, bytes.NewReader(archive)) {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(data), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	index, err := layout.ImageIndexFromPath(dir)
	if err != nil {
		t.Fatal(err)
	}
	manifest, err := index.IndexManifest()
	if err != nil || len(manifest.Manifests) != 1 {
		t.Fatalf("index.json %+v, error %v", manifest, err)
	}
	return index, manifest.Manifests[0]
}

func contents(t *testing.T, archive io.Reader) map[string]string {
	t.Helper()
	files := map[string]string{}
	for reader := tar.NewReader(archive); ; {
		header, err := reader.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		if err != nil {
			t.Fatal(err)
		}
		data, err := io.ReadAll(reader)
		if err != nil {
			t.Fatal(err)
		}
		files[header.Name] = string(data)
	}
}
