//go:build e2e

package release

import (
	"archive/tar"
	"bytes"
	"debug/elf"
	"encoding/json"
	"errors"
	"flag"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/herald-lb/herald/e2e/internal/herald"
	"github.com/herald-lb/herald/e2e/internal/must"
)

// root is the root directory of the repository.
const root = "../../.."

const (
	version = "v9.8.7"
	commit  = "1a2b3c4"
	// sizeLimit is the maximum size of a program in bytes.
	sizeLimit = 60 << 20
)

var allPlatforms = flag.Bool("all-platforms", false, "build the releases for all platforms, which takes minutes for each")

// platforms returns the platforms that the images must have. Two platforms are enough to test an
// image index. The second one is riscv64, because [TestProgramsStartOnOtherArchitectures] compiles
// for riscv64 anyway.
func platforms() []string {
	if *allPlatforms {
		return []string{"linux/amd64", "linux/arm64", "linux/arm/v7", "linux/ppc64le", "linux/riscv64", "linux/s390x"}
	}
	return []string{"linux/" + runtime.GOARCH, "linux/riscv64"}
}

// The files of a release must not depend on the directory or the time of the build. The builds
// share Go's cache of compiled packages, but each build links its own programs.
func TestTheSameCommitGivesTheSameRelease(t *testing.T) {
	var builds [2]string
	for n := range builds {
		builds[n] = filepath.Join(t.TempDir(), "source")
		copySource(t, builds[n])
	}
	for _, dir := range builds {
		build(t, dir)
	}
	one, other := released(t, builds[0], "SHA256SUMS"), released(t, builds[1], "SHA256SUMS")
	if one != other {
		t.Errorf("checksums of two builds:\n%s\n%s", one, other)
	}
	for _, name := range []string{"controller.tar", "controller.cdx.json", "speaker.tar", "speaker.cdx.json", "herald.yaml", "herald-9.8.7.tgz", "krew.yaml", "kubectl-herald.cdx.json"} {
		if !strings.Contains(one, "  "+name+"\n") {
			t.Errorf("no checksum of %s:\n%s", name, one)
		}
	}
	t.Run("the documentation names only files that a release has", func(t *testing.T) { checkLinks(t, one) })
	t.Run("krew installs the plugin", func(t *testing.T) { checkKrew(t, builds[0]) })
	t.Run("manifest and chart have the digests of the images", func(t *testing.T) { checkDigests(t, builds[0]) })
	t.Run("the SBOM of the speaker's image has the filter", func(t *testing.T) {
		if sbom := released(t, builds[0], "speaker.cdx.json"); !strings.Contains(sbom, "/cmd/herald-filter@"+version) {
			t.Errorf("it is:\n%s", sbom)
		}
	})
	for _, program := range []string{"controller", "speaker", "herald-filter"} {
		for _, platform := range platforms() {
			file := filepath.Join(builds[0], "build", "release", platform, program)
			t.Run("size and format of the "+program+" for "+platform, func(t *testing.T) { checkProgram(t, file) })
		}
	}
	for program, user := range map[string]string{"controller": "65534:65534", "speaker": "0:0"} {
		t.Run("platforms, user and labels of the images of the "+program, func(t *testing.T) { checkIndex(t, builds[0], program, user) })
	}
}

// The image contains the commit hash. The length of an abbreviated hash depends on the clone, so
// two clones could build different images.
func TestImagesHaveTheFullCommitHash(t *testing.T) {
	git := exec.CommandContext(t.Context(), "git", "rev-parse", "HEAD")
	git.Dir = root
	head, err := git.Output()
	if err != nil {
		t.Skip("not a git repository: ", err)
	}
	plan := exec.CommandContext(t.Context(), "make", "--dry-run", "image-archives")
	plan.Dir = root
	argument := "-commit " + strings.TrimSpace(string(head))
	if output := string(must.Get(plan.Output())(t)); strings.Count(output, argument) != 2 {
		t.Errorf("want both images to be built with %s:\n%s", argument, output)
	}
}

// copySource copies the files that a release depends on.
func copySource(t *testing.T, dir string) {
	t.Helper()
	must.Succeed(t, os.Mkdir(dir, 0o755))
	for _, name := range []string{"LICENSE", "Makefile", "go.mod", "go.sum", "api", "cmd", "config", "controller", "internal", "speaker", "tools"} {
		if output, err := exec.CommandContext(t.Context(), "cp", "-R", filepath.Join(root, name), dir).CombinedOutput(); err != nil {
			t.Fatalf("copy %s: %v: %s", name, err, output)
		}
	}
}

func build(t *testing.T, dir string) {
	t.Helper()
	command := exec.CommandContext(t.Context(), "make", "release", "VERSION="+version, "COMMIT="+commit, "EPOCH=1700000000")
	if !*allPlatforms {
		command.Args = append(command.Args, "PLATFORMS="+strings.Join(platforms(), " "), "PLUGIN_PLATFORMS=linux/"+runtime.GOARCH)
	}
	command.Dir = dir
	if output, err := command.CombinedOutput(); err != nil {
		t.Fatalf("build the release: %v\n%s", err, output)
	}
}

// released returns a file of the release.
func released(t *testing.T, dir, name string) string {
	t.Helper()
	return string(must.Get(os.ReadFile(filepath.Join(dir, "dist", name)))(t))
}

