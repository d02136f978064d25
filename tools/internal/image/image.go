// Package image builds container images that contain static Go binaries. It needs no container
// engine. The same input gives the same bytes.
package image

import (
	"bytes"
	"debug/buildinfo"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/partial"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// Spec describes an image.
type Spec struct {
	Programs []Program // of all platforms
	Path     string    // absolute path of the program that is the entry point
	SBOM     []byte    // becomes /sbom/PROGRAM.cdx.json in the image
	Version  string
	User     string
	Commit   string
	Created  time.Time
}

// Program is a static binary.
type Program struct {
	Name     string // of its file in the root directory of the image
	Platform v1.Platform
	Binary   []byte
}

// ReadProgram reads a Go binary, and gets the platform from the binary's build information.
func ReadProgram(file string) (Program, error) {
	binary, err := os.ReadFile(file)
	if err != nil {
		return Program{}, err
	}
	info, err := buildinfo.Read(bytes.NewReader(binary))
	if err != nil {
		return Program{}, err
	}
	settings := map[string]string{}
	for _, s := range info.Settings {
		settings[s.Key] = s.Value
	}
	platform := v1.Platform{OS: settings["GOOS"], Architecture: settings["GOARCH"]}
	if version := settings["GOARM"]; version != "" {
		platform.Variant = "v" + version[:1] // without ",softfloat"
	}
	return Program{Name: filepath.Base(file), Platform: platform, Binary: binary}, nil
}

// Image is the image for one platform, or an index with one image for each platform.
type Image struct {
	Root       Root
	Descriptor v1.Descriptor // of Root

	platforms []v1.Image
	created   time.Time
}

// Root is a v1.Image or a v1.ImageIndex.
type Root interface {
	partial.Describable
	partial.WithRawManifest
}

// Build returns the image. With programs for several platforms, it is a multi-platform image.
func Build(spec Spec) (*Image, error) {
	result := &Image{created: spec.Created}
	index := mutate.Annotations(empty.Index, spec.labels()).(v1.ImageIndex)
	platforms := spec.platforms()
	for _, platform := range platforms {
		image, err := build(spec, platform)
		if err != nil {
			return nil, err
		}
		result.platforms = append(result.platforms, image)
		index = mutate.AppendManifests(index, mutate.IndexAddendum{Add: image, Descriptor: v1.Descriptor{Platform: &platform}})
	}
	result.Root = index
	kind := types.OCIImageIndex
	var platform *v1.Platform
	if len(platforms) == 1 {
		result.Root = result.platforms[0]
		kind = types.OCIManifestSchema1
		platform = &platforms[0]
	}
	manifest, err := result.Root.RawManifest()
	if err != nil {
		return nil, fmt.Errorf("create the manifest: %w", err)
	}
	result.Descriptor = descriptor(manifest, kind)
	result.Descriptor.Platform = platform
	return result, nil
}

// platforms returns each platform once, in the order of the programs.
func (s Spec) platforms() (platforms []v1.Platform) {
	for _, program := range s.Programs {
		if !slices.ContainsFunc(platforms, program.Platform.Equals) {
			platforms = append(platforms, program.Platform)
		}
	}
	return platforms
}

// build returns an image with one layer, which contains the programs of a platform and the SBOM.
func build(spec Spec, platform v1.Platform) (v1.Image, error) {
	var files []file
	for _, program := range spec.Programs {
		if program.Platform.Equals(platform) {
			files = append(files, file{name: program.Name, mode: 0o755, data: program.Binary})
		}
	}
	isEntryPoint := func(f file) bool { return "/"+f.name == spec.Path }
	if !slices.ContainsFunc(files, isEntryPoint) {
		return nil, fmt.Errorf("no program for %s is the entry point %q", platform, spec.Path)
	}
	sbom := file{name: "sbom/" + path.Base(spec.Path) + ".cdx.json", mode: 0o644, data: spec.SBOM}
	content, err := pack(append(files, sbom), spec.Created)
	if err != nil {
		return nil, err
	}
	layer, err := tarball.LayerFromOpener(func() (io.ReadCloser, error) {
		return io.NopCloser(bytes.NewReader(content)), nil
	}, tarball.WithMediaType(types.OCILayer), tarball.WithCompressedCaching)
	if err != nil {
		return nil, fmt.Errorf("create the layer: %w", err)
	}
	base := mutate.ConfigMediaType(mutate.MediaType(empty.Image, types.OCIManifestSchema1), types.OCIConfigJSON)
	image, err := mutate.Append(base, mutate.Addendum{
		Layer:   layer,
		History: v1.History{Created: v1.Time{Time: spec.Created}, CreatedBy: "herald"},
	})
	if err != nil {
		return nil, fmt.Errorf("append the layer: %w", err)
	}
	return configure(image, spec, platform)
}

func configure(image v1.Image, spec Spec, platform v1.Platform) (v1.Image, error) {
	config, err := image.ConfigFile()
	if err != nil {
		return nil, fmt.Errorf("read the image's configuration: %w", err)
	}
	config = config.DeepCopy()
	config.OS = platform.OS
	config.Architecture = platform.Architecture
	config.Variant = platform.Variant
	config.Created = v1.Time{Time: spec.Created}
	config.Config.Entrypoint = []string{spec.Path}
	config.Config.User = spec.User
	config.Config.Labels = spec.labels()
	return mutate.ConfigFile(image, config)
}

// labels returns the labels of the image. A multi-platform index uses the same values as annotations.
func (s Spec) labels() map[string]string {
	return map[string]string{
		"org.opencontainers.image.source":   "https://github.com/herald-lb/herald",
		"org.opencontainers.image.licenses": "Apache-2.0",
		"org.opencontainers.image.version":  s.Version,
		"org.opencontainers.image.revision": s.Commit,
	}
}
