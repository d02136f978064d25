package main

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	v1 "github.com/google/go-containerregistry/pkg/v1"

	"github.com/herald-lb/herald/tools/internal/image"
)

// components are the parts of Herald. Each has an image and a workload of the same name.
var components = []string{"controller", "speaker"}

// folders has the source of the programs in each image. The first is the entry point.
var folders = map[string][]string{
	"controller": {"controller"},
	"speaker":    {"speaker", "cmd/herald-filter"},
}

// users has the user of each image. The Dockerfile says why the speaker runs as root.
var users = map[string]string{"controller": "65534:65534", "speaker": "0:0"}

// importedImages is the prefix of images that are in no registry. Nobody can own a name in the
// domain "invalid" (RFC 2606).
const importedImages = "herald.invalid"

// imageSet has the image of each component.
type imageSet struct {
	prefix, tag string
	images      map[string]*image.Image
}

func (s imageSet) repository(component string) string { return s.prefix + "/" + component }

func (s imageSet) reference(component string) string { return s.repository(component) + ":" + s.tag }

// buildImages compiles Herald. The tag depends on the content of the images. So each change of the
// source replaces the pods, even if it is not committed, and a run without a change replaces none.
func buildImages(ctx context.Context, s settings, prefix string) (imageSet, error) {
	for _, platform := range s.platforms {
		say("Building for %s (the first time takes a few minutes)", platform)
		if err := compile(ctx, platform, s.ldflags); err != nil {
			return imageSet{}, err
		}
	}
	set := imageSet{prefix: prefix, images: map[string]*image.Image{}}
	digests := sha256.New()
	for _, component := range components {
		built, err := buildImage(s, component)
		if err != nil {
			return imageSet{}, fmt.Errorf("build the image of the %s: %w", component, err)
		}
		set.images[component] = built
		digests.Write([]byte(built.Descriptor.Digest.Hex))
	}
	set.tag = fmt.Sprintf("%s-%x", s.version, digests.Sum(nil)[:6])
	return set, nil
}

func compile(ctx context.Context, platform v1.Platform, ldflags string) error {
	args := []string{"build", "-trimpath", "-buildvcs=false", "-ldflags", ldflags, "-o", programDir(platform) + "/"}
	for _, component := range components {
		for _, folder := range folders[component] {
			args = append(args, "./"+folder)
		}
	}
	build := exec.CommandContext(ctx, "go", args...)
	// The user's own GOAMD64 or GOARM64 may require a newer processor than the nodes have.
	build.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS="+platform.OS, "GOARCH="+platform.Architecture,
		"GOARM="+strings.TrimPrefix(platform.Variant, "v"), "GOAMD64=v1", "GOARM64=v8.0")
	build.Stdout, build.Stderr = os.Stdout, os.Stderr
	if err := build.Run(); err != nil {
		return problem{fmt.Sprintf("cannot compile Herald for %s: %v", platform, err), "The messages of Go above have the cause."}
	}
	return nil
}

func programDir(platform v1.Platform) string {
	return filepath.Join("build", "programs", platform.String())
}

func buildImage(s settings, component string) (built *image.Image, err error) {
	spec := image.Spec{Path: "/" + component, User: users[component], Version: s.version, Commit: s.commit, Created: s.created}
	for _, platform := range s.platforms {
		for _, folder := range folders[component] {
			program, err := image.ReadProgram(filepath.Join(programDir(platform), filepath.Base(folder)))
			if err != nil {
				return nil, err
			}
			spec.Programs = append(spec.Programs, program)
		}
	}
	if spec.SBOM, err = image.SBOM(spec.Programs, s.version, s.created); err != nil {
		return nil, err
	}
	return image.Build(spec)
}