// checkLinks checks the names of release files in the documentation.
func checkLinks(t *testing.T, checksums string) {
	pages := []string{filepath.Join(root, "README.md"), filepath.Join(root, "CONTRIBUTING.md")}
	must.Succeed(t, filepath.WalkDir(filepath.Join(root, "website", "content"), func(file string, _ fs.DirEntry, err error) error {
		pages = append(pages, file)
		return err
	}))
	links := 0
	for _, page := range pages {
		if filepath.Ext(page) != ".md" {
			continue
		}
		for _, link := range regexp.MustCompile(`herald/releases/latest/download/([\w.-]+)`).FindAllStringSubmatch(string(must.Get(os.ReadFile(page))(t)), -1) {
			links++
			file := strings.Replace(link[1], "linux-amd64", "linux-"+runtime.GOARCH, 1) // the test may have built the plugin only for this machine
			if !strings.Contains(checksums, "  "+file+"\n") {
				t.Errorf("%s names %s, which the release does not have", page, link[1])
			}
		}
	}
	if links == 0 {
		t.Error("found no link to a file of the release")
	}
}

func checkDigests(t *testing.T, dir string) {
	helm := must.Get(herald.NewHelm(t.Context(), root, t.TempDir()))(t)
	template := exec.CommandContext(t.Context(), helm.Program, "template", "herald", filepath.Join(dir, "dist", "herald-9.8.7.tgz"))
	rendered := string(must.Get(template.Output())(t))
	show := exec.CommandContext(t.Context(), helm.Program, "show", "chart", filepath.Join(dir, "dist", "herald-9.8.7.tgz"))
	_, artifactHub, _ := strings.Cut(string(must.Get(show.Output())(t)), "artifacthub.io/images:")
	for _, name := range []string{"controller", "speaker"} {
		image := "image: ghcr.io/herald-lb/" + name + ":" + version + "@" + imageIndex(t, dir, name).Digest + "\n"
		if !strings.Contains(released(t, dir, "herald.yaml"), image) {
			t.Errorf("herald.yaml does not contain %s", image)
		}
		if !strings.Contains(rendered, image) {
			t.Errorf("the chart does not contain %s", image)
		}
		if !strings.Contains(artifactHub, strings.TrimSpace(image)) {
			t.Errorf("the annotations for Artifact Hub do not contain %s", image)
		}
	}
}

type reference struct {
	Digest   string
	Platform struct{ OS, Architecture, Variant string }
}

// imageIndex returns the entry in the index of an image archive.
func imageIndex(t *testing.T, dir, name string) reference {
	t.Helper()
	var index struct{ Manifests []reference }
	must.Succeed(t, json.Unmarshal(contents(t, filepath.Join(dir, "dist", name+".tar"))["index.json"], &index))
	return index.Manifests[0]
}

func checkProgram(t *testing.T, file string) {
	if size := must.Get(os.Stat(file))(t).Size(); size > sizeLimit {
		t.Errorf("size %d bytes, want at most %d", size, sizeLimit)
	}
	program := must.Get(elf.Open(file))(t)
	defer program.Close()
	if _, err := program.Symbols(); !errors.Is(err, elf.ErrNoSymbols) {
		t.Errorf("the program has symbols (%v)", err)
	}
	if program.Section(".debug_info") != nil || program.Section(".zdebug_info") != nil {
		t.Error("the program has debugging information")
	}
	for _, segment := range program.Progs {
		if segment.Type == elf.PT_INTERP {
			t.Error("the program is dynamically linked")
		}
	}
}

// checkIndex checks that an archive has one index, with an image for each platform.
func checkIndex(t *testing.T, dir, name, user string) {
	files, digest := contents(t, filepath.Join(dir, "dist", name+".tar")), imageIndex(t, dir, name).Digest
	var index struct{ Manifests []reference }
	must.Succeed(t, json.Unmarshal(files[blob(digest)], &index))
	var found []string
	for _, image := range index.Manifests {
		found = append(found, path.Join(image.Platform.OS, image.Platform.Architecture, image.Platform.Variant))
		checkImage(t, files, image.Digest, user)
	}
	t.Logf("the index %s has images for %v", digest, found)
	if !slices.Equal(found, platforms()) {
		t.Errorf("want images for %v", platforms())
	}
}

func checkImage(t *testing.T, files map[string][]byte, digest, user string) {
	var manifest struct{ Config reference }
	must.Succeed(t, json.Unmarshal(files[blob(digest)], &manifest))
	var image struct {
		Config struct {
			User   string
			Labels map[string]string
		}
	}
	must.Succeed(t, json.Unmarshal(files[blob(manifest.Config.Digest)], &image))
	want := map[string]string{
		"org.opencontainers.image.source":   "https://github.com/herald-lb/herald",
		"org.opencontainers.image.licenses": "Apache-2.0",
		"org.opencontainers.image.version":  version,
		"org.opencontainers.image.revision": commit,
	}
	if !maps.Equal(want, image.Config.Labels) {
		t.Errorf("labels %v, want %v", image.Config.Labels, want)
	}
	if image.Config.User != user {
		t.Errorf("user %q, want %q", image.Config.User, user)
	}
}

// blob returns the path of a blob in an OCI image layout.
func blob(digest string) string { return "blobs/sha256/" + digest[len("sha256:"):] }

func contents(t *testing.T, file string) map[string][]byte {
	t.Helper()
	files := map[string][]byte{}
	for reader := tar.NewReader(bytes.NewReader(must.Get(os.ReadFile(file))(t))); ; {
		header, err := reader.Next()
		if errors.Is(err, io.EOF) {
			return files
		}
		must.Succeed(t, err)
		files[header.Name] = must.Get(io.ReadAll(reader))(t)
	}
}
